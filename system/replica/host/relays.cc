#include "system/replica/host/relays.h"

#include <algorithm>
#include <iterator>

#include "system/base/client_limits.h"
#include "system/base/planted/planted_bug.h"

namespace quern::replica {

void Relays::post(Done done, Error error) {
    env_.loop.post(
        guard_.wrap([done = std::move(done), error = std::move(error)]() mutable { done(fail(std::move(error))); }));
}

// Makes room for a request of this user. Returns why there is none, if so.
std::optional<Error> Relays::make_room(UserId user, size_t bytes) {
    while (true) {
        const Shares<UserId>::Claim claim = room_.claim(user, bytes);
        if (claim.decision == Shares<UserId>::Claim::Decision::granted) return std::nullopt;
        if (claim.decision == Shares<UserId>::Claim::Decision::refused || PLANTED(relays_first_come)) {
            return Error(ErrorCode::overloaded,
                         "this node is forwarding too many request bytes, and most are this user's",
                         static_cast<int64_t>(room_.total_max()), static_cast<int64_t>(room_.held(user) + bytes));
        }
        displace_newest(claim.who);
    }
}

// Cancels the user's newest request, since it has waited least.
void Relays::displace_newest(UserId user) {
    const auto newest = std::prev(by_user_.upper_bound({user, UINT64_MAX}));
    QUERN_ASSERT(newest->first == user);
    Relayed displaced = take(newest->second);
    const bool sent = withdraw(displaced);
    post(std::move(displaced.done), Error(ErrorCode::overloaded, "the capacity is needed for another user's request")
                                        .with_outcome(sent ? Outcome::unknown : Outcome::not_applied));
}

void Relays::begin(uint64_t id, wire::Relay relay, Done done) {
    link::Link* link = links_.connected(relay.to);
    if (link == nullptr) {
        return post(std::move(done),
                    Error(ErrorCode::connection_refused, "this node cannot reach the other node either"));
    }
    const size_t bytes = std::max(relay.body.size(), limits::relay_bytes_min);
    if (std::optional<Error> refusal = make_room(relay.user, bytes)) {
        return post(std::move(done), std::move(*refusal));
    }
    wire::Encoded message;
    message.head = relay.body.slice(0, relay.head_bytes);
    message.attachments = BufferChain(relay.body.slice(relay.head_bytes));
    const Instant deadline = env_.clock.now() + Duration::milliseconds(relay.deadline_ms);
    const uint64_t number =
        link->request(relay.kind, std::move(message), deadline, guard_.wrap([this, id](Result<wire::Frame> frame) {
            // Nobody waits for a request that was cancelled.
            if (!relayed_.contains(id)) return;
            Relayed ended = take(id);
            if (!frame && frame.error().code == ErrorCode::timed_out) withdraw(ended);
            ended.done(std::move(frame));
        }),
                      relay.user);
    room_.add(relay.user, bytes);
    by_user_.emplace(relay.user, id);
    relayed_.emplace(id, Relayed{relay.to, relay.user, relay.kind, bytes, number, std::move(done)});
    check_invariants();
}

Relays::Relayed Relays::take(uint64_t id) {
    const auto found = relayed_.find(id);
    QUERN_ASSERT(found != relayed_.end());
    Relayed relayed = std::move(found->second);
    relayed_.erase(found);
    by_user_.erase({relayed.user, id});
    room_.remove(relayed.user, relayed.bytes);
    check_invariants();
    return relayed;
}

// Each request is counted for its user.
void Relays::check_invariants() const {
    QUERN_ASSERT(by_user_.size() == relayed_.size());
    QUERN_ASSERT(room_.total() >= relayed_.size() * limits::relay_bytes_min);
}

// Cancels a request on the link. The other node need not answer it any more. Returns false if it never got it.
bool Relays::withdraw(const Relayed& relayed) {
    if (!links_.has(relayed.to)) return true;  // it was removed meanwhile
    link::Link& link = links_.link(relayed.to);
    if (!link.cancel(relayed.number)) return false;
    if (relayed.kind == wire::FrameKind::forward) {
        link.send(wire::encode_frame(wire::FrameKind::cancel, relayed.number, Buffer()));
    }
    return true;
}

void Relays::cancel(uint64_t id) {
    if (relayed_.contains(id)) withdraw(take(id));
}

}  // namespace quern::replica
