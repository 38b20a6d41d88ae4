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
    // Takes the catalogue of any replica, and ignores one that is behind. Returns true if something moves.
    bool see(const metadata::Catalogue& catalogue, int64_t now_ns);

    // Returns the groups of which the machine may have held a replica at some instant of `when`.
    std::vector<GroupId> groups_on(const std::string& machine, Interval when) const;
    // Returns the least number of voters that the catalogue's group has had.
    size_t catalogue_voters() const { return catalogue_voters_; }
    // Returns the changes of membership, queue moves and changes of partitions, each with this recovery time.
    std::vector<Disturbance> moves(Duration recovery) const;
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
    size_t catalogue_voters_ = SIZE_MAX;
    std::map<QueueId, std::vector<metadata::Parts::Part>> queues_;  // until they are removed, with their partitions
    Presence<NameAndGroup> replicas_;                               // by machine
    Presence<NameAndGroup> homes_;                                  // by queue
    Presence<GroupId> changing_;
    Presence<std::string> moving_;
    std::vector<std::pair<std::string, int64_t>> partitioned_;
};

}  // namespace quern::harness
