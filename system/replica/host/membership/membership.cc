#include "system/replica/host/membership/membership.h"

#include "system/base/tuning.h"

namespace quern::replica {

Membership::Membership(GroupHost& host, const HostOptions& options, HostedGroups& groups, PeerLinks& links,
                       SnapshotExchange& snapshots, Callback<void()> nodes_changed)
    : host_(host),
      groups_(groups),
      level_max_(options.level_max),
      calls_(host, groups, links),
      watch_(host, groups, calls_, view_, [this](bool changed) { view_taken(changed); }),
      registration_(host, options, groups, links, calls_),
      placing_(host, groups, links, snapshots, calls_, watch_, view_),
      moves_(host, options, groups, calls_, watch_, view_, snapshots),
      meter_(host, groups, links, moves_),
      seat_(host, groups, links, meter_, options.level_max),
      news_(host, links, view_, std::move(nodes_changed)),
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
    news_.every_ping(running_ && watch_.is_out_of_touch());
    meter_.measure();
    if (running_) seat_.every_ping();
    act();
}

void Membership::on_stranger(const link::Link& link) {
    if (running_) news_.tell_stranger(link);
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
    if (news_.believes(nodes) && view_.take(nodes)) view_taken(true);
}

// Acts from the loop, since this may be called while an entry is applied.
void Membership::view_taken(bool changed) {
    groups_.permissions_changed(view_.policy_version());
    if (!running_) return;
    if (changed) news_.follow_view();
    if (changed || !placing_.has_acted()) act_soon(Duration::zero());
}

void Membership::act_soon(Duration after) {
    timer_.start_by(host_.env().clock.now() + after, [this] { act(); });
}

void Membership::act() {
    if (!running_) return;
    if (const Result<void> understood = check_level(view_.level(), level_max_); !understood) {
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
