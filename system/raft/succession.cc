// A dead leader is replaced at once, not after a timeout.
//
// A process that dies leaves evidence: its connections end, and nobody answers at its port. A server that has seen both
// (the driver reports LinkChange::gone) no longer presumes that the leader lives: it grants pre-votes, and asks for
// them every few milliseconds, as the others may notice a little later. A majority must have seen it, so that a cut
// between two nodes disturbs nobody. Any later message of the leader ends the doubt, also one that a third node
// relayed.
//
// To avoid split votes, the leader names a successor in its heartbeats, who stands at once; the others give it a head
// start. Where the successor's log is too short, whoever refuses it for that reason stands next. If several do, those
// with shorter logs or higher ids give way.
//
// A machine that vanishes leaves no such evidence. There only silence counts. The driver sets how long it may last,
// according to the network and the load (set_patience).
//
// A replica that knows of no leader hurries in the same way when it gets connected, so nobody waits for a timeout at
// the start of a cluster either.
#include <algorithm>

#include "system/base/planted/planted_bug.h"
#include "system/raft/raft.h"

namespace quern::raft {

Duration Raft::draw_below(Duration span) {
    return Duration::nanoseconds(static_cast<int64_t>(prng_.below(static_cast<uint64_t>(span.ns))));
}

void Raft::link_changed(NodeId peer, LinkChange change, Instant now) {
    advance_time(now);
    if (PLANTED(sleeper_resigns_over_link) && hibernating_ && is_leader()) return step_down(now);
    if (hibernating_ && (is_leader() ? find_peer(peer) != nullptr : leader_ == peer)) wake();
    if (is_leader()) return;
    if (change == LinkChange::gone && leader_ == peer) leader_is_gone();
    if (change == LinkChange::made && !leader_ && is_voter(configuration(), peer)) nobody_leads();
}

void Raft::leader_is_gone() {
    if (PLANTED(refused_link_is_ignored)) return;
    leader_gone_ = true;
    hurry_until_ = now_ + options_.election_timeout;
    const Duration head_start = options_.successor_head_start;
    const bool first = named_in_ == hard_.term;
    election_deadline_ = first ? now_ : now_ + head_start + draw_below(head_start);
    const auto& [came, request] = early_request_;
    if (request.term > hard_.term && now_ < came + head_start) on_vote_request(request);
}

void Raft::nobody_leads() {
    if (role_ == Role::candidate || hurries()) return;  // votes may be on their way
    hurry_until_ = now_ + options_.election_timeout;
    election_deadline_ = std::min(election_deadline_, now_ + draw_below(options_.successor_head_start));
}

void Raft::set_patience(Duration patience) {
    constexpr int64_t heartbeats_min = 3;  // one in two may be spared
    patience_ = std::clamp(patience, std::min(options_.heartbeat_interval * heartbeats_min, options_.election_timeout),
                           options_.election_timeout);
}

// Puts a candidacy off once if we come to it late: we have not read yet what the leader sent meanwhile.
bool Raft::listens_first() {
    const Duration late = options_.late_timer_grace;
    if (listened_ || !leader_ || hurries() || now_ < election_deadline_ + late) return false;
    listened_ = true;
    election_deadline_ = now_ + late;
    return true;
}

void Raft::end_hurry() {
    leader_gone_ = false;
    hurry_until_ = Instant{};
}

// Sets when a follower campaigns. The successor waits for as long as the leader may be silent; the others give it a
// head start.
void Raft::arm_followers_deadline() {
    constexpr int64_t others = 3;
    const Duration head_start = options_.successor_head_start;
    election_deadline_ = now_ + (PLANTED(follower_waits_two_timeouts) ? options_.election_timeout * 2 : patience_);
    if (named_in_ != hard_.term) election_deadline_ = election_deadline_ + head_start + draw_below(head_start * others);
}

// Sets when a server in a hurry tries again. Pre-votes are soon asked for again. A vote gets the time that it needs: as
// long again as the hurry has lasted, so that slow disks are not overtaken by the next attempt for ever.
void Raft::arm_hurried_deadline() {
    if (role_ == Role::pre_candidate) {
        election_deadline_ = now_ + options_.pre_vote_repetition;
        return;
    }
    const Duration lasted = now_ - (hurry_until_ - options_.election_timeout);
    const Duration patience = std::max(options_.hurried_vote_patience, lasted);
    election_deadline_ = now_ + patience + draw_below(patience);
}

// Called when we have granted a pre-vote in a hurry. If we went on asking, too, both might win their pre-votes from
// third replicas, and split the votes. We give way once in a term, since the other one may not hear our answers.
void Raft::give_way() {
    if (role_ != Role::pre_candidate || gave_way_for_ > hard_.term) return;
    gave_way_for_ = hard_.term.next();
    role_ = Role::follower;
    election_deadline_ = now_ + options_.successor_head_start + draw_below(options_.successor_head_start);
}

// Called when we have refused a pre-vote in a hurry. If the sender's log is behind ours, we stand at once. Requests for
// real votes, and late ones for a term that has begun, do not come here: we would depose the winner of that term.
void Raft::stand_instead_of(const Message& request) {
    if (role_ == Role::follower && gave_way_for_ <= hard_.term && !may_vote_for(request)) election_deadline_ = now_;
}

// --- the leader's side

bool Raft::may_succeed(const Progress& peer) const {
    return contains(configuration().voters, peer.id) && peer.state == PeerState::replicate && !peer.recovering &&
           now_ < peer.last_direct_response + options_.election_timeout &&
           !std::binary_search(unfit_.begin(), unfit_.end(), peer.id);
}

// Chooses the successor. It stays the same as long as it has all that is committed. Groups on the same nodes choose
// different ones.
void Raft::name_successor() {
    const Progress* named = find_peer(successor_);
    if (named != nullptr && may_succeed(*named) && named->match >= commit_) return;
    const Progress* best = nullptr;
    for (size_t i = 0; i < peers_.size(); ++i) {
        const Progress& peer = peers_[(options_.group.value + i) % peers_.size()];
        if (may_succeed(peer) && (best == nullptr || peer.match > best->match)) best = &peer;
    }
    successor_ = best == nullptr ? NodeId{} : best->id;
}

}  // namespace quern::raft
