#include "system/replica/host/answer_line.h"

#include "system/wire/client_messages.h"

namespace quern::replica {

namespace {

Error too_many(uint64_t limit, uint64_t held) {
    return Error(ErrorCode::overloaded, "too many message bytes for this user are waiting to be sent to its balancer",
                 static_cast<int64_t>(limit), static_cast<int64_t>(held));
}

}  // namespace

Result<void> AnswerLine::admit(UserId user) const {
    const uint64_t enough = 4 * window_bytes_;
    const uint64_t held = shares_.held(user);
    if (held <= enough) return {};
    return fail(too_many(enough, held));
}

void AnswerLine::send(UserId user, uint64_t request, bool changed, BufferChain frame) {
    if (waiting_.empty() && connection_.queued_bytes() < window_bytes_) {
        return send_now(std::move(frame));
    }
    const uint64_t bytes = frame.size();
    shares_.add(user, bytes);
    waiting_.push(user, bytes, Waiting{request, changed, user, std::move(frame)});
    while (shares_.total() > bytes_max_) {
        std::optional<Waiting> newest = waiting_.take_last(*shares_.heaviest());
        QUERN_ASSERT(newest.has_value());
        const Error reason = too_many(bytes_max_, shares_.total());
        shares_.remove(newest->user, newest->frame.size());
        replace(*newest, reason);
    }
    QUERN_ASSERT(shares_.total() == waiting_.bytes());
}

void AnswerLine::go_on() {
    while (!waiting_.empty() && connection_.open() && connection_.queued_bytes() < window_bytes_) {
        Waiting next = waiting_.pop();
        shares_.remove(next.user, next.frame.size());
        send_now(std::move(next.frame));
    }
}

void AnswerLine::send_now(BufferChain frame) { connection_.send_answer(std::move(frame)); }

void AnswerLine::replace(const Waiting& answer, const Error& reason) {
    wire::Response response;
    response.error = reason;
    if (answer.changed) response.error.outcome = Outcome::unknown;
    wire::Encoded encoded = wire::encode(response);
    send_now(wire::encode_frame(wire::FrameKind::forward_reply, answer.request, std::move(encoded.head)));
}

}  // namespace quern::replica
