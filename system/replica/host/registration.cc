#include "system/replica/host/registration.h"

#include <fmt/format.h>

namespace quern::replica {

namespace {

bool is_success(const wire::Frame& frame) {
    const Result<wire::QueryReply> reply = wire::decode_query_reply(frame);
    const auto* answer = reply ? std::get_if<wire::ChangeAnswer>(&reply->answer) : nullptr;
    return answer != nullptr && std::holds_alternative<metadata::NodeRecord>(answer->reply.result);
}

}  // namespace

void Registration::bootstrap_if_needed() {
    if (bootstrapping_ || groups_.catalogue().bootstrapped()) return;
    Env& env = host_.env();
    // Without an agreed time the catalogue would refuse it, and the pong that brings the time would find it under way.
    if (!groups_.metadata_replica().status().leader_ready || !links_.clock().time(env.clock.now())) return;
    bootstrapping_ = true;
    metadata::Bootstrap bootstrap;
    bootstrap.cluster = options_.cluster;
    bootstrap.nodes = options_.nodes;
    bootstrap.data_groups = options_.data_groups;
    bootstrap.replication = options_.replication;
    bootstrap.seed = {env.entropy.next(), env.entropy.next()};
    bootstrap.first_user = options_.first_user;
    metadata::Command command;
    command.operation = std::move(bootstrap);
    groups_.metadata().submit(std::move(command), guard_.wrap([this](Result<metadata::Reply> reply) {
        bootstrapping_ = false;
        if (reply || groups_.catalogue().bootstrapped()) return;
        // Leadership was lost. The next ping or status change tries again.
        host_.env().log.write(LogLevel::info, "host", "bootstrap waits: " + reply.error().to_string());
    }));
}

void Registration::register_disk() {
    const metadata::NodeRecord* known = groups_.catalogue().find_node(options_.self);
    const NodeUuid& own = host_.storage().superblock().node_uuid;
    if (known == nullptr || known->uuid == own) return;
    if (known->uuid) {
        return host_.storage_failed(Error(
            ErrorCode::data_foreign, fmt::format("node {} joined the cluster with another disk", options_.self.value)));
    }
    if (registered_) return;
    metadata::NodeRecord record = *known;
    record.uuid = own;
    metadata::Command command;
    command.operation = metadata::UpdateNode{std::move(record)};
    const NodeId leader = groups_.metadata_replica().status().leader;
    if (leader == options_.self) return groups_.metadata().submit(std::move(command), [](auto) {});
    link::Link* link = links_.connected(leader);
    if (link == nullptr) return;
    link->request(wire::FrameKind::query, wire::encode(wire::Query(wire::Change{std::move(command)})),
                  host_.env().clock.now() + options_.ping_interval,
                  guard_.wrap([this](const Result<wire::Frame>& frame) {
                      if (frame && is_success(*frame)) registered_ = true;
                  }));
}

}  // namespace quern::replica
