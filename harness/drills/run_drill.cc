#include "harness/drills/run_drill.h"

#include <algorithm>

#include <fmt/format.h>

#include "harness/plan/concerns.h"
#include "harness/scenarios/cluster_operator.h"
#include "harness/scenarios/hostile_run.h"
#include "harness/settle/replica_difference.h"
#include "harness/testbed/disturbance_log.h"
#include "harness/testbed/judging.h"

namespace quern::harness {

namespace {

constexpr Duration phase_length = Duration::seconds(4);
constexpr Duration slow_disk = Duration::milliseconds(60);  // per operation; L14 never calls 20 ms slow

// True if no group or queue is moving, and every replica runs on an active node.
bool is_placement_complete(sim::Cluster& cluster) {
    const replica::ReplicaHost* leader = cluster.leader_of(metadata_group);
    if (leader == nullptr || !leader->catalogue().moving_queues().empty()) return false;
    const auto serves = [&](NodeId node) {
        const sim::Machine* machine = cluster.machine_of(node);
        const replica::ReplicaHost* host = machine == nullptr ? nullptr : cluster.host_on(*machine);
        return host != nullptr && host->self() == node &&
               leader->catalogue().find_node(node)->state == metadata::NodeStateKind::active;
    };
    return std::ranges::all_of(leader->catalogue().groups(), [&](const metadata::GroupRecord& group) {
        return group.has_ended() || (group.target.empty() && std::ranges::all_of(group.replicas, serves));
    });
}

}  // namespace

struct RunDrill::Row {
    enum class Needs : uint8_t { nothing, equal_replicas, and_quick_hardware };
    void (RunDrill::*whole)() = nullptr;
    bool begins_undisturbed = false;  // with a load whose speed is checked; it says itself when that ends
    bool (*on_group)(const GroupDrill&) = nullptr;
    Needs needs = Needs::nothing;
};

RunDrill::Row RunDrill::row_of(Drill drill) {
    using enum Row::Needs;
    switch (drill) {
        case Drill::overload: return {&RunDrill::overload, true};
        case Drill::hot_queue: return {&RunDrill::hot_queue, true};
        case Drill::slow_node: return {&RunDrill::slow_node, true};
        case Drill::churn: return {&RunDrill::churn, true};
        case Drill::hostile: return {&RunDrill::hostile, true};
        case Drill::leader_dies: return {&RunDrill::leader_dies, true};
        case Drill::full_disks: return {&RunDrill::full_disks};
        case Drill::grow_and_shrink: return {&RunDrill::grow_and_shrink};
        case Drill::hard_moves: return {&RunDrill::hard_moves};
        case Drill::hand_over: return {.on_group = drill_hand_over};
        case Drill::sleep: return {.on_group = drill_sleep};
        case Drill::lost_head: return {.on_group = drill_lost_head};
        case Drill::rotten_body: return {.on_group = drill_rotten_body};
        case Drill::doubt: return {.on_group = drill_doubt};
        case Drill::stale_cache: return {.on_group = drill_stale_cache};
        case Drill::scattered_rot: return {.on_group = drill_scattered_rot, .needs = equal_replicas};
        case Drill::paths: return {.on_group = drill_paths, .needs = and_quick_hardware};
        case Drill::thrift: return {.on_group = drill_thrift, .needs = and_quick_hardware};
        case Drill::lost_balancer: return {.on_group = drill_lost_balancer, .needs = and_quick_hardware};
        case Drill::outage: return {.on_group = drill_outage, .needs = and_quick_hardware};
        case Drill::late_answers: return {.on_group = drill_late_answers, .needs = and_quick_hardware};
        case Drill::last_batch: return {.on_group = drill_last_batch, .needs = and_quick_hardware};
        case Drill::succession: return {.on_group = drill_succession, .needs = and_quick_hardware};
        case Drill::repetitions: return {.on_group = drill_repetitions, .needs = and_quick_hardware};
        case Drill::snapshots: return {.on_group = drill_snapshots, .needs = and_quick_hardware};
        case Drill::safe_stop: return {.on_group = drill_safe_stop, .needs = and_quick_hardware};
        case Drill::none:
        case Drill::count:
        case Drill::wrong_clocks: break;  // see perform_after_history()
    }
    return {};
}

bool RunDrill::perform() {
    const RunPlan& plan = bed_.plan();
    const auto drill = static_cast<Drill>(plan.drill);
    const Row row = row_of(drill);
    // Slow hardware may not keep up with the load.
    if (!row.begins_undisturbed || !has_quick_hardware(plan) || !has_usual_limits(plan)) {
        const bool fills_disks = drill == Drill::full_disks || hand_over_fills_disk(plan);
        bed_.disturbances().open("drill", fills_disks ? Excuse::service | Excuse::storage : Excuse::service);
    }
    if (!prepare() || !stop_rebalancing()) return bed_.clock().time_left();
    if (row.whole != nullptr) (this->*row.whole)();
    if (row.on_group != nullptr) one_group(row);
    judged_ = judged_ || phases_tell(bed_.history());
    return bed_.clock().time_left();
}

bool RunDrill::perform_after_history() {
    if (bed_.plan().drill != static_cast<int64_t>(Drill::wrong_clocks) || !bed_.verdict().good()) return false;
    return bed_.plan().rising_level == 0 && all_is_well() && has_quick_hardware(bed_.plan()) &&
           drill_wrong_clocks(context());
}

// Heals all machines, those outside the core as well.
bool RunDrill::prepare() {
    bed_.tell("phase", fmt::format("everything heals; drill {}", bed_.plan().drill));
    faults_.heal_all();
    supervisor_.keep_up(bed_.cluster().machines());
    const LeaderWatch& leaders = settling_.leaders();
    supervisor_.poll([&] { return leaders.led() && bed_.cluster().healthy(); }, Duration::seconds(20),
                     Duration::milliseconds(100));
    return expect(leaders.led() && ground_.create_queues(), "L2", "the drill's queues cannot be created");
}

// A drill needs groups and leaders to stay where they are, and nodes that it stops not to be replaced. Returns false if
// the cluster has too few nodes left to get there.
bool RunDrill::stop_rebalancing() {
    sim::Cluster& cluster = bed_.cluster();
    if (cluster.shape().balance != metadata::Balance::on) return true;
    ClusterOperator members(*this);
    if (!members.set(metadata::Setting::balance, static_cast<int64_t>(metadata::Balance::repair)) ||
        !members.set(metadata::Setting::replace_after_ms, RunPlan{}.replace_after_ms)) {
        return false;
    }
    return supervisor_.poll([&] { return is_placement_complete(cluster); }, Duration::seconds(10),
                            Duration::milliseconds(100));
}

void RunDrill::one_group(const Row& row) {
    if (!bed_.cluster().healthy() || !ground_.send_one()) return;
    // Waits until no leader finds another node better placed to lead.
    supervisor_.wait(bed_.cluster().shape().ping_interval * 8);
    GroupDrill on = context();
    on.group = ground_.group_of_calm();
    on.voters = ground_.leader_and_followers();
    // A damaged disk may hold more damage than its node has found yet.
    const auto damaged = [this](const sim::Machine* voter) { return faults_.damaged(*voter); };
    if (on.voters.size() < 3) return;
    if (row.on_group == drill_lost_head ? damaged(on.voters[1]) : std::ranges::any_of(on.voters, damaged)) return;
    judged_ = (row.needs == Row::Needs::nothing || all_is_well()) &&
              (row.needs != Row::Needs::and_quick_hardware || has_quick_hardware(bed_.plan())) && row.on_group(on);
    ground_.stop_loads();
    settling_.await_answers();
}

// True if no disk is damaged, and every replica has caught up.
bool RunDrill::all_is_well() const {
    std::vector<sim::Machine*> storage = bed_.cluster().storage_machines();
    std::erase_if(storage, [this](const sim::Machine* machine) { return !bed_.cluster().in_service(*machine); });
    return std::ranges::none_of(storage, [this](const sim::Machine* machine) { return faults_.damaged(*machine); }) &&
           replica_difference(bed_.cluster(), storage).empty();
}

void RunDrill::overload() {
    SteadyLoad& steady = ground_.usual_load();
    ground_.phase("before", phase_length);
    bed_.disturbances().open("drill");
    SteadyLoad& burst = ground_.load(ground_.calm(), DrillGround::usual_interval / 10);
    burst.start();
    for (sim::Machine* machine : bed_.cluster().storage_machines()) machine->disk().set_stuck(true);
    supervisor_.wait(Duration::seconds(3));
    burst.stop();
    for (sim::Machine* machine : bed_.cluster().storage_machines()) machine->disk().set_stuck(false);
    supervisor_.wait(settling_.leaders().reach_time() + bed_.cluster().shape().election_timeout * 10);
    ground_.phase("after", phase_length);
    steady.stop();
    settling_.await_answers();
}

// L13: other clients flood a queue, since a flood over one's own connection only hurts oneself.
void RunDrill::hot_queue() {
    if (ground_.clients(Who::all).size() < 2) return;
    SteadyLoad& steady = ground_.usual_load(Who::first_half);
    ground_.phase("calm", phase_length);
    bed_.disturbances().open("drill");
    SteadyLoad& flood = ground_.load(ground_.other(), Duration::microseconds(400), 64, false, Who::second_half);
    flood.start();
    supervisor_.wait(Duration::milliseconds(300));
    ground_.phase("hot", Duration::milliseconds(1'500), queue_name(ground_.other()));
    flood.stop();
    steady.stop();
    settling_.await_answers();
}

void RunDrill::hostile() {
    if (bed_.plan().attacks.empty()) return;
    HostileRun attacks(*this);
    if (!attacks.prepare()) return;
    SteadyLoad& steady = ground_.usual_load();
    ground_.phase("unharmed", phase_length);
    attacks.begin_at_once(phase_length);
    ground_.phase("attacked", phase_length);
    attacks.stop();
    steady.stop();
    attacks.evict();
    settling_.await_answers();
}

void RunDrill::slow_node() {
    // Clients would miss a machine that serves them as well.
    if (bed_.plan().balancers == 0 || !bed_.cluster().healthy()) return;
    SteadyLoad& steady = ground_.usual_load();
    // Waits until no leader finds another node better placed to lead.
    supervisor_.wait(bed_.cluster().shape().ping_interval * 8);
    sim::Machine* victim = leading_nothing();
    if (victim != nullptr) {
        supervisor_.wait(DrillGround::warm_up);
        ground_.phase("sound", phase_length);
        constexpr const char* ways[] = {"has a slow disk", "stands still", "has slow links"};
        const uint64_t way = draw(bed_.plan().seed, Concern::drill, 0, 2) % 3;
        bed_.tell("drill", fmt::format("{} {}", victim->name(), ways[way]));
        bed_.disturbances().open("drill");
        slow(*victim, true);
        supervisor_.wait(DrillGround::warm_up);
        ground_.phase("one_slow", phase_length);
        slow(*victim, false);
    }
    steady.stop();
    settling_.await_answers();
}

// Returns a replica of the loaded group that leads no group, after others have taken its leaderships over. Returns
// null if they did not.
sim::Machine* RunDrill::leading_nothing() {
    const std::vector<sim::Machine*> replicas = ground_.replicas_of_calm();
    if (replicas.size() < 3) return nullptr;  // the others have to be a majority
    const uint64_t random = draw(bed_.plan().seed, Concern::drill, 0, 1);
    sim::Machine* victim = replicas[bounded(random, replicas.size())];
    const uint32_t groups = bed_.cluster().shape().data_groups;
    for (int attempt = 0; attempt < 20 && bed_.clock().time_left(); ++attempt) {
        replica::ReplicaHost* host = bed_.cluster().host_on(*victim);
        if (host == nullptr) return nullptr;
        bool leads = false;
        for (uint32_t g = 0; g <= groups; ++g) {
            if (bed_.cluster().leader_of(GroupId(g)) != host) continue;
            leads = true;
            replica::GroupReplica& group = *host->groups().at(GroupId(g));
            for (const raft::PeerStatus& peer : group.peers()) {
                if (peer.id != host->self() && peer.active && group.transfer_leadership(peer.id)) break;
            }
        }
        if (!leads && settling_.leaders().led()) return victim;
        supervisor_.wait(Duration::milliseconds(200));
    }
    return nullptr;
}

void RunDrill::slow(sim::Machine& machine, bool on) {
    const uint64_t way = draw(bed_.plan().seed, Concern::drill, 0, 2) % 3;
    if (way == 0) return machine.disk().set_slow_extra(on ? slow_disk : Duration::zero());
    if (way == 1) return on ? machine.pause() : machine.resume();
    sim::Fabric& fabric = bed_.world().fabric();
    for (uint32_t i = 0; i < bed_.world().machine_count(); ++i) {
        for (const auto& [from, to] : {std::pair{machine.index(), i}, std::pair{i, machine.index()}}) {
            sim::LinkOptions options = fabric.link_options(from, to);
            const Duration more = Duration::milliseconds(40);
            options.latency.least = on ? options.latency.least + more : options.latency.least - more;
            fabric.set_link(from, to, options);
        }
    }
}

}  // namespace quern::harness
