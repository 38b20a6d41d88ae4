// A simulated cluster for benchmarks, with its world and a machine for clients. Its nodes run both roles with the
// defaults of quernd, and pay for their work. There are no faults, and latencies have no long tails.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "harness/capacity/capacity.h"
#include "harness/capacity/work_meter.h"
#include "system/client/client.h"
#include "system/metadata/catalogue.h"

namespace quern::harness::capacity {

class MeteredCluster {
public:
    static constexpr uint32_t founders = 3;

    struct Options {
        uint64_t seed = 1;
        uint32_t machines = founders;
        uint32_t groups = 1;
        uint32_t through = 0;        // see ThroughputRun
        bool quick_planner = false;  // it waits seconds between its steps instead of a minute
    };
    MeteredCluster(const Costs& costs, const Options& options);

    // Starts so many nodes, creates the queues, and waits until the planner has spread replicas and leaders.
    Result<std::vector<metadata::QueueRecord>> start(uint32_t nodes, uint32_t queues, uint32_t partitions = 1);
    // Starts the nodes that are missing for so many. They join while the world runs.
    void grow_to(uint32_t nodes);
    // Makes a request as the administrator, and runs the world until the response is there.
    Result<wire::Response> ask(wire::Request request);

    sim::World& world() { return world_; }
    Env& client_env() { return clients_.env(); }
    client::Options client_options() const;
    // Returns the newest copy that any node has.
    const metadata::Catalogue& catalogue();
    // True if some group has a replica to add or to erase.
    bool groups_move();
    // Returns the id of the node on the machine with this index; 0 if it has not joined.
    NodeId node_id(uint32_t index);
    // Returns what each started node has done so far.
    std::vector<NodeUse> use();

private:
    Result<void> settle();
    Result<void> place_leaders();

    const Options options_;
    uint32_t nodes_ = founders;
    sim::World world_;
    WorkMeter meter_{world_};
    std::vector<std::unique_ptr<sim::Core>> cores_;
    sim::Cluster cluster_;
    sim::Machine& clients_;
    client::Client administrator_;
};

// Returns what the nodes have done between two calls of MeteredCluster::use().
std::vector<NodeUse> use_since(const std::vector<NodeUse>& earlier, std::vector<NodeUse> later);

}  // namespace quern::harness::capacity
