#include "system/replica/host/membership/membership.h"

#include <algorithm>

#include "system/base/tuning.h"

namespace quern::replica {

Membership::Membership(GroupHost& host, const HostOptions& options, HostedGroups& groups, PeerLinks& links,
                       SnapshotExchange& snapshots, Callback<void()> nodes_changed)
    : host_(host),
      groups_(groups),
      links_(links),
      level_max_(options.level_max),
      book_(options, view_),
      search_(host, options, links, view_, book_, [this](const AddressBook::Records& nodes) { (void)take(nodes); }),
      calls_(host, groups, links),
      watch_(host, groups, calls_, view_, [this](bool changed) { view_taken(changed); }),
      registration_(host, options, groups, links, calls_),
      placing_(host, groups, links, snapshots, calls_, watch_, view_),
      moves_(host, options, groups, calls_, watch_, view_, snapshots),
      meter_(host, groups, links, moves_),
      seat_(host, groups, links, meter_, options.level_max),
      news_(host, links, view_, book_, std::move(nodes_changed)),
      refusals_(host.env().log),
      timer_(host.env().timers) {
    view_.take(options.nodes);
    view_.take(options.known);
    book_.follow_view();
}

void Membership::start(uint64_t process) {
    search_.start(process);
    running_ = true;
    view_.take(groups_.catalogue());
    placing_.start();
    view_taken(true);
}

void Membership::every_ping() {
    registration_.bootstrap_if_needed();
    if (book_.expire_claims(host_.env().clock.now())) view_taken(true);
    if (running_) search_.every_ping();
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

Result<void> Membership::check_addresses() const {
    if (book_.is_confirmed()) return {};
    return fail(Error(ErrorCode::unavailable, "the node has a new address, and is waiting for the others")
                    .with_outcome(Outcome::not_applied));
}

Result<AddressBook::Records> Membership::meet(const AddressBook::Records& nodes) {
    if (const Result<void> taken = take(nodes); !taken) return fail(taken.error());
    if (std::ranges::none_of(nodes, is_claim)) return check_addresses().map([this] { return view_.node_list(); });
    AddressBook::Records answer = book_.is_confirmed() ? view_.node_list() : AddressBook::Records{};
    answer.push_back(search_.own_claim());
    std::ranges::copy(book_.claims(), std::back_inserter(answer));
    return answer;
}

// Takes a peer's claim and what it knows of nodes, unless that shows it to be of another cluster.
Result<void> Membership::take(AddressBook::Records nodes) {
    if (!news_.believes(nodes)) return {};
    bool changed = false;
    if (const auto claim = std::ranges::find_if(nodes, is_claim); claim != nodes.end()) {
        const Instant now = host_.env().clock.now();
        const link::Link* running = links_.connected(claim->id);
        if (running != nullptr && running->options().endpoint != peer_address(*claim)) {
            Error refusal = runs_elsewhere(claim->id, running->options().endpoint);
            refusal.limit = now.ns;
            refusal.actual = links_.alive_at(claim->id).ns;
            refusals_.write(
                now, LogLevel::warning, {"host", "id_in_use"},
                "refused the process at " + printable(peer_address(*claim).to_string()) + ": " + refusal.detail);
            return fail(refusal);
        }
        changed = book_.take_claim(*claim, now + links_.ping_patience() * 2);
    }
    std::erase_if(nodes, is_claim);
    changed |= view_.take(nodes);
    book_.follow_view();
    const auto is_recorded = [](const metadata::NodeRecord& node) { return static_cast<bool>(node.version); };
    if (std::ranges::any_of(nodes, is_recorded)) changed |= book_.confirm();
    if (changed) view_taken(true);
    return {};
}

// Acts from the loop, since this may be called while an entry is applied.
void Membership::view_taken(bool changed) {
    book_.follow_view();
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
    registration_.register_node(view_, book_.is_confirmed(), [this](bool changed) {
        if (!changed) return act_soon(host_.env().tuning.membership_step_interval);
        watch_.mark();
        if (book_.must_claim()) act_soon(Duration::zero());
    });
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
