// Changes the members of a cluster of real nodes as docs/operating/scaling.md tells an operator to, while clients work and
// other faults strike. All that it knows of the cluster comes from the status that a client can ask for. Owned by a
// round. Its calls let the loop run while they wait.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "harness/chaos/member_schedule.h"
#include "harness/chaos/node_processes.h"
#include "harness/workload/work_client.h"

namespace quern::harness::chaos {

// Lets the loop run until the answer has come. One that is not ok is returned as its error.
Result<wire::Response> await_answer(RealWorkloadHost& workload_host, client::Client& client, wire::Request request,
                                    Duration timeout);

class MemberChanger {
public:
    // All must outlive this object. `client` is an administrator's. Hosts 1 to `founders` run nodes.
    MemberChanger(RealWorkloadHost& workload_host, const Hosts& hosts, NodeProcesses& nodes, const ClusterFiles& files,
                  client::Client& client, uint32_t founders);

    // These wait until `until_ns` at most. They return an error that says what is missing then.

    // Begins the change. It does not wait for groups to move, except that a disk is wiped only when the node that
    // lost its disk before is replaced. The error is io_failed if the data cannot be removed.
    Result<void> begin(const MemberChange& change, int64_t until_ns);
    // Waits until all nodes are members, the drained and wiped ones are removed, and all groups are in place.
    Result<void> await_rest(int64_t until_ns);
    // Waits until every node has a replica of a data group, or is getting one.
    Result<void> await_spread(int64_t until_ns);

    // Removes the drained nodes that hold nothing any more, while it lets the time pass.
    void pass_time(int64_t until_ns);

private:
    using Status = wire::ClusterStatusResponse;

    // Returns what `missing` said last, unless that is nothing.
    Result<void> await(int64_t until_ns, Callback<std::string(const Status&)> missing);
    std::optional<wire::Response> ask(wire::Operation operation);
    bool set_state(NodeId id, metadata::NodeStateKind state);
    void remove_drained(const Status& status);
    NodeId id_on(const Status& status, uint32_t node) const;  // 0: it has not joined
    std::string unreplaced(const Status& status) const;
    Result<void> drain(uint32_t node, int64_t until_ns);
    Result<void> wipe(uint32_t node, int64_t until_ns);

    RealWorkloadHost& workload_host_;
    const Hosts& hosts_;
    NodeProcesses& nodes_;
    const ClusterFiles& files_;
    client::Client& client_;
    std::set<uint32_t> staying_;           // hosts whose nodes should be active
    std::map<uint32_t, NodeId> draining_;  // by host, until the node is removed
    std::set<NodeId> wiped_;
};

}  // namespace quern::harness::chaos
