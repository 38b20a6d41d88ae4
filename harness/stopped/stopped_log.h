// Reads a stopped node's write-ahead log: the entries of all its groups, as far back as its segments still hold them,
// even where a snapshot covers them. It shares storage's format of records, but not its recovery. Batches that
// recovery dropped are left out (docs/formats/wal.md).
//
// It is meant for logs without damage. A segment ends at the first bytes that cannot be read; if batches follow
// behind them, that is reported as a gap.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "system/base/callback.h"
#include "system/raft/types.h"
#include "system/storage/wal/wal_format.h"

namespace quern::harness {

// A segment file. `read` returns up to `size_bytes` of its bytes, and fewer at its end. Offsets are aligned to 16.
struct StoppedSegment {
    uint64_t number = 0;
    Callback<Buffer(uint64_t offset_bytes, size_t size_bytes)> read;
};

class StoppedLog {
public:
    struct Group {
        raft::HardState hard_state;
        LogIndex snapshot;
        Term snapshot_term;
        LogIndex base;                     // entries up to this one are not known
        Term base_term;                    // 0: not known
        std::vector<raft::Entry> entries;  // of the indexes base + 1, …

        LogIndex last() const { return base.plus(entries.size()); }
        // Returns null if the entry is not known or lies beyond the end.
        const raft::Entry* find(LogIndex index) const;
        // Returns 0 if the entry is not known or lies beyond the end.
        Term term_at(LogIndex index) const;
        // True if the log has the entry. Entries that a snapshot covers count as held.
        bool holds(LogIndex index, Term term) const;
        // See replay_batch().
        void cut(LogIndex from);
        void set_snapshot(const storage::SnapshotRecord& r);
        void end_at(LogIndex index, Term term);
    };

    // Reads the segments, which must be in the order of their numbers.
    static StoppedLog read(std::vector<StoppedSegment>& segments);

    const std::map<GroupId, Group>& groups() const { return groups_; }
    // Returns null if the node has nothing of the group.
    const Group* find(GroupId group) const;
    // Has a sentence for each place where batches are missing although others follow. No crash leaves such a place:
    // batches are numbered without a gap, and one is begun only when the one before it is durable.
    const std::vector<std::string>& gaps() const { return gaps_; }

private:
    void read_segment(StoppedSegment& segment, uint64_t settled_before);
    // Reports a gap if the batch does not follow the last one that was read.
    void check_follows(const storage::Head& head);

    std::map<GroupId, Group> groups_;
    uint64_t sequence_ = 0;
    std::vector<std::string> gaps_;
};

}  // namespace quern::harness
