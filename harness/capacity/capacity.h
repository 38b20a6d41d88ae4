// Benchmarks of simulated clusters whose nodes pay for their work with CPU time (sim/world/sim_cpu.h). The load
// generator is that of `quern bench`. The same arguments always give the same figures.
#pragma once

#include <vector>

#include "sim/world/sim_cpu.h"
#include "system/base/result.h"

namespace quern::harness::capacity {

// What bench/scaling/calibrate.sh finds for a build and a machine.
struct Costs {
    sim::Prices prices{};
    Duration disk_sync;  // of a small durable write, on average
};

// The load on one queue. The fields are the options of `quern bench`.
struct QueueLoad {
    bool sends_only = false;  // otherwise each message is also received and deleted
    uint32_t in_flight = 32;
    uint32_t producers = 1;
    uint32_t consumers = 1;
    uint32_t size_bytes = 1024;
    uint32_t batch = 1;
    uint32_t rate = 0;  // sends a second; 0: a closed loop
};

struct Latency {
    uint64_t messages = 0;
    Duration p50;
    Duration p99;
    Duration longest;
    bool operator==(const Latency&) const = default;
};

// Each benchmark ends by receiving all that is left in its queues.
struct Delivery {
    uint64_t acknowledged = 0;
    uint64_t lost = 0;
    uint64_t duplicated = 0;
    uint64_t errors = 0;  // requests that failed

    bool good() const { return lost == 0 && duplicated == 0 && errors == 0; }
};

struct ThroughputRun {
    uint64_t seed = 1;
    uint32_t nodes = 3;
    uint32_t groups = 6;
    uint32_t queues = 1;
    uint32_t partitions = 1;  // of each queue
    QueueLoad load{};
    // If not 0, the cluster is that of the calibration: three nodes on one core of a host, the clients on another, and
    // all of them connected to this node. Otherwise each node has a core, and each client picks a node at random.
    uint32_t through = 0;
    Duration window = Duration::milliseconds(250);  // after a warm-up of half that time
};

struct NodeUse {
    Duration busy;
    sim::WorkCounts counts{};
    uint32_t replicas = 0;  // of data groups
    uint32_t leaders = 0;
};

struct Throughput {
    // The fewer of those acknowledged and those completed within the window. So neither a backlog that grows nor one that
    // shrinks adds to it.
    uint64_t messages = 0;
    Latency latency;  // of the messages that were completed within the window
    std::vector<NodeUse> nodes;
    Delivery delivery;
};

// Fails if the cluster does not come up.
Result<Throughput> measure_throughput(const Costs& costs, const ThroughputRun& run);

// Under a steady load some nodes join. When their groups are in place, as many of the others are drained.
struct ResizeRun {
    uint64_t seed = 1;
    uint32_t nodes = 12;
    uint32_t changed_nodes = 2;
    uint32_t queues = 96;
    uint32_t size_bytes = 1024;
    uint32_t busy_percent = 50;       // the rate is chosen so that the nodes are about so busy before the change
    uint32_t stored_messages = 4000;  // that wait in each group, in a queue without load
    Duration before = Duration::seconds(1);
};

// Only the time in which some group is moving counts, so that the waits between moves do not dilute the figures.
struct ResizePhase {
    struct Queues {
        uint32_t count = 0;
        Latency before;  // of the same queues, before any node joined
        Latency during;
    };
    Duration moving;
    uint32_t moved_groups = 0;
    Queues untouched;  // their groups kept their replicas in this phase
    Queues moved;
};

struct Resize {
    uint64_t rate = 0;          // messages a second, before the change
    uint32_t busy_percent = 0;  // of the average node then
    ResizePhase join;
    ResizePhase drain;
    Delivery delivery;
};

// Fails if the cluster does not come up, or its groups do not finish moving.
Result<Resize> measure_resize(const Costs& costs, const ResizeRun& run);

}  // namespace quern::harness::capacity
