// How a data group's leader carries out what the catalogue has decided about a queue: it is made, changed, moved or
// dropped. Balancers ask for that of themselves.
#include <algorithm>

#include <fmt/format.h>

#include "system/replica/service/queue_service.h"

namespace quern::replica {

namespace {

// Answers one seal_queue. The replica ends before its service does, and takes the reads under way with it.
struct ImageAnswer {
    const queue::GroupState& state;
    Answers& answers;
    uint64_t id;
    QueueId queue;
    CatalogueVersion move;
    queue::QueueImageParts parts;

    void operator()(std::vector<Result<Buffer>> found) {
        const bool complete = std::ranges::all_of(found, [](const Result<Buffer>& body) { return body.has_value(); });
        if (!complete && parts.precopy_end && !leave_out_deleted(found)) {
            return answers.refuse(id, queue, Error(ErrorCode::stale_catalogue));
        }
        BufferChain image(parts.head);
        for (Result<Buffer>& content : found) {
            if (!content) {
                const std::string why = fmt::format("a message cannot be read: {}", content.error().detail);
                return answers.refuse(id, queue, Error(ErrorCode::corrupt, why));
            }
            image.append(std::move(*content));
        }
        wire::Response response = answers.at_now(queue);
        response.body = wire::QueueImageResponse{image.flatten(), parts.unused, parts.precopy_end, parts.totals};
        answers.give(id, std::move(response));
    }

    // The queue was open while its bodies were read. Returns false if more has happened to it than that messages went.
    bool leave_out_deleted(std::vector<Result<Buffer>>& found) {
        std::optional<queue::QueueImageParts> now = state.precopy_of(queue, move, parts.precopy_end);
        if (!now) return false;
        std::vector<Result<Buffer>> kept;
        for (size_t i = 0; i < found.size() && kept.size() < now->bodies.size(); ++i) {
            if (parts.bodies[i] == now->bodies[kept.size()]) kept.push_back(std::move(found[i]));
        }
        found = std::move(kept);
        parts = std::move(*now);
        return found.size() == parts.bodies.size();
    }
};

// Returns nothing if this seal is to close the queue.
std::optional<queue::QueueImageParts> precopy_for(const wire::ForwardHeader& seal, const queue::GroupState& state,
                                                  const Tuning& tuning) {
    if (seal.contents_from != MessageSeq{1} || !state.has_queue(seal.queue)) return std::nullopt;
    if (state.counters(seal.queue).live_bytes < tuning.precopy_bytes_min) return std::nullopt;
    return state.precopy_of(seal.queue, seal.record_version);
}

}  // namespace

void QueueService::handle_catalogue(IncomingRequest&& call, const wire::Forward& request) {
    using Kind = wire::ForwardHeader::Kind;
    const wire::ForwardHeader& header = request.header;
    switch (header.kind) {
        case Kind::ensure_queue:
            call.base.operation =
                queue::EnsureQueue{header.attributes, header.authorised_at, header.owner, header.home};
            break;
        case Kind::drop_queue: call.base.operation = queue::DropQueue{}; break;
        case Kind::seal_queue: {
            const uint64_t id = call.id;
            const QueueId queue = header.queue;
            const CatalogueVersion move = header.record_version;
            const auto give = [this, id, queue, move](queue::QueueImageParts parts) {
                const std::vector<BodyRef> bodies = parts.bodies;
                replica_->bodies().gather(bodies, {UserId{}, nullptr, [this, id] { return !awaited(id); }}, false,
                                          ImageAnswer{state_, answers_, id, queue, move, std::move(parts)});
            };
            if (auto parts = precopy_for(header, state_, host_.env().tuning)) return give(std::move(*parts));
            call.base.operation = queue::SealQueue{};
            auto sealed = [this, id, queue, give, move, from = header.contents_from](Result<queue::Reply> reply) {
                const Error* error = reply ? std::get_if<Error>(&reply->result) : &reply.error();
                if (error != nullptr) return respond_error(id, queue, *error);
                // A later command of the same entry may have opened the queue again.
                if (state_.closed_by(queue) != move) return respond_error(id, queue, Error(ErrorCode::stale_catalogue));
                if (!awaited(id)) return;
                Result<queue::QueueImageParts> parts = state_.image_of(queue, from);
                parts ? give(std::move(*parts)) : respond_error(id, queue, std::move(parts.error()));
            };
            return proposals_.submit(std::move(call.base), {}, call.deadline, std::move(sealed));
        }
        case Kind::adopt_queue: {
            // A pre-copy that was let in counts for the owner already, and must not keep its own image out.
            const bool precopied = state_.closed_by(header.queue).next() == header.record_version;
            std::optional<Error> refusal =
                precopied ? space_.check_disks() : space_.refusal_of_image(header.owner, request.request.size());
            if (request.request.size() > limits::queue_image_bytes_max) {
                refusal = Error(ErrorCode::over_limit, "the image of the queue is too large");
            }
            if (refusal) return respond_error(call.id, header.queue, std::move(*refusal));
            call.body = request.request;
            call.base.operation = queue::AdoptQueue{call.body.span(), header.authorised_at};
            break;
        }
        case Kind::drop_copy: call.base.operation = queue::DropCopy{}; break;
        case Kind::transfer: return transfers_.handle(call.id, request, call.deadline);
        case Kind::cut: {
            const Result<wire::Request> decoded = wire::decode_request(request.request, header.request_head_bytes);
            const auto* asked = decoded ? std::get_if<wire::CutRequest>(&decoded->operation) : nullptr;
            if (asked != nullptr) return transfers_.cuts().handle(call.id, *asked, header.principal, call.deadline);
            return respond_error(call.id, {}, Error(ErrorCode::protocol_error, "that is no step of a cut"));
        }
        case Kind::client_request: QUERN_UNREACHABLE();
    }
    submit_call(std::move(call), [](queue::Reply&, wire::Response&) {});
}

}  // namespace quern::replica
