// Makes plans from seeds by swarm testing. Each knob is drawn by itself, so a new knob leaves the others of a seed as
// they were.
#include <algorithm>

#include "harness/plan/concerns.h"
#include "harness/plan/drill.h"
#include "harness/plan/roles.h"
#include "harness/plan/run_plan.h"
#include "sim/faults/plan_generate.h"

namespace quern::harness {

namespace {

class Swarm {
public:
    Swarm(uint64_t seed, Concern concern) : seed_(seed), concern_(concern) {}
    int64_t one_of(uint64_t knob, std::initializer_list<int64_t> values) const {
        return values.begin()[bounded(draw(seed_, concern_, knob, 0), values.size())];
    }
    int64_t between(uint64_t knob, int64_t low, int64_t high) const {
        const auto span = static_cast<uint64_t>(high - low) + 1;
        return low + static_cast<int64_t>(bounded(draw(seed_, concern_, knob, 0), span));
    }

private:
    uint64_t seed_;
    Concern concern_;
};

void draw_cluster(RunPlan& plan) {
    const Swarm shape(plan.seed, Concern::shape);
    plan.storage_nodes = shape.one_of(1, {3, 3, 3, 3, 3, 4, 5, 5});
    plan.replication = plan.storage_nodes == 5 ? shape.one_of(2, {3, 5}) : 3;
    plan.balancers = shape.one_of(3, {0, 1, 2, 2, 2, 3});
    plan.data_groups = shape.one_of(4, {1, 2, 2, 3});
    const Swarm knobs(plan.seed, Concern::knobs);
    plan.election_ms = knobs.one_of(1, {300, 500, 500, 1000});
    plan.heartbeat_ms = plan.election_ms / knobs.one_of(2, {3, 5, 5, 10});
    plan.ping_ms = knobs.one_of(3, {300, 1000, 1000, 3000});
    plan.snapshot_entries = knobs.one_of(4, {20, 100, 500, 2'000, 10'000});
    plan.segment_kib = knobs.one_of(5, {128, 256, 1024, 1024});
    plan.latency_us = knobs.one_of(6, {20, 60, 60, 500, 5'000});
    plan.sync_us = knobs.one_of(7, {20, 80, 80, 1'000, 8'000});
}

// How often clients make each kind of call, before the seed changes it.
constexpr std::array<int64_t, op_kind_count> usual_weights = {300, 300, 250, 60, 2, 30, 30, 4, 2, 4, 4, 3};

void hurry(RunPlan& plan, int64_t request_timeout_ms) {
    plan.request_timeout_ms = request_timeout_ms;
    plan.attempt_timeout_ms = std::min<int64_t>(plan.attempt_timeout_ms, 400);
}

// Applies the weights of steering. An operation that is wanted enough also comes where the seed leaves it out.
void bend(std::array<int64_t, op_kind_count>& weights, const SwarmWeights& towards) {
    for (size_t i = 0; i < op_kind_count; ++i) {
        const uint32_t weight = towards.operations[i];
        const int64_t least = weight >= SwarmWeights::wanted ? usual_weights[i] : 0;
        weights[i] = std::max(weights[i] * weight / SwarmWeights::usual, least);
    }
}

void draw_workload(RunPlan& plan, const SwarmWeights& towards) {
    const Swarm w(plan.seed, Concern::swarm);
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
    for (size_t i = 0; i < op_kind_count; ++i) {
        const uint64_t knob = 100 + i;
        const int64_t factor = usual_weights[i] < 10 ? w.one_of(knob, {0, 0, 1, 4}) : w.one_of(knob, {0, 1, 1, 3});
        plan.weights[i] = usual_weights[i] * factor;
    }
    // In a storm of queues they come and go, and purges and revocations follow each other.
    plan.payload_cache_kib = w.one_of(33, {0, 16});
    plan.by_name = w.one_of(35, {0, 0, 0, 1});
    const bool storm_of_queues = w.one_of(30, {0, 0, 0, 1}) == 1;
    if (storm_of_queues) {
        for (size_t i = 0; i < op_kind_count; ++i) {
            if (usual_weights[i] < 10) plan.weights[i] = usual_weights[i] * 15;
        }
        // Queues change so fast that one call may meet several of its name.
        plan.by_name = w.one_of(36, {0, 1, 1, 1});
        plan.queues = std::clamp<int64_t>(plan.queues, 2, 3);
        plan.data_groups = std::max<int64_t>(plan.data_groups, 2);
        plan.think_ms = std::min<int64_t>(plan.think_ms, 100);
    }
    // These clients give up while an election goes on.
    if (const int64_t hurry_ms = w.one_of(34, {0, 0, 0, 400, 700})) hurry(plan, hurry_ms);
    // This run lasts long enough for the shortest retention.
    if (w.one_of(32, {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1}) == 1) {
        plan.chaos_ms = 90'000;
        plan.think_ms = std::max<int64_t>(plan.think_ms, 600);
    }
    bend(plan.weights, towards);
    // Without sends and receives there is nothing to see.
    auto& weights = plan.weights;
    weights[0] = std::max<int64_t>(weights[0], 100);
    weights[1] = std::max<int64_t>(weights[1], 100);
    // Queues that were deleted are made anew. In a storm that is not at once: several are gone together, and the next
    // queue of a name lies in another group.
    weights[7] = storm_of_queues ? weights[8] : std::max(weights[7], weights[8] * 3);
    weights[10] = std::max(weights[10], weights[11]);
}

sim::PlanKnobs drawn_knobs(const Swarm& w) {
    sim::PlanKnobs knobs;
    knobs.faults_max = static_cast<uint32_t>(w.one_of(2, {5, 15, 40, 60}));
    knobs.per_kind_max = static_cast<uint32_t>(w.one_of(3, {2, 4, 10}));
    knobs.lasts_max = Duration::milliseconds(w.one_of(4, {500, 2'000, 8'000}));
    knobs.crash_rots_per_cent = static_cast<uint32_t>(w.one_of(5, {15, 15, 40}));
    knobs.worn_disks = w.one_of(6, {0, 0, 1}) == 1;
    return knobs;
}

sim::PlanKnobs moderate_knobs() {
    sim::PlanKnobs knobs;
    knobs.quiet_per_cent = 0;
    knobs.faults_max = 15;
    knobs.per_kind_max = 3;
    knobs.lasts_max = Duration::seconds(2);
    return knobs;
}

void only(sim::PlanKnobs& knobs, std::initializer_list<sim::FaultKind> kinds) {
    knobs.forbidden.fill(true);
    for (const sim::FaultKind kind : kinds) knobs.forbidden[static_cast<uint8_t>(kind)] = false;
    knobs.quiet_per_cent = 0;
    knobs.kind_per_cent = 80;
    knobs.per_kind_max = 25;
    knobs.faults_max = 90;
}

// Gives some seeds a storm of one sort: leaders come and go, or disks rot between restarts.
void draw_storm(const Swarm& w, sim::PlanKnobs& knobs) {
    using sim::FaultKind;
    const int64_t storm = w.one_of(20, {0, 0, 0, 0, 0, 2, 1, 1, 1, 1, 2, 3});
    if (storm == 1) {
        only(knobs, {FaultKind::partition, FaultKind::partition_one_way, FaultKind::clog, FaultKind::pause,
                     FaultKind::reset, FaultKind::half_open, FaultKind::kill});
        knobs.lasts_max = Duration::milliseconds(1'500);
    } else if (storm == 2) {
        only(knobs, {FaultKind::bit_rot, FaultKind::latent_error, FaultKind::lost_write, FaultKind::misdirected_write,
                     FaultKind::kill, FaultKind::power_loss, FaultKind::pause});
        knobs.lasts_max = Duration::milliseconds(1'000);
        knobs.crash_rots_per_cent = 60;
        knobs.worn_disks = true;
    } else if (storm == 3) {
        only(knobs, {FaultKind::kill, FaultKind::power_loss, FaultKind::partition, FaultKind::reset,
                     FaultKind::disk_slow, FaultKind::corrupt_bytes});
        knobs.lasts_max = Duration::milliseconds(1'000);
    }
    // Some replicas fall behind, and others come back with less than they had.
    if (w.one_of(22, {0, 0, 0, 1}) == 1) {
        only(knobs,
             {FaultKind::bit_rot, FaultKind::partition, FaultKind::pause, FaultKind::kill, FaultKind::power_loss});
        knobs.lasts_max = Duration::milliseconds(2'500);
        knobs.crash_rots_per_cent = 70;
        knobs.rot_payloads = true;
        knobs.worn_disks = false;
    }
}

// Lets some late faults last, so that they stay outside the core when the clients stop (simulator.md).
void outlast(RunPlan& plan) {
    const int64_t end_ns = plan.chaos_ms * 1'000'000;
    for (sim::Fault& fault : plan.faults.faults) {
        const bool late = fault.at.ns >= end_ns / 4 * 3;
        const bool drawn = bounded(draw(plan.seed, Concern::outlast, fault.id, 0), 4) == 0;
        if (late && drawn) fault.lasts.ns = end_ns - fault.at.ns + 1'000'000'000;
    }
}

sim::Atlas atlas_of(const RunPlan& plan) {
    std::vector<std::string> storage;
    for (int64_t i = 1; i <= plan.storage_nodes; ++i) storage.push_back("s" + std::to_string(i));
    return {plan.seed, storage, static_cast<uint32_t>((plan.replication - 1) / 2), sim::AtlasScope::machines};
}

// Lets two founders start on each other's disks for a while, in a quarter of the plans. Both must refuse. They are not
// among those whose data may be destroyed, since that would then strike the other one's.
void add_disk_swap(RunPlan& plan) {
    const Swarm w(plan.seed, Concern::members);
    if (w.between(1007, 1, 4) != 1) return;
    const sim::Atlas atlas = atlas_of(plan);
    std::vector<std::string> sound;
    for (int64_t i = 1; i <= plan.founders; ++i) {
        if (std::string name = "s" + std::to_string(i); !atlas.permits_machine(name)) sound.push_back(std::move(name));
    }
    sim::Fault swap;
    swap.id = 900'000;  // above all that are drawn
    swap.kind = sim::FaultKind::disks_swapped;
    swap.lasts = Duration::milliseconds(w.between(1008, 100, 4'000));
    swap.at.ns = Duration::milliseconds(w.between(1009, 0, plan.chaos_ms - 4'000)).ns;
    swap.a = {sound.front()};
    swap.b = {sound.back()};
    plan.faults.faults.push_back(std::move(swap));
    plan.faults.sort();
}

void draw_faults(RunPlan& plan, PlanKind kind, const SwarmWeights& towards) {
    const Swarm w(plan.seed, Concern::faults);
    plan.fault_points = w.one_of(1, {0, 1, 1});
    // In such runs answers are lost, and clients that ask again are refused.
    const bool doubt = w.one_of(23, {0, 0, 0, 0, 0, 0, 0, 1}) == 1;
    if (kind != PlanKind::small && (doubt || (plan.by_name != 0 && w.one_of(24, {0, 1, 1}) == 1))) {
        plan.fault_points = 2;
        if (w.one_of(25, {0, 1}) == 1) hurry(plan, 700);
    }
    sim::PlanShape shape;
    for (int64_t i = 1; i <= plan.storage_nodes; ++i) {
        shape.hosts.push_back({"s" + std::to_string(i), i % 2 == 0 ? "z1" : "z2", true});
    }
    for (int64_t i = 1; i <= plan.balancers; ++i) {
        shape.hosts.push_back({"b" + std::to_string(i), i % 2 == 0 ? "z1" : "z2", false});
    }
    shape.length = Duration::milliseconds(plan.chaos_ms);
    shape.file_classes = {"superblock", "wal", "snapshots", "bodies"};
    sim::PlanKnobs knobs = kind == PlanKind::small ? moderate_knobs() : drawn_knobs(w);
    if (kind != PlanKind::small) draw_storm(w, knobs);
    knobs.weights = towards.faults;
    for (size_t i = 0; i < sim::fault_kind_count; ++i) {
        if (towards.faults[i] >= SwarmWeights::wanted) knobs.forbidden[i] = false;
    }
    // Rot is only noticed if data is read from the disk and not from memory.
    if (knobs.worn_disks || knobs.rot_payloads) plan.payload_cache_kib = 16;
    if (plan.founders == 0) knobs.forbid(sim::FaultKind::disk_lost);  // nothing would replace the node
    if (plan.founders > 0) knobs.forbidden[static_cast<uint8_t>(sim::FaultKind::disk_lost)] = false;
    knobs.forbid(sim::FaultKind::disks_swapped);  // see add_disk_swap()
    knobs.forbid(sim::FaultKind::group_cut);      // it comes with the faults by role
    plan.faults = sim::generate_plan(plan.seed, shape, knobs, atlas_of(plan));
    if (kind != PlanKind::small) outlast(plan);
    if (plan.faults.faults.empty()) plan.fault_points = 0;
}

// Returns the drill to which this lot belongs, counted from 1; none if all have fewer.
int64_t drill_of_lot(int64_t lot, int64_t DrillKind::*lots) {
    for (size_t drill = 0; drill < drill_count; ++drill) {
        lot -= drill_kinds[drill].*lots;
        if (lot <= 0) return static_cast<int64_t>(drill);
    }
    return 0;
}

// Lets a few seeds end with a drill. The drill about space needs a log small enough to be cut meanwhile.
void draw_drill(RunPlan& plan) {
    const Swarm w(plan.seed, Concern::drill);
    plan.drill = drill_of_lot(w.between(10, 1, drill_lots), &DrillKind::after_faults);
    const bool soon_cut = plan.segment_kib <= 256 && plan.snapshot_entries <= 2'000;
    if (plan.drill == static_cast<int64_t>(Drill::churn) && !soon_cut) plan.drill = 0;
}

// Takes all faults out of a plan. Judges are strictest where nothing is in the way, and drills of one group need sound
// disks. Those plans that get no such drill get small limits.
void make_calm(RunPlan& plan, const Swarm& w) {
    plan.faults.faults.clear();
    plan.fault_points = 0;
    plan.chaos_ms = std::min<int64_t>(plan.chaos_ms, 10'000);
    int64_t lots = 0;
    for (const DrillKind& kind : drill_kinds) lots += kind.calm;
    plan.drill = drill_of_lot(w.between(11, 1, lots), &DrillKind::calm);
    const DrillKind& kind = kind_of(static_cast<Drill>(plan.drill));
    plan.balancers = std::max(plan.balancers, kind.balancers);
    if (!kind.quick) return;
    plan.latency_us = std::min<int64_t>(plan.latency_us, 500);
    plan.sync_us = std::min<int64_t>(plan.sync_us, 1'000);
    plan.segment_kib = std::min<int64_t>(plan.segment_kib, 256);
    if (plan.drill == static_cast<int64_t>(Drill::grow_and_shrink)) {
        plan.founders = plan.replication = plan.zones = 3;
        plan.storage_nodes = 6;
        plan.replace_after_ms = 5'000;
    } else if (plan.drill == static_cast<int64_t>(Drill::hard_moves)) {
        plan.founders = plan.replication = 3;
        plan.storage_nodes = 5;
        plan.data_groups = 6;
        plan.replace_after_ms = 5'000;
    }
}

}  // namespace

RunPlan make_plan(uint64_t seed, bool faults, PlanKind kind, const SwarmWeights& weights) {
    RunPlan plan;
    plan.seed = seed;
    if (kind == PlanKind::small) {
        plan.weights = usual_weights;
        plan.think_ms = 100;  // clients are at work most of the time
    } else {
        draw_cluster(plan);
        draw_workload(plan, weights);
    }
    if (faults) draw_faults(plan, kind, weights);
    if (faults && kind != PlanKind::small) draw_drill(plan);
    if (kind == PlanKind::members || kind == PlanKind::parts) add_member_changes(plan, weights);
    if (kind == PlanKind::members) add_disk_swap(plan);
    if (kind == PlanKind::moves || kind == PlanKind::parts) add_queue_moves(plan);
    if (kind == PlanKind::parts) add_hot_queue(plan);
    if (kind == PlanKind::features) add_features(plan);
    if (!faults) plan.faults.faults.clear();
    if (!faults) plan.fault_points = 0;
    return plan;
}

void add_member_changes(RunPlan& plan, const SwarmWeights& weights) {
    const Swarm w(plan.seed, Concern::members);
    plan.drill = 0;
    plan.attacks.clear();
    plan.replication = 3;
    plan.founders = w.one_of(1001, {3, 3, 4});
    plan.storage_nodes = plan.founders + w.one_of(1002, {1, 2, 3});
    plan.balancers = std::max<int64_t>(plan.balancers, 1);
    plan.zones = w.one_of(1003, {0, 0, 2, 3});
    plan.member_changes = w.one_of(1004, {4, 12, 30});
    plan.replace_after_ms = w.one_of(1005, {1'000, 3'000, 10'000});
    plan.ping_ms = std::min(plan.ping_ms, w.one_of(1006, {300, 1000}));
    plan.chaos_ms = std::clamp<int64_t>(plan.chaos_ms, 10'000, 40'000);
    draw_faults(plan, PlanKind::swarm, weights);
}

void add_queue_moves(RunPlan& plan) {
    const Swarm w(plan.seed, Concern::moves);
    plan.drill = 0;
    // Where the planner is at work, it ends some of so many groups.
    plan.data_groups = plan.member_changes > 0 ? w.one_of(1001, {2, 3, 9}) : w.one_of(1002, {2, 2, 3});
    plan.queue_moves = w.one_of(1003, {4, 20, 60});
    plan.chaos_ms = std::min<int64_t>(plan.chaos_ms, 40'000);
}

// The other clients do little, so that the other groups have room for parts.
void add_hot_queue(RunPlan& plan) {
    plan.hot_queue = 1;
    plan.data_groups = std::max<int64_t>(plan.data_groups, 3);
    plan.clients = std::min<int64_t>(plan.clients, 2);
    plan.hands = 1;
    plan.think_ms = std::max<int64_t>(plan.think_ms, 400);
}

void add_features(RunPlan& plan) {
    plan.features = 1;
    plan.drill = 0;
    plan.chaos_ms = std::min<int64_t>(plan.chaos_ms, 40'000);
}

void add_extras(RunPlan& plan, uint32_t hostile, const SwarmWeights& weights) {
    if (plan.founders == 0 && plan.queue_moves == 0 && plan.features == 0) add_attacks(plan, hostile);
    const Swarm w(plan.seed, Concern::extras);
    plan.probes = 1;
    plan.whole_list = w.one_of(30, {0, 1});
    // The longest runs wait for retention, which they would not reach as calm ones.
    const bool usual = plan.founders == 0 && !plan.faults.faults.empty() && plan.attacks.empty() && plan.drill == 0 &&
                       plan.chaos_ms < 90'000;
    const bool calm = usual && plan.queue_moves == 0 && plan.features == 0 && w.between(10, 1, 4) == 1;
    if (calm) make_calm(plan, w);
    if (usual && !calm && w.between(12, 1, 3) == 1) add_member_changes(plan, weights);
    if (usual && !calm && (plan.queue_moves > 0 || w.between(13, 1, 3) == 1)) add_queue_moves(plan);
    if (usual && plan.member_changes > 0 && plan.queue_moves > 0 && w.between(14, 1, 2) == 1) add_hot_queue(plan);
    if (usual && !calm && (plan.hot_queue != 0 || w.between(15, 1, 3) == 1)) add_features(plan);
    std::vector<sim::Fault>& faults = plan.faults.faults;
    if (!faults.empty()) plan.late_answers = w.one_of(1, {0, 0, 0, 0, 3, 30});
    if (!faults.empty() && plan.founders == 0) plan.lost_syncs = w.one_of(8, {0, 0, 50, 100});
    if (!faults.empty() && w.one_of(2, {0, 1}) == 1) {
        const auto more = draw_role_faults(plan.seed, Duration::milliseconds(plan.chaos_ms), plan.data_groups);
        faults.insert(faults.end(), more.begin(), more.end());
        plan.faults.sort();
    }
    // Attacks and drills judge times and memory by bounds that hold for the usual limits. Further clients have ended
    // before a drill, but leave their sessions behind.
    if (!plan.attacks.empty() || plan.drill == static_cast<int64_t>(Drill::churn)) return;
    if (plan.drill == 0 && (calm || w.one_of(3, {0, 1}) == 1)) plan.limits = draw_small_limits(plan.seed, !calm);
    if (plan.drill == 0 && !calm && w.between(4, 1, 10) == 1) plan.sessions_max = w.between(5, 1, 3);
    plan.listings = w.one_of(6, {0, 0, 1});
    plan.tours = plan.listings == 0 && (calm || w.one_of(9, {0, 1}) == 1) ? 1 : 0;
    plan.library_clients = calm ? w.one_of(7, {0, 1}) : w.one_of(7, {0, 0, 0, 0, 0, 0, 1, 3});
}

}  // namespace quern::harness
