// The connections on which no request has been signed rightly yet. Their addresses share a number of places and some
// memory, by the rule by which users share the balancer's (balancer/budget.h). A newcomer is never refused, since it may
// be the one that proves itself: an older connection of its address ends, or the oldest of all.
#pragma once

#include <map>

#include "system/balancer/local_access.h"

namespace quern::door {

class Lobby {
public:
    Lobby(size_t connections_max, size_t memory_bytes, const Tuning& tuning)
        : budget_({memory_bytes, connections_max, 1}, tuning) {}

    // Sets the tenant's user to one that stands for its address. Returns false if there is no place at all.
    bool enter(balancer::Tenant& tenant, const Endpoint& from);
    void leave(balancer::Tenant& tenant);
    balancer::Budget& budget() { return budget_; }

private:
    balancer::Budget budget_;
    std::map<uint64_t, balancer::Yielding*> by_age_;
    std::map<std::pair<UserId, uint64_t>, balancer::Yielding*> by_address_;
};

}  // namespace quern::door
