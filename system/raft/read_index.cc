// Linearizable reads without log entries: thesis 6.4 (read_rounds.h).
#include "system/base/limits.h"
#include "system/base/planted/planted_bug.h"
#include "system/raft/raft.h"

namespace quern::raft {

void Raft::read_index(uint64_t context, Instant now) {
    advance_time(now);
    if (!is_leader() || reads_.size() >= options_.reads_pending_max) {
        leader_sought(now);
        out_.reads_failed.push_back(context);
        return;
    }
    note_activity();
    if (PLANTED(read_without_round)) return out_.reads.push_back({context, commit_});
    reads_.add(context);
    // Until an entry of its own term is committed, a leader does not know what is.
    if (own_term_committed()) start_read_round();
}

void Raft::start_read_round() {
    if (reads_.begin()) send_heartbeats(reads_.newest());
    reads_.join(commit_);
    confirm_reads();
}

void Raft::confirm_reads() {
    if (reads_.empty()) return;
    const uint64_t confirmed = quorum_value(configuration(), [this](NodeId id) -> uint64_t {
        if (id == options_.self) return reads_.newest();
        const Progress* peer = find_peer(id);
        return peer == nullptr ? 0 : peer->read_round;
    });
    for (const ReadRounds::Read& read : reads_.confirm(confirmed)) out_.reads.push_back({read.context, read.index});
}

void Raft::fail_reads() {
    for (const ReadRounds::Read& read : reads_.give_up()) out_.reads_failed.push_back(read.context);
}

}  // namespace quern::raft
