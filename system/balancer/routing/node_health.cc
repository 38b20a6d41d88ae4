#include "system/balancer/routing/node_health.h"

#include <utility>

#include "system/base/planted/planted_bug.h"

namespace quern::balancer {

void NodeHealth::on_answer(bool client, Instant now) {
    if (client) answered_ = now;
    timeouts_ = 0;
    suspect_until_ = Instant{};
}

NodeHealth::Finding NodeHealth::timed_out(Instant asked, Instant heard, Instant now) {
    const bool is_silent = silent(asked, heard, now);
    const bool is_stalled = stalled(asked, now);
    if (!is_silent && !is_stalled) return Finding::nothing;
    timeouts_ = 0;
    suspect_until_ = now + tuning_->suspect_time;
    if (!is_silent && !PLANTED(impatience_ends_the_link)) return Finding::suspect;
    unheard_ = 0;
    return Finding::silent;
}

// True if nothing at all has come from the node for long.
bool NodeHealth::silent(Instant asked, Instant heard, Instant now) {
    if (heard >= unheard_since_) unheard_ = 0;
    if (unheard_++ == 0) unheard_since_ = asked;
    return unheard_ >= tuning_->telling_timeouts && now - unheard_since_ >= tuning_->telling_silence;
}

// True if the node has answered no client for long, even if it sends other things.
bool NodeHealth::stalled(Instant asked, Instant now) {
    if (now - asked >= tuning_->telling_attempt_min) ++timeouts_;
    const bool told = now - answered_ >= tuning_->telling_silence || PLANTED(impatience_ends_the_link);
    return timeouts_ >= tuning_->telling_timeouts && told;
}

bool NodeHealth::pinged(bool answered, Instant asked, Instant heard, Instant now) {
    ping_before_ = std::exchange(last_ping_, now - asked);
    const bool before = std::exchange(quiet_, !answered && heard < asked);
    return quiet_ && !before;
}

void NodeHealth::connected() {
    quiet_ = false;
    last_ping_ = ping_before_ = Duration::zero();
}

}  // namespace quern::balancer
