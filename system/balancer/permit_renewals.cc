#include "system/balancer/permit_renewals.h"

#include "system/base/tuning.h"

namespace quern::balancer {

uint64_t PermitRenewals::join(PermitHolder& holder) {
    holders_.emplace_hint(holders_.end(), ++last_number_, &holder);
    return last_number_;
}

void PermitRenewals::followed(CatalogueVersion policy_version) {
    if (policy_version <= policy_version_) return;
    policy_version_ = policy_version;
    renewed_ = 0;
    if (!renewing_) schedule();
}

void PermitRenewals::schedule() {
    renewing_ = true;
    env_.loop.post(guard_.wrap([this] { renew_some(); }));
}

void PermitRenewals::renew_some() {
    for (size_t n = 0; n < env_.tuning.permits_renewed_per_turn; ++n) {
        const auto next = holders_.upper_bound(renewed_);
        if (next == holders_.end()) {
            renewing_ = false;
            return;
        }
        renewed_ = next->first;
        next->second->renew_permit();
    }
    schedule();
}

}  // namespace quern::balancer
