// What a group's replica needs from its node.
#pragma once

#include <optional>
#include <vector>

#include "system/base/room.h"
#include "system/io/env.h"
#include "system/replica/observer.h"
#include "system/replica/peers/outbox.h"
#include "system/storage/node_storage.h"
#include "system/wire/repair_messages.h"

namespace quern::replica {

class GroupReplica;

class GroupHost {
public:
    virtual ~GroupHost() = default;
    virtual Env& env() = 0;
    virtual storage::NodeStorage& storage() = 0;
    virtual Outbox& outbox() = 0;
    // Notes that the group has something to send, to write or to apply at the end of this turn.
    virtual void mark_dirty(GroupReplica& group) = 0;
    // Sends `peer` a snapshot, since the log no longer has the entries that it lacks.
    virtual void send_snapshot(GroupReplica& group, NodeId peer) = 0;
    // Returns the other nodes that may host the same groups.
    virtual std::vector<NodeId> peer_nodes() const = 0;
    // Returns the network's round trip to a node; nothing if there is no link to it.
    virtual std::optional<Duration> round_trip(NodeId) const { return {}; }
    // Asks a peer for damaged data. `done` is called from the loop; the error is `unavailable` if the peer cannot be
    // reached.
    virtual void ask_peer(NodeId peer, const wire::RepairRequest& request,
                          Callback<void(Result<wire::RepairReply>)> done) = 0;
    // Stops the node, since its disk cannot be trusted any more.
    virtual void storage_failed(const Error& error) = 0;
    virtual void status_changed(GroupReplica& group) = 0;
    // Checks that the links to peers still work, since this replica wants to be elected: a half-open link would swallow
    // its votes.
    virtual void probe_links() = 0;
    // Notes that a queue of a group that this node leads has come to need a courier.
    virtual void call_couriers() = 0;
    virtual NodeId self() const = 0;
    // Returns the cluster's feature level, as far as this node knows it.
    virtual uint32_t level() const = 0;
    // True if the node's disk has reached its hard mark. This node's knowledge may be a few seconds old.
    virtual bool disk_full(NodeId node) const = 0;
    // Returns the room that the node has left for messages. This may be a few seconds old, too.
    virtual Room room(NodeId node) const = 0;
    virtual ReplicaObserver* observer() = 0;  // null: none
};

}  // namespace quern::replica
