// What other nodes and balancers may ask of a node. Their sessions bring the requests, decoded. An answer may come
// after the session that waits for it has gone, unless the request was cancelled.
#pragma once

#include <vector>

#include "system/base/callback.h"
#include "system/io/network.h"
#include "system/wire/peer_messages.h"
#include "system/wire/relay_messages.h"
#include "system/wire/repair_messages.h"

namespace quern::replica {

class PeerRequests {
public:
    virtual ~PeerRequests() = default;

    // --- what balancers ask: `done` runs from the loop, once ------------------------------------
    // Handles a request for a group of this node. The answer is a wire::Response. Returns a number for cancel(), which
    // is never used again.
    virtual uint64_t forward(const wire::Forward& request, Callback<void(wire::Encoded)> done) = 0;
    // Passes a frame on to another node that the asker does not reach itself. The answer is that node's. The outcome of
    // an error says whether the frame may have arrived. Returns a number as forward() does.
    virtual uint64_t relay(wire::Relay relay, Callback<void(Result<wire::Frame>)> done) = 0;
    // Cancels a request, since nobody waits for its answer any more; none will be given. Does nothing if it was
    // answered.
    virtual void cancel(uint64_t request) = 0;
    virtual void query(wire::Query query, Callback<void(wire::QueryReply)> done) = 0;
    // Does the same for a Change that came over the network, and audits it if no balancer has.
    virtual void change(wire::Query asked, const Endpoint& /*from*/, Callback<void(wire::QueryReply)> done) {
        query(std::move(asked), std::move(done));
    }

    // --- what peers ask: `done` runs in the call or later, at most once ---------------------------
    // Takes Raft messages for groups of this node, and passes on those for other nodes. Messages that nobody here can
    // use are dropped.
    virtual void receive_raft(std::vector<wire::RaftMessage> messages) = 0;
    // Answers whom this node reaches, what room it has, and what time it is.
    virtual wire::Pong answer_ping(const wire::Ping& ping) const = 0;
    virtual void snapshot_offer(const wire::SnapshotOffer& offer, Callback<void(wire::SnapshotReply)> done) = 0;
    virtual void snapshot_chunk(wire::SnapshotChunk chunk, Callback<void(wire::SnapshotReply)> done) = 0;
    // Answers with what this node holds of data that another one has lost.
    virtual void repair(const wire::RepairRequest& request, Callback<void(wire::RepairReply)> done) = 0;
};

}  // namespace quern::replica
