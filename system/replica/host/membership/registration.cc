#include "system/replica/host/membership/registration.h"

#include <algorithm>

namespace quern::replica {

void Registration::bootstrap_if_needed() {
    const GroupReplica* replica = groups_.replica(metadata_group);
    if (bootstrapping_ || replica == nullptr || groups_.catalogue().bootstrapped()) return;
    Env& env = host_.env();
    // Without an agreed time the catalogue would refuse it, and the pong that brings the time would find it under way.
    if (!replica->status().leader_ready || !links_.clock().time(env.clock.now())) return;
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

void Registration::register_node(const ClusterView& view, Callback<void()> done) {
    const metadata::NodeRecord* known = view.node(options_.self);
    if (known == nullptr || !known->version) return;
    metadata::NodeRecord record = *known;
    record.uuid = host_.storage().superblock().node_uuid;
    if (known->uuid && known->uuid != record.uuid) return host_.storage_failed(has_another_disk(options_.self));
    if (known->state == metadata::NodeStateKind::removed) return host_.storage_failed(was_removed(options_.self));
    if (view.level() >= elastic_level) record.zone = options_.own.zone;
    if (std::ranges::count(options_.nodes, options_.self, &metadata::NodeRecord::id) == 0) {
        record.host = options_.own.host;
        record.peer_port = options_.own.peer_port;
        record.client_port = options_.own.client_port;
    }
    if (record == *known || known->version == replaced_ || std::exchange(registering_, true)) return;
    calls_.change(
        metadata::UpdateNode{std::move(record)},
        guard_.wrap([this, version = known->version, done = std::move(done)](const Result<void>& changed) mutable {
            registering_ = false;
            if (!changed) return;
            replaced_ = version;
            done();
        }));
}

}  // namespace quern::replica
