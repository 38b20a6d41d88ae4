// Judges long polls again when the catalogue takes a permission away. They act for a long time on a permission that was
// judged once. They are judged here, by the balancer's copy, so that a revocation counts even if the leader has not
// heard of it. This is done in slices, one in each turn of the loop, since there may be very many.
#pragma once

#include <cstdint>
#include <map>

#include "system/base/ids.h"
#include "system/base/open_work.h"
#include "system/io/env.h"

namespace quern::balancer {

// Something that acts on a permission for a long time.
class PermitHolder {
public:
    virtual ~PermitHolder() = default;
    // Judges the permission again. The copy of the catalogue is now as new as policy_version(). The holder may leave,
    // and be destroyed.
    virtual void renew_permit() = 0;
};

class PermitRenewals {
public:
    explicit PermitRenewals(Env& env) : env_(env) {}

    // Adds a holder. Returns a number for leave(), never 0. The holder has to leave before it is destroyed.
    uint64_t join(PermitHolder& holder);
    void leave(uint64_t number) {
        const size_t erased = holders_.erase(number);
        QUERN_ASSERT(erased == 1);
    }

    // Notes that the copy of the catalogue has all changes up to one that took a permission away.
    void followed(CatalogueVersion policy_version);
    // Returns the last such change that the copy has.
    CatalogueVersion policy_version() const { return policy_version_; }

    void list_work(OpenWork& work) const { work.add("permits to keep up to date", holders_.size() + renewing_); }

private:
    void schedule();
    void renew_some();

    Env& env_;
    std::map<uint64_t, PermitHolder*> holders_;
    uint64_t last_number_ = 0;
    CatalogueVersion policy_version_;
    uint64_t renewed_ = 0;  // holders up to this number have been judged again
    bool renewing_ = false;
    LifeGuard guard_;
};

}  // namespace quern::balancer
