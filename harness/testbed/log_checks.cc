#include "harness/testbed/log_checks.h"

#include <algorithm>

#include "harness/model/check_effects.h"
#include "harness/model/group_judge.h"
#include "harness/plan/node_limits.h"
#include "harness/testbed/judging.h"

namespace quern::harness {

namespace {

// A leader that has no place left for a long poll ends an older one.
bool polls_last(const RunPlan& plan, const std::vector<sim::Fault>& faults) {
    constexpr int64_t harmless_drift_ppb = 1'000'000;
    const auto hurries_timers = [](const sim::Fault& fault) {
        return fault.kind == sim::FaultKind::clock_drift && fault.parameter("ppb", 0) > harmless_drift_ppb;
    };
    NodeLimits limits;
    set_limits(plan.limits, limits);
    return plan.small_tables == 0 && limits.tables.waiters_max == NodeLimits{}.tables.waiters_max &&
           std::ranges::none_of(faults, hurries_timers);
}

}  // namespace

void check_against_logs(TestBed& bed, const HistoryIndex& index, const CheckOptions& options,
                        const std::vector<sim::Fault>& faults) {
    for (const Operation& op : index.history().operations) {
        if (!op.ok() || !op.at.index) continue;
        if (const GroupJudge* judge = bed.auditor().judge(op.at.group)) judge->check_answer(op);
    }
    EffectOptions effects{options, polls_last(bed.plan(), faults)};
    Duration attempt = bed.cluster().shape().tuning.attempt_timeout;
    // On slow hardware a prompt call may also outlast a client's attempt, which its balancer ends up to a tenth early.
    if (!has_quick_hardware(bed.plan()))
        attempt = std::min(attempt, Duration::milliseconds(bed.plan().attempt_timeout_ms * 9 / 10));
    if (attempt < usual_tuning.attempt_timeout) effects.short_attempt = attempt;
    check_effects(index, bed.auditor().journal(), effects, bed.verdict());
}

}  // namespace quern::harness
