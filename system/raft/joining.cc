// Newcomers have no past.
//
// A server that did not found its group starts without a configuration. If it were caught up from the first entry, it
// would live through old configurations. For example:
//
// 1. The voters {1, 2, 3} shrink to {1}. The servers 2 and 3 erase their replicas, and are added again later.
// 2. Both receive entry 1, which says {1, 2, 3}. Then server 1 pauses.
// 3. The servers 2 and 3 elect a leader, and overwrite what 1 has committed.
//
// So a newcomer takes no entries, and neither votes nor stands, until a snapshot has given it a configuration. That
// snapshot must be younger than the configuration with which the group last settled: one that was meant for an earlier
// stay of this server may still be on its way.
#include "system/base/planted/planted_bug.h"
#include "system/raft/raft.h"

namespace quern::raft {

// Answers a leader of our term, and nobody else. The answer confirms no read and keeps no leader in office.
void Raft::step_as_newcomer(const Message& message) {
    const bool of_leader =
        message.kind == MessageKind::append_request || message.kind == MessageKind::heartbeat_request;
    if (!of_leader) return;
    if (message.term < hard_.term) return answer_older_term(message);
    become_follower(message.term, message.from);
    Message answer = make(MessageKind::append_response, message.from);
    answer.reject = answer.joining = true;
    answer.relayed = message.relayed;
    out_.messages.push_back(std::move(answer));
}

bool Raft::is_too_old_for_newcomer(const SnapshotMeta& meta) const {
    return joining_ && meta.index <= options_.settled_at && !PLANTED(earlier_snapshot_taken);
}

// Forgets what the peer has acknowledged, which was in an earlier stay. An answer that comes late costs only an offer
// of a snapshot, which the peer turns down.
void Raft::on_newcomer_response(const Message& response) {
    Progress* peer = is_leader() ? find_peer(response.from) : nullptr;
    if (peer == nullptr) return;
    peer->last_response = now_;
    peer->answered.reset();
    if (peer->state == PeerState::snapshot || peer->loading) return;
    peer->match = LogIndex{};
    want_snapshot(*peer);
}

}  // namespace quern::raft
