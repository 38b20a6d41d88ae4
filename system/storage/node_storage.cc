#include "system/storage/node_storage.h"

#include "system/base/planted/planted_bug.h"

#include <algorithm>

namespace quern::storage {

NodeStorage::NodeStorage(Env& env, const Options& options, const Superblock& superblock)
    : env_(env),
      superblock_(superblock),
      cache_(options.payload_cache_bytes),
      writer_(env, groups_, cache_, superblock.node_uuid, options.segment_bytes, options.reserve_segments, *this),
      reader_(env, groups_, cache_, writer_, options.payload_cache_bytes / 4),
      snapshots_(env, superblock.node_uuid),
      bodies_(env, superblock.node_uuid, options.body_segment_bytes, groups_, reader_, *this),
      body_reads_(env, options.body_read_bytes, groups_, reader_, bodies_),
      space_(env, options.soft_free_bytes, options.hard_free_bytes),
      watermark_(env, superblock.node_uuid, [this](const Error& error) { writer_.fail_for_good(error); }),
      file_watch_(env, *this),
      taken_soon_bytes_(options.segment_bytes + options.body_segment_bytes) {}

void NodeStorage::recover(RecoveredWal recovered) {
    groups_ = std::move(recovered.groups);
    for (Segment& s : recovered.used) writer_.segments().add_used(std::move(s));
    for (Segment& s : recovered.spares) writer_.segments().add_spare(std::move(s));
    for (const auto& [group, log] : groups_) {
        RecoveredGroup r = log_of(group);
        for (WalEntry& entry : r.entries) {
            if (const Buffer* payload = cache_.find(group, entry.index)) entry.payload = *payload;
        }
        recovered_.push_back(std::move(r));
    }
    writer_.start(recovered.cursor, std::move(recovered.ledger));
}

void NodeStorage::on_failed(const Error& error) {
    if (loss_handler_ != nullptr) loss_handler_->stop(Error(ErrorCode::io_failed, "the disk failed: " + error.detail));
}

RecoveredGroup NodeStorage::log_of(GroupId group) const {
    RecoveredGroup r;
    r.group = group;
    if (!groups_.contains(group)) return r;
    const GroupLog& log = groups_.at(group);
    r.incarnation = log.incarnation;
    r.term = log.term;
    r.voted_for = log.voted_for;
    r.snapshot_index = log.snapshot_index;
    r.snapshot_term = log.snapshot_term;
    r.faulty_from = log.faulty_from();
    if (r.faulty_from) {
        r.lost_last = log.last();
        r.lost_last_term = log.last_term();
    }
    const LogIndex last = r.faulty_from ? r.faulty_from.prev() : log.last();
    for (LogIndex i = log.snapshot_index.next(); i <= last; i = i.next()) {
        const Position* at = log.at(i);
        r.entries.push_back({group, i, at->term(), at->kind(), Buffer()});
    }
    return r;
}

std::vector<NodeStorage::LostEntry> NodeStorage::lost_entries(GroupId group, size_t count_max) const {
    std::vector<LostEntry> lost;
    const auto it = groups_.find(group);
    if (it == groups_.end()) return lost;
    for (const LogIndex index : it->second.faulty(count_max)) {
        lost.push_back({index, it->second.at(index)->term()});
    }
    return lost;
}

std::map<GroupId, LogIndex> NodeStorage::snapshot_indexes() const {
    std::map<GroupId, LogIndex> indexes;
    for (const auto& [group, log] : groups_) indexes[group] = log.snapshot_index;
    return indexes;
}

std::vector<RecoveredGroup> NodeStorage::take_recovered() { return std::move(recovered_); }

void NodeStorage::write(std::vector<GroupChange> changes, Callback<void(Result<void>)> durable) {
    std::vector<Marker> markers;
    for (const GroupChange& change : changes) {
        if (change.remove || change.create) {
            markers.push_back({change.group, log_ends(groups_, change.group).snapshot.next(), {}});
            GroupBodies& bodies = bodies_.of(change.group);
            if (change.create) {
                // At once: bodies of its first snapshot may come before the creation is durable.
                bodies.restart(change.incarnation);
            } else {
                markers.back().ended = bodies.incarnation();
            }
        } else if (change.snapshot_index) {
            markers.push_back({change.group, change.snapshot_index, {}});
        }
    }
    if (!markers.empty()) {
        durable =
            guard_.wrap([this, markers = std::move(markers), inner = std::move(durable)](Result<void> done) mutable {
                on_durable(std::move(done), std::move(markers), std::move(inner));
            });
    }
    writer_.submit(std::move(changes), std::move(durable));
}

void NodeStorage::on_durable(Result<void> done, std::vector<Marker> markers, Callback<void(Result<void>)> durable) {
    if (done) {
        for (const Marker& m : markers) {
            if (!PLANTED(old_snapshots_stay)) snapshots_.remove_below(m.group, m.keep_from);
            if (m.ended) bodies_.end(m.group, *m.ended);
        }
    }
    durable(std::move(done));
}

void NodeStorage::on_segment_begun(const WalEnd& end, Callback<void(Result<void>)> done) {
    watermark_.store(end, std::move(done));
}

void NodeStorage::on_batch_durable(const WalEnd& end) {
    watermark_.note_end(end);
    const Segment& current = writer_.segments().current();
    file_watch_.note_batch(current.number, current.batch_sequence, current.batch_offset_bytes);
    reader_.on_batch_durable();
    space_.log_grown(wal_bytes());
    writer_.segments().keep_old(space() == SpaceState::ok);
}

void NodeStorage::load_entries(GroupId group, LogIndex from, LogIndex to, size_t bytes_max,
                               Callback<void(Result<std::vector<WalEntry>>)> done) {
    reader_.load(group, from, to, bytes_max, std::move(done));
}

void NodeStorage::read_bodies(GroupId group, std::vector<BodyRef> bodies, BodyReader reader,
                              Callback<void(std::vector<Result<Buffer>>)> done) {
    body_reads_.read(group, std::move(bodies), std::move(reader), std::move(done));
}

void NodeStorage::carry_over(GroupId group, std::vector<BodyRef> live, Callback<void(Result<void>)> done) {
    bodies_.carry_over(group, std::move(live), std::move(done));
}

void NodeStorage::store_body(GroupId group, const BodyRef& body, Buffer bytes, Callback<void(Result<void>)> done) {
    store_bodies(group, {{body, std::move(bytes)}}, std::move(done));
}

void NodeStorage::store_bodies(GroupId group, std::vector<std::pair<BodyRef, Buffer>> bodies,
                               Callback<void(Result<void>)> done) {
    // A segment takes whole writes, so they stay well below its size.
    const uint64_t step_bytes = std::min<uint64_t>(env_.tuning.carry_step_bytes, taken_soon_bytes_ / 8);
    const auto first_failure = std::make_shared<Result<void>>();
    std::vector<GroupBodies::Item> items;
    uint64_t bytes = 0;
    for (auto& [body, content] : bodies) {
        if (bytes >= step_bytes) {
            bodies_.of(group).append(std::exchange(items, {}), [first_failure](Result<void> written) {
                if (*first_failure) *first_failure = std::move(written);
            });
            bytes = 0;
        }
        bytes += content.size();
        items.push_back({body, std::move(content)});
    }
    // Appends are written in their order. Only the sync of a repair may end later.
    bodies_.of(group).append(std::move(items), [first_failure, done = std::move(done)](Result<void> written) mutable {
        done(*first_failure ? std::move(written) : std::move(*first_failure));
    });
}

void NodeStorage::sync_bodies(GroupId group, Callback<void(Result<void>)> done) {
    bodies_.of(group).sync(std::move(done));
}

void NodeStorage::drop_body(GroupId group, const BodyRef& body) { bodies_.of(group).drop(body); }

void NodeStorage::drop_all_bodies(GroupId group) { bodies_.of(group).drop_all(); }

void NodeStorage::retain_bodies(GroupId group, const BodyRef& after, const BodyRef& through,
                                const std::vector<BodyRef>& live) {
    bodies_.of(group).retain(after, through, live);
}

void NodeStorage::on_bodies_failed(const Error& error) {
    env_.loop.post(guard_.wrap([this, error] { writer_.fail_for_good(error); }));
}

std::unique_ptr<SnapshotWriter> NodeStorage::write_snapshot(GroupId group, LogIndex index) {
    return snapshots_.write(group, index);
}

void NodeStorage::read_snapshot(GroupId group, Callback<void(Result<std::unique_ptr<SnapshotReader>>)> done) {
    const LogIndex index = log_ends(groups_, group).snapshot;
    if (index) return snapshots_.read(group, index, std::move(done));
    env_.loop.post(guard_.wrap(
        [done = std::move(done)]() mutable { done(fail(ErrorCode::not_found, "the group has no snapshot")); }));
}

std::vector<GroupId> NodeStorage::groups_pinning_oldest_segment() const {
    std::vector<GroupId> groups;
    const uint64_t oldest = writer_.segments().oldest_number();
    for (const auto& [group, log] : groups_) {
        if (log.entries_in(oldest) > 0) groups.push_back(group);
    }
    return groups;
}

uint64_t NodeStorage::wal_bytes_unneeded_by(GroupId group, LogIndex snapshot) const {
    uint64_t needed = UINT64_MAX;
    if (const auto found = groups_.find(group); found != groups_.end()) {
        const GroupLog& log = found->second;
        if (snapshot <= log.snapshot_index && log.oldest_segment() != 0) {
            needed = log.oldest_segment();
        } else if (const Position* next = log.at(snapshot.next())) {
            needed = next->segment_number();
        }
    }
    return writer_.segments().bytes_below(needed);
}

NodeStorage::BodyTotals NodeStorage::stored_totals(GroupId group) const {
    const GroupBodies* bodies = bodies_.find(group);
    return bodies == nullptr ? BodyTotals{} : BodyTotals{bodies->count(), bodies->body_bytes()};
}

void NodeStorage::drop_unused_segments() {
    if (space() != SpaceState::ok) writer_.segments().keep_old(false);
}

uint64_t NodeStorage::releasable_bytes() const {
    return free_bytes() < writer_.segments().slack_bytes() ? writer_.releasable_bytes() : 0;
}

void NodeStorage::release_reserve() {
    if (releasable_bytes() > 0) writer_.release_slack();
}

// At least half of the room is reported, however little it is, so that users who hold next to nothing may go on until
// the end.
uint64_t NodeStorage::room_bytes() const {
    const uint64_t room = space_.room_bytes();
    return std::max(room - std::min(room, taken_soon_bytes_), room / 2);
}

void NodeStorage::check_invariants() const {
    cache_.check_invariants();
    writer_.check_invariants();
    reader_.check_invariants();
    bodies_.check_invariants();
    for (const auto& [group, log] : groups_) {
        const Buffer* payload = cache_.find(group, log.last());
        const Position* at = log.at(log.last());
        QUERN_ASSERT(payload == nullptr || at == nullptr || log.faulty_from() || payload->size() == at->size_bytes);
    }
}

SpaceState NodeStorage::space() const { return space_.state(writer_.segments().short_of_space()); }

}  // namespace quern::storage
