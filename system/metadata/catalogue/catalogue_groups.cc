// A group is made, gets a target, settles there, and ends; those who left it erase it. tests/models shows what goes
// wrong without each of these guards.
#include <fmt/format.h>

#include <algorithm>

#include "system/metadata/catalogue/catalogue_state.h"
#include "system/metadata/placement.h"

namespace quern::metadata {

namespace {

// Returns a copy of the record on which a command was decided.
Result<GroupRecord> record_at(const CatalogueState& state, GroupId group, CatalogueVersion version) {
    const auto found = state.groups.find(group);
    if (found == state.groups.end()) return fail(ErrorCode::group_does_not_exist);
    if (found->second.version == version) return found->second;
    return fail(ErrorCode::stale_catalogue, "the group's record has changed");
}

Result<void> check_target(const CatalogueState& state, const GroupRecord& group, const Nodes& target) {
    const bool sorted = std::ranges::adjacent_find(target, std::greater_equal<>()) == target.end();
    const bool sized = group.id == metadata_group ? !target.empty() && target.size() <= limits::replication_max
                                                  : target.size() == state.settings.replication;
    if (group.has_ended()) return fail(ErrorCode::group_does_not_exist);
    if (!sorted || !sized) {
        return fail(ErrorCode::invalid_argument, "a target names as many nodes as the group has voters, in order");
    }
    for (const NodeId id : target) {
        const auto node = state.nodes.find(id);
        if (node == state.nodes.end() || !node->second.storage || node->second.state != NodeStateKind::active) {
            return fail(ErrorCode::invalid_argument, fmt::format("node {} is no active storage node", id.value));
        }
        if (has(group.leaving, id)) {
            return fail(ErrorCode::invalid_argument, fmt::format("node {} has yet to erase the group", id.value));
        }
    }
    return {};
}

}  // namespace

void CatalogueState::update_group(GroupRecord record) {
    record.version = placement_version = version;
    const GroupId id = record.id;
    announce(groups[id] = std::move(record));
}

CatalogueState::Result CatalogueState::run(const SetTarget& command) {
    quern::Result<GroupRecord> group = record_at(*this, command.group, command.version);
    if (!group) return std::move(group.error());
    if (auto good = check_target(*this, *group, command.nodes); !good) return std::move(good.error());
    if (group->wanted() == command.nodes) return std::monostate{};
    Nodes held;
    std::ranges::set_union(group->held, command.nodes, std::back_inserter(held));
    group->held = std::move(held);
    group->target = command.nodes;
    raise_version();
    update_group(std::move(*group));
    return std::monostate{};
}

CatalogueState::Result CatalogueState::run(const SettleGroup& command) {
    quern::Result<GroupRecord> group = record_at(*this, command.group, command.version);
    if (!group) return std::move(group.error());
    if (group->target.empty() || group->target != command.nodes || command.index < group->settled_at) {
        return Error(ErrorCode::invalid_argument, "a group settles only at its target, and later than before");
    }
    group->replicas = std::exchange(group->target, {});
    group->settled_at = command.index;
    group->leaving.clear();
    std::ranges::set_difference(group->held, group->replicas, std::back_inserter(group->leaving));
    std::erase_if(group->founders, [&](NodeId founder) { return !has(group->replicas, founder); });
    raise_version();
    update_group(std::move(*group));
    return std::monostate{};
}

CatalogueState::Result CatalogueState::run(const ForgetReplica& command) {
    quern::Result<GroupRecord> group = record_at(*this, command.group, command.version);
    if (!group) return std::move(group.error());
    if (std::erase(group->leaving, command.node) == 0) {
        return Error(ErrorCode::invalid_argument, "the node is not leaving the group");
    }
    std::erase(group->held, command.node);
    raise_version();
    update_group(std::move(*group));
    return std::monostate{};
}

CatalogueState::Result CatalogueState::run(const CreateGroup& command) {
    if (command.group != groups.rbegin()->first.next()) {
        return Error(ErrorCode::stale_catalogue, "that is not the id of the next group");
    }
    if (groups.size() >= limits::groups_max) {
        return Error(ErrorCode::over_limit,
                     fmt::format("a cluster has at most {} groups in its life", limits::groups_max));
    }
    GroupRecord group;
    group.id = command.group;
    if (auto good = check_target(*this, group, command.nodes); !good) return std::move(good.error());
    group.incarnation = group_incarnation(cluster, group.id);
    group.replicas = command.nodes;
    group.found();
    active_in_group.emplace(group.id, 0);
    groups_by_load.emplace(0, group.id);
    raise_version();
    update_group(std::move(group));
    return std::monostate{};
}

CatalogueState::Result CatalogueState::run(const EndGroup& command) {
    if (!active_in_group.contains(command.group)) return Error(ErrorCode::group_does_not_exist);
    GroupRecord group = groups.at(command.group);
    if (group.state == GroupStateKind::active && groups_by_load.size() == 1) {
        return Error(ErrorCode::invalid_argument, "the last group that takes queues cannot end");
    }
    const GroupStateKind state = named_in_records.contains(group.id) ? GroupStateKind::ending : GroupStateKind::ended;
    if (std::exchange(group.state, state) == state) return std::monostate{};
    groups_by_load.erase({active_in_group.at(group.id), group.id});
    if (group.has_ended()) {
        group.leaving = group.held;
        group.replicas = group.target = group.founders = {};
    }
    raise_version();
    update_group(std::move(group));
    return std::monostate{};
}

}  // namespace quern::metadata
