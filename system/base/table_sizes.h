// How much the tables of a node hold. Production has the defaults; the simulator makes them small now and then, so
// that what happens at their bounds happens in its runs.
#pragma once

#include "system/base/client_limits.h"
#include "system/base/state_bounds.h"

namespace quern {

struct TableSizes {
    GroupBounds group{};
    CatalogueBounds catalogue{};
    size_t waiters_max = limits::waiters_max;                 // long polls at a group's leader
    size_t polls_max = limits::client_polls_max;              // long polls at a balancer
    size_t connections_max = limits::client_connections_max;  // of clients, likewise
};

}  // namespace quern
