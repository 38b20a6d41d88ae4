// Restarts nodes that ended by themselves or refused to start, as an init system does, while it lets time pass. A
// node that stops although its disk is good breaks a promise (R10). So does a balancer that misses a deadline (L2).
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "harness/testbed/fault_injector.h"

namespace quern::harness {

// Whatever a healed cluster must do eventually, it must do within this time. The longest chain of the product's timers
// is the removal of a queue's partitions.
constexpr Duration liveness_bound = Duration::seconds(240);

class Supervisor {
public:
    // Both must outlive this object.
    Supervisor(TestBed& bed, const FaultInjector& faults) : bed_(bed), faults_(faults) {}

    // Lets time pass, and every 100 ms restarts nodes that have stopped. Returns early if the run is over.
    void wait(Duration length);
    // Runs until done() holds, at most for `within`, and then restarts nodes that have stopped.
    template <typename Predicate>
    void run_until(Predicate done, Duration within) {
        bed_.clock().run_until(std::move(done), within);
        see_to_stopped();
        if (after_each_run_) after_each_run_();
    }
    // These let time pass until the condition holds, and return whether it does. await() tests it after each event.
    bool await(Callback<bool()> done, Duration within = liveness_bound);
    bool poll(Callback<bool()> done, Duration within = liveness_bound, Duration every = Duration::milliseconds(200));
    // Reports a violation unless `left`, which describes what has not happened yet, is empty within the liveness bound.
    // Beyond the `usual` time the recovery is late.
    bool eventually(const char* invariant, Callback<std::string()> left, Duration usual = liveness_bound,
                    Duration every = Duration::milliseconds(200));
    // Has `look` called at the end of each run_until(), and so every 100 ms of a wait(). An empty one ends that.
    void after_each_run(Callback<void()> look) { after_each_run_ = std::move(look); }

    // Sets the core, when the faults are over: from now on only its machines are restarted. That includes
    // those whose node had stopped while they were outside the core.
    void keep_up(std::vector<sim::Machine*> core);
    // Returns the core; empty before keep_up().
    const std::vector<sim::Machine*>& core() const { return core_; }

private:
    void see_to_stopped();
    void restart_later(const std::string& name, const Error& error);
    void restart(sim::Machine& machine, uint32_t life);
    void check_stops();
    void check_deadlines();

    TestBed& bed_;
    const FaultInjector& faults_;
    std::vector<sim::Machine*> core_;
    std::vector<std::pair<sim::Machine*, uint32_t>> left_down_;  // with the life in which the node stopped
    Callback<void()> after_each_run_;
    size_t stops_seen_ = 0;
    size_t failures_seen_ = 0;
};

}  // namespace quern::harness
