#include "harness/chaos/round_plan.h"

#include <algorithm>

namespace quern::harness::chaos {

std::vector<MemberChange> make_member_changes(const RoundPlanOptions& options) {
    return make_member_schedule(
        {.seed = options.seed, .nodes = options.nodes, .length_ms = options.length_ms, .classes = options.classes});
}

RunPlan make_round_plan(const RoundPlanOptions& options) {
    RunPlan plan = make_plan(options.seed, false);
    const std::vector<MemberChange> changes = make_member_changes(options);
    plan.storage_nodes = options.nodes + std::ranges::count(changes, FaultClass::join, &MemberChange::kind);
    if (!changes.empty()) plan.founders = options.nodes;
    plan.balancers = 0;  // every node is a balancer, too
    plan.replication = std::min<int64_t>(options.nodes, 3);
    plan.chaos_ms = options.length_ms;
    // Leases, delays and waits end soon after the faults, so that a round takes little longer than the faults do.
    plan.request_timeout_ms = std::min<int64_t>(plan.request_timeout_ms, 5'000);
    plan.attempt_timeout_ms = std::min(plan.attempt_timeout_ms, plan.request_timeout_ms);
    plan.wait_ms_max = std::min<int64_t>(plan.wait_ms_max, 4'000);
    plan.visibility_ms_max = std::min<int64_t>(plan.visibility_ms_max, 4'000);
    plan.delay_ms_max = std::min<int64_t>(plan.delay_ms_max, 3'000);
    // Real time is expensive, so clients pause less between calls.
    plan.think_ms = std::clamp<int64_t>(plan.think_ms / 5, 10, 100);
    plan.clients = std::max<int64_t>(plan.clients, 4);
    if (options.whole_logs) plan.segment_kib = 64 * 1024;
    ScheduleOptions schedule;
    schedule.seed = options.seed;
    schedule.nodes = static_cast<uint32_t>(plan.storage_nodes);
    schedule.clients = static_cast<uint32_t>(plan.clients);
    schedule.length_ms = options.length_ms;
    schedule.classes = options.classes;
    plan.faults = make_schedule(schedule);
    return plan;
}

}  // namespace quern::harness::chaos
