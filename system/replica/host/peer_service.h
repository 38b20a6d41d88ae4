// Answers what other nodes and balancers ask of this node: each request goes to the part that knows the answer. The
// sessions of the peer port bring the requests; the balancer in the same process calls the same functions.
#pragma once

#include <vector>

#include "system/base/open_work.h"
#include "system/base/tuning.h"
#include "system/replica/host/membership/membership.h"
#include "system/replica/host/monitor/reporter.h"
#include "system/replica/host/peer_requests.h"
#include "system/replica/host/registry/courier_calls.h"
#include "system/replica/host/registry/turn.h"
#include "system/replica/host/request_routes.h"
#include "system/replica/transfer/repair_server.h"
#include "system/replica/transfer/snapshot_exchange.h"

namespace quern::replica {

class PeerService final : public PeerRequests {
public:
    // All arguments outlive this object. The first request may come once the node's storage is open.
    PeerService(GroupHost& host, const HostOptions& options, HostedGroups& groups, Turn& turn, PeerLinks& links,
                SnapshotExchange& snapshots, Membership& membership, Reporter& reporter, CourierCalls& couriers)
        : host_(host),
          options_(options),
          groups_(groups),
          turn_(turn),
          links_(links),
          snapshots_(snapshots),
          membership_(membership),
          reporter_(reporter),
          couriers_(couriers),
          repairs_(snapshots, host.env().tuning.loaded_bytes_max),
          routes_(host.env(), links) {}

    uint64_t forward(const wire::Forward& request, Responder done) override;
    uint64_t relay(wire::Relay relay, Callback<void(Result<wire::Frame>)> done) override;
    void cancel(uint64_t request) override { routes_.cancel(request); }
    void query(wire::Query query, QueryDone done) override;
    void change(wire::Query asked, const Endpoint& from, QueryDone done) override;
    void receive_raft(std::vector<wire::RaftMessage> messages) override;
    wire::Pong answer_ping(const wire::Ping& ping) const override;
    void snapshot_offer(const wire::SnapshotOffer& offer, SnapshotExchange::Answer done) override;
    void snapshot_chunk(wire::SnapshotChunk chunk, SnapshotExchange::Answer done) override;
    void repair(const wire::RepairRequest& request, RepairServer::Answer done) override;

    // Notes that the node has started with a log, so that it never passes for an empty one.
    void note_stored_data() { has_stored_data_ = true; }

    void list_work(OpenWork& work) const { routes_.list_work(work); }

private:
    GroupReplica* started_replica(GroupId group) const;
    std::optional<wire::QueryReply> answer_here(const wire::Query& query);
    void answer_status(std::shared_ptr<const metadata::Look> look, QueryDone done);
    wire::QueryReply own_reply() const;
    wire::QueryReply transfer_leader(const wire::TransferLeader& transfer);
    Room told_room() const;

    GroupHost& host_;
    const HostOptions& options_;
    HostedGroups& groups_;
    Turn& turn_;
    PeerLinks& links_;
    SnapshotExchange& snapshots_;
    Membership& membership_;
    Reporter& reporter_;
    CourierCalls& couriers_;
    RepairServer repairs_;
    RequestRoutes routes_;
    bool has_stored_data_ = false;
    LifeGuard guard_;
};

}  // namespace quern::replica
