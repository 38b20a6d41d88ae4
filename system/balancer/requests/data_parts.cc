// How a client learns the parts of a queue. It chooses the part itself, since a repetition must meet the part that may
// have applied its token. So the balancer only sees to it that the client chooses from the right list.
#include "system/balancer/requests/data_request.h"
#include "system/base/planted/planted_bug.h"
#include "system/base/tuning.h"

namespace quern::balancer {

// Returns true if the request may be passed on. Otherwise it was answered, and is destroyed.
bool DataRequest::check_parts() {
    const wire::Request& request = arrived_.request;
    const QueueTarget& queue = granted_.queue;
    if (!wire::goes_to_parts(request.operation) || wire::is_record_only(request.operation)) return true;
    const bool is_single = !queue.parts || queue.parts->all.size() == 1;
    if (is_single && !request.parts_known && wire::covers_parts(request.operation)) return true;
    const CatalogueVersion version = queue.parts ? queue.parts->version : CatalogueVersion{};
    if (request.parts_known && PLANTED(old_parts_pass)) return true;
    if (request.parts_known == version) {
        const bool new_send =
            std::holds_alternative<wire::SendRequest>(request.operation) && request.first_attempt && !call_.ambiguous();
        if (!version || !new_send || !queue.parts->is_closing(queue.id) || PLANTED(closing_part_takes_sends))
            return true;
    }
    if (identity_.release.may_be_first() && queue.parts) {
        if (wire::first_partition_suffices(request.operation, *queue.parts)) return true;
        if (identity_.release.is_first()) {
            refuse(wire::client_too_old("queues with several partitions"));
            return false;
        }
    }
    wire::Response response;
    response.time = context_.catalogue.time();
    if (request.parts_known > queue.version) {
        // The client may lie, so its word evicts nothing from the cache that all share.
        context_.catalogue.hurry();
        response.error = Error(ErrorCode::stale_catalogue, "the client's partition list is newer than this balancer's");
    } else {
        response.error = Error(ErrorCode::parts_changed, "the client's partition list for this queue is out of date");
        response.queue = queue.id;
        response.body = wire::PartsResponse{queue.parts ? *queue.parts : metadata::Parts{{}, {{queue.id}}},
                                            queue.version, queue.attributes.receive_wait_ms};
    }
    response.error.outcome = call_.ambiguous() ? Outcome::unknown : Outcome::not_applied;
    finish(response);
    return false;
}

// Returns how long the request waits for a leader before it is served in another way; zero: until its deadline.
Duration DataRequest::leader_patience() const {
    const wire::Request& request = arrived_.request;
    if (wire::is_record_only(request.operation)) return context_.env.tuning.leaderless_patience;
    return Duration::milliseconds(request.leader_patience_ms);
}

// Another attempt may have leased messages. The client goes on to other partitions, and must not pass on a refusal from
// there as not_applied.
void DataRequest::mark_empty_receive_in_doubt(Answer& answer) {
    if (answer.summary.error.code != ErrorCode::ok || answer.summary.hands_out) return;
    Result<wire::Response> response = answer.decode_head();
    if (!response || !std::holds_alternative<wire::ReceiveResponse>(response->body)) return;
    response->error.outcome = Outcome::unknown;
    answer.message = wire::encode(*response);
}

}  // namespace quern::balancer
