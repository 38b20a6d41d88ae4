// How GroupReplica repairs itself after damage: what peers send takes the place of what this disk has lost.
#include "system/replica/group/group_replica.h"
#include "system/replica/group/wal_entry.h"
#include "system/storage/damage.h"

namespace quern::replica {

void GroupReplica::snapshot_arrives() {
    if (lacks_snapshot()) repair_.wait();
}

void GroupReplica::known_committed(LogIndex index, Term term) {
    if (state_ != State::running) return;
    if (ReplicaObserver* observer = host_.observer()) {
        observer->known_committed(host_.self(), group(), index, term);
    }
    raft_->known_committed(index, term, now());
    mark_dirty();
}

void GroupReplica::report_forgotten_entries() {
    storage::report_damage(host_.env(), {"replica", "entries_forgotten", {.group = group().value}},
                           "this node has lost entries of group " + std::to_string(group().value) +
                               " that it had acknowledged, and is fetching them from the leader; its data directory "
                               "is an older copy, or its disk drops synced writes");
}

// The node stops even if the superblock cannot be written: its log still has the entries.
void GroupReplica::stop_for_salvage() {
    storage::damage_counter(host_.env()).add();
    host_.storage().mark_contradicted(group(), guard_.wrap([this](const Result<void>&) {
        host_.storage_failed(storage::contradiction_error(group()));
    }));
}

bool GroupReplica::log_damaged() const { return state_ == State::running && raft_->status().damaged_from; }

// Writes entries that peers had again where this node's disk has lost them. As long as the log counts as damaged, the
// core has no write under way there, so this one comes before the core's next one.
void GroupReplica::write_repaired(std::vector<raft::Entry> entries, Callback<void(bool)> done) {
    QUERN_ASSERT(log_damaged());
    storage::GroupChange change;
    change.group = group();
    for (const raft::Entry& entry : entries) change.entries.push_back(to_wal(group(), entry));
    host_.storage().write({std::move(change)},
                          guard_.wrap([this, done = std::move(done)](Result<void> written) mutable {
                              if (host_.storage().failed()) return host_.storage_failed(written.error());
                              done(written.has_value());
                          }));
}

void GroupReplica::log_repaired() {
    if (!log_damaged()) return;
    const LogIndex from = raft_->status().damaged_from;
    log_.read_again();
    if (log_.faulty_from()) return repair_.start();
    log_.load(from, guard_.wrap([this, from](Result<std::vector<raft::Entry>> entries) {
        if (!entries || !log_damaged() || raft_->status().damaged_from != from) return;
        host_.env().log.write(LogLevel::info, {"replica", "log_repaired", {.group = group().value}},
                              "the log of group " + std::to_string(group().value) + " was repaired from peers");
        raft_->repaired(std::move(*entries), now());
        mark_dirty();
    }));
}

// Installs a peer's snapshot in the place of a damaged one. It is recorded and then read back, as at a start. Storage
// knows whether the log goes on from it.
void GroupReplica::install_first(std::vector<storage::GroupChange> changes, Callback<void(Result<void>)> done) {
    host_.storage().write(std::move(changes), guard_.wrap([this, done = std::move(done)](Result<void> written) mutable {
        if (!written) return host_.storage_failed(written.error());
        log_.read_again();
        restore_snapshot(guard_.wrap([this, done = std::move(done)](Result<void> restored) mutable {
            if (!restored) {
                host_.storage_failed(restored.error());
                return done(std::move(restored));
            }
            done({});
        }));
    }));
}

}  // namespace quern::replica
