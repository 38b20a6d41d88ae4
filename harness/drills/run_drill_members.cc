// The drill *grow and shrink*: the life of a cluster under a steady load. Spare machines join; the load doubles; one
// disk is wiped while its node runs; a zone is cut off; the first nodes drain and leave.
#include <algorithm>

#include <fmt/format.h>

#include "harness/drills/group_drills.h"
#include "harness/drills/run_drill.h"
#include "harness/scenarios/cluster_operator.h"

namespace quern::harness {

namespace {

// Returns the most and the fewest replicas that a running node has.
std::pair<size_t, size_t> spread_of(sim::Cluster& cluster) {
    std::pair<size_t, size_t> spread{0, SIZE_MAX};
    for (const sim::Machine* machine : cluster.storage_machines()) {
        const replica::ReplicaHost* host = cluster.host_on(*machine);
        if (host == nullptr) continue;
        spread = {std::max(spread.first, host->groups().size()), std::min(spread.second, host->groups().size())};
    }
    return spread;
}

// Cuts the first zone off for longer than it takes to lose a node. Each group must go on, and nothing may be copied.
void cut_a_zone(const GroupDrill& drill, Duration until_lost) {
    sim::Cluster& cluster = drill.bed.cluster();
    const uint64_t swaps = drill.bed.auditor().members().swaps();
    const auto cut = [&](bool on) {
        for (const sim::Machine* machine : cluster.storage_machines()) {
            if (cluster.config_of(*machine).zone == "z1") drill.cut_off(*machine, on);
        }
    };
    cut(true);
    drill.supervisor.wait(until_lost + cluster.shape().ping_interval * 8);
    if (!drill.ground.send_one() && drill.good())
        drill.bed.found("L29", "a queue does not work without one of three zones");
    if (drill.bed.auditor().members().swaps() > swaps) drill.bed.found("L30", "groups move because a zone is cut off");
    cut(false);
}

}  // namespace

void RunDrill::grow_and_shrink() {
    sim::Cluster& cluster = bed_.cluster();
    const std::vector<sim::Machine*>& storage = cluster.storage_machines();
    supervisor_.wait(DrillGround::warm_up);
    if (bed_.plan().founders == 0 || !all_is_well()) return;
    const GroupDrill drill = context();
    ClusterOperator members(*this);
    if (!members.set(metadata::Setting::balance, static_cast<int64_t>(metadata::Balance::on))) return;
    SteadyLoad& steady = ground_.usual_load();
    ground_.phase("at_rest", Duration::seconds(4));
    for (const sim::Machine* machine : storage) cluster.put_into_service(*machine);
    ground_.phase("growing", Duration::seconds(4));
    steady.stop();
    SteadyLoad& light = ground_.load(ground_.calm(), DrillGround::usual_interval * 10);
    light.start();
    if (!members.await_targets()) return light.stop();
    if (const auto [most, fewest] = spread_of(cluster); most > fewest + 2) {
        bed_.found("L29",
                   fmt::format("the cluster has grown, but one node has {} replicas, and another {}", most, fewest));
    }
    light.stop();
    SteadyLoad& twice = ground_.load(ground_.calm(), Duration::nanoseconds(DrillGround::usual_interval.ns / 2));
    twice.start();
    ground_.phase("twice_the_load", Duration::seconds(2));
    twice.stop();
    light.start();
    sim::Machine& wiped = *storage[1];
    bed_.tell("drill", wiped.name() + " loses its disk");
    wiped.power_loss(sim::CrashLoss::everything);
    wiped.disk().platter().wipe();
    wiped.start();
    if (members.await_targets() && drill.good()) cut_a_zone(drill, members.silence_until_lost());
    for (size_t i = 0; i < static_cast<size_t>(bed_.plan().founders) && drill.good(); ++i) {
        if (members.set_state(cluster.host_on(*storage[i])->self(), metadata::NodeStateKind::draining)) continue;
        if (drill.good()) bed_.found("L29", storage[i]->name() + " cannot be drained");
    }
    if (drill.good()) members.settle();
    if (drill.good() && cluster.in_service(wiped)) bed_.found("L29", wiped.name() + " has not left");
    light.stop();
    settling_.await_answers();
}

}  // namespace quern::harness
