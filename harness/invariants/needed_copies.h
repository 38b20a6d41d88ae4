// A leader cannot serve before a majority has its log, and a voter may need a snapshot for that. How long that takes
// depends on its size, so L1 does not count the time while such a copy advances. A copy that begins again advances only
// once it is further than any before it.
#pragma once

#include <map>

#include "system/base/ids.h"

namespace quern::harness {

class NeededCopies {
public:
    // Notes how many bodies a voter has taken of the copy that is under way.
    void see(GroupId group, NodeId voter, uint64_t bodies, int64_t now_ns) {
        uint64_t& furthest = furthest_[{group, voter}];
        if (bodies <= furthest) return;
        furthest = bodies;
        advanced_ns_[group] = now_ns;
    }
    bool advanced_since(GroupId group, int64_t since_ns) const {
        const auto found = advanced_ns_.find(group);
        return found != advanced_ns_.end() && found->second >= since_ns;
    }

private:
    std::map<std::pair<GroupId, NodeId>, uint64_t> furthest_;
    std::map<GroupId, int64_t> advanced_ns_;
};

}  // namespace quern::harness
