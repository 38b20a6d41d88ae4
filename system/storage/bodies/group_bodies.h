// The stored bodies of one group: appended to segment files, found through an index in memory.
//
// Appends and syncs run one after another in the order of the calls. A body can be read as soon as append() was called.
// A long run of appends is synced along the way, since writes of the WAL wait behind a sync.
// Segments without live bodies are removed; those that are mostly garbage are rewritten when BodyStore says so, unless
// consumers are still emptying them.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>

#include "system/base/open_work.h"
#include "system/io/env.h"
#include "system/storage/bodies/body_format.h"
#include "system/storage/bodies/body_index.h"
#include "system/storage/expected_file.h"
#include "system/storage/file_read.h"

namespace quern::storage {

class GroupBodies {
public:
    class Listener {
    public:
        virtual ~Listener() = default;
        // Called when a write or sync has failed for good. Must not destroy the caller.
        virtual void on_bodies_failed(const Error& error) = 0;
        // Called when a segment is worth rewriting: see rewrite().
        virtual void on_rewrite_wanted(GroupId group) = 0;
    };
    struct Item {
        BodyRef body;
        Buffer bytes;
    };

    GroupBodies(Env& env, const BodySegmentId& id, uint64_t segment_bytes, Listener& listener);

    enum class Found : uint8_t { sound, damaged, unreadable };
    // Adds a segment that recovery found, and what it holds. Of two copies of a body the newer one counts, since it may
    // be the repair of the other.
    void add_recovered(uint64_t number, std::shared_ptr<File> file, uint64_t bytes, const std::vector<BodyLine>& lines,
                       Found found);
    void finish_recovery();

    // True if the body can be read here. Its write may still fail, unless is_written() is true as well.
    bool holds(const BodyRef& body);
    bool is_written(const BodyRef& body) { return index_.find(body).has_value(); }
    // Returns the bytes of a body whose write is under way; null if there is none.
    const Buffer* unwritten(const BodyRef& body) const {
        const auto it = unwritten_.find(body);
        return it == unwritten_.end() ? nullptr : &it->second.bytes;
    }
    const std::set<BodyRef>& missing() const { return missing_; }
    // Bodies that are written already are skipped. `written` runs when all are handed to the system. If one of them was
    // missing, it runs when they are durable; the body is missing until then.
    void append(std::vector<Item> items, Callback<void(Result<void>)> written);
    // Makes everything durable that was appended before. It is so when `done` runs.
    void sync(Callback<void(Result<void>)> done);
    void read(const BodyRef& body, Callback<void(Result<Buffer>)> done);
    // Reads as many of the first bodies as lie close together in one segment, with one read, and returns their number.
    // Returns 0, and never runs `done`, unless that is at least two. A body that is damaged or cannot be read comes back
    // empty, and is left for read(). Each body keeps less than `read_block_bytes` of other bytes in memory, on average.
    size_t read_run(std::span<const BodyRef> bodies, Callback<void(std::vector<Buffer>)> done);
    void drop(const BodyRef& body);
    void drop_all();
    // Drops all bodies, since a new incarnation of the group begins.
    void restart(const Uuid& incarnation);
    const Uuid& incarnation() const { return id_.incarnation; }
    // Drops the bodies after `after` up to `through` that are not in `live` (sorted). A body in `live` that is not
    // stored here was damaged.
    void retain(const BodyRef& after, const BodyRef& through, const std::vector<BodyRef>& live);

    bool wants_rewrite() const;
    // Copies the live bodies of the emptiest segment into the current one, and removes that segment.
    void rewrite(Callback<void()> done);
    void list_files(std::vector<ExpectedFile>& files) const;
    // Rewrites a segment whose file is lost. The bodies that the open file no longer has are missing afterwards.
    void replace_segment(uint32_t number);
    // See NodeStorage::compact_bodies. Rewrites may use up to `free_bytes`; 0 restores the usual rule.
    void compact(uint64_t free_bytes);

    uint64_t file_bytes() const;
    uint64_t live_bytes() const;
    size_t count() const { return index_.size(); }
    uint64_t body_bytes() const { return index_.body_bytes(); }
    std::vector<BodyRef> list(const BodyRef& after, size_t count_max) const { return index_.list(after, count_max); }

    void check_invariants() const;
    void list_work(OpenWork& work) const {
        work.add("writes of bodies", jobs_.size() + unwritten_.size() + busy_);
        work.add("rewrites that wait for consumers", rewrite_timer_.pending());
    }

private:
    struct Segment {
        std::shared_ptr<File> file;
        uint32_t tag = 0;
        uint64_t bytes = 0;
        uint64_t live_bytes = 0;
        uint64_t record_bytes = 0;   // alive or not, without header and footer
        uint64_t dropped_bytes = 0;  // since draining_until was set
        Instant draining_until;      // consumers are emptying it, so a rewrite would copy bodies that are about to go
        bool sealed = false;
        bool dirty = false;           // written since the last sync
        bool unfit = false;           // has damaged bodies: cannot be rewritten
        bool lost = false;            // see replace_segment()
        bool unread = false;          // a read failed here, so it may hold the only copy of a missing body
        std::vector<BodyLine> lines;  // for the footer, until sealed

        void seal() {
            sealed = true;
            lines = std::vector<BodyLine>();  // `= {}` would keep the memory
        }
    };
    struct Job {
        uint64_t number = 0;  // appends count from 1; other jobs have 0
        bool is_sync = false;
        std::vector<Item> items;
        uint64_t bytes = 0;
        uint32_t moved_from = 0;  // rewriting: the segment the items come from
        Callback<void(Result<void>)> done;
    };
    struct Unwritten {
        Buffer bytes;
        uint64_t last_job = 0;  // that will try to write it
    };
    struct Rewrite;

    void settle_repair(std::vector<BodyRef> bodies, Callback<void(Result<void>)> done);
    void push(Job job);
    void run_next();
    void open_segment();
    void on_opened(Result<std::unique_ptr<File>> file);
    bool current_full(uint64_t bytes) const;
    bool seal_early() const;
    void seal_current();
    void write_job();
    void on_written(const std::vector<uint32_t>& units, uint64_t bytes, Result<void> done);
    void settle_item(const Job& job, const Item& item, uint32_t unit);
    void give_up(Error error);
    void sync_next();
    void on_synced(Result<void> done);
    void finish_job(Result<void> result);
    void forget_damaged(const BodyRef& body, uint32_t tag);
    void forget_all_in(uint32_t number);
    void no_longer_missing(const BodyRef& body);
    void unindex(const BodyRef& body);
    void release(const BodySlot& slot);
    void release_all();
    bool must_stay(const Segment& segment) const;
    void after_release(uint32_t number);
    void retire_current();
    bool is_worth_compacting(const Segment& segment) const;
    void note_drop(Segment& segment, uint32_t size_bytes);
    bool is_sparse(const Segment& segment) const;
    void seek_rewrite();
    std::optional<uint32_t> rewrite_candidate() const;
    void rewrite_read(const std::shared_ptr<Rewrite>& rewrite, Result<WholeFile> file);
    void rewrite_step(const std::shared_ptr<Rewrite>& rewrite);
    void rewrite_end(const std::shared_ptr<Rewrite>& rewrite, const Result<void>& synced);

    Env& env_;
    BodySegmentId id_;  // number: of the current segment
    uint64_t segment_bytes_;
    Listener& listener_;
    BodyIndex index_;
    std::map<BodyRef, Unwritten> unwritten_;
    uint64_t appends_ = 0;
    std::map<uint32_t, Segment> segments_;
    uint32_t next_number_ = 1;
    uint32_t current_ = 0;  // 0: none
    std::deque<Job> jobs_;
    bool busy_ = false;
    uint64_t unsynced_bytes_ = 0;  // written since the last sync began
    bool folder_dirty_ = false;
    bool copies_unsynced_ = false;  // a start has preferred copies that a killed process may have left unsynced
    bool failed_ = false;           // for good: nobody knows what is durable, so no job succeeds and no segment goes
    // Bodies that should be here, but were damaged. A damaged record does not say which body it held, and its segment
    // may be gone. So while `damaged_` is true, any body that is not found may be a damaged one, until retain() names
    // the live ones.
    std::set<BodyRef> missing_;
    bool damaged_ = false;
    uint32_t rewriting_ = 0;
    uint64_t compaction_bytes_ = 0;  // the most live bytes of a segment that compact() may have copied
    OwnedTimer rewrite_timer_;       // for sparse segments that are being drained
    LifeGuard guard_;
};

}  // namespace quern::storage
