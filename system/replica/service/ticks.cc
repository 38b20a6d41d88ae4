#include "system/replica/service/ticks.h"

#include <algorithm>

#include "system/base/planted/planted_bug.h"
#include "system/base/tuning.h"

namespace quern::replica {

void Ticks::stop() {
    timer_.cancel();
    under_way_ = false;
}

void Ticks::schedule() {
    const ClusterTime next = state_.next_deadline();
    if (next == ClusterTime::never() || under_way_ || PLANTED(no_tick)) return timer_.cancel();
    const Instant now = env_.clock.now();
    constexpr Duration resolution = Duration::milliseconds(1);  // of cluster time
    const Instant soonest = now + resolution;
    const Instant at = std::max(clock_.instant_of(next, now), soonest);
    if (timer_.pending() && timer_.deadline() == at) return;
    timer_.start(at, [this] { due(); });
}

void Ticks::due() {
    QUERN_ASSERT(!under_way_);
    if (!proposals_.leading()) return;
    const std::optional<ClusterTime> time = clock_.time(env_.clock.now());
    // Commands that wait will let time pass as well.
    if (!time || *time < state_.next_deadline() || proposals_.any_waits()) return schedule();
    propose();
}

void Ticks::follow_jump() {
    if (under_way_ || !proposals_.leading()) return;
    if (state_.time() < clock_.correction().jumped_after()) {
        timer_.cancel();
        return propose();
    }
    constexpr Duration usual_error = Duration::milliseconds(100);  // the agreed time varies a little with each ping
    const Instant due = clock_.instant_of(state_.next_deadline(), env_.clock.now());
    if (timer_.pending() && timer_.deadline() - usual_error > due) schedule();
}

void Ticks::propose() {
    under_way_ = true;
    queue::Command tick;
    tick.operation = queue::Tick{};
    proposals_.submit_reserved(std::move(tick), [this](const Result<queue::Reply>& reply) {
        if (!reply) failed();
    });
}

// Tries again soon. The tick was refused, for example while leadership is being handed over, and there may be no other
// command that lets time pass.
void Ticks::failed() {
    under_way_ = false;
    if (!proposals_.leading() || PLANTED(refused_tick_not_repeated)) return;
    timer_.start(env_.clock.now() + env_.tuning.tick_retry_pause, [this] { due(); });
}

}  // namespace quern::replica
