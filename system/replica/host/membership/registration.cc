#include "system/replica/host/membership/registration.h"

namespace quern::replica {

bool Registration::leads_catalogue() const {
    const GroupReplica* replica = groups_.replica(metadata_group);
    return replica != nullptr && replica->status().leader_ready;
}

void Registration::bootstrap_if_needed() {
    if (bootstrapping_ || groups_.catalogue().bootstrapped()) return;
    Env& env = host_.env();
    // Without an agreed time the catalogue would refuse it, and the pong that brings the time would find it under way.
    if (!leads_catalogue() || !links_.clock().time(env.clock.now())) return;
    bootstrapping_ = true;
    metadata::Bootstrap bootstrap;
    bootstrap.cluster = options_.cluster;
    bootstrap.nodes = options_.nodes;
    bootstrap.data_groups = options_.data_groups;
    bootstrap.replication = options_.replication;
    bootstrap.seed = {env.entropy.next(), env.entropy.next()};
    bootstrap.first_user = options_.first_user;
    bootstrap.level = options_.first_level;
    bootstrap.balance = options_.first_balance;
    metadata::Command command;
    command.operation = std::move(bootstrap);
    groups_.metadata().submit(std::move(command), guard_.wrap([this](Result<metadata::Reply> reply) {
        bootstrapping_ = false;
        if (reply || groups_.catalogue().bootstrapped()) return;
        // Leadership was lost. The next ping or status change tries again.
        host_.env().log.write(LogLevel::info, {"host", "bootstrap_waits"},
                              "bootstrap waits: " + reply.error().to_string());
    }));
}

void Registration::register_node(const ClusterView& view, bool confirmed, Callback<void(bool)> done) {
    const metadata::NodeRecord* known = view.node(options_.self);
    if (known == nullptr || !known->version) return;
    metadata::NodeRecord record = *known;
    record.uuid = host_.storage().superblock().node_uuid;
    if (known->uuid && known->uuid != record.uuid) return host_.storage_failed(has_another_disk(options_.self));
    if (known->state == metadata::NodeStateKind::removed) return host_.storage_failed(was_removed(options_.self));
    if (view.level() >= elastic_level) record.zone = options_.own.zone;
    record.host = options_.own.host;
    record.peer_port = options_.own.peer_port;
    record.client_port = options_.own.client_port;
    if (record == *known || (!confirmed && !leads_catalogue())) return;
    for (auto [id, other] : view.nodes()) {
        if (confirmed || id == options_.self || !other.version || other.state == metadata::NodeStateKind::removed)
            continue;
        other.client_port = 0;
        if (std::exchange(other.peer_port, uint16_t{0}) != 0) return update(std::move(other), std::move(done));
    }
    update(std::move(record), std::move(done));
}

void Registration::update(metadata::NodeRecord record, Callback<void(bool)> done) {
    const std::pair replaced(record.id, record.version);
    if (replaced == replaced_ || std::exchange(registering_, true)) return;
    calls_.change(metadata::UpdateNode{std::move(record)},
                  guard_.wrap([this, replaced, done = std::move(done)](const Result<void>& changed) mutable {
                      registering_ = false;
                      const ErrorCode code = changed ? ErrorCode::ok : changed.error().code;
                      if (code == ErrorCode::invalid_argument || code == ErrorCode::already_exists) return;
                      if (changed) replaced_ = replaced;
                      done(changed.has_value());
                  }));
}

}  // namespace quern::replica
