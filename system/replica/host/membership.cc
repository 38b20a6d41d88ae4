#include "system/replica/host/membership.h"

#include "system/base/tuning.h"

namespace quern::replica {

Membership::Membership(GroupHost& host, const HostOptions& options, HostedGroups& groups, PeerLinks& links,
                       SnapshotExchange& snapshots, Callback<void()> nodes_changed)
    : host_(host),
      groups_(groups),
      links_(links),
      nodes_changed_(std::move(nodes_changed)),
      calls_(host, groups, links),
      watch_(host, groups, calls_, view_, [this](bool changed) { view_taken(changed); }),
      registration_(host, options, groups, links, calls_),
      placing_(host, groups, links, snapshots, calls_, watch_, view_),
      moves_(host, options, groups, calls_, watch_, view_),
      seat_(host, groups, links),
      file_(host.env()),
      timer_(host.env().timers) {
    view_.take(options.nodes);
    view_.take(options.known);
}

void Membership::start() {
    running_ = true;
    view_.take(groups_.catalogue());
    placing_.start();
    view_taken(true);
}

void Membership::every_ping() {
    registration_.bootstrap_if_needed();
    if (file_.wants_write()) file_.write();
    act();
}

void Membership::on_peer_met(NodeId peer) {
    if (links_.level(peer).first < metadata::elastic_level) return;
    const Instant deadline = host_.env().clock.now() + links_.ping_patience();
    links_.ask(peer, wire::FrameKind::query, wire::encode(wire::Query(wire::Meet{view_.node_list()})), deadline,
               [](const Result<wire::Frame>&) {});
}

void Membership::status_changed(GroupId group) {
    if (!running_) return;
    if (group == metadata_group) {
        registration_.bootstrap_if_needed();
        watch_.hurry();
    }
    const metadata::GroupRecord* record = view_.group(group);
    if (record != nullptr && !record->target.empty()) act_soon(Duration::zero());
}

void Membership::catalogue_changed() {
    const bool settings = groups_.catalogue().placement_version() > view_.version();
    view_taken(view_.take(groups_.catalogue()) || settings);
    if (running_) watch_.hurry();
}

void Membership::meet(const std::vector<metadata::NodeRecord>& nodes) {
    if (view_.take(nodes)) view_taken(true);
}

// Acts from the loop, since this may be called while an entry is applied.
void Membership::view_taken(bool changed) {
    groups_.permissions_changed(view_.policy_version());
    if (!running_) return;
    if (changed) follow_nodes();
    if (changed || !placing_.has_acted()) act_soon(Duration::zero());
}

void Membership::follow_nodes() {
    if (const metadata::GroupRecord* record = view_.group(metadata_group)) {
        links_.clock().set_voters(record->replicas, record->target);
    }
    for (const auto& [id, node] : view_.nodes()) links_.set_node(node);
    file_.set(view_.node_list());
    nodes_changed_();
}

void Membership::act_soon(Duration after) {
    timer_.start_by(host_.env().clock.now() + after, [this] { act(); });
}

void Membership::act() {
    if (!running_) return;
    if (const Result<void> understood = check_level(view_.level()); !understood) {
        return host_.storage_failed(understood.error());
    }
    registration_.register_node(view_, [this] { watch_.mark(); });
    if (!running_) return;
    seat_.act();
    const bool erases = placing_.act();
    if (moves_.act() || erases) act_soon(host_.env().tuning.membership_step_interval);
}

void Membership::describe(wire::GroupStatusAnswer& status) const {
    seat_.describe(status);
    moves_.describe(status.moves);
}

}  // namespace quern::replica
