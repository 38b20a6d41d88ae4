#include "system/io/user_turns.h"

#include <algorithm>

#include "system/base/tuning.h"

namespace quern {

namespace {

// The least that a request in line is charged, and the shortest rest. Thus both count in the simulator, too, where a
// turn takes no time.
constexpr Duration least = Duration::microseconds(1);
constexpr Duration time_of_one_user = Duration::microseconds(500);
constexpr Duration time_of_several = Duration::microseconds(100);

}  // namespace

bool UserTurns::step(UserId user) {
    if (!next_posted_) begin_turn();
    const Instant now = env_.clock.now();
    users_.came(user, now);
    if (steps_ >= turn_.steps || rests_.contains(user) || next() != nullptr) return false;
    ++steps_;
    return now - begun_ < turn_.time;
}

uint64_t UserTurns::wait(UserId user, Callback<void()> go_on) {
    if (!next_posted_) begin_turn();
    return line_.push(user, static_cast<uint64_t>(least.ns), {user, std::move(go_on)});
}

void UserTurns::spent(UserId user, Duration time) {
    const Instant now = env_.clock.now();
    if (time <= Duration::zero() || !users_.others_than(user, now, env_.tuning.other_user_lately)) return;
    Instant& until = rests_[user];
    until = std::max(until, now) + time;
}

void UserTurns::begin_turn() {
    next_posted_ = true;
    steps_ = 0;
    begun_ = env_.clock.now();
    std::erase_if(rests_, [this](const auto& one) { return one.second <= begun_; });
    turn_ = users_.several(begun_, env_.tuning.one_user_after)
                ? Turn{time_of_several, env_.tuning.turn_steps_of_several}
                : Turn{time_of_one_user, env_.tuning.turn_steps_of_one_user};
    env_.loop.post(guard_.wrap([this] { next_turn(); }));
}

void UserTurns::begin_rests() {
    if (served_.empty()) return;
    const Instant now = env_.clock.now();
    const Duration part = (now - served_at_) / static_cast<int64_t>(served_.size());
    for (UserId user : std::exchange(served_, {})) {
        Instant& until = rests_[user];
        until = std::max(until, now) + std::max(part, least);
    }
}

void UserTurns::next_turn() {
    begin_rests();
    const Instant begun = env_.clock.now();
    served_at_ = begun;
    Instant now = begun;
    for (size_t steps = 0; steps < turn_.steps && now - begun < turn_.time; steps += steps_each_) {
        const UserId* first = next();
        if (first == nullptr) break;
        Waiting next = line_.pop(*first);
        next.go_on();
        const Instant after = env_.clock.now();
        line_.charge(next.user, static_cast<uint64_t>((after - now).ns));
        if (users_.others_than(next.user, now, env_.tuning.other_user_lately)) served_.insert(next.user);
        now = after;
    }
    next_posted_ = false;
    if (!served_.empty() || next() != nullptr) return begin_turn();
    if (line_.empty()) return;
    Instant soonest = Instant::never();
    for (const auto& [user, until] : rests_) soonest = std::min(soonest, until);
    rest_timer_.start(soonest, [this] {
        if (!next_posted_) begin_turn();
    });
}

}  // namespace quern
