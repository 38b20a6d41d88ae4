// Tells a group that has lost its leader from a new one that has had none yet, and times the latter (L1).
#pragma once

#include <algorithm>
#include <map>
#include <set>

#include "harness/invariants/liveness_rules.h"
#include "system/base/ids.h"

namespace quern::harness {

class FirstElections {
public:
    // Notes a look at a group. Returns false if the group has lost its leader.
    bool see(GroupId group, bool led, int64_t now_ns) {
        if (led) had_leader_.insert(group);
        if (has_had_leader(group)) return led;
        waits_.try_emplace(group, Wait{now_ns}).first->second.last_ns = now_ns;
        return true;
    }
    bool has_had_leader(GroupId group) const { return had_leader_.contains(group); }

    // A group's ten timeouts begin `reach_ns` after the first look at it, and not before `earliest_ns`.
    void judge(int64_t earliest_ns, int64_t election_ns, int64_t reach_ns, Verdict& verdict) const {
        for (const auto& [group, wait] : waits_) {
            const int64_t from_ns = std::max(earliest_ns, wait.first_ns + reach_ns);
            liveness_rules::leader(from_ns, wait.last_ns, election_ns, 0, verdict);
        }
    }

private:
    // When the group was first and last seen before it had a leader.
    struct Wait {
        int64_t first_ns = 0;
        int64_t last_ns = 0;
    };
    std::set<GroupId> had_leader_;
    std::map<GroupId, Wait> waits_;
};

}  // namespace quern::harness
