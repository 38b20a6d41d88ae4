#include "harness/settle/replica_difference.h"
#include "system/replica/host/registry/cluster_view.h"
#include "system/replica/service/queue_service.h"

#include <algorithm>
#include <array>
#include <map>

#include <fmt/format.h>

namespace quern::harness {

namespace {

// The state that one replica has reached.
struct State {
    std::string where;
    LogIndex index;
    uint64_t rolling_hash = 0;
    uint64_t state_hash = 0;
};

std::string difference(GroupId group, const State& one, const State& other) {
    if (one.index != other.index) {
        return fmt::format("group {}: {} has applied {}, {} {}", group.value, one.where, one.index.value, other.where,
                           other.index.value);
    }
    if (one.rolling_hash == other.rolling_hash && one.state_hash == other.state_hash) return {};
    return fmt::format("group {} at index {}: {} and {} hold different states", group.value, one.index.value, one.where,
                       other.where);
}

}  // namespace

bool is_cancelled_copy(sim::Cluster& cluster, const replica::ReplicaHost& host, GroupId group) {
    const metadata::GroupRecord* record = host.view().group(group);
    if (record == nullptr || record->target.empty() || !host.groups().contains(group)) return false;
    const replica::ReplicaHost* leader = cluster.leader_of(group);
    if (leader == nullptr) return false;
    const raft::Configuration& members = leader->groups().at(group)->configuration();
    return std::ranges::none_of(std::array{&record->target, &members.voters, &members.voters_old, &members.learners},
                                [&](const auto* nodes) { return raft::contains(*nodes, host.self()); });
}

std::string replica_difference(sim::Cluster& cluster, const std::vector<sim::Machine*>& machines) {
    std::map<GroupId, State> first;
    for (const sim::Machine* machine : machines) {
        replica::ReplicaHost* host = cluster.host_on(*machine);
        if (host == nullptr) return machine->name() + " runs no node";
        for (const auto& [group, replica] : host->groups()) {
            if (is_cancelled_copy(cluster, *host, group)) continue;
            if (!replica->started()) return fmt::format("{} group {} has not started", machine->name(), group.value);
            if (replica->core().recovering()) {
                return fmt::format("group {}: the log of {} is still damaged", group.value, machine->name());
            }
            State mine{machine->name(), replica->machine().index(), replica->machine().rolling_hash(), 0};
            if (const replica::QueueService* data = host->data(group)) mine.state_hash = data->state().state_hash();
            const auto [other, fresh] = first.try_emplace(group, mine);
            if (fresh) continue;
            std::string differs = difference(group, mine, other->second);
            if (!differs.empty()) return differs;
        }
    }
    return {};
}

}  // namespace quern::harness
