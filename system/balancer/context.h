// What the parts of one balancer share. Balancer owns all of it, and outlives every part.
#pragma once

#include "system/balancer/balancer.h"
#include "system/io/user_turns.h"

namespace quern::balancer {

class Upstreams;
class LeaderTable;
template <typename Key>
class WaitLines;
class Mover;
class Couriers;
class Routers;
class CatalogueClient;
class Audit;
class Budget;
class RequestMeter;
class Tracer;

// Counters of requests. The parts that start and end requests keep them.
struct Load {
    uint64_t requests = 0;  // all since the start
    uint64_t inflight = 0;
    uint64_t retries = 0;  // attempts beyond each request's first
};

struct Context {
    Env& env;
    const Options& options;
    Upstreams& upstreams;
    LeaderTable& leaders;
    WaitLines<GroupId>& leader_wait;
    CatalogueClient& catalogue;
    Load& load;
    Budget& budget;
    UserTurns& turns;  // in which users have their frames handled
    RequestMeter& meter;
    Audit& audit;
    Mover& mover;
    Couriers& couriers;
    Tracer& tracer;
    Routers& routers;
};

}  // namespace quern::balancer
