// Leadership transfer: thesis 3.10.
#include "system/base/planted/planted_bug.h"
#include "system/raft/raft.h"

namespace quern::raft {

Result<void> Raft::transfer_leadership(NodeId target, Instant now) {
    advance_time(now);
    if (!is_leader()) return fail(ErrorCode::not_leader);
    if (target == options_.self) return {};
    const Progress* peer = find_peer(target);
    if (peer == nullptr || !contains(configuration().voters, target)) {
        return fail(ErrorCode::invalid_argument, "the target is not a voter");
    }
    if (peer->recovering) return fail(ErrorCode::unavailable, "the target is being repaired");
    note_activity();
    transfer_to_ = target;
    transfer_deadline_ = now_ + options_.election_timeout;
    appends_due_ = true;
    maybe_hand_over(*peer);
    return {};
}

// Tells the target of a transfer to campaign, once it has the whole log. It gets there, as proposals are refused
// meanwhile. This is repeated at each of its answers, in case the message was lost.
void Raft::maybe_hand_over(const Progress& peer) {
    if (transfer_to_ != peer.id || peer.match != log_.last()) return;
    out_.messages.push_back(make(MessageKind::timeout_now, peer.id));
}

void Raft::on_timeout_now(const Message& request) {
    if (is_leader()) return;
    const bool willing = may_campaign();
    become_follower(hard_.term, request.from);
    if (willing && !PLANTED(transfer_target_waits)) start_election(true);
}

// Steps down, since our removal is committed, and tells the voter that is furthest to campaign. Under load none
// has acknowledged the whole log, but what was sent to it usually arrives first.
void Raft::resign_in_favour() {
    const Progress* best = nullptr;
    for (const Progress& peer : peers_) {
        if (peer.recovering || !contains(configuration().voters, peer.id)) continue;
        if (best == nullptr || peer.match > best->match) best = &peer;
    }
    if (best != nullptr) out_.messages.push_back(make(MessageKind::timeout_now, best->id));
    become_follower(hard_.term, NodeId{});
}

}  // namespace quern::raft
