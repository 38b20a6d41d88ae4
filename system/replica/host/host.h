// The storage role of a node. It holds the node's durable data, the replicas of the groups placed on it, the links to
// its peers, and the port that peers and balancers connect to. All groups share one WAL, and one flush in each turn.
//
// Start, once the node has its id (joiner.h): storage recovered → peer port → links to peers → every group found on
// disk. Groups that the catalogue places here later are started when it says so.
//
// It only puts its parts together; each of them says what it does:
//   links        who can be reached, and what leaves for peers       peers/peer_links.h
//   groups       state machines and replicas                         host/registry/hosted_groups.h
//   turn         one write of the log for all of them                host/registry/turn.h
//   leadership   which groups this node should lead                  host/leadership.h
//   membership   which nodes there are, and which groups are here    host/membership/membership.h
//   port         peers and balancers that come to this node          host/peer_port.h
//   requests     what they ask, and who answers it                   host/peer_service.h
//   reporter     how the node is, for people                         host/monitor/reporter.h
//   reclaimer    frees space on a disk that is short of it           host/space_reclaimer.h
//   scrubber     looks for damage on the disk                        host/scrubber.h
//   couriers     finds dead-letter and redrive workers for queues    host/registry/courier_calls.h
//   snapshots    between nodes                                       transfer/snapshot_exchange.h
#pragma once

#include <map>
#include <memory>

#include "system/base/callback.h"
#include "system/base/ids.h"
#include "system/base/result.h"

namespace quern {
struct Endpoint;
struct Env;
class OpenWork;
class RecentUsers;
namespace metadata {
class Catalogue;
}
namespace queue {
class GroupState;
}
namespace storage {
class NodeStorage;
}
namespace wire {
struct Leading;
struct QueryReply;
}  // namespace wire
}  // namespace quern

namespace quern::replica {

class CatalogueCalls;
class ClusterView;
class ConsumerBook;
class GroupReplica;
struct HostOptions;
class Membership;
class PeerRequests;
class QueueService;
class Reporter;

class ReplicaHost {
public:
    // `fatal` runs once if the node must stop (its disk failed, or it was removed); nothing is acked after that.
    ReplicaHost(Env& env, HostOptions options, Callback<void(const Error&)> fatal);
    ~ReplicaHost();

    // Starts the node. The errors are those of the data directory (corrupt, no_space,
    // permission_denied) and of the port (address_in_use).
    void start(Callback<void(Result<void>)> ready);

    // What peers and balancers may ask. The balancer in the same process calls this, too.
    PeerRequests& requests();
    // Reports to the balancer in the same process which groups this node leads. It has no connection that would bring
    // this.
    void watch_leading(Callback<void(const wire::Leading&)> told);

    // Notes that the cluster's keys have changed. With `fewer` one of them was retired, since others may know it. Then
    // all connections between nodes are closed and made again.
    void keys_changed(bool fewer);
    // Hands leadership of every group to another node.
    void drain();
    // True if the cluster is bootstrapped, and every group that stays on this node runs and knows a leader.
    bool healthy() const;
    bool failed() const;
    const Endpoint& peer_endpoint() const;

    // The balancer in the same process shares this list of users.
    RecentUsers& recent_users();

    // Views of the node's state, for checkers and status.
    Env& env();
    NodeId self() const;
    uint64_t messages() const;
    const std::map<GroupId, std::unique_ptr<GroupReplica>>& groups() const;
    const metadata::Catalogue& catalogue() const;  // empty unless group 0 is here
    const ClusterView& view() const;
    const Membership& membership() const;
    Reporter& reporter();
    const Reporter& reporter() const;
    CatalogueCalls& catalogue_calls();
    const queue::GroupState* led_state(GroupId group) const;
    const ConsumerBook& consumers();
    // True if the links to all peers are up.
    bool is_connected() const;
    bool is_ready(NodeId peer) const;
    // Asks a node, which may be this one, for the status of its groups. `done` runs from the loop.
    void ask_status(NodeId node, Callback<void(Result<wire::QueryReply>)> done);
    const QueueService* data(GroupId group) const;
    const storage::NodeStorage* node_storage() const;

    // Holds only between turns of the loop.
    void check_invariants() const;
    void list_work(OpenWork& work) const;

private:
    class Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace quern::replica
