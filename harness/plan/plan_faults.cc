#include "harness/plan/plan_faults.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "harness/plan/drill.h"
#include "harness/plan/plan_draws.h"
#include "harness/plan/roles.h"
#include "sim/faults/plan_generate.h"

namespace quern::harness {

namespace {

// The part of the clients' time in which faults strike.
struct FaultWindow {
    int64_t from_ms = 0;
    int64_t length_ms = 0;
};

sim::PlanKnobs drawn_knobs(const PlanDraws& w) {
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
void draw_storm(const PlanDraws& w, sim::PlanKnobs& knobs) {
    using sim::FaultKind;
    const int64_t storm = w.one_of(20, {0, 0, 0, 0, 0, 2, 1, 1, 1, 1, 2, 3});
    if (storm == 1) {
        only(knobs, {FaultKind::partition, FaultKind::partition_one_way, FaultKind::clog, FaultKind::pause,
                     FaultKind::reset, FaultKind::half_open, FaultKind::kill});
        knobs.lasts_max = Duration::milliseconds(1'500);
    } else if (storm == 2) {
        only(knobs, {FaultKind::bit_rot, FaultKind::latent_error, FaultKind::lost_write, FaultKind::misdirected_write,
                     FaultKind::file_lost, FaultKind::kill, FaultKind::power_loss, FaultKind::pause});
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

void draw_fault_points(RunPlan& plan, const PlanDraws& w) {
    plan.fault_points = w.one_of(1, {0, 1, 1});
    // In such runs responses are lost, and clients that retry are refused.
    const bool doubt = w.one_of(23, {0, 0, 0, 0, 0, 0, 0, 1}) == 1;
    if (!doubt && (plan.by_name == 0 || w.one_of(24, {0, 1, 1}) == 0)) return;
    plan.fault_points = 2;
    if (w.one_of(25, {0, 1}) == 1) hurry_clients(plan, 700);
}

// The other half of such seeds keep their damage, at the cost of the drill.
bool needs_undamaged_disks(const RunPlan& plan) {
    return kind_of(static_cast<Drill>(plan.drill)).undamaged && PlanDraws(plan.seed, Concern::faults).chance(40, 50);
}

// One replica misses the last entries, and the next loses them while the third is down. Faults at independent times
// hardly ever leave two readable logs that end alike.
void add_damaged_majority(RunPlan& plan, const PlanDraws& w, FaultWindow window) {
    if (plan.replication != 3 || plan.founders != 0 || needs_undamaged_disks(plan) || !w.chance(41, 15)) return;
    std::vector<std::string> nodes;
    for (int64_t i = 1; i <= plan.storage_nodes; ++i) nodes.push_back("s" + std::to_string(i));
    const sim::Atlas atlas = atlas_of(plan);
    const auto worn = std::ranges::find_if(nodes, [&](const std::string& one) { return atlas.permits_machine(one); });
    if (worn == nodes.end() || window.length_ms < 3'000) return;
    std::rotate(nodes.begin(), worn, nodes.end());
    const int64_t at_ms = window.from_ms + w.between(42, 200, window.length_ms - 2'000);
    uint32_t id = 900'100;  // above all that are drawn
    const auto add = [&](sim::FaultKind kind, size_t node, int64_t after_ms, int64_t lasts_ms) -> sim::Fault& {
        sim::Fault& fault = plan.faults.faults.emplace_back();
        fault.id = id++;
        fault.kind = kind;
        fault.at.ns = Duration::milliseconds(at_ms + after_ms).ns;
        fault.lasts = Duration::milliseconds(lasts_ms);
        fault.a = {nodes[node]};
        return fault;
    };
    add(sim::FaultKind::kill, 1, -200, 700);
    add(sim::FaultKind::kill, 2, 0, 2'000);
    add(sim::FaultKind::kill, 0, 0, 500);
    sim::Fault& rot = add(sim::FaultKind::bit_rot, 0, 100, 0);
    rot.file_class = "wal";
    rot.parameters = {{"newest_bytes", 256 << 10}, {"count", 128}};
}

// Crashes stay, but nothing rots or is lost in them.
void remove_damage(RunPlan& plan) {
    const auto spare = [](sim::Fault& fault) {
        fault.parameters.erase("rot_newest_bytes");
        fault.parameters.erase("lost_sectors");
    };
    for (sim::Fault& fault : plan.faults.faults) spare(fault);
    for (Aim& aim : plan.aims) spare(aim.fault);
    plan.lost_syncs = 0;
}

void generate_timed_faults(RunPlan& plan, sim::PlanKnobs knobs, const SwarmWeights& towards, int64_t length_ms) {
    sim::PlanShape shape;
    for (int64_t i = 1; i <= plan.storage_nodes; ++i) {
        shape.hosts.push_back({"s" + std::to_string(i), i % 2 == 0 ? "z1" : "z2", true});
    }
    for (int64_t i = 1; i <= plan.balancers; ++i) {
        shape.hosts.push_back({"b" + std::to_string(i), i % 2 == 0 ? "z1" : "z2", false});
    }
    shape.length = Duration::milliseconds(length_ms);
    shape.file_classes = {"superblock", "wal", "snapshots", "bodies"};
    knobs.weights = towards.faults;
    for (size_t i = 0; i < sim::fault_kind_count; ++i) {
        if (towards.faults[i] >= SwarmWeights::wanted) knobs.forbidden[i] = false;
    }
    // Rot is only noticed if data is read from the disk and not from memory.
    if (knobs.worn_disks || knobs.rot_payloads) plan.payload_cache_kib = 16;
    if (plan.founders == 0) knobs.forbid(sim::FaultKind::disk_lost);  // nothing would replace the node
    if (plan.founders > 0) knobs.forbidden[static_cast<uint8_t>(sim::FaultKind::disk_lost)] = false;
    for (size_t i = 0; i < sim::fault_kind_count && needs_undamaged_disks(plan); ++i) {
        if (sim::destroys_durable_data(static_cast<sim::FaultKind>(i))) knobs.forbidden[i] = true;
    }
    knobs.forbid(sim::FaultKind::disks_swapped);  // see add_disk_swap()
    knobs.forbid(sim::FaultKind::group_cut);      // it comes with the faults by role
    plan.faults = sim::generate_plan(plan.seed, shape, knobs, atlas_of(plan));
}

// A quiet start is worth more than a quiet end, which the recovery from the last fault uses up.
FaultWindow draw_window(const RunPlan& plan, const PlanDraws& w) {
    constexpr int64_t length_ms_max = 25'000;
    if (plan.chaos_ms > 2 * length_ms_max) return {w.between(30, 0, plan.chaos_ms - length_ms_max), length_ms_max};
    if (w.chance(31, 25)) return {0, plan.chaos_ms};
    if (plan.chaos_ms >= 15'000 && w.chance(32, 30)) return {0, plan.chaos_ms / 2};
    const int64_t quiet_ms = plan.chaos_ms * w.one_of(33, {30, 40, 50}) / 100;
    return {quiet_ms, plan.chaos_ms - quiet_ms};
}

// Faults at random times would almost never meet these.
void aim_at_short_states(RunPlan& plan, const PlanDraws& w) {
    using enum sim::FaultKind;
    constexpr std::array kinds{kill, power_loss, partition, pause};
    for (const ProtocolState state : short_states) {
        const uint64_t key = 100 + 2 * static_cast<uint64_t>(state);
        const bool can_occur = state == ProtocolState::queue_closed
                                   ? plan.queue_moves != 0
                                   : state < ProtocolState::catching_up || plan.founders != 0;
        if (can_occur && w.chance(key, 50))
            plan.aims.push_back(make_aim(plan.seed, {kinds[static_cast<size_t>(w.between(key + 1, 0, 3))], state}));
    }
}

}  // namespace

void hurry_clients(RunPlan& plan, int64_t request_timeout_ms) {
    plan.request_timeout_ms = request_timeout_ms;
    plan.attempt_timeout_ms = std::min<int64_t>(plan.attempt_timeout_ms, 400);
}

void add_moderate_faults(RunPlan& plan, const SwarmWeights& towards) {
    generate_timed_faults(plan, moderate_knobs(), towards, plan.chaos_ms);
    if (!plan.faults.faults.empty()) plan.fault_points = PlanDraws(plan.seed, Concern::faults).one_of(1, {0, 1, 1});
}

void add_basic_faults(RunPlan& plan, const SwarmWeights& towards) {
    const PlanDraws w(plan.seed, Concern::faults);
    draw_fault_points(plan, w);
    sim::PlanKnobs knobs = drawn_knobs(w);
    draw_storm(w, knobs);
    generate_timed_faults(plan, knobs, towards, plan.chaos_ms);
    outlast(plan);
    if (plan.faults.faults.empty()) plan.fault_points = 0;
}

void add_swarm_faults(RunPlan& plan, const SwarmWeights& towards) {
    const PlanDraws w(plan.seed, Concern::faults);
    const PlanDraws extras(plan.seed, Concern::extras);
    const FaultWindow window = draw_window(plan, w);
    sim::PlanKnobs knobs = drawn_knobs(w);
    draw_storm(w, knobs);
    knobs.quiet_per_cent = 0;
    generate_timed_faults(plan, knobs, towards, window.length_ms);
    std::vector<sim::Fault>& faults = plan.faults.faults;
    if (faults.empty() || extras.chance(2, 50)) {
        const auto more = draw_role_faults(plan.seed, Duration::milliseconds(window.length_ms), plan.data_groups);
        faults.insert(faults.end(), more.begin(), more.end());
    }
    for (sim::Fault& fault : faults) fault.at.ns += Duration::milliseconds(window.from_ms).ns;
    outlast(plan);
    add_damaged_majority(plan, w, window);
    plan.faults.sort();
    aim_at_short_states(plan, w);
    if (plan.founders > 0) plan.bare_quorum = w.one_of(34, {1, 2, 2});
    if (plan.founders == 0) plan.lost_syncs = extras.one_of(8, {0, 0, 50, 100});
    if (needs_undamaged_disks(plan)) remove_damage(plan);
    // Attacks and drills check times and memory against bounds that hold for the usual limits.
    if (plan.attacks.empty() && plan.drill == 0 && extras.chance(4, 10)) plan.sessions_max = extras.between(5, 1, 3);
    if (window.from_ms + window.length_ms < plan.chaos_ms) return;  // fault points fire until the heal
    draw_fault_points(plan, w);
    plan.late_answers = extras.one_of(1, {0, 0, 0, 0, 3, 30});
    if (plan.fault_points != 0 || plan.late_answers != 0) plan.fault_points_from_ms = window.from_ms;
}

// The two are not among those whose data may be destroyed, since that would then strike the other one's.
void add_disk_swap(RunPlan& plan) {
    const PlanDraws w(plan.seed, Concern::members);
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

}  // namespace quern::harness
