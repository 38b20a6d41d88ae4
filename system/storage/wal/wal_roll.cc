// WalWriter: going over to the next segment, and what to do when there is none.
#include <algorithm>

#include "system/base/tuning.h"
#include "system/storage/bytes.h"
#include "system/storage/wal/wal_writer.h"

namespace quern::storage {

void WalWriter::begin_roll(const WriteQueue::Choice& next) {
    if (!segments_.has_spare()) {
        segments_.fill_reserve();
        if (segments_.short_of_space() && !segments_.making_spare()) return hold_for_space();
        state_ = State::waiting_for_spare;
        return;
    }
    // The next batch repeats this one's head.
    const uint64_t needed = round_up(checkpoint_bytes() + checkpoint_head_bytes() + next.bytes, block_bytes);
    const Segment& spare = segments_.next_spare();
    const uint64_t slack_bytes = wants_slack_ || segments_.short_of_space() ? segments_.slack_bytes() : 0;
    if (needed + slack_bytes <= spare.bytes) return write_first_batch(spare.bytes - slack_bytes, next.count);
    if (needed <= spare.bytes) return write_first_batch(spare.bytes, next.count);
    state_ = State::rolling;
    spare.file->allocate(needed, guard_.wrap([this, needed, count = next.count](Result<void> grown) {
        on_spare_grown(needed, count, std::move(grown));
    }));
}

uint64_t WalWriter::checkpoint_head_bytes() const {
    return head_fixed_bytes + record_bytes(RecordKind::segment) + groups_.size() * record_bytes(RecordKind::checkpoint);
}

// Returns the most bytes that the checkpoint takes of a segment's first batch.
uint64_t WalWriter::checkpoint_bytes() const {
    return checkpoint_head_bytes() + ledger_.copies_bytes_bound() + 2 * block_bytes;
}

void WalWriter::on_spare_grown(uint64_t segment_bytes, size_t count, Result<void> grown) {
    if (state_ != State::rolling) return;
    if (!grown && grown.error().code == ErrorCode::no_space) {
        return hold_for_space();
    }
    if (!grown) return fail_for_good(grown.error());
    // The checkpoint vouches for the size: the size must hold before it.
    segments_.next_spare().file->sync(guard_.wrap([this, segment_bytes, count](Result<void> synced) {
        if (state_ != State::rolling) return;
        if (!synced) return fail_for_good(synced.error());
        write_first_batch(segment_bytes, count);
    }));
}

// Begins a segment. Its checkpoint goes out together with the writes that wait: a write of its own would hold everybody
// up for as long as a sync takes.
void WalWriter::write_first_batch(uint64_t segment_bytes, size_t count) {
    state_ = State::idle;
    holds_ = must_roll_ = false;
    segments_.promote_spare(segment_bytes);
    cursor_.segment = segments_.current().number;
    cursor_.offset_bytes = 0;
    std::vector<Record> checkpoint = make_checkpoint(groups_, node_uuid_, segment_bytes, segments_.spare_bytes());
    for (auto& [group, log] : groups_) log.lowest_cut = LogIndex{};
    may_free_ = true;
    write_batch(count, std::move(checkpoint));
}

// A segment that is short already is not left early: if another program takes all that is released, the reserve would
// be gone within seconds.
uint64_t WalWriter::releasable_bytes() const {
    const bool may_roll = segments_.has_spare() && segments_.current().bytes >= segments_.spare_bytes();
    return segments_.has_slack() || may_roll ? segments_.slack_bytes() : 0;
}

void WalWriter::release_slack() {
    if (releasable_bytes() == 0 || segments_.release_slack()) return;
    wants_slack_ = true;
    must_roll_ = must_roll_ || !segments_.has_slack();
    pump();
}

void WalWriter::distrust_files(bool current_too) {
    must_roll_ = must_roll_ || current_too;
    if (state_ == State::rolling || state_ == State::failed) return;  // a spare is in use; it is checked later
    segments_.distrust_files();
    pump();
}

void WalWriter::on_spare(Result<void> made) {
    if (!made && made.error().code != ErrorCode::no_space) return fail_for_good(made.error());
    if (state_ != State::waiting_for_spare && !(state_ == State::idle && holds_)) return;
    state_ = State::idle;
    pump();
}

// Holds the writes until there is room, except votes and snapshot markers. No write with entries overtakes another, so
// the order within a group stays as it was.
void WalWriter::hold_for_space() {
    state_ = State::idle;
    if (!holds_) env_.log.write(LogLevel::warning, {"wal", "disk_full"}, "no space: writes wait for room on the disk");
    holds_ = true;
    room_timer_.start(env_.clock.now() + env_.tuning.roll_retry_interval, [this] { pump(); });
    const WriteQueue::Eligible urgent = queue_.let_urgent_pass();
    if (const size_t count = choose_batch(room_bytes(), urgent).count; count > 0) return write_batch(count);
    if (urgent.most == 0 || !segments_.has_spare()) return;
    // A spare that cannot grow for what waits has room for them.
    const uint64_t spare_bytes = segments_.next_spare().bytes;
    const uint64_t taken = checkpoint_bytes() + checkpoint_head_bytes();
    const size_t count = choose_batch(spare_bytes - std::min(spare_bytes, taken), urgent).count;
    if (count > 0) write_first_batch(spare_bytes, count);
}

}  // namespace quern::storage
