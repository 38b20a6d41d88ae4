// When each access key was last used, as far as balancers have told this node (balancer/key_uses.h).
#pragma once

#include <map>
#include <string>

#include "system/metadata/catalogue.h"
#include "system/wire/peer_messages.h"

namespace quern::replica {

class KeyBook {
public:
    void take(const std::vector<wire::KeyUse>& uses, const metadata::Catalogue& catalogue) {
        for (size_t i = 0; i < std::min(uses.size(), wire::key_uses_max); ++i) {
            if (catalogue.find_user_by_key(uses[i].key_id) == nullptr) continue;
            // That forgets the keys that have gone. The others are told again.
            if (uses_.size() > wire::keys_remembered_max) uses_.clear();
            ClusterTime& last = uses_[uses[i].key_id];
            last = std::max(last, uses[i].at);
        }
    }
    void add_to(wire::UserListAnswer& answer) const {
        for (const metadata::UserRecord& user : answer.records) {
            for (const metadata::AccessKey& key : user.keys) {
                if (const auto use = uses_.find(key.id); use != uses_.end())
                    answer.uses.push_back({key.id, use->second});
            }
        }
    }

private:
    std::map<std::string, ClusterTime> uses_;
};

}  // namespace quern::replica
