#include "system/replica/host/membership/replica_moves.h"

#include <fmt/format.h>

#include "system/base/planted/planted_bug.h"
#include "system/metadata/planner/planner.h"
#include "system/replica/group/membership_step.h"

namespace quern::replica {

bool ReplicaMoves::act() {
    std::map<GroupId, Move> before = std::exchange(moves_, {});
    for (const auto& [id, record] : view_.groups()) {
        GroupReplica* group = record.target.empty() ? nullptr : groups_.replica(id);
        if (group == nullptr || !group->status().leader_ready) continue;
        const auto known = before.find(id);
        const Term term = group->status().term;
        Move& move = moves_[id];
        move = known != before.end() && known->second.term == term ? known->second : Move{term, watch_.mark()};
        watch_newcomers(*group, move);
        if (watch_.confirmed(move.mark) && !move.settling) step(*group, record, move);
    }
    return !moves_.empty();
}

void ReplicaMoves::watch_newcomers(const GroupReplica& group, Move& move) {
    std::map<NodeId, NewcomerProgress> before = std::exchange(move.newcomers, {});
    for (const raft::PeerStatus& peer : group.peers()) {
        if (!peer.learner) continue;
        NewcomerProgress& progress = move.newcomers[peer.id] = before[peer.id];
        progress.look(host_.env().clock.now(), peer.match, group.status().commit,
                      snapshots_.copy_state(group.group(), peer.id));
    }
}

metadata::Nodes ReplicaMoves::stalled(GroupId group) const {
    const auto move = moves_.find(group);
    if (move == moves_.end()) return {};
    const Tuning& tuning = host_.env().tuning;
    const Duration patience = std::max(tuning.newcomer_patience, tuning.chunk_answer_timeout * 2);
    metadata::Nodes nodes;
    for (const auto& [node, progress] : move->second.newcomers) {
        if (progress.stood_still() >= patience) nodes.push_back(node);
    }
    return nodes;
}

void ReplicaMoves::step(GroupReplica& group, const metadata::GroupRecord& record, Move& move) {
    const Instant now = host_.env().clock.now();
    const LogIndex commit = group.status().commit;
    const LogIndex configured = group.core().configuration_index();
    // The voters of a group that sleeps say nothing, and a step may wait for what they say of their bodies.
    if (group.status().hibernating) return group.read_barrier([](const Result<void>&) {});
    if (!move.round_commit) move.round_commit = commit;
    MembershipStep step =
        next_membership_step({host_.self(), group.configuration(), configured <= commit, group.peers(),
                              std::max(configured, move.round_commit), group.lacks_bodies()},
                             record.target);
    if (now >= move.round_ends) {
        move.round_commit = commit;
        move.round_ends = now + options_.election_timeout;
    }
    move.reason = std::move(step.reason);
    if (step.kind == MembershipStep::Kind::settle) return settle(group, record, move);
    if (step.kind == MembershipStep::Kind::wait) return;
    // A hand-over pauses clients for less time than a leader that leaves. It is tried once, since it may fail.
    if (step.successor && !std::exchange(move.offered, true) && group.transfer_leadership(step.successor)) return;
    const Result<void> proposed = group.propose_configuration(std::move(step.configuration));
    if (!proposed) move.reason = proposed.error().detail;
}

// Proves first that this node still leads. A later leader may have moved the group on, and its voters must not be told
// to erase.
void ReplicaMoves::settle(GroupReplica& group, const metadata::GroupRecord& record, Move& move) {
    move.settling = true;
    // Once the log is cut, the index is that of a replica's own snapshot. An earlier leader's may have been higher.
    const LogIndex index = std::max(group.core().configuration_index(), record.settled_at);
    const metadata::SettleGroup command{record.id, record.target, index, record.version};
    if (PLANTED(settled_without_barrier)) {
        return calls_.change(command, guard_.wrap([this, id = record.id, term = move.term](const Result<void>&) {
            watch_.mark();
            settled(id, term);
        }));
    }
    group.read_barrier(guard_.wrap([this, command, term = move.term](const Result<void>& read) {
        const GroupReplica* still = groups_.replica(command.group);
        if (!read || still == nullptr || still->status().term != term) return settled(command.group, term);
        calls_.change(command, guard_.wrap([this, id = command.group, term](const Result<void>&) {
            watch_.mark();
            settled(id, term);
        }));
    }));
}

void ReplicaMoves::settled(GroupId group, Term term) {
    const auto move = moves_.find(group);
    if (move != moves_.end() && move->second.term == term) move->second.settling = false;
}

void ReplicaMoves::describe(wire::Moves& moves) const {
    for (const auto& [id, move] : moves_) {
        const metadata::GroupRecord& record = *view_.group(id);
        if (record.target.empty()) continue;
        moves.under_way.push_back(
            fmt::format("group {} moves from nodes {} to {}{}{}", id.value, metadata::nodes_text(record.replicas),
                        metadata::nodes_text(record.target), move.reason.empty() ? "" : ": ", move.reason));
    }
}

}  // namespace quern::replica
