// A run of a large cluster without faults. Three founders begin with all groups. While a few clients work, all other
// nodes join at once, and the planner spreads the groups. The usual judges watch. Then the clients stop, and the run
// measures what the idle cluster costs.
#pragma once

#include <cstdint>
#include <vector>

#include "harness/history/verdict.h"
#include "system/base/callback.h"
#include "system/base/time.h"

namespace quern::harness {

constexpr uint32_t scale_founders = 3;
constexpr uint32_t scale_replication = 3;
constexpr uint32_t scale_groups_min = 3;  // one for each queue that the clients use

struct ScaleShape {
    uint64_t seed = 1;
    uint32_t nodes = 100;
    // Data groups. Each gets a queue, so that the planner neither makes nor ends one.
    uint32_t groups = scale_groups_min;
    uint32_t queues = 0;  // further ones, made when the groups are in place
};

struct ScaleResult {
    std::vector<Violation> violations;
    uint64_t violation_count = 0;
    uint64_t operations = 0;
    uint32_t joined = 0;  // nodes that run as members, founders included
    bool rested = false;  // all groups are in place, and the planner changes nothing more
    Duration rested_after;
    // The rest is known only if the run is good. These two have a number for each node, in ascending order.
    std::vector<uint64_t> replicas;
    std::vector<uint64_t> links;  // to other storage nodes that answer
    // What is freed when the storage nodes end. So the simulated disks and the judges are no part of it.
    uint64_t memory_bytes = 0;
    uint64_t idle_events = 0;  // of the whole world, within `idle_for`
    Duration idle_for;

    bool good() const { return rested && violation_count == 0; }
};

// `heap` returns how many bytes this process has in use. Nothing in the simulated world depends on it.
ScaleResult run_at_scale(const ScaleShape& shape, Callback<uint64_t()> heap);

}  // namespace quern::harness
