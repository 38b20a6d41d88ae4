#include "system/replica/service/catch_up.h"

#include "system/base/planted/planted_bug.h"
#include "system/base/tuning.h"

namespace quern::replica {

void CatchUp::receive(PollPtr poll) {
    // A receive that waits is woken when messages become ready.
    const bool waits = poll->deadline > env_.clock.now();
    if (waits || !behind(poll->command.queue)) return polls_.receive(std::move(poll));
    wait(std::move(poll));
}

void CatchUp::wait(PollPtr poll) {
    behind_.push_back(std::move(poll));
    if (!ticking_) tick();
}

// True if something in the queue is due by the clock, but not yet in the state. A new leader may be far behind.
bool CatchUp::behind(QueueId queue) const {
    const std::optional<ClusterTime> time = clock_.time(env_.clock.now());
    return time && *time >= state_.next_due(queue) && !state_.has_ready(queue);
}

// Proposes one tick for all receives that wait for it. A receive that comes while a tick is under way waits for the
// next one, since the time of this one may be too old.
void CatchUp::tick() {
    QUERN_ASSERT(!ticking_);
    QUERN_ASSERT(!behind_.empty());
    ticking_ = true;
    queue::Command command;
    command.operation = queue::Tick{};
    proposals_.submit_reserved(std::move(command),
                               [this, polls = std::exchange(behind_, {})](const Result<queue::Reply>& ticked) mutable {
                                   QUERN_ASSERT(ticking_);
                                   ticking_ = false;
                                   if (!behind_.empty()) tick();
                                   const bool idle = ticked_.empty();
                                   for (PollPtr& poll : polls) ticked_.push_back({std::move(poll), ticked.has_value()});
                                   if (idle) go_on();
                               });
}

// True if the receive needs another tick. An entry lets time pass in a few queues only, and others may have had their
// turn first.
bool CatchUp::still_behind(const Ticked& one) const {
    const Duration patience = env_.tuning.catch_up_patience;
    return one.time_passed && env_.clock.now() < one.poll->deadline + patience && askers_.has(one.poll->request) &&
           behind(one.poll->command.queue) && !PLANTED(told_nothing_too_soon);
}

// Lets receives go on after their tick, some in each turn of the loop. Users take turns.
void CatchUp::go_on() {
    for (size_t n = 0; n < env_.tuning.polls_per_turn && !ticked_.empty(); ++n) {
        Ticked next = std::move(ticked_.front());
        ticked_.pop_front();
        const uint64_t request = next.poll->request;
        askers_.in_turn(turns_, request, [this, next = std::move(next)]() mutable { settle(std::move(next)); });
    }
    if (!ticked_.empty()) env_.loop.post(guard_.wrap([this] { go_on(); }));
}

void CatchUp::settle(Ticked one) {
    if (still_behind(one)) return wait(std::move(one.poll));
    polls_.receive(std::move(one.poll));
}

}  // namespace quern::replica
