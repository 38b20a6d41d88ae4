#include "system/replica/service/answers.h"

#include <algorithm>

#include "system/base/planted/planted_bug.h"

namespace quern::replica {

ClusterTime Answers::time() const {
    return std::max(state_.time(), clock_.time(env_.clock.now()).value_or(ClusterTime{}));
}

wire::Response Answers::at_now(QueueId queue) const {
    wire::Response response;
    response.queue = queue;
    response.group = replica_->group();
    response.index = state_.index();
    response.time = state_.time();
    response.leader = self_;
    return response;
}

void Answers::give(uint64_t id, wire::Response response) {
    askers_.in_turn(turns_, id, [this, id, response = std::move(response)] { give_now(id, response); });
}

void Answers::give_now(uint64_t id, const wire::Response& response) {
    if (askers_.has(id)) askers_.answer(id, wire::encode(response));
}

wire::Response Answers::error_at_now(QueueId queue, Error error) const {
    wire::Response response = at_now(queue);
    response.error = std::move(error);
    // Where a leader is known, the asker goes there next.
    response.leader = status_.role == raft::Role::leader ? self_ : status_.leader;
    return response;
}

void Answers::refuse(uint64_t id, QueueId queue, Error error) {
    if (!askers_.has(id)) return;
    wire::Response response = error_at_now(queue, std::move(error));
    const bool moving = PLANTED(moving_is_final) && response.error.code == ErrorCode::queue_moving;
    if (!PLANTED(refusal_with_position) && !moving) response.index = LogIndex{};
    give(id, std::move(response));
}

// An index tells the asker that this answer stands for all attempts with its token. Refusals because of the record's
// version, or of a move, are not remembered, so an earlier attempt may still be applied after them.
void Answers::refuse_as_applied(uint64_t id, QueueId queue, Error error) {
    const bool remembered = error.code != ErrorCode::needs_attributes && error.code != ErrorCode::stale_catalogue &&
                            error.code != ErrorCode::queue_moving;
    if (!remembered) return refuse(id, queue, std::move(error));
    if (askers_.has(id)) give(id, error_at_now(queue, std::move(error)));
}

void Answers::when_leading(uint64_t id, QueueId queue, size_t bytes, Callback<void()> ready) {
    if (std::optional<Error> full = askers_.hold(id, bytes, std::move(ready))) {
        return refuse(id, queue, std::move(*full));
    }
    replica_->read_barrier(guard_.wrap([this, id, queue](Result<void> read) {
        if (!read) return refuse(id, queue, std::move(read.error()));
        askers_.go_on(id);
    }));
}

void Answers::read(uint64_t id, QueueId queue, size_t bytes, Callback<wire::Response()> answer) {
    when_leading(id, queue, bytes, [this, id, queue, answer = std::move(answer)]() mutable {
        if (!state_.has_queue(queue)) return refuse(id, queue, Error(state_.absence(queue)));
        give(id, answer());
    });
}

void Answers::unproposed(uint64_t id, QueueId queue, size_t bytes, wire::ResponseBody body) {
    read(id, queue, bytes,
         [this, queue, body = std::move(body)]() mutable { return without_entry(queue, std::move(body)); });
}

// Makes an answer for which there is no log entry. It has no position in the log, and states the present time.
wire::Response Answers::without_entry(QueueId queue, wire::ResponseBody body) const {
    wire::Response response = at_now(queue);
    response.index = LogIndex{};
    response.time = time();
    response.body = std::move(body);
    return response;
}

}  // namespace quern::replica
