#include "system/balancer/identity.h"

#include <algorithm>

#include "system/metadata/secret_box.h"

namespace quern::balancer {

bool Identity::has_same_secret(const metadata::UserRecord& user) {
    const auto key = std::ranges::find(user.keys, key_id_, &metadata::AccessKey::id);
    if (key == user.keys.end() || key->secret_sealed.text() == sealed_.text()) return true;
    if (!sealed_.empty()) {
        Result<std::string> before = metadata::unseal_secret(*keys_, key_id_, sealed_.span());
        Result<std::string> now = metadata::unseal_secret(*keys_, key_id_, key->secret_sealed.span());
        // One that cannot be read belongs to a rotation of the cluster secret, which must not end connections.
        const bool differs = before && now && *before != *now;
        if (before) metadata::wipe(*before);
        if (now) metadata::wipe(*now);
        if (differs) return false;
    }
    sealed_ = Buffer::copy_of(key->secret_sealed.span());  // a slice would keep a whole response alive
    return true;
}

}  // namespace quern::balancer
