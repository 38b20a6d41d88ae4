// Runs the nodes of a round, one quernd each. A node that ends by itself is reported, and started again a second
// later, as an init system would do.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "harness/chaos/cluster_files.h"
#include "harness/chaos/real_workload_host.h"
#include "system/os/process/child_process.h"

namespace quern::harness::chaos {

class NodeProcesses {
public:
    struct Options {
        std::string program;      // quernd-chaos
        std::string planted_bug;  // for a program that has them; empty: none
    };
    // Called when a node ended by itself, or could not be started.
    using Ended = Callback<void(uint32_t node, const std::string& how)>;

    // All must outlive this object.
    NodeProcesses(RealWorkloadHost& workload_host, Hosts& hosts, const ClusterFiles& files, uint32_t nodes,
                  Options options, Ended ended);
    ~NodeProcesses();  // kills what still runs

    // Starts nodes 1 to `founders`. The others are out of service: nothing starts them.
    void start_founders(uint32_t founders);
    void put_into_service(uint32_t node);
    // Notes that the node may be removed from now on. It then ends by itself, which is not reported.
    void expect_end(uint32_t node, bool may_end = true) { at(node).may_end = may_end; }
    // Takes the node out of service. If it runs, it is left to end by itself.
    void retire(uint32_t node) { at(node).in_service = false; }
    // Several faults may take a node down or make it stand still. It goes on when all of them have ended.
    void take_down(uint32_t node);  // SIGKILL
    void bring_up(uint32_t node);
    void halt(uint32_t node);  // SIGSTOP
    void go_on(uint32_t node);
    // Ends all such faults at once: nodes that are down start.
    void heal();
    // Sends SIGTERM to all nodes. all_ended() becomes true once they have ended.
    void stop_all();
    bool all_ended() const;
    bool running(uint32_t node) const;
    uint32_t count() const { return static_cast<uint32_t>(nodes_.size()); }

private:
    struct Node {
        std::unique_ptr<os::ChildProcess> process;
        int down = 0;
        int halted = 0;
        bool expected = false;  // its end was caused here
        bool in_service = false;
        bool may_end = false;
    };
    Node& at(uint32_t node) { return nodes_[node - 1]; }
    void start(uint32_t node);
    void ended(uint32_t node, const std::string& how);
    std::vector<std::string> command(uint32_t node) const;

    RealWorkloadHost& workload_host_;
    Hosts& hosts_;
    const ClusterFiles& files_;
    Options options_;
    Ended ended_;
    std::vector<Node> nodes_;
    std::map<uint32_t, uint64_t> restarts_;  // timers
    bool stopping_ = false;
};

}  // namespace quern::harness::chaos
