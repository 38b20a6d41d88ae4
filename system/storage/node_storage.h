// All durable data of one node: superblock, one WAL shared by all its groups, snapshots and bodies.
//
// Files below the data directory: `superblock` (several copies in one file), `wal/NNNNNNNNNN.seg`,
// `snapshots/gNNNNNN-IIIIIIIIIIIIIIII.snap`, `bodies/gNNNNNN-NNNNNNNNNN.seg`. Layouts:
// docs/formats.
//
// Durability: write() completes when all of its changes are on stable storage. Writes that arrive
// while one is on its way to the disk go out together as the next one: one write, one sync (group
// commit). Completions of one group's changes come in the order of the calls.
//
// A failed write or sync is final: failed() is true from then on, every later call fails with
// io_failed, and the node must stop answering and exit (scenarios.md P24).
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "system/base/callback.h"
#include "system/base/open_work.h"
#include "system/base/result.h"
#include "system/io/env.h"
#include "system/storage/bodies/body_reads.h"
#include "system/storage/bodies/body_store.h"
#include "system/storage/file_watch.h"
#include "system/storage/log_reader.h"
#include "system/storage/snapshot_file.h"
#include "system/storage/space_watch.h"
#include "system/storage/superblock.h"
#include "system/storage/types.h"
#include "system/storage/wal/wal_recovery.h"
#include "system/storage/watermark_writer.h"

namespace quern::storage {

class NodeStorage final : private WalWriter::Listener, private BodyStore::Listener, private FileWatch::Owner {
public:
    // Does for a lost file what needs the groups. Each call is repeated until the loss is made up for.
    class LossHandler {
    public:
        virtual ~LossHandler() = default;
        virtual void replace_snapshot(GroupId group) = 0;
        virtual void compact_log(GroupId group) = 0;
        virtual void fetch_missing_bodies(GroupId group) = 0;
        // The loss cannot be repaired, or the disk has failed. Must not destroy the caller.
        virtual void stop(const Error& error) = 0;
    };

    // Makes a new data directory for `identity` (format_version is filled in); already_exists if
    // there is a superblock.
    static void format(Env& env, const Superblock& identity, Callback<void(Result<void>)> done);
    // Changes these two fields of the superblock, durably. The directory must not be open.
    static void set_identity(Env& env, NodeId node, bool founder, Callback<void(Result<void>)> done);
    // Recovers: picks the superblock, reads all WAL segments, tells a torn tail that was never
    // acknowledged (dropped) from damage (RecoveredGroup::faulty_from), and is ready for writes.
    static void open(Env& env, const Options& options, Callback<void(Result<std::unique_ptr<NodeStorage>>)> done);

    const Superblock& superblock() const { return superblock_; }
    // Returns what recovery found, sorted by group. To be called once.
    std::vector<RecoveredGroup> take_recovered();

    // Makes the changes durable. On a full disk, writes that find no room in the reserve wait, as on a slow one
    // (holds_writes()).
    void write(std::vector<GroupChange> changes, Callback<void(Result<void>)> durable);
    bool failed() const { return writer_.failed(); }
    // Makes a durable write that takes no space. `done` runs only if it completes. One call at a time.
    void probe(Callback<void()> done) { watermark_.probe(std::move(done)); }

    // Begins to look for files that are lost while the node runs. `handler` outlives this object's work.
    void watch_files(LossHandler& handler);
    void check_files_now() { file_watch_.check_now(); }
    // Remembers soon, also for the next start, that this entry is committed.
    void note_committed(const CommittedEntry& entry) { watermark_.note_committed(entry); }
    CommittedEntry committed(GroupId group) const { return watermark_.committed(group); }
    // Notes durably that a leader has contradicted a committed entry. No node starts on this directory again.
    void mark_contradicted(GroupId group, Callback<void(Result<void>)> done);
    // Notes durably that this node is no founder any more. superblock() shows it after the next open().
    void clear_founder(Callback<void(Result<void>)> done);
    // Reads all copies of the superblock, and begins to repair the damaged ones.
    void scrub_superblock(Callback<void(bool intact)> done);

    // Reads the entries [from, to] of the group's log, cut off after `bytes_max` payload bytes (at least one) and
    // before a damaged one. Empty if the log no longer reaches back to `from`. corrupt if the first is damaged.
    void load_entries(GroupId group, LogIndex from, LogIndex to, size_t bytes_max,
                      Callback<void(Result<std::vector<WalEntry>>)> done);

    // Gives the term and payload of the entry that the log has at this index with all queued entries and truncations,
    // without waiting for them. not_found if there is none, corrupt if it is damaged.
    void read_entry(GroupId group, LogIndex index, Callback<void(Term, Result<Buffer>)> done) {
        reader_.entry(group, index, std::move(done));
    }

    // Returns what recovery would find of the group's log now, without payloads. It is empty until its first write has begun.
    RecoveredGroup log_of(GroupId group) const;
    // Entries of the log that are damaged here: index and term (0: not known), the first few of
    // them. Writing them again as they were heals the log (GroupChange::entries).
    struct LostEntry {
        LogIndex index;
        Term term;
    };
    std::vector<LostEntry> lost_entries(GroupId group, size_t count_max) const;
    // Returns the payload that reads of this entry would take from the cache; null if there is none.
    const Buffer* cached_payload(GroupId group, LogIndex index) const { return cache_.find(group, index); }

    // Reads bodies from wherever they lie. Gives one result for each, in order: not_found if the body was dropped,
    // corrupt if it is damaged here. A request that has to read from disk waits for its turn: all such requests
    // together hold at most Options::body_read_bytes, each until its `done` returns. Users who read little go before
    // those who read much.
    void read_bodies(GroupId group, std::vector<BodyRef> bodies, BodyReader reader,
                     Callback<void(std::vector<Result<Buffer>>)> done);

    std::unique_ptr<SnapshotWriter> write_snapshot(GroupId group, LogIndex index);
    // Opens the group's current snapshot (RecoveredGroup::snapshot_index or the last one that counted).
    void read_snapshot(GroupId group, Callback<void(Result<std::unique_ptr<SnapshotReader>>)> done);

    // Copies live bodies out of the WAL (or takes `bytes` as received from a leader's snapshot)
    // into the group's body segments. Durable when done. Refs already carried over are skipped.
    void carry_over(GroupId group, std::vector<BodyRef> live, Callback<void(Result<void>)> done);
    void store_body(GroupId group, const BodyRef& body, Buffer bytes, Callback<void(Result<void>)> done);
    // The same for several bodies, in few writes.
    void store_bodies(GroupId group, std::vector<std::pair<BodyRef, Buffer>> bodies, Callback<void(Result<void>)> done);
    // True if the body lies in the group's body segments. It is not read, so it may be damaged.
    bool stores_body(GroupId group, const BodyRef& body) const { return bodies_.holds(group, body); }
    bool stores_bodies(GroupId group) { return bodies_.of(group).count() > 0; }
    // Returns the bodies that should be stored, but were found damaged, or were not there for retain_bodies(). Each stays
    // in the set until it is stored or dropped.
    const std::set<BodyRef>& missing_bodies(GroupId group) const { return bodies_.missing(group); }
    // Makes stored bodies durable.
    void sync_bodies(GroupId group, Callback<void(Result<void>)> done);
    // Marks a stored body as garbage, since its message is gone. Segments with little live data are rewritten in the
    // background, empty ones removed.
    void drop_body(GroupId group, const BodyRef& body);
    // Marks the stored bodies after `after` up to `through` that are not in `live` (sorted) as garbage. What was
    // dropped before a restart is back after it; call this for the whole range, in as many steps as suits, once the
    // state machine is restored. A body in `live` that is not stored becomes missing.
    void retain_bodies(GroupId group, const BodyRef& after, const BodyRef& through, const std::vector<BodyRef>& live);
    // Marks all stored bodies of the group as garbage (before a received snapshot, or on removal).
    void drop_all_bodies(GroupId group);

    // The next four are for the scrub. Their reads pass the cache of payloads by.
    LogEnds ends_of(GroupId group) const { return log_ends(groups_, group); }
    void check_entry(GroupId group, LogIndex index, Callback<void(Result<Buffer>)> done) {
        reader_.check(group, index, std::move(done));
    }
    std::vector<BodyRef> stored_bodies(GroupId group, const BodyRef& after, size_t count_max) {
        return bodies_.of(group).list(after, count_max);
    }
    // A body that is damaged counts as missing from then on.
    void check_body(GroupId group, const BodyRef& body, Callback<void(Result<Buffer>)> done) {
        bodies_.of(group).read(body, std::move(done));
    }

    // Returns the groups whose logs need the oldest WAL segment, sorted. Snapshots of them free it.
    std::vector<GroupId> groups_pinning_oldest_segment() const;
    uint64_t wal_bytes() const { return writer_.segments().used_bytes(); }
    uint64_t body_file_bytes() const { return bodies_.file_bytes(); }
    uint64_t spare_bytes() const { return writer_.segments().unused_bytes(); }
    uint64_t snapshot_file_bytes() const { return snapshots_.file_bytes(); }
    uint64_t snapshot_file_bytes(GroupId group) const { return snapshots_.file_bytes(group); }
    // Returns the bytes of the oldest WAL segments that the group would not need with a snapshot at `snapshot`. The
    // current segment never counts. An index at or below the group's snapshot stands for the present state.
    uint64_t wal_bytes_unneeded_by(GroupId group, LogIndex snapshot) const;
    struct BodyTotals {
        uint64_t count = 0;
        uint64_t bytes = 0;
    };
    // Adds up the live bodies in the group's body segments.
    BodyTotals stored_totals(GroupId group) const;
    // Removes the WAL segments that were kept for reuse, if space is low.
    void drop_unused_segments();
    // While this is on, body segments are rewritten as soon as a quarter of them is garbage, rather than half. Repeat
    // the call now and then, since only rewrites that fit into the present free space begin.
    void compact_bodies(bool on) { bodies_.compact(on ? free_bytes() : 0); }
    // The answer may be a few seconds old.
    uint64_t free_bytes() const { return space_.free_bytes(); }
    // On a disk with next to nothing free, the WAL gives up a part of its reserve for snapshots that will free more.
    // The first returns how many bytes the second adds to the free space, a moment later.
    uint64_t releasable_bytes() const;
    void release_reserve();
    // False if no more WAL segments can be made, and entries of this size would nearly use up those that are left.
    bool log_has_room_for(uint64_t payload_bytes) const { return writer_.has_room_for(payload_bytes); }
    SpaceState space() const;
    // Returns how many bytes are left for new messages before space() is `hard`. This does not include the room that
    // the next segments of the log and the bodies will take. The answer may be a few seconds old.
    uint64_t room_bytes() const;
    // True if the reserve is used up, so that writes wait until the disk has room again.
    bool holds_writes() const { return writer_.holds_writes(); }

    // Takes time in proportion to the cached entries.
    void check_invariants() const;

    void list_work(OpenWork& work) const {
        writer_.list_work(work);
        reader_.list_work(work);
        bodies_.list_work(work);
        body_reads_.list_work(work);
        space_.list_work(work);
        watermark_.list_work(work);
    }

private:
    class Opening;

    NodeStorage(Env& env, const Options& options, const Superblock& superblock);
    void recover(RecoveredWal recovered);
    std::map<GroupId, LogIndex> snapshot_indexes() const;

    // What is cleared away once a change is durable.
    struct Marker {
        GroupId group;
        LogIndex keep_from;         // snapshot files below it may go
        std::optional<Uuid> ended;  // the incarnation whose bodies may go
    };
    void on_batch_durable(const WalEnd& end) override;
    void on_failed(const Error& error) override;
    void on_segment_begun(const WalEnd& end, Callback<void(Result<void>)> done) override;
    void on_bodies_failed(const Error& error) override;
    void on_durable(Result<void> done, std::vector<Marker> markers, Callback<void(Result<void>)> durable);

    // lost_files.cc
    std::vector<ExpectedFile> expected_files() const override;
    void on_file_lost(const ExpectedFile& file, bool is_news) override;
    void on_directory_lost(const Error& error) override;
    void restore_superblock();

    // superblock_updates.cc. A user gets the superblock as it is on disk, and must release it.
    using SuperblockUser = Callback<void(Result<PickedSuperblock>)>;
    void take_superblock(SuperblockUser user);
    void release_superblock();
    void read_superblock_for_next_user();
    void repair_and_release_superblock(const PickedSuperblock& picked);
    void change_superblock(Callback<void(PickedSuperblock&)> change, Callback<void(Result<void>)> done);

    Env& env_;
    Superblock superblock_;
    std::vector<SuperblockUser> superblock_users_;  // it is the first one's turn
    GroupLogs groups_;
    PayloadCache cache_;
    WalWriter writer_;
    LogReader reader_;
    SnapshotFiles snapshots_;
    BodyStore bodies_;
    BodyReads body_reads_;
    SpaceWatch space_;
    WatermarkWriter watermark_;
    FileWatch file_watch_;
    LossHandler* loss_handler_ = nullptr;
    const uint64_t taken_soon_bytes_;  // by the next segments
    std::vector<RecoveredGroup> recovered_;
    LifeGuard guard_;
};

}  // namespace quern::storage
