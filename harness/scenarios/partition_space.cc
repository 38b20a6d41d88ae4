#include "harness/scenarios/partition_space.h"

#include <algorithm>
#include <set>

#include "harness/testbed/footprint.h"

namespace quern::harness {

namespace {

std::set<NodeId> unhealed_nodes_short_of_space(sim::Cluster& cluster, const std::vector<sim::Machine*>& core) {
    std::set<NodeId> nodes;
    for (sim::Machine* machine : cluster.storage_machines()) {
        replica::ReplicaHost* host = cluster.host_on(*machine);
        if (host == nullptr || host->node_storage() == nullptr || std::ranges::count(core, machine) != 0) continue;
        if (host->node_storage()->space() != storage::SpaceState::ok) nodes.insert(host->self());
    }
    return nodes;
}

}  // namespace

bool unused_groups_lack_space(TestBed& bed, const std::vector<sim::Machine*>& core, const std::string& queue) {
    const metadata::Catalogue* catalogue = newest_catalogue(bed.cluster());
    if (catalogue == nullptr) return false;
    const metadata::QueueRecord* record = catalogue->find_queue({metadata::default_account, queue});
    if (record == nullptr) return false;
    std::set<GroupId> used{metadata_group, record->group};
    for (const metadata::Parts::Part& part : record->parts.all) used.insert(catalogue->find_queue(part.id)->group);
    const std::set<NodeId> short_of_space = unhealed_nodes_short_of_space(bed.cluster(), core);
    bool some = false;
    for (const metadata::GroupRecord& group : catalogue->groups()) {
        if (used.contains(group.id) || group.state != metadata::GroupStateKind::active) continue;
        if (std::ranges::none_of(group.wanted(), [&](NodeId node) { return short_of_space.contains(node); }))
            return false;
        some = true;
    }
    return some;
}

}  // namespace quern::harness
