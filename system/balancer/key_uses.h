// When each access key was last used at this balancer. Its watches take a few entries each to the leader of group 0, round
// and round, so that a new leader learns them again. Nothing of it is written to a disk.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "system/wire/peer_messages.h"

namespace quern::balancer {

class KeyUses {
public:
    // A connection notes its key once in this time.
    static constexpr Duration period = Duration::seconds(60);

    void note(const std::string& key_id, ClusterTime now) {
        if (uses_.size() >= wire::keys_remembered_max && !uses_.contains(key_id)) uses_.erase(uses_.begin());
        uses_[key_id] = now;
    }
    std::vector<wire::KeyUse> next() {
        std::vector<wire::KeyUse> some;
        auto use = uses_.upper_bound(cursor_);
        for (; use != uses_.end() && some.size() < wire::key_uses_max; ++use) some.push_back({use->first, use->second});
        cursor_ = use == uses_.end() ? "" : some.back().key_id;
        return some;
    }

private:
    std::map<std::string, ClusterTime> uses_;
    std::string cursor_;
};

}  // namespace quern::balancer
