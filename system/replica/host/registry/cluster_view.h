// What a node knows of the cluster's nodes and groups. It learns that from its own replica of the catalogue, from the
// leader of group 0, and, for nodes, from any peer. Of two records the newer one counts, so the view never goes back.
// Pure.
#pragma once

#include <map>
#include <vector>

#include "system/metadata/catalogue.h"
#include "system/wire/peer_messages.h"

namespace quern::replica {

class ClusterView {
public:
    // Each of these returns true if a node or a group has changed.
    bool take(const metadata::Catalogue& catalogue);
    bool take(const wire::QueryReply& reply, const wire::WatchAnswer& answer);
    bool take(const std::vector<metadata::NodeRecord>& nodes);

    // Returns the nodes that have one disk in the view, and another in these records. A catalogue never changes that.
    metadata::Nodes with_other_disks(const std::vector<metadata::NodeRecord>& nodes) const;
    // True if these records come from another cluster with the same id.
    bool is_contradicted_by(const wire::WatchAnswer& answer) const;
    // True if any record comes from a catalogue, and not just from a configuration.
    bool shows_a_cluster() const;
    const std::map<NodeId, metadata::NodeRecord>& nodes() const { return nodes_; }
    std::vector<metadata::NodeRecord> node_list() const;
    const std::map<GroupId, metadata::GroupRecord>& groups() const { return groups_; }
    const metadata::NodeRecord* node(NodeId id) const;     // null: not known
    const metadata::GroupRecord* group(GroupId id) const;  // likewise
    // Returns the voters of group 0 as its leader last named them; empty if it was not moving.
    const metadata::Nodes& interim_voters() const { return interim_voters_; }
    // No record is older than the catalogue was at this version.
    CatalogueVersion version() const { return version_; }
    CatalogueVersion policy_version() const { return policy_version_; }
    uint32_t level() const { return level_; }
    ClusterTime time() const { return time_; }

private:
    bool take(const metadata::NodeRecord& record);
    bool take(const metadata::GroupRecord& record);

    std::map<NodeId, metadata::NodeRecord> nodes_;
    std::map<GroupId, metadata::GroupRecord> groups_;
    metadata::Nodes interim_voters_;
    CatalogueVersion version_;
    CatalogueVersion policy_version_;
    uint32_t level_ = fixed_level;
    ClusterTime time_;
};

// These return the errors with which a node stops: it was removed; its id belongs to another disk; or another
// cluster has the same id, and a node with the same number. Peers log them too, so they give no advice about a data
// directory: quernd adds that for its own.
Error was_removed(NodeId node);
Error has_another_disk(NodeId node);
Error has_a_double(NodeId node);
// Returns one of the first two for a peer's refusal, whose own text may advise erasing the data directory.
Error was_expelled(NodeId node, const Error& refusal);
// Fails if this program is too old for a cluster at that level.
Result<void> check_level(uint32_t level, uint32_t level_max);

}  // namespace quern::replica
