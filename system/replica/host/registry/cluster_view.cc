#include "system/replica/host/registry/cluster_view.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "system/base/limits.h"

namespace quern::replica {

namespace {

template <typename Id, typename Record>
bool keep_newer(std::map<Id, Record>& records, const Record& record, size_t records_max) {
    const auto known = records.find(record.id);
    if (known == records.end() ? records.size() >= records_max : known->second.version >= record.version) return false;
    records[record.id] = record;
    return true;
}

template <typename Id, typename Record>
const Record* find_in(const std::map<Id, Record>& records, Id id) {
    const auto found = records.find(id);
    return found == records.end() ? nullptr : &found->second;
}

}  // namespace

bool ClusterView::take(const metadata::NodeRecord& record) {
    return record.id && keep_newer(nodes_, record, limits::node_records_max);
}

bool ClusterView::take(const metadata::GroupRecord& record) { return keep_newer(groups_, record, limits::groups_max); }

bool ClusterView::take(const std::vector<metadata::NodeRecord>& nodes) {
    bool changed = false;
    for (const metadata::NodeRecord& node : nodes) changed |= take(node);
    return changed;
}

bool ClusterView::take(const metadata::Catalogue& catalogue) {
    bool changed = false;
    if (catalogue.placement_version() > version_) {
        changed = take(catalogue.nodes());
        for (const metadata::GroupRecord& group : catalogue.groups()) changed |= take(group);
    }
    version_ = std::max(version_, catalogue.version());
    policy_version_ = std::max(policy_version_, catalogue.policy_version());
    level_ = std::max(level_, catalogue.settings().level);
    time_ = std::max(time_, catalogue.time());
    return changed;
}

bool ClusterView::take(const wire::QueryReply& reply, const wire::WatchAnswer& answer) {
    bool changed = take(answer.nodes);
    changed |= std::exchange(interim_voters_, answer.voters) != answer.voters;
    for (const metadata::GroupRecord& group : answer.groups) changed |= take(group);
    for (const metadata::Change& change : answer.changes) {
        if (const auto* node = std::get_if<metadata::NodeRecord>(&change.record)) changed |= take(*node);
        if (const auto* group = std::get_if<metadata::GroupRecord>(&change.record)) changed |= take(*group);
    }
    version_ = std::max(version_, reply.version);
    policy_version_ = std::max(policy_version_, reply.policy_version);
    level_ = std::max(level_, reply.level);
    time_ = std::max(time_, reply.time);
    return changed;
}

metadata::Nodes ClusterView::with_other_disks(const std::vector<metadata::NodeRecord>& nodes) const {
    metadata::Nodes disputed;
    for (const metadata::NodeRecord& told : nodes) {
        const metadata::NodeRecord* known = node(told.id);
        if (known != nullptr && known->uuid && told.uuid && known->uuid != told.uuid) disputed.push_back(told.id);
    }
    std::ranges::sort(disputed);
    return disputed;
}

bool ClusterView::is_contradicted_by(const wire::WatchAnswer& answer) const {
    const auto is_foreign = [this](const metadata::GroupRecord& told) {
        const metadata::GroupRecord* known = group(told.id);
        return known != nullptr && known->incarnation != told.incarnation;
    };
    for (const metadata::Change& change : answer.changes) {
        const auto* told_node = std::get_if<metadata::NodeRecord>(&change.record);
        if (told_node != nullptr && !with_other_disks({*told_node}).empty()) return true;
        const auto* told_group = std::get_if<metadata::GroupRecord>(&change.record);
        if (told_group != nullptr && is_foreign(*told_group)) return true;
    }
    return !with_other_disks(answer.nodes).empty() || std::ranges::any_of(answer.groups, is_foreign);
}

// Only records of the catalogue have a version.
bool ClusterView::shows_a_cluster() const {
    return std::ranges::any_of(nodes_, [](const auto& entry) { return static_cast<bool>(entry.second.version); });
}

std::vector<metadata::NodeRecord> ClusterView::node_list() const {
    std::vector<metadata::NodeRecord> list;
    for (const auto& [id, node] : nodes_) list.push_back(node);
    return list;
}

const metadata::NodeRecord* ClusterView::node(NodeId id) const { return find_in(nodes_, id); }
const metadata::GroupRecord* ClusterView::group(GroupId id) const { return find_in(groups_, id); }

Error was_removed(NodeId node) {
    return Error(
               ErrorCode::data_foreign,
               fmt::format("node {} was removed from the cluster, after other nodes had taken over all of its replicas",
                           node.value))
        .with_advice();
}

Error has_another_disk(NodeId node) {
    return Error(
               ErrorCode::data_foreign,
               fmt::format("node {} is known with another disk, so two clusters may have the same id and secret; keep "
                           "the data directories of both, and stop all nodes of the one that you do not want",
                           node.value))
        .with_advice();
}

Error has_a_double(NodeId node) {
    return Error(
               ErrorCode::data_foreign,
               fmt::format("a peer knows node {} with another disk, so two clusters have the same id and secret; keep "
                           "the data directories of both, and stop all nodes of the one that you do not want",
                           node.value))
        .with_advice();
}

Error was_expelled(NodeId node, const Error& refusal) {
    const bool removed = refusal.detail.find(" was removed from the cluster") != std::string::npos;
    return removed ? was_removed(node) : has_another_disk(node);
}

Result<void> check_level(uint32_t level, uint32_t level_max) {
    if (level <= level_max) return {};
    return fail(Error(ErrorCode::data_version_unknown,
                      fmt::format("the cluster is at feature level {}, but this version of quernd supports only up to "
                                  "level {}; install the version that the other nodes run",
                                  level, level_max))
                    .with_advice());
}

}  // namespace quern::replica
