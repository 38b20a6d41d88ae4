// How a data group's leader carries out what the catalogue has decided about a queue: it is made, changed, moved or
// dropped. Balancers ask for that of themselves.
#include <fmt/format.h>

#include "system/replica/service/queue_service.h"

namespace quern::replica {

namespace {

// The replica ends before its service does, and takes the reads under way with it.
void give_image(const queue::GroupState& state, GroupReplica& replica, Answers& answers, uint64_t id, QueueId queue,
                Callback<bool()> gone) {
    Result<queue::QueueImageParts> parts = state.image_of(queue);
    if (!parts) return answers.refuse(id, queue, std::move(parts.error()));
    auto gathered = [&answers, id, queue, head = std::move(parts->head),
                     unused = parts->unused](std::vector<Result<Buffer>> found) {
        BufferChain image(head);
        for (Result<Buffer>& content : found) {
            if (!content) {
                const std::string why = fmt::format("a message cannot be read: {}", content.error().detail);
                return answers.refuse(id, queue, Error(ErrorCode::corrupt, why));
            }
            image.append(std::move(*content));
        }
        wire::Response response = answers.at_now(queue);
        response.body = wire::QueueImageResponse{image.flatten(), unused};
        answers.give(id, std::move(response));
    };
    replica.bodies().gather(parts->bodies, {UserId{}, nullptr, std::move(gone)}, false, std::move(gathered));
}

}  // namespace

void QueueService::handle_catalogue(IncomingRequest call, const wire::Forward& request) {
    using Kind = wire::ForwardHeader::Kind;
    const wire::ForwardHeader& header = request.header;
    switch (header.kind) {
        case Kind::ensure_queue:
            call.base.operation =
                queue::EnsureQueue{header.attributes, header.authorised_at, header.owner, header.home};
            break;
        case Kind::drop_queue: call.base.operation = queue::DropQueue{}; break;
        case Kind::seal_queue: {
            call.base.operation = queue::SealQueue{};
            auto sealed = [this, id = call.id, queue = header.queue,
                           move = header.record_version](Result<queue::Reply> reply) {
                const Error* error = reply ? std::get_if<Error>(&reply->result) : &reply.error();
                if (error != nullptr) return respond_error(id, queue, *error);
                // A later command of the same entry may have opened the queue again.
                if (state_.closed_by(queue) != move) return respond_error(id, queue, Error(ErrorCode::stale_catalogue));
                if (awaited(id))
                    give_image(state_, *replica_, answers_, id, queue, [this, id] { return !awaited(id); });
            };
            return proposals_.submit(std::move(call.base), {}, call.deadline, std::move(sealed));
        }
        case Kind::adopt_queue: {
            std::optional<Error> refusal = space_.refusal_of_image(header.owner, request.request.size());
            if (request.request.size() > limits::queue_image_bytes_max) {
                refusal = Error(ErrorCode::over_limit, "the image of the queue is too large");
            }
            if (refusal) return respond_error(call.id, header.queue, std::move(*refusal));
            call.body = request.request;
            call.base.operation = queue::AdoptQueue{call.body.span(), header.authorised_at};
            break;
        }
        case Kind::drop_copy: call.base.operation = queue::DropCopy{}; break;
        case Kind::client_request: QUERN_UNREACHABLE();
    }
    submit_call(std::move(call), [](queue::Reply&, wire::Response&) {});
}

}  // namespace quern::replica
