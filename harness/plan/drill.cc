#include "harness/plan/drill.h"

#include <algorithm>
#include <vector>

#include "harness/plan/plan_draws.h"
#include "harness/plan/switch_table.h"

namespace quern::harness {

namespace {

// Returns the switches that would spoil a drill. After rebalancing, only drills that assume no placement fit. A scrub
// would repair damage before the drill's client meets it. Hostile and other clients leave sessions and users behind.
uint64_t switches_that_spoil(Drill drill) {
    using enum Switch;
    constexpr uint64_t upheaval = rebalancing_switches | bit_of(attacks);
    switch (drill) {
        case Drill::overload:
        case Drill::hot_queue:
        case Drill::full_disks:
        case Drill::sleep:
        case Drill::doubt: return 0;
        case Drill::leader_dies:
        case Drill::hand_over: return bit_of(attacks);
        case Drill::lost_head: return bit_of(scrubbing);
        case Drill::slow_node:
        case Drill::paths:
        case Drill::stale_cache: return rebalancing_switches;
        case Drill::hostile: return rebalancing_switches | bits_of(fills_disk, small_disks);  // its segments are large
        case Drill::churn:
            return upheaval | bits_of(tours, library_clients, backups, fills_disk, small_disks, accounts);
        case Drill::rotten_body:
        case Drill::thrift:
        case Drill::scattered_rot:
        case Drill::last_batch:
        case Drill::snapshots: return upheaval | bit_of(scrubbing);
        case Drill::wrong_clocks: return upheaval | bit_of(rising_level);
        default: return upheaval;
    }
}

Drill draw_fitting_drill(uint64_t seed, uint64_t switches) {
    std::vector<Drill> lots;
    for (size_t i = 0; i < drill_count; ++i) {
        const auto drill = static_cast<Drill>(i);
        if ((switches & switches_that_spoil(drill)) != 0) continue;
        if (drill == Drill::hostile && !is_on(switches, Switch::attacks)) continue;
        const int64_t weight = is_on(switches, Switch::faults) ? kind_of(drill).after_faults : kind_of(drill).calm;
        lots.insert(lots.end(), static_cast<size_t>(weight), drill);
    }
    return lots[bounded(draw(seed, Concern::drill, 10, 0), lots.size())];
}

void make_room(RunPlan& plan, Drill drill) {
    plan.balancers = std::max(plan.balancers, kind_of(drill).balancers);
    if (!kind_of(drill).quick) return;
    plan.latency_us = std::min<int64_t>(plan.latency_us, 500);
    plan.sync_us = std::min<int64_t>(plan.sync_us, 1'000);
    plan.segment_kib = std::min<int64_t>(plan.segment_kib, 256);
    if (drill == Drill::grow_and_shrink) {
        plan.founders = plan.replication = plan.zones = 3;
        plan.storage_nodes = 6;
        plan.replace_after_ms = 5'000;
    } else if (drill == Drill::hard_moves) {
        plan.founders = plan.replication = 3;
        plan.storage_nodes = 5;
        plan.data_groups = 6;
        plan.replace_after_ms = 5'000;
    }
}

}  // namespace

void choose_drill(RunPlan& plan, uint64_t switches) {
    const Drill drill = draw_fitting_drill(plan.seed, switches);
    plan.drill = static_cast<int64_t>(drill);
    make_room(plan, drill);
    switch (drill) {
        // These keep a load going for many pings.
        case Drill::leader_dies: plan.ping_ms = 300; break;
        case Drill::hand_over: plan.ping_ms = std::min<int64_t>(plan.ping_ms, 1'000); break;
        // Every disk stalls now and then, for up to 20 ms. Three healthy replicas hide that, but the two beside a
        // slow one cannot, and on top of a slow sync such stalls alone would double the p99.
        case Drill::slow_node:
            plan.ping_ms = std::min<int64_t>(plan.ping_ms, 1'000);
            plan.sync_us = std::min<int64_t>(plan.sync_us, 1'000);
            break;
        // The log must be cut during the drill.
        case Drill::churn:
            plan.segment_kib = std::min<int64_t>(plan.segment_kib, 256);
            plan.snapshot_entries = std::min<int64_t>(plan.snapshot_entries, 2'000);
            break;
        // The drill checks latencies. A segment smaller than a batch of 4 MB has to grow for each, which takes two more
        // syncs. Segments in production hold many such batches. And where a call takes little more than one slow sync,
        // waiting for anybody else's already doubles it.
        case Drill::hostile:
            plan.segment_kib = std::max<int64_t>(plan.segment_kib, int64_t{16} * 1024);
            plan.sync_us = std::min<int64_t>(plan.sync_us, 1'000);
            break;
        default: break;
    }
}

bool hand_over_fills_disk(const RunPlan& plan) {
    return plan.drill == static_cast<int64_t>(Drill::hand_over) && draw(plan.seed, Concern::drill, 0, 4) % 2 == 1;
}

}  // namespace quern::harness
