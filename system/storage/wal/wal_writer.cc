#include "system/storage/wal/wal_writer.h"

#include <algorithm>

#include "system/base/planted/planted_bug.h"
#include "system/base/tuning.h"

namespace quern::storage {

WalWriter::WalWriter(Env& env, GroupLogs& groups, PayloadCache& cache, const Uuid& node_uuid, uint64_t segment_bytes,
                     uint32_t reserve_segments, Listener& listener)
    : env_(env),
      groups_(groups),
      cache_(cache),
      node_uuid_(node_uuid),
      listener_(listener),
      segments_(env, segment_bytes, reserve_segments, *this),
      queue_(groups, env.tuning),
      closing_timer_(env.timers),
      room_timer_(env.timers),
      batches_(env.metrics.counter("wal_batches_total")),
      bytes_written_(env.metrics.counter("wal_written_bytes_total")) {}

void WalWriter::start(const LogCursor& cursor, HeadLedger ledger) {
    QUERN_ASSERT(state_ == State::stopped);
    cursor_ = cursor;
    ledger_ = std::move(ledger);
    state_ = State::idle;
    remove_unneeded_segments();
    segments_.fill_reserve();
}

void WalWriter::submit(std::vector<GroupChange> changes, Callback<void(Result<void>)> durable) {
    QUERN_ASSERT(state_ != State::stopped);
    const Result<void> queued =
        state_ == State::failed ? fail(ErrorCode::io_failed, "the disk failed before") : queue_.add(changes, durable);
    if (!queued) {
        env_.loop.post([done = std::move(durable), error = queued.error()]() mutable { done(fail(std::move(error))); });
        return;
    }
    closing_timer_.cancel();
    pump();
}

WriteQueue::Choice WalWriter::choose_batch(uint64_t bytes_max, const WriteQueue::Eligible& next) const {
    const uint64_t fixed_bytes = head_fixed_bytes + ledger_.copies_bytes_bound() + payload_align_bytes + block_bytes;
    return queue_.choose(fixed_bytes, bytes_max, next);
}

uint64_t WalWriter::room_bytes() const {
    if (must_roll_ || segments_.empty() || segments_.current().number != cursor_.segment) return 0;
    return segments_.current().bytes - cursor_.offset_bytes;
}

// Returns how many bytes are left for ordinary writes. On a full disk the last segment keeps room for votes and
// snapshot markers.
uint64_t WalWriter::room_for_entries_bytes() const {
    const uint64_t room = room_bytes();
    if (room == 0 || segments_.has_spare() || !segments_.short_of_space()) return room;
    return room - std::min(room, segments_.current().bytes / 8);
}

// The margin of half a segment is for the eighth that ordinary writes may not use, and for entries that were accepted
// in this turn and are not queued yet.
bool WalWriter::has_room_for(uint64_t payload_bytes) const {
    // A short segment shows that the disk is full even before the first attempt to make a spare has failed.
    const bool is_last = !segments_.has_spare() && segments_.current().bytes < segments_.spare_bytes();
    if (!segments_.short_of_space() && !is_last) return true;
    const uint64_t left = room_bytes() + segments_.spare_count() * segments_.spare_bytes();
    return left >= queue_.payload_bytes() + payload_bytes + segments_.spare_bytes() / 2;
}

void WalWriter::pump() {
    if (state_ != State::idle) return;
    if (queue_.empty()) return must_roll_ ? begin_roll(choose_batch(UINT64_MAX, {})) : void();
    // What is left of a full disk is for others.
    const WriteQueue::Eligible next = holds_ ? queue_.all() : queue_.let_light_pass();
    const size_t count = choose_batch(room_for_entries_bytes(), next).count;
    const bool early = !fresh_segment_ && segments_.has_spare() && env_.faults.fire(FaultPoint::segment_roll_early);
    if (count < next.least || early) return begin_roll(choose_batch(UINT64_MAX, next));
    holds_ = false;
    write_batch(count);
}

void WalWriter::write_batch(size_t count, std::vector<Record> checkpoint) {
    QUERN_ASSERT(state_ == State::idle && in_flight_.empty());
    const bool begins_segment = !checkpoint.empty();
    WriteQueue::Taken taken = queue_.take(count);
    in_flight_ = std::move(taken.durable);
    std::vector<Record> records = std::move(checkpoint);
    records.insert(records.end(), taken.content.records.begin(), taken.content.records.end());
    const std::vector<Buffer>& payloads = taken.content.payloads;
    settle_suffixes(groups_, records);
    const uint64_t offset = batch_offset_bytes_ = cursor_.offset_bytes;
    const auto copies = ledger_.take(begins_segment);
    Batch batch = build_batch(cursor_, ledger_, std::move(records), payloads, copies);
    QUERN_ASSERT(cursor_.offset_bytes <= segments_.current().bytes);
    apply_batch(batch, payloads);
    state_ = State::writing;
    closed_ = count == 0 || PLANTED(idle_log_left_open);
    fresh_segment_ = begins_segment;
    batches_.add();
    bytes_written_.add(batch.bytes.size());
    File& file = *segments_.current().file;
    if (PLANTED(ack_before_sync)) return file.write_at(offset, batch.bytes, completion());
    file.write_at_durable(offset, std::move(batch.bytes), begins_segment ? first_completion() : completion());
}

void WalWriter::apply_batch(const Batch& batch, const std::vector<Buffer>& payloads) {
    size_t next_payload = 0;
    for (const Record& r : batch.head.records) {
        if (replaces_log(groups_, r) && !PLANTED(cache_outlives_its_log)) cache_.forget(r.group);
        const auto applied = apply_record(groups_, r, batch.head.segment, batch.head.offset_bytes, false);
        QUERN_ASSERT(applied.has_value());
        if (const auto* entry = r.as<EntryRecord>()) {
            cache_.put(r.group, entry->index, payloads[next_payload++]);
        } else if (const auto* truncate = r.as<TruncateRecord>()) {
            cache_.cut(r.group, truncate->index);
            may_free_ = true;
        } else if (r.is<CreateRecord>() || r.is<RemoveRecord>()) {
            cache_.forget(r.group);
            may_free_ = true;
        } else if (r.is<SnapshotRecord>()) {
            may_free_ = true;
        }
    }
}

Callback<void(Result<void>)> WalWriter::completion() {
    return guard_.wrap([this](Result<void> done) { on_written(std::move(done)); });
}

Callback<void(Result<void>)> WalWriter::first_completion() {
    return guard_.wrap([this](Result<void> done) {
        done ? listener_.on_segment_begun(written_end(), completion()) : on_written(std::move(done));
    });
}

void WalWriter::on_written(Result<void> done) {
    QUERN_ASSERT(state_ == State::writing || state_ == State::failed);
    if (state_ == State::failed) return;
    if (!done && PLANTED(sync_error_retried)) return segments_.current().file->sync(completion());
    if (!done) return fail_for_good(done.error());
    // Callbacks may do anything, also destroy this object: they come last.
    auto callbacks = std::move(in_flight_);
    in_flight_.clear();
    state_ = State::idle;
    segments_.note_batch(written_end().sequence, batch_offset_bytes_);
    if (!must_roll_ && std::exchange(wants_slack_, false)) segments_.release_slack();
    cache_.trim();
    if (may_free_) remove_unneeded_segments();
    if (queue_.empty()) {
        holds_ = false;
        queue_.all_durable();
        if (!closed_) {
            closing_timer_.start(env_.clock.now() + env_.tuning.wal_closing_delay, [this] { on_closing_timer(); });
        }
    }
    // Nothing rests on a closing batch, so its loss must not keep the node from starting.
    listener_.on_batch_durable({written_end().sequence - (closed_ ? 1 : 0), cursor_.segment});
    pump();
    for (auto& callback : callbacks) callback({});
}

void WalWriter::on_closing_timer() {
    if (state_ != State::idle || closed_ || choose_batch(room_bytes(), {}).bytes == 0) return;
    write_batch(0);
}

void WalWriter::fail_for_good(const Error& error) {
    if (state_ == State::failed) return;
    env_.log.write(LogLevel::error, {"wal", "write_failed"},
                   "a write failed, the node must stop: " + error.to_string());
    state_ = State::failed;
    closing_timer_.cancel();
    room_timer_.cancel();
    auto callbacks = std::move(in_flight_);
    in_flight_.clear();
    std::vector<Callback<void(Result<void>)>> queued = queue_.take(queue_.all().most).durable;
    std::move(queued.begin(), queued.end(), std::back_inserter(callbacks));
    listener_.on_failed(error);
    for (auto& callback : callbacks) callback(fail(ErrorCode::io_failed, "the disk failed"));
}

void WalWriter::remove_unneeded_segments() {
    may_free_ = false;
    if (segments_.empty()) return;
    uint64_t oldest = segments_.current().number;
    for (const auto& [group, log] : groups_) {
        const uint64_t needed = log.oldest_segment();
        if (PLANTED(segments_freed_too_early) && !log.snapshot_index) continue;
        if (needed != 0) oldest = std::min(oldest, needed);
    }
    if (PLANTED(segments_never_freed)) return;
    segments_.remove_below(oldest);
}

}  // namespace quern::storage
