#include "system/door/lobby.h"

#include "system/base/checksum.h"
#include "system/io/neighbourhood.h"

namespace quern::door {

bool Lobby::enter(balancer::Tenant& tenant, const Endpoint& from) {
    tenant.user = UserId(hash64(as_bytes(neighbourhood(from.host))));
    if (Result<void> entered = budget_.enter(tenant); !entered) {
        if (by_age_.empty()) return false;
        const auto own = by_address_.lower_bound({tenant.user, 0});
        const bool has_own = own != by_address_.end() && own->first.first == tenant.user;
        (has_own ? own->second : by_age_.begin()->second)->yield(entered.error());
        if (!budget_.enter(tenant)) return false;
    }
    by_age_.emplace(tenant.number, tenant.connection);
    by_address_.emplace(std::pair(tenant.user, tenant.number), tenant.connection);
    return true;
}

void Lobby::leave(balancer::Tenant& tenant) {
    by_age_.erase(tenant.number);
    by_address_.erase({tenant.user, tenant.number});
    budget_.leave(tenant);
}

}  // namespace quern::door
