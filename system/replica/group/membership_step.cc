#include "system/replica/group/membership_step.h"

#include <fmt/format.h>

#include <algorithm>

#include "system/base/planted/planted_bug.h"

namespace quern::replica {

namespace {

std::string lacks_bodies(NodeId node) {
    return fmt::format(
        "node {} lacks messages that were damaged; if no replica has them, this lasts until they expire or their queue "
        "is purged",
        node.value);
}

// Says why the peer is not ready to vote or lead; empty if it is.
std::string lack_of(const raft::PeerStatus& peer, LogIndex caught_up_from) {
    const uint32_t id = peer.id.value;
    if (peer.snapshotting) return fmt::format("node {} is receiving its messages", id);
    if (!peer.active) return fmt::format("node {} does not answer", id);
    if (peer.recovering) return fmt::format("node {} is repairing its log", id);
    if (peer.match < caught_up_from) return fmt::format("node {} is catching up", id);
    if (peer.lacks_bodies && !(peer.learner && PLANTED(learner_votes_without_bodies))) return lacks_bodies(peer.id);
    return {};
}

}  // namespace

MembershipStep next_membership_step(const MembershipState& state, const std::vector<NodeId>& target) {
    using Kind = MembershipStep::Kind;
    const raft::Configuration& now = state.configuration;
    if (PLANTED(erased_before_settled) && now.voters == target) return {.kind = Kind::settle};
    if (!state.committed || now.joint()) return {};
    std::vector<NodeId> newcomers;
    std::ranges::set_difference(target, now.voters, std::back_inserter(newcomers));
    if (newcomers != now.learners) return {.kind = Kind::propose, .configuration = {now.voters, {}, newcomers}};
    if (now.voters == target) return {.kind = Kind::settle};
    MembershipStep step{.kind = Kind::propose, .configuration = {target, {}, {}}};
    // Those who leave may hold the last good copy of a body, unless one of the target has them all.
    bool complete = raft::contains(target, state.self) && !state.lacks_bodies;
    std::string doubt = lacks_bodies(state.self);
    for (const raft::PeerStatus& peer : state.peers) {
        std::string lack = lack_of(peer, state.caught_up_from);
        if (raft::contains(target, peer.id)) {
            complete = complete || lack.empty() || peer.learner;
            doubt = lack;
        }
        if (peer.learner && !lack.empty() && !PLANTED(learner_counts_early)) return {.reason = std::move(lack)};
        const bool stays = !peer.learner && raft::contains(target, peer.id);
        if (stays && lack.empty() && !raft::contains(target, state.self)) step.successor = peer.id;
    }
    return complete ? step : MembershipStep{.reason = std::move(doubt)};
}

}  // namespace quern::replica
