#include "system/replica/host/peer_service.h"

#include <algorithm>

#include "system/base/planted/planted_bug.h"

namespace quern::replica {

namespace {

// Returns nothing if a user has asked for the command, or it changes no user's keys or grants.
std::optional<UserChange> unaudited_change(const metadata::Command& command) {
    if (command.principal) return std::nullopt;
    const auto& operation = command.operation;
    if (const auto* one = std::get_if<metadata::CreateUser>(&operation))
        return UserChange{"create_user", one->name, one->key.id};
    if (const auto* one = std::get_if<metadata::AddAccessKey>(&operation))
        return UserChange{"add_key", one->user, one->key.id};
    if (const auto* one = std::get_if<metadata::RemoveAccessKey>(&operation))
        return UserChange{"remove_key", one->user, one->key_id};
    if (const auto* one = std::get_if<metadata::AddGrant>(&operation)) return UserChange{"grant", one->user};
    if (const auto* one = std::get_if<metadata::RemoveGrant>(&operation)) return UserChange{"revoke", one->user};
    return std::nullopt;
}

}  // namespace

GroupReplica* PeerService::started_replica(GroupId group) const {
    GroupReplica* replica = groups_.replica(group);
    return replica != nullptr && replica->started() ? replica : nullptr;
}

uint64_t PeerService::forward(const wire::Forward& request, Responder done) {
    if (request.header.group == metadata_group && request.header.kind == wire::ForwardHeader::Kind::cut &&
        !turn_.stopped())
        return routes_.answer(groups_.metadata().read_cut(request), std::move(done));
    QueueService* service = turn_.stopped() ? nullptr : groups_.data(request.header.group);
    return routes_.forward(service, request, groups_.policy_version(), std::move(done));
}

uint64_t PeerService::relay(wire::Relay relay, Callback<void(Result<wire::Frame>)> done) {
    return routes_.relay(std::move(relay), std::move(done));
}

void PeerService::receive_raft(std::vector<wire::RaftMessage> messages) {
    for (wire::RaftMessage& message : messages) {
        if (message.message.to != options_.self) {
            links_.outbox().relay(std::move(message));
            turn_.schedule_flush();
            continue;
        }
        // An unknown sender may be of an earlier founding, which only its Meet will show. A relay has seen that already.
        const NodeId from = message.message.from;
        if (!links_.has(from) && !message.message.relayed && membership_.view().node(from) == nullptr) continue;
        GroupReplica* group = started_replica(message.message.group);
        if (group == nullptr || group->incarnation() != message.incarnation) continue;
        group->receive(std::move(message.message));
    }
}

wire::Pong PeerService::answer_ping(const wire::Ping& ping) const {
    const metadata::Impairments impairments = reporter_.health().impairments();
    return {.sent = ping.sent,
            .wall = host_.env().clock.wall(),
            .reaches = links_.reachability().reached(host_.env().clock.now()),
            .room = told_room(),
            .lacks_time = links_.lacks_time(host_.self()),
            .level = options_.level_max,
            .ready = groups_.all_follow() && (impairments & metadata::impairment::disk_stuck) == 0,
            .messages_max = groups_.message_room().max(),
            .messages_held = groups_.message_room().held(),
            .impairments = impairments,
            .time = links_.clock().correction().report(host_.env().clock.now()),
            .slow_peers = links_.reachability().slow_peers()};
}

// Returns the room that is reported to other nodes. It is zero only for a full disk, or memory far beyond its limit:
// users who hold little must not be refused everywhere because one node has none left.
Room PeerService::told_room() const {
    constexpr uint64_t parts = 64;
    Room told = host_.room(host_.self());
    told.messages = std::max(told.messages, groups_.message_room().use().least_offer());
    if (told.disk_bytes > 0) told.disk_bytes = std::max(told.disk_bytes, options_.storage.soft_free_bytes / parts);
    return told;
}

void PeerService::snapshot_offer(const wire::SnapshotOffer& offer, SnapshotExchange::Answer done) {
    snapshots_.offer(host_.storage(), groups_.replica(offer.group), offer, std::move(done));
}

void PeerService::snapshot_chunk(wire::SnapshotChunk chunk, SnapshotExchange::Answer done) {
    GroupReplica* group = groups_.replica(chunk.group);
    snapshots_.chunk(group, std::move(chunk), std::move(done));
}

void PeerService::repair(const wire::RepairRequest& request, RepairServer::Answer done) {
    GroupReplica* group = turn_.stopped() ? nullptr : started_replica(request.group);
    if (group == nullptr || group->incarnation() != request.incarnation) return done({});
    repairs_.answer(host_.storage(), *group, request, std::move(done));
}

void PeerService::query(wire::Query query, QueryDone done) {
    if (const auto* status = std::get_if<wire::GroupStatus>(&query); status != nullptr && !status->load_alone)
        return answer_status(status->look, std::move(done));
    if (auto* change = std::get_if<wire::Change>(&query); change != nullptr && host_.level() >= evidence_level) {
        if (auto* create = std::get_if<metadata::CreateQueue>(&change->command.operation))
            create->avoided = reporter_.health().groups_to_avoid();
    }
    const auto* watch = std::get_if<wire::Watch>(&query);
    if (watch != nullptr && (watch->balancer || watch->has_couriers)) {
        done = guard_.wrap([this, balancer = watch->balancer, run = std::move(done)](wire::QueryReply read) mutable {
            auto* answer = std::get_if<wire::WatchAnswer>(&read.answer);
            if (answer != nullptr && balancer) membership_.seat().take_announcement(*balancer, *answer);
            if (answer != nullptr && !(balancer && balancer->leaving)) couriers_.hand_out(*answer);
            run(std::move(read));
        });
    }
    if (const auto* called = std::get_if<wire::CallCouriers>(&query)) {
        done = guard_.wrap([this, call = *called, run = std::move(done)](wire::QueryReply read) mutable {
            if (read.error.code == ErrorCode::ok) couriers_.take(call);
            run(std::move(read));
        });
    }
    std::optional<wire::QueryReply> reply = answer_here(query);
    if (!reply) return groups_.metadata().query(std::move(query), std::move(done));
    host_.env().loop.post(
        guard_.wrap([reply = std::move(*reply), done = std::move(done)]() mutable { done(std::move(reply)); }));
}

// The record is written even if the sender has hung up meanwhile.
void PeerService::change(wire::Query asked, const Endpoint& from, QueryDone done) {
    std::optional<UserChange> record = unaudited_change(std::get<wire::Change>(asked).command);
    if (!record || !options_.audit) return query(std::move(asked), std::move(done));
    record->from = from;
    query(std::move(asked),
          guard_.wrap([this, record = std::move(*record), done = std::move(done)](wire::QueryReply reply) mutable {
              const auto* answer = std::get_if<wire::ChangeAnswer>(&reply.answer);
              const auto* refusal = answer != nullptr ? std::get_if<Error>(&answer->reply.result) : nullptr;
              record.result = refusal != nullptr ? refusal->code : reply.error.code;
              if (record.result != ErrorCode::not_leader) options_.audit(record);
              done(std::move(reply));
          }));
}

void PeerService::answer_status(std::shared_ptr<const metadata::Look> look, QueryDone done) {
    turn_.disk().confirm(
        guard_.wrap([this, look = std::move(look), done = std::move(done)](metadata::Impairments of_disk) mutable {
            wire::GroupStatusAnswer status = groups_.status();
            membership_.describe(status);
            status.evidence = reporter_.health().evidence();
            if (!PLANTED(disk_taken_on_trust)) status.evidence->impairments |= of_disk;
            if (look != nullptr) status.report = std::make_shared<metadata::HealthReport>(reporter_.report(*look));
            wire::QueryReply reply = own_reply();
            reply.answer = std::move(status);
            done(std::move(reply));
        }));
}

// Returns the answer, unless the query is for the catalogue on this node.
std::optional<wire::QueryReply> PeerService::answer_here(const wire::Query& query) {
    if (const auto* transfer = std::get_if<wire::TransferLeader>(&query)) return transfer_leader(*transfer);
    wire::QueryReply reply = own_reply();
    if (std::holds_alternative<wire::GroupStatus>(query)) {
        wire::GroupStatusAnswer status;
        // The planner gives nothing to a node that does not report.
        if (!turn_.disk().is_stuck()) status.load = membership_.meter().report();
        reply.answer = std::move(status);
        return reply;
    }
    if (const auto* meet = std::get_if<wire::Meet>(&query)) {
        // Without its file of nodes, it learns them only once group 0 has a leader.
        if (meet->nodes.empty() && has_stored_data_ && !membership_.view().shows_a_cluster()) {
            reply.error = Error(ErrorCode::unavailable, "it has data of the cluster, but does not know its nodes yet");
            return reply;
        }
        Result<AddressBook::Records> nodes = membership_.meet(meet->nodes);
        if (nodes) reply.answer = wire::MeetAnswer{std::move(*nodes)};
        if (!nodes) reply.error = std::move(nodes.error());
        return reply;
    }
    if (Result<void> confirmed = membership_.check_addresses(); !confirmed) {
        reply.error = std::move(confirmed.error());
        return reply;
    }
    if (groups_.replica(metadata_group) == nullptr) {
        reply.error = Error(ErrorCode::not_leader);
        reply.leader = membership_.catalogue_leader();
        return reply;
    }
    const auto* change = std::get_if<wire::Change>(&query);
    std::optional<Error> objection = change == nullptr ? std::nullopt : membership_.seat().objection(change->command);
    if (!objection) return std::nullopt;
    reply.error = std::move(*objection);
    return reply;
}

wire::QueryReply PeerService::transfer_leader(const wire::TransferLeader& transfer) {
    wire::QueryReply reply;
    GroupReplica* group = started_replica(transfer.group);
    if (group == nullptr) {
        reply.error = Error(ErrorCode::group_does_not_exist);
        return reply;
    }
    reply.leader = group->status().leader;
    Result<void> begun = group->transfer_leadership(transfer.target);
    if (!begun) reply.error = std::move(begun.error());
    return reply;
}

wire::QueryReply PeerService::own_reply() const {
    const ClusterView& view = membership_.view();
    wire::QueryReply reply;
    reply.version = view.version();
    reply.policy_version = view.policy_version();
    reply.cluster = options_.cluster;
    reply.time = view.time();
    reply.level = view.level();
    return reply;
}

}  // namespace quern::replica
