// Follows the catalogue to know, for any time of a run, which machines held which groups, which groups held the
// workload's queues, and what was moving.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "harness/history/disturbances.h"
#include "system/base/time.h"
#include "system/metadata/catalogue.h"

namespace quern::harness {

class PlacementLog {
public:
    // Takes the catalogue of any replica, and ignores one that is behind. Returns true if there is a new group, or
    // partitions have changed.
    bool see(const metadata::Catalogue& catalogue, int64_t now_ns);

    // Returns the groups of which the machine may have held a replica at some instant of `when`.
    std::vector<GroupId> groups_on(const std::string& machine, Interval when) const;
    // Returns "membership" or "queue_move"; empty if nothing moves.
    std::string_view what_moves() const { return groups_move_ ? "membership" : queues_move_ ? "queue_move" : ""; }
    void place_queues(Disturbances& disturbances) const;

private:
    // When each key was present.
    template <typename Key>
    using Presence = std::map<Key, std::vector<Interval>>;
    using NameAndGroup = std::pair<std::string, GroupId>;

    bool see_groups(const metadata::Catalogue& catalogue, int64_t now_ns);
    bool see_queues(const metadata::Catalogue& catalogue, int64_t now_ns);

    CatalogueVersion version_;
    CatalogueVersion placement_version_;
    GroupId last_group_;
    std::map<QueueId, std::vector<metadata::Parts::Part>> queues_;  // until they are removed, with their partitions
    Presence<NameAndGroup> replicas_;                               // by machine
    Presence<NameAndGroup> homes_;                                  // by queue
    bool groups_move_ = false;
    bool queues_move_ = false;
};

}  // namespace quern::harness
