// Draws the settings behind the switches that are on, and makes room in the plan for them.
#include <algorithm>

#include "harness/plan/drill.h"
#include "harness/plan/plan_draws.h"
#include "harness/plan/plan_load.h"
#include "harness/plan/switch_table.h"

namespace quern::harness {

namespace {

void set_table_knobs(RunPlan& plan, uint64_t switches) {
    const PlanDraws w(plan.seed, Concern::swarm);
    plan.native = 0;
    plan.state_trial = plan.poison_messages = plan.allowed_sources = plan.policies = plan.partitions_ahead = 0;
    for (const Switch which : switches_in(switches)) {
        const SwitchInfo& info = info_of(which);
        if (info.knob != nullptr) plan.*info.knob = 1;
        const int64_t factor = w.one_of(200 + static_cast<uint64_t>(which), {1, 1, 2});
        for (const OpKind kind : info.operations) {
            weight_in(plan, kind) = usual_weights[static_cast<size_t>(kind)] * factor;
        }
    }
}

void shape_for_member_changes(RunPlan& plan) {
    const PlanDraws w(plan.seed, Concern::members);
    plan.replication = 3;
    plan.founders = w.one_of(1001, {3, 3, 4});
    plan.storage_nodes = plan.founders + w.one_of(1002, {1, 2, 3});
    plan.balancers = std::max<int64_t>(plan.balancers, 1);
    plan.zones = w.one_of(1003, {0, 0, 2, 3});
    plan.member_changes = w.one_of(1004, {4, 12, 30});
    plan.replace_after_ms = w.one_of(1005, {1'000, 3'000, 10'000});
    plan.ping_ms = std::min(plan.ping_ms, w.one_of(1006, {300, 1000}));
}

void shape_for_queue_moves(RunPlan& plan) {
    const PlanDraws w(plan.seed, Concern::moves);
    // Where the planner is at work, it ends some of so many groups.
    plan.data_groups = plan.member_changes > 0 ? w.one_of(1001, {2, 3, 9}) : w.one_of(1002, {2, 2, 3});
    plan.queue_moves = w.one_of(1003, {4, 20, 60});
}

// The other clients do little, so that the other groups have room for partitions.
void shape_for_hot_queue(RunPlan& plan) {
    plan.clients = std::min<int64_t>(plan.clients, 2);
    plan.hands = 1;
    plan.think_ms = std::max<int64_t>(plan.think_ms, 400);
}

void shape_cluster(RunPlan& plan) {
    if (plan.member_changes != 0) shape_for_member_changes(plan);
    if (plan.queue_moves != 0) shape_for_queue_moves(plan);
    if (plan.hot_queue != 0) shape_for_hot_queue(plan);
    if (plan.hot_queue != 0 || plan.partitions != 0) plan.data_groups = std::max<int64_t>(plan.data_groups, 3);
    if (plan.scrub_ms != 0) plan.scrub_ms = PlanDraws(plan.seed, Concern::knobs).one_of(8, {2'000, 5'000, 5'000});
    if (plan.uses_sqs()) plan.proxies = PlanDraws(plan.seed, Concern::sqs).one_of(1001, {0, 1, 1, 2});
    if (plan.uses_sqs()) plan.encrypted_disks = PlanDraws(plan.seed, Concern::sqs).one_of(1002, {0, 0, 1});
}

// Returns the least time for which the clients must work.
int64_t shape_workload(RunPlan& plan) {
    const PlanDraws w(plan.seed, Concern::extras);
    if (plan.fifo != 0 || plan.dead_letters != 0)
        plan.queues = std::min<int64_t>(plan.queues, 3);  // they add their own
    if (plan.library_clients != 0) plan.library_clients = w.one_of(7, {1, 1, 1, 3});
    raise_weights_for_features(plan);
    int64_t chaos_ms_min = 3'000;
    if (plan.member_changes != 0 || plan.backups != 0) chaos_ms_min = 10'000;
    if (plan.partitions != 0) chaos_ms_min = 15'000;
    // SQS clients repeat a call long after its response only if queues are never deleted. The call must be remembered
    // across partitions and moves.
    const bool late_retries = plan.uses_sqs() && plan.queue_moves != 0 && w.chance(20, 25);
    if (late_retries) chaos_ms_min = 42'000;
    if (late_retries || (plan.uses_sqs() && plan.partitions != 0 && w.chance(21, 50))) {
        weight_in(plan, OpKind::delete_queue) = 0;
    }
    if (plan.short_retention != 0) {
        chaos_ms_min = 80'000;
        // Messages must live long enough to expire.
        if (w.chance(22, 80)) weight_in(plan, OpKind::purge) = weight_in(plan, OpKind::delete_queue) = 0;
    }
    return chaos_ms_min;
}

// A long run is mostly idle, and an idle cluster costs what its replicas say to each other.
void shape_for_long_run(RunPlan& plan) {
    plan.election_ms = std::max<int64_t>(plan.election_ms, 500);
    plan.heartbeat_ms = std::max(plan.heartbeat_ms, plan.election_ms / 3);
    plan.ping_ms = std::max<int64_t>(plan.ping_ms, 1'000);
    plan.balancers = std::min<int64_t>(plan.balancers, 2);
    plan.data_groups = std::min<int64_t>(plan.data_groups, plan.hot_queue != 0 || plan.partitions != 0 ? 3 : 2);
    if (plan.founders == 0) plan.storage_nodes = plan.replication = 3;
    if (plan.scrub_ms != 0) plan.scrub_ms = 10'000;
    plan.library_clients = std::min<int64_t>(plan.library_clients, 1);
    plan.body_bytes_max = std::min<int64_t>(plan.body_bytes_max, 2'000);
}

// Attacks come late, so that the calls before them are checked strictly.
void add_attacks(RunPlan& plan) {
    constexpr size_t attacks_max = 2;
    constexpr uint32_t session_floods_max = 6;  // the sessions stay for minutes, and slow down every deep audit
    const int64_t length_ms = std::min<int64_t>(plan.chaos_ms, 15'000);
    plan.attacks = hostile::draw_attacks(draw(plan.seed, Concern::hostile, 0, 1), length_ms * 1'000'000);
    while (plan.attacks.size() > attacks_max) {
        const uint64_t at =
            bounded(draw(plan.seed, Concern::hostile, 0, 10 + plan.attacks.size()), plan.attacks.size());
        plan.attacks.erase(plan.attacks.begin() + static_cast<ptrdiff_t>(at));
    }
    for (hostile::Attack& attack : plan.attacks) {
        attack.at_ns += (plan.chaos_ms - length_ms) * 1'000'000;
        if (attack.habit == hostile::Habit::many_sessions) attack.acts = std::min(attack.acts, session_floods_max);
    }
    plan.small_tables = static_cast<int64_t>(bounded(draw(plan.seed, Concern::hostile, 0, 3), 2));
}

}  // namespace

void turn_on(RunPlan& plan, uint64_t switches) {
    set_table_knobs(plan, switches);
    shape_cluster(plan);
    const int64_t chaos_ms_min = shape_workload(plan);
    plan.chaos_ms = std::max(plan.chaos_ms, chaos_ms_min);
    if (plan.chaos_ms >= 40'000) shape_for_long_run(plan);
    fit_load_to_budget(plan, switches, chaos_ms_min);
    if (is_on(switches, Switch::attacks)) add_attacks(plan);
    if (is_on(switches, Switch::drills)) choose_drill(plan, switches);
    if (is_on(switches, Switch::small_limits)) {
        // Limits that throttle would excuse every error of a run without faults.
        plan.limits = draw_small_limits(plan.seed, is_on(switches, Switch::faults));
    }
}

}  // namespace quern::harness
