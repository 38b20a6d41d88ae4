// Sleep: a group where nothing happens sends nothing.
//
// A leader that was idle for Options::hibernate_after, and whose peers all hold and know to be committed all it has,
// names its last position in its heartbeats. A follower for whom that is true as well stops its election timer and says
// so; when all have said so to the same heartbeat, the leader stops, too. Whoever gets any other message, or a request
// of its own driver, wakes; a leader that wakes tells all followers at once. If the leader's node is gone, the driver
// learns it from its link to that node (link_changed), for all groups together.
//
// Safety does not rest on it. A sleeping follower keeps term, vote and log, as one does whose election
// timer is slow; reads are confirmed by a round that begins after they arrive, as ever. A request for its
// vote wakes a sleeper and is ignored, as by any server that presumes a leader alive: if the leader sleeps
// indeed, the same candidate wakes it, and it speaks up before the next attempt.
#include <algorithm>

#include "system/base/planted/planted_bug.h"
#include "system/raft/raft.h"

namespace quern::raft {

bool Raft::may_hibernate() const {
    if (options_.hibernate_after == Duration::zero() || now_ < active_ + options_.hibernate_after) {
        return false;
    }
    const LogIndex last = log_.last();
    if (PLANTED(idle_group_stays_awake)) return false;
    if (!is_leader() || transfer_to_ || !reads_.empty() || !own_term_committed()) return false;
    if (commit_ != last || emitted_ != last || persisted_ != last) return false;
    return std::all_of(peers_.begin(), peers_.end(), [this, last](const Progress& peer) {
        if (peer.lacks_bodies && !is_voter(configuration(), peer.id)) return false;  // it votes once it has them
        return peer.match == last && peer.state == PeerState::replicate && !peer.recovering;
    });
}

// Notes, as the leader, that a peer agrees to sleep while `at` is the end of the log. Once all agree, the leader
// sleeps.
void Raft::on_hibernation_accepted(Progress& peer, LogIndex at) {
    if (!at || at != log_.last() || !may_hibernate()) return;
    peer.hibernates = true;
    hibernating_ = std::all_of(peers_.begin(), peers_.end(), [](const Progress& p) { return p.hibernates; });
}

// Decides, as a follower, on a leader's proposal to sleep. Returns true if this server sleeps from now on.
bool Raft::accept_hibernation(const Message& heartbeat) {
    const LogIndex last = log_.last();
    if (!heartbeat.index || heartbeat.index != last || heartbeat.log_term != log_.last_term()) return false;
    if (commit_ != last || persisted_ != last || recovering_) return false;
    hibernating_ = true;
    return true;
}

void Raft::note_activity() {
    active_ = now_;
    if (hibernating_) wake();
}

// Wakes this follower and sends the leader a message that says nothing new, only to wake it, too. If the leader slept
// on in silence, the followers would elect another one.
void Raft::leader_sought(Instant now) {
    advance_time(now);
    if (!hibernating_ || is_leader()) return;
    wake();
    if (PLANTED(leader_sleeps_on)) return;
    Message known = make(MessageKind::append_response, leader_);
    known.index = log_.last();
    out_.messages.push_back(std::move(known));
}

void Raft::wake() {
    hibernating_ = false;
    listened_ = false;
    active_ = now_;
    if (!is_leader()) {
        last_leader_message_ = now_;  // it had nothing to say, and has time to speak up
        return arm_election_deadline();
    }
    for (Progress& peer : peers_) {
        peer.last_direct_response = peer.last_response = now_;  // nothing was asked of them
        peer.hibernates = false;
    }
    check_deadline_ = now_ + options_.election_timeout;
    heartbeat_deadline_ = next_heartbeat();
    send_heartbeats(0);
}

// Wakes a sleeping group, if the message is a reason to. Returns false if the message needs no further handling.
bool Raft::wake_by(const Message& message) {
    if (is_leader() && message.kind != MessageKind::heartbeat_response) note_activity();
    if (is_leader() || !hibernating_) return true;
    const bool hibernate = message.kind == MessageKind::heartbeat_request && message.index;
    if (!hibernate) wake();
    const bool vote = message.kind == MessageKind::vote_request || message.kind == MessageKind::pre_vote_request;
    return !vote || message.transfer;
}

}  // namespace quern::raft
