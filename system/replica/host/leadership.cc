#include "system/replica/host/leadership.h"

#include <fmt/format.h>

#include <algorithm>

#include "system/base/planted/planted_bug.h"

namespace quern::replica {

namespace {

// True if these followers can elect a leader without the present one, whose log may be too long to vote for them.
bool can_elect(const std::vector<Successor>& followers, size_t voters) {
    const auto able = std::ranges::count_if(followers, [](const auto& one) { return one.answers && !one.recovering; });
    return static_cast<size_t>(able) > voters / 2;
}

}  // namespace

std::vector<GroupReplica*> Leadership::led() const {
    std::vector<GroupReplica*> led;
    for (const auto& [id, group] : groups_.replicas()) {
        if (group->started() && group->status().role == raft::Role::leader) led.push_back(group.get());
    }
    return led;
}

size_t Leadership::voters_in_reach(const GroupReplica& group, NodeId node) const {
    return links_.reachability().voters_in_reach(group.configuration().voters, node, now());
}

bool Leadership::has_fast_majority(const GroupReplica& group, NodeId node) const {
    return links_.reachability().has_fast_majority(group.configuration().voters, node, now());
}

std::vector<Successor> Leadership::successors(const GroupReplica& group) const {
    const LogIndex commit = group.status().commit;
    std::vector<Successor> successors;
    for (const raft::PeerStatus& peer : group.peers()) {
        if (peer.learner || !peer.active) continue;
        Successor one;
        one.node = peer.id;
        one.match = peer.match;
        one.caught_up = peer.match >= commit;
        one.recovering = peer.recovering;
        one.answers = links_.reachability().reaches(peer.id, now());
        one.disk_full = host_.disk_full(peer.id);
        one.lacks_time = links_.lacks_time(peer.id);
        one.voters_in_reach = voters_in_reach(group, peer.id);
        one.has_fast_majority = has_fast_majority(group, peer.id);
        successors.push_back(one);
    }
    return successors;
}

void Leadership::hand_to(GroupReplica& group, NodeId better) {
    if (group.transfer_leadership(better)) moves_.record(group.group(), now());
}

void Leadership::move_to_best_connected() {
    for (GroupReplica* group : led()) {
        const size_t own_reach = voters_in_reach(*group, self());
        const bool is_fast = has_fast_majority(*group, self()) || PLANTED(slow_leader_stays);
        if (is_fast && own_reach == group->configuration().voters.size()) continue;
        const NodeId better = best_connected(successors(*group), own_reach, is_fast);
        if (!better || PLANTED(better_leader_ignored) || !moves_.track_better_leader(group->group(), better, now()))
            continue;
        const bool is_faster = !is_fast && has_fast_majority(*group, better);
        const bool reaches_more = voters_in_reach(*group, better) > own_reach;
        host_.env().log.write(
            LogLevel::info, {"host", "leadership_given", {.node = better.value, .group = group->group().value}},
            fmt::format("node {} {} replicas of group {}: transferring the leadership to it", better.value,
                        reaches_more ? "reaches more" : "has faster links to the", group->group().value));
        // Under load, a transfer cannot finish if a round trip is longer than the election timeout.
        const bool is_retry = moves_.moved_lately(group->group(), now());
        hand_to(*group, better);
        if (is_retry && is_faster && can_elect(successors(*group), group->configuration().voters.size()))
            group->step_down();
    }
}

// Returns a voter whose disk has room, to lead next. 0: there is none, or no majority has room, so that no leader could
// take new messages.
NodeId Leadership::with_room(const GroupReplica& group) const {
    const std::vector<NodeId>& voters = group.configuration().voters;
    const auto roomy =
        std::count_if(voters.begin(), voters.end(), [this](NodeId voter) { return !host_.disk_full(voter); });
    if (static_cast<size_t>(roomy) <= voters.size() / 2) return {};
    return replica::with_room(successors(group), voters.size());
}

void Leadership::hand_over_if_disk_fails(bool disk_is_bad) {
    if (!disk_is_bad && !host_.disk_full(self())) return;
    for (GroupReplica* group : led()) {
        if (group->configuration().voters.size() <= 1) continue;
        if (disk_is_bad) {
            leave(*group);
        } else if (group->group() != metadata_group && !moves_.moved_lately(group->group(), now())) {
            const NodeId successor = with_room(*group);
            if (successor && !PLANTED(full_disk_keeps_leading)) hand_to(*group, successor);
        }
    }
}

// These offers neither wait for other moves nor delay them. The catalogue is offered only every few pings, since it can
// still be read. The voters take turns, since one that seems fit may be unable to win an election.
void Leadership::hand_over_if_time_lacks() {
    if (!links_.lacks_time(self()) || PLANTED(leader_without_time_stays)) return offers_for_time_.clear();
    for (GroupReplica* group : led()) {
        Offer& offer = offers_for_time_[group->group()];
        const bool rests = group->group() == metadata_group && offer.to && now() - offer.at <= catalogue_rest_;
        if (rests || group->status().transfer_to) continue;
        offer = {with_time(successors(*group), group->configuration().voters.size(), offer.to), now()};
        if (!offer.to || !group->transfer_leadership(offer.to)) continue;
        time_warnings_.write(now(), LogLevel::warning, {"host", "clock_off"},
                             "this node cannot reach a majority of clocks that agree, so it is handing its groups to "
                             "other nodes; check this machine's clock and network");
    }
}

void Leadership::leave(GroupReplica& group) {
    const NodeId successor = most_complete(successors(group));
    if (!successor || !group.transfer_leadership(successor)) group.step_down();
}

void Leadership::leave_all() {
    for (GroupReplica* group : led()) leave(*group);
}

void Leadership::inject_transfer() {
    for (const auto& [id, group] : groups_.replicas()) {
        if (group->status().role != raft::Role::leader) continue;
        if (!host_.env().faults.fire(FaultPoint::transfer_needless)) continue;
        const std::vector<raft::PeerStatus> peers = group->peers();
        if (!peers.empty()) (void)group->transfer_leadership(peers[id.value % peers.size()].id);
    }
}

// Returns how long a group should wait for a silent leader. It depends on how long answers took lately.
Duration Leadership::patience_with_leaders() const {
    constexpr int64_t answers = 4;
    return std::min(heartbeat_interval_ * 3 + links_.slowest_answer() * answers, election_timeout_);
}

void Leadership::adapt_elections() {
    const Duration patience = patience_with_leaders();
    for (const auto& [id, group] : groups_.replicas()) {
        if (!group->started()) continue;
        group->set_patience(patience);
        if (group->status().role != raft::Role::leader) continue;
        const std::vector<NodeId>& voters = group->configuration().voters;
        std::vector<NodeId> unfit;
        for (const NodeId voter : voters) {
            const bool cut_off = voters_in_reach(*group, voter) <= voters.size() / 2 ||
                                 links_.reachability().is_slower_leader(voters, voter, now());
            if (cut_off || host_.disk_full(voter) || links_.lacks_time(voter)) unfit.push_back(voter);
        }
        group->set_unfit(std::move(unfit));
    }
}

void Leadership::expect_answers(Instant pinged) {
    last_pinged_ = pinged;
    if (silence_timer_.pending()) return;  // this round gets its turn after the one that is awaited
    silence_timer_.start(pinged + patience_with_leaders(), [this, pinged] {
        seek_silent_leaders(pinged);
        if (last_pinged_ > pinged) expect_answers(last_pinged_);
    });
}

void Leadership::seek_silent_leaders(Instant pinged) {
    if (PLANTED(sleeper_ignores_silence)) return;
    for (const NodeId silent : links_.silent_since(pinged)) {
        for (const auto& [id, group] : groups_.replicas()) {
            if (group->started() && group->status().leader == silent) group->leader_sought();
        }
    }
}

}  // namespace quern::replica
