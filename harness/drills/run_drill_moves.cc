// The drill *hard moves*: groups move to a node with slow links; copies meet bad links (drill_copies.h); groups shrink
// from five voters to three while two of them are cut off, or dead; and a planner takes office while a node is away.
#include <algorithm>

#include <fmt/format.h>

#include "harness/drills/drill_copies.h"
#include "harness/drills/run_drill.h"
#include "harness/scenarios/cluster_operator.h"

namespace quern::harness {

namespace {

using metadata::Setting;

// Its moves take so long that the planner looks at the cluster again meanwhile.
bool join_over_slow_links(const GroupDrill& drill, ClusterOperator& members, const sim::Machine& spare) {
    const auto slow_down = [&](Duration by) {
        for (const sim::Machine* other : drill.bed.cluster().storage_machines()) {
            if (other != &spare) drill.add_latency(spare, *other, by);
        }
    };
    slow_down(Duration::milliseconds(20));
    drill.bed.cluster().put_into_service(spare);
    const bool placed = members.await_targets();
    slow_down(Duration::milliseconds(-20));
    return placed && drill.good();
}

// Returns the two first machines that do not lead group 0. Among equals, the planner keeps the first nodes.
std::vector<sim::Machine*> two_followers(sim::Cluster& cluster) {
    std::vector<sim::Machine*> machines = cluster.storage_machines();
    const replica::ReplicaHost* planner = cluster.leader_of(metadata_group);
    std::erase_if(machines, [&](const sim::Machine* machine) { return cluster.host_on(*machine) == planner; });
    machines.resize(2);
    return machines;
}

// The planner has not missed the two yet, and may keep them. The groups' leaders know better (R25).
bool shrink_beside_a_fresh_cut(const GroupDrill& drill, ClusterOperator& members) {
    if (!members.set(Setting::replication, 5) || !members.await_targets()) return false;
    const sim::ClusterShape& shape = drill.bed.cluster().shape();
    const std::vector<sim::Machine*> two = two_followers(drill.bed.cluster());
    if (!members.set(Setting::replication, 3)) return false;
    for (const sim::Machine* machine : two) drill.cut_off(*machine, true);
    drill.supervisor.wait(shape.ping_interval * 4 + shape.election_timeout * 4);
    for (const sim::Machine* machine : two) drill.cut_off(*machine, false);
    return members.await_targets() && drill.good();
}

// A group that kept the dead ones would stand still.
void shrink_beside_the_dead(const GroupDrill& drill, ClusterOperator& members) {
    sim::Cluster& cluster = drill.bed.cluster();
    if (!members.set(Setting::replication, 5) || !members.await_targets()) return;
    if (!members.set(Setting::replace_after_ms, 600'000)) return;
    const std::vector<sim::Machine*> two = two_followers(cluster);
    for (sim::Machine* machine : two) machine->kill();
    drill.supervisor.wait(cluster.shape().ping_interval * 8);
    const auto is_shrunk = [](const metadata::GroupRecord& group) {
        return group.id == metadata_group || (group.replicas.size() == 3 && group.target.empty());
    };
    if (members.set(Setting::replication, 3)) {
        drill.ground.expect("L29", "groups shrink to their three live voters", Duration::seconds(60), [&] {
            const replica::ReplicaHost* planner = cluster.leader_of(metadata_group);
            return planner != nullptr && std::ranges::all_of(planner->catalogue().groups(), is_shrunk);
        });
    }
    for (sim::Machine* machine : two) machine->start();
    if (drill.good()) members.await_targets();
}

// The new planner has never heard the node. It has been away for some seconds, and may be so for ten minutes.
void change_planner_beside_an_absent_node(const GroupDrill& drill, ClusterOperator& members) {
    sim::Cluster& cluster = drill.bed.cluster();
    const replica::ReplicaHost* planner = cluster.leader_of(metadata_group);
    if (planner == nullptr) return;
    sim::Machine& seat = *cluster.machine_of(planner->self());
    sim::Machine& absent = *two_followers(cluster).front();
    const NodeId node = drill.node(&absent);
    absent.kill();
    drill.supervisor.wait(cluster.shape().ping_interval * 4);
    seat.kill();
    seat.start();
    drill.supervisor.wait(cluster.shape().election_timeout * 4 + cluster.shape().ping_interval * 12);
    planner = cluster.leader_of(metadata_group);
    if (planner != nullptr && planner->catalogue().find_node(node)->state != metadata::NodeStateKind::active) {
        drill.bed.found("L30", fmt::format("a new planner gives up node {}, which is away for seconds", node.value));
    }
    absent.start();
    if (drill.good()) members.await_targets();
}

}  // namespace

void RunDrill::hard_moves() {
    const std::vector<sim::Machine*>& storage = bed_.cluster().storage_machines();
    supervisor_.wait(DrillGround::warm_up);
    if (bed_.plan().founders != 3 || storage.size() != 5 || !all_is_well()) return;
    const GroupDrill drill = context();
    ClusterOperator members(*this);
    if (!members.set(Setting::balance, static_cast<int64_t>(metadata::Balance::on))) return;
    judged_ = join_over_slow_links(drill, members, *storage[3]) && copy_over_breaking_links(drill, members);
    bed_.cluster().put_into_service(*storage[4]);
    judged_ = judged_ && members.await_targets() && shrink_beside_a_fresh_cut(drill, members);
    if (judged_) shrink_beside_the_dead(drill, members);
    if (judged_ && drill.good()) change_planner_beside_an_absent_node(drill, members);
    if (judged_ && drill.good() && copy_over_thin_links(drill, members)) hold_an_offer_back(drill, members);
    settling_.await_answers();
}

}  // namespace quern::harness
