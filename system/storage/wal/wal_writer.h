// Writes the log: group commit, rolling to a new segment, holding writes while the disk is full.
//
// One batch is on its way to the disk at a time; what comes meanwhile goes out together as the next
// one. So a batch on disk proves that the one before it had completed. After a pause an empty batch
// is written for the same reason (the closing batch): damage to the last acknowledged batch can
// then be told from a torn tail.
//
// Writes of one group leave in their order. Those with small payloads may pass large ones of other groups.
//
// A full disk is a slow one: writes that find no room wait until there is some. Votes and snapshot markers
// are small and free space; some room of the last segment is kept for them.
#pragma once

#include <vector>

#include "system/base/open_work.h"
#include "system/storage/payload_cache.h"
#include "system/storage/wal/batch_builder.h"
#include "system/storage/wal/segment_set.h"
#include "system/storage/wal/wal_groups.h"
#include "system/storage/wal/write_queue.h"
#include "system/storage/watermark.h"

namespace quern::storage {

class WalWriter final : public SegmentSet::Listener {
public:
    class Listener {
    public:
        virtual ~Listener() = default;
        // Called when a batch has become durable, before the callbacks of its writes.
        virtual void on_batch_durable(const WalEnd& end) = 0;
        // Called before that for the first batch of a segment, which counts as durable only once `done` has run.
        virtual void on_segment_begun(const WalEnd& end, Callback<void(Result<void>)> done) = 0;
        // Called once, before the callbacks of all writes. There may be none, as when a spare segment is prepared.
        virtual void on_failed(const Error& error) = 0;
    };

    // The log goes on at `cursor`, in the current segment of segments(), which may be none yet.
    WalWriter(Env& env, GroupLogs& groups, PayloadCache& cache, const Uuid& node_uuid, uint64_t segment_bytes,
              uint32_t reserve_segments, Listener& listener);

    SegmentSet& segments() { return segments_; }
    const SegmentSet& segments() const { return segments_; }
    void start(const LogCursor& cursor, HeadLedger ledger);

    // See NodeStorage::write.
    void submit(std::vector<GroupChange> changes, Callback<void(Result<void>)> durable);
    // What was submitted and whose write has not begun.
    const WriteQueue& queue() const { return queue_; }
    bool failed() const { return state_ == State::failed; }
    // True if writes wait for room on the disk.
    bool holds_writes() const { return holds_; }
    // See NodeStorage::log_has_room_for.
    bool has_room_for(uint64_t payload_bytes) const;
    // Returns how many bytes release_slack() would give back at least.
    uint64_t releasable_bytes() const;
    // Gives the segments' slack back to the file system soon. If they have none, it first begins one that has.
    void release_slack();
    // Ends all writing: every write, pending and later, gets io_failed.
    void fail_for_good(const Error& error);

    // See SegmentSet::distrust_files. With `current_too` nothing more is written to the current segment.
    void distrust_files(bool current_too);

    void on_spare(Result<void> made) override;

    void check_invariants() const { ledger_.check_invariants(); }
    void list_work(OpenWork& work) const {
        work.add("writes in a batch", in_flight_.size());
        // No segment is begun for an empty batch alone.
        work.add("last batches that none has closed", !closed_ && choose_batch(room_bytes(), {}).bytes > 0);
        queue_.list_work(work);
        segments_.list_work(work);
    }

private:
    enum class State : uint8_t { stopped, idle, writing, waiting_for_spare, rolling, failed };
    void pump();
    // Chooses from the queue what fits into `bytes_max`.
    WriteQueue::Choice choose_batch(uint64_t bytes_max, const WriteQueue::Eligible& next) const;
    uint64_t room_bytes() const;
    uint64_t room_for_entries_bytes() const;
    // Writes the first `count` queued writes as one batch. If it begins a segment, `checkpoint` is that segment's.
    void write_batch(size_t count, std::vector<Record> checkpoint = {});
    void apply_batch(const Batch& batch, const std::vector<Buffer>& payloads);
    // Returns what a batch's write calls when it ends: on_written(), if this object still lives.
    Callback<void(Result<void>)> completion();
    Callback<void(Result<void>)> first_completion();
    WalEnd written_end() const { return {cursor_.sequence - 1, cursor_.segment}; }
    void on_written(Result<void> done);
    // Goes over to the next segment, whose first batch takes `next`.
    void begin_roll(const WriteQueue::Choice& next);
    void on_spare_grown(uint64_t segment_bytes, size_t count, Result<void> grown);
    uint64_t checkpoint_head_bytes() const;
    uint64_t checkpoint_bytes() const;
    void write_first_batch(uint64_t segment_bytes, size_t count);
    void hold_for_space();
    void remove_unneeded_segments();
    void on_closing_timer();

    Env& env_;
    GroupLogs& groups_;
    PayloadCache& cache_;
    Uuid node_uuid_;
    Listener& listener_;
    SegmentSet segments_;
    State state_ = State::stopped;
    LogCursor cursor_;
    HeadLedger ledger_;
    WriteQueue queue_;
    std::vector<Callback<void(Result<void>)>> in_flight_;
    uint64_t batch_offset_bytes_ = 0;  // of the last batch
    bool holds_ = false;
    bool must_roll_ = false;
    bool wants_slack_ = false;  // until the next segment has begun
    bool closed_ = true;        // nothing acknowledged lies in the last batch
    bool may_free_ = false;
    bool fresh_segment_ = true;  // holds nothing but its first batch
    OwnedTimer closing_timer_;
    OwnedTimer room_timer_;  // looks for room again
    Counter& batches_;
    Counter& bytes_written_;
    LifeGuard guard_;
};

}  // namespace quern::storage
