// The load generators of a benchmark, one for each queue. The cluster must outlive them.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "harness/capacity/metered_cluster.h"
#include "system/cli/job/load.h"

namespace quern::harness::capacity {

class QueueLoads {
public:
    explicit QueueLoads(MeteredCluster& cluster) : cluster_(cluster) {}

    void add(const std::string& queue, const QueueLoad& load);
    // Lets all clients log in and make their first requests, and then starts the load.
    void start();
    // Runs the world until each queue has got at least so many messages, and stops sending. Nothing is received.
    void fill(uint64_t messages);
    // Runs the world for so long. Returns the latencies of each queue's messages that were completed meanwhile.
    std::vector<Histogram> measure(Duration time);
    uint64_t acknowledged() const;
    // Stops sending, receives what is left, and adds the outcome to `delivery`.
    void finish(Delivery& delivery);

private:
    MeteredCluster& cluster_;
    std::vector<std::unique_ptr<cli::Load>> loads_;
    std::vector<cli::Load*> cycles_;  // those that also receive
};

Latency latency_of(const Histogram& nanoseconds);

}  // namespace quern::harness::capacity
