// What each kind of fault excuses, and for how long after its end. The times follow from the plan's timeouts alone;
// docs/testing/faults.md lists them.
#pragma once

#include <optional>
#include <string_view>

#include "harness/history/disturbances.h"
#include "harness/plan/run_plan.h"
#include "sim/faults/fault_plan.h"
#include "system/base/fault_point.h"
#include "system/base/time.h"

namespace quern::harness {

struct FaultEffect {
    std::string_view reason;
    Excuse excuses = Excuse::service;
    Duration recovery{};
};

class RecoveryTimes {
public:
    explicit RecoveryTimes(const RunPlan& plan);

    // Until balancers have found a new leader or a moved queue.
    Duration rerouting() const;
    // Until connections that were closed are back: a client's longest pause between attempts, and a login.
    Duration reconnection() const;
    // Until nodes have also noticed a missing leader or peer.
    Duration usual() const;
    // The same if packets were lost, so that attempts to connect went unanswered.
    Duration after_loss() const;
    // Until all others have given up on a node that is down.
    Duration giving_up() const { return after_loss() + ping_ * 4; }
    // Until a group that lacks a leader has certainly begun an election.
    Duration election_start() const { return election_ * 2; }
    // How long after a recovery time the elections, leadership transfers and repairs may still begin that the
    // disturbance has caused.
    Duration aftermath() const { return election_ * 10 + ping_ * 7; }

    // Returns nothing for a fault that disturbs no call by itself. Crashes are among them: the time in which a node is
    // down is noted whatever its cause.
    std::optional<FaultEffect> of(const sim::Fault& fault) const;
    // Likewise, for one firing.
    std::optional<FaultEffect> of(FaultPoint point) const;

private:
    Duration election_;
    Duration ping_;
    Duration latency_;
    Duration sync_;
};

// True for a fault on a clock that moves it further than the cluster allows for.
bool sets_clock_wrong(const sim::Fault& fault);

}  // namespace quern::harness
