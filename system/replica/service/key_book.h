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
            const auto [use, is_new] = uses_.try_emplace(uses[i].key_id);
            use->second = std::max(use->second, uses[i].at);
            if (is_new) forget_some(catalogue);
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
    size_t size() const { return uses_.size(); }

private:
    // Looks at a few keys, round and round, so that those which have gone cannot pile up.
    void forget_some(const metadata::Catalogue& catalogue) {
        for (int looks = 0; looks < 3; ++looks) {
            auto use = uses_.upper_bound(cursor_);
            if (use == uses_.end()) use = uses_.begin();
            cursor_ = use->first;
            if (catalogue.find_user_by_key(cursor_) == nullptr) uses_.erase(use);
        }
    }

    std::map<std::string, ClusterTime> uses_;
    std::string cursor_;
};

}  // namespace quern::replica
