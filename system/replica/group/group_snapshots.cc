// How GroupReplica takes snapshots of its own, and installs those that peers send.
#include "system/replica/group/group_replica.h"
#include "system/replica/group/local_snapshot.h"

namespace quern::replica {

bool GroupReplica::wants_snapshot(const raft::SnapshotMeta& meta, NodeId from, Term term) const {
    if (state_ == State::lacking_snapshot) return meta.index >= log_.snapshot_index();
    // A new group has no record on this disk yet, and the snapshot's bodies would come before it. The leader's first
    // message makes that record.
    if (log_.is_new()) return false;
    return state_ == State::running && meta.index > applier_.applied() && raft_->wants_snapshot(meta, from, term);
}

void GroupReplica::install_snapshot(const raft::SnapshotMeta& meta, NodeId from, Term term, std::vector<Buffer> chunks,
                                    Callback<void(Result<void>)> done) {
    if (!wants_snapshot(meta, from, term) || applier_.loading()) return done(fail(ErrorCode::cancelled));
    storage::GroupChange change;
    change.group = group();
    change.snapshot_index = meta.index;
    change.snapshot_term = meta.term;
    if (state_ == State::lacking_snapshot) {
        set_state(State::replacing_snapshot);
        // There is no core yet that has seen the sender's term, and none may start with an older term than the
        // snapshot's.
        if (term > host_.storage().log_of(group()).term) {
            change.has_hard_state = true;
            change.term = term;
        }
        return install_first({std::move(change)}, std::move(done));
    }
    // A start refuses a log with a later term than it remembers, so the sender's term must not be stored after this.
    if (term > raft_->status().term) {
        change.has_hard_state = true;
        change.term = term;
    } else if (dirty_ && meta.term > host_.storage().log_of(group()).term) {
        return done(fail(ErrorCode::cancelled));  // the core has learnt the term in this very turn
    }
    change.keep_suffix = raft_->keeps_suffix(meta);
    // Until the record is durable the core stands still, so that it and the WAL see the same order.
    set_state(State::installing);
    host_.storage().write({std::move(change)}, guard_.wrap([this, meta, from, term, chunks = std::move(chunks),
                                                            done = std::move(done)](Result<void> written) mutable {
        set_state(State::running);
        if (!written) return host_.storage_failed(written.error());
        body_hold().release();
        Result<void> restored = machine().restore(chunks);
        if (!restored) return host_.storage_failed(restored.error());
        applier_.restored(meta);
        bodies_.retain_live(meta.index);
        snapshots_.restored(meta.index);
        note_restored();
        raft_->set_lacks_bodies(lacks_bodies());
        raft_->snapshot_installed(meta, from, term, now());
        raft_->applied(meta.index);
        mark_dirty();
        done({});
    }));
}

void GroupReplica::snapshot_sent(NodeId peer, LogIndex index, bool ok) {
    if (!started()) return;
    raft_->snapshot_sent(peer, index, ok, now());
    mark_dirty();
}

void GroupReplica::snapshot_put_off(NodeId peer) {
    host_.env().loop.post(guard_.wrap([this, peer] { snapshot_sent(peer, LogIndex{}, false); }));
}

void GroupReplica::note_left_out(const BodyRef& body) {
    if (ReplicaObserver* observer = host_.observer()) observer->body_left_out(host_.self(), group(), body);
}

void GroupReplica::drop_unless_live(const std::vector<BodyRef>& bodies) {
    if (!lacks_snapshot()) bodies_.drop_unless_live(bodies);
}

void GroupReplica::drop_copies_of_log() {
    if (state_ != State::running || snapshots_.writes() || log_damaged()) return;
    const LogIndex snapshot = host_.storage().ends_of(group()).snapshot;
    const LogIndex last = std::min(applier_.applied(), host_.storage().ends_of(group()).last);
    if (last <= snapshot) return;
    host_.storage().retain_bodies(group(), {snapshot, UINT32_MAX, UINT32_MAX}, {last, UINT32_MAX, UINT32_MAX}, {});
}

void GroupReplica::take_snapshot() {
    if (applier_.applied() != snapshots_.index()) replace_snapshot();
}

void GroupReplica::replace_snapshot() {
    if (!snapshots_.may_take()) return;
    if (body_hold().holds()) {
        if (host_.storage().space() == storage::SpaceState::ok) return;
        host_.env().log.write(
            LogLevel::warning, {"replica", "cut_given_up", {.group = group().value}},
            "group " + std::to_string(group().value) + " is abandoning a backup because the disk is filling up");
        body_hold().release();
    }
    snapshots_.take(applied_meta(), machine());
}

}  // namespace quern::replica
