#include "system/replica/service/askers.h"

#include "system/base/planted/planted_bug.h"

namespace quern::replica {

bool Askers::goes_at_once(UserTurns& turns, UserId user) {
    return turns.step(user) || PLANTED(whoever_asks_most_is_answered);
}

uint64_t Askers::add(UserId user, Responder done) {
    QUERN_ASSERT(!askers_.empty() || waiting_.total() == 0);
    const uint64_t id = next_++;
    askers_.emplace_hint(askers_.end(), id, Asker{user, std::move(done)});
    return id;
}

void Askers::cancel(uint64_t id) {
    const auto asker = askers_.find(id);
    if (asker == askers_.end()) return;
    Asker& one = asker->second;
    if (one.waits_for != nullptr) one.waits_for->leave(one.user, one.turn);
    release(one);
    askers_.erase(asker);
}

void Askers::answer(uint64_t id, wire::Encoded response) {
    const auto asker = askers_.find(id);
    if (asker == askers_.end()) return;
    Responder done = std::move(asker->second.done);
    release(asker->second);
    askers_.erase(asker);
    done(std::move(response));
}

std::optional<Error> Askers::hold(uint64_t id, size_t bytes, Callback<void()> next) {
    const auto asker = askers_.find(id);
    if (asker == askers_.end()) return std::nullopt;
    if (std::optional<Error> full = hold(asker->second, bytes)) return full;
    asker->second.next = std::move(next);
    return std::nullopt;
}

void Askers::go_on(uint64_t id) {
    const auto asker = askers_.find(id);
    if (asker == askers_.end()) return;
    Callback<void()> next = std::exchange(asker->second.next, {});
    next();
}

std::optional<Error> Askers::hold(Asker& asker, size_t bytes) {
    constexpr uint64_t least_bytes = 512;  // for what is kept beside the request
    QUERN_ASSERT(asker.waiting_bytes == 0);
    asker.waiting_bytes = bytes + least_bytes;
    waiting_.add(asker.user, asker.waiting_bytes);
    if (waiting_.total() <= waiting_.total_max() || *waiting_.heaviest() != asker.user) return std::nullopt;
    Error full(ErrorCode::overloaded, "the group's leader cannot hold more waiting requests, and most are this user's",
               static_cast<int64_t>(waiting_.total_max()), static_cast<int64_t>(waiting_.held(asker.user)));
    release(asker);
    return full;
}

void Askers::release(Asker& asker) {
    const uint64_t bytes = std::exchange(asker.waiting_bytes, 0);
    if (bytes > 0) waiting_.remove(asker.user, bytes);
}

}  // namespace quern::replica
