// Makes the basic plan of a seed: a cluster, a native workload on standard queues, and faults.
#include <algorithm>

#include "harness/plan/plan_draws.h"
#include "harness/plan/plan_faults.h"
#include "harness/plan/plan_load.h"
#include "harness/plan/run_plan.h"

namespace quern::harness {

namespace {

void draw_cluster(RunPlan& plan) {
    const PlanDraws shape(plan.seed, Concern::shape);
    plan.storage_nodes = shape.one_of(1, {3, 3, 3, 3, 3, 4, 5, 5});
    plan.replication = plan.storage_nodes == 5 ? shape.one_of(2, {3, 5}) : 3;
    plan.balancers = shape.one_of(3, {0, 1, 2, 2, 2, 3});
    plan.data_groups = shape.one_of(4, {1, 2, 2, 3});
    const PlanDraws knobs(plan.seed, Concern::knobs);
    plan.election_ms = knobs.one_of(1, {300, 500, 500, 1000});
    plan.heartbeat_ms = plan.election_ms / knobs.one_of(2, {3, 5, 5, 10});
    plan.ping_ms = knobs.one_of(3, {300, 1000, 1000, 3000});
    plan.snapshot_entries = knobs.one_of(4, {20, 100, 500, 2'000, 10'000});
    plan.segment_kib = knobs.one_of(5, {128, 256, 1024, 1024});
    plan.latency_us = knobs.one_of(6, {20, 60, 60, 500, 5'000});
    plan.sync_us = knobs.one_of(7, {20, 80, 80, 1'000, 8'000});
}

void draw_workload(RunPlan& plan, const SwarmWeights& towards) {
    const PlanDraws w(plan.seed, Concern::swarm);
    plan.clients = w.one_of(1, {2, 4, 8, 8, 8, 12});
    plan.worker_clients = w.one_of(2, {0, 1, 1, 2});
    plan.hands = w.one_of(3, {1, 1, 1, 2, 4});
    plan.queues = w.one_of(4, {1, 2, 3, 3, 6});
    plan.think_ms = w.one_of(5, {20, 100, 300, 300, 600, 1'500});
    plan.batch_max = w.one_of(6, {1, 3, 5, 10, 30});
    plan.body_bytes_max = w.one_of(7, {40, 200, 2'000, 2'000, 20'000, 150'000});
    if (plan.body_bytes_max > 10'000) plan.batch_max = std::min<int64_t>(plan.batch_max, 5);
    plan.visibility_ms_max = w.one_of(8, {500, 2'000, 8'000, 15'000});
    plan.delay_ms_max = w.one_of(9, {0, 500, 3'000, 8'000});
    plan.wait_ms_max = w.one_of(10, {0, 500, 4'000, 10'000});
    plan.stale_per_cent = w.one_of(11, {0, 5, 10, 30});
    plan.forged_per_cent = w.one_of(12, {0, 2, 5});
    plan.request_timeout_ms = w.one_of(13, {1'500, 5'000, 10'000, 20'000});
    plan.attempt_timeout_ms = std::min(plan.request_timeout_ms, w.one_of(14, {400, 1'000, 2'500}));
    plan.chaos_ms = w.one_of(15, {5'000, 10'000, 20'000, 20'000, 40'000});
    // The seed changes each part of the usual mix. Rare operations are absent from many runs.
    for (size_t i = 0; i < basic_kind_count; ++i) {
        const uint64_t knob = 100 + i;
        const int64_t factor = usual_weights[i] < 10 ? w.one_of(knob, {0, 0, 1, 4}) : w.one_of(knob, {0, 1, 1, 3});
        plan.weights[i] = usual_weights[i] * factor;
    }
    // In a storm of queues they come and go, and purges and revocations follow each other.
    plan.payload_cache_kib = w.one_of(33, {0, 16});
    plan.by_name = w.one_of(35, {0, 0, 0, 1});
    const bool storm_of_queues = w.one_of(30, {0, 0, 0, 1}) == 1;
    if (storm_of_queues) {
        for (size_t i = 0; i < basic_kind_count; ++i) {
            if (usual_weights[i] < 10) plan.weights[i] = usual_weights[i] * 15;
        }
        // Queues change so fast that one call may meet several of its name.
        plan.by_name = w.one_of(36, {0, 1, 1, 1});
        plan.queues = std::clamp<int64_t>(plan.queues, 2, 3);
        plan.data_groups = std::max<int64_t>(plan.data_groups, 2);
        plan.think_ms = std::min<int64_t>(plan.think_ms, 100);
    }
    // These clients give up while an election goes on.
    if (const int64_t hurry_ms = w.one_of(34, {0, 0, 0, 400, 700})) hurry_clients(plan, hurry_ms);
    // This run lasts long enough for the shortest retention.
    if (w.one_of(32, {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1}) == 1) {
        plan.chaos_ms = 90'000;
        plan.think_ms = std::max<int64_t>(plan.think_ms, 600);
    }
    steer_weights(plan, towards, 0, basic_kind_count);
    // Without sends and receives there is nothing to see.
    auto& weights = plan.weights;
    weights[0] = std::max<int64_t>(weights[0], 100);
    weights[1] = std::max<int64_t>(weights[1], 100);
    // Queues that were deleted are made anew. In a storm that is not at once: several are gone together, and the next
    // queue of a name lies in another group.
    weights[7] = storm_of_queues ? weights[8] : std::max(weights[7], weights[8] * 3);
    weights[10] = std::max(weights[10], weights[11]);
}

}  // namespace

RunPlan make_plan(uint64_t seed, bool faults, const SwarmWeights& weights) {
    RunPlan plan;
    plan.seed = seed;
    draw_cluster(plan);
    draw_workload(plan, weights);
    if (faults) add_basic_faults(plan, weights);
    return plan;
}

}  // namespace quern::harness
