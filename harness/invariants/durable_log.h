// Reads from a simulated disk what the log on it would be after a power cut now: the bytes that certainly survive,
// without the damage that lies over them. It shares storage's format of records, but not its notion of what is
// durable.
//
// look() continues where it stopped. After a restart of the machine it begins anew.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/world/machine.h"
#include "system/raft/types.h"
#include "system/storage/wal/wal_format.h"

namespace quern::harness {

class DurableLog {
public:
    explicit DurableLog(const sim::Machine& machine) : machine_(machine) {}

    struct Group {
        raft::HardState hard_state;
        LogIndex snapshot;
        LogIndex base;  // not before `snapshot`; the terms of entries in between are not known
        Term base_term;
        std::vector<Term> terms;  // of the entries base + 1, …
        LogIndex last() const { return base.plus(terms.size()); }
        // Returns the term of the entry; 0 if it is not known or lies beyond the end.
        Term term_at(LogIndex index) const;
        bool holds(LogIndex index, Term term) const {
            if (index > last()) return false;
            const Term found = term_at(index);
            return !found || !term || found == term;
        }
        // See replay_batch().
        void cut(LogIndex from);
        void set_snapshot(const storage::SnapshotRecord& r);
        void end_at(LogIndex index, Term term);
    };

    // Returns the mark of the disk's owner in its batches (storage::Head::tag); 0 if none was read.
    uint64_t owner() const { return owner_; }
    // Returns the group's log as of the last look; nullptr if the disk has none.
    const Group* find(GroupId group) const;
    // True if the name and all bytes of the snapshot's file are durable now.
    bool has_snapshot_file(GroupId group, LogIndex index);
    // Reads what became durable since the last look.
    void look();
    // Reads the whole log again.
    void start_over();
    // Describes how far it has read, for verdicts.
    std::string place() const;

private:
    void read_segment();
    bool read_batch();
    std::optional<storage::DecodedHead> read_head();
    void note_settled(const std::vector<uint64_t>& numbers);
    bool was_dropped(uint64_t sequence) const;
    bool was_replaced() const;
    // Returns bytes of the segment, valid until the next call; empty if they cannot be read.
    ByteSpan read(uint64_t offset, size_t size);
    struct Later {
        uint64_t number = 0;
        sim::InodeRef inode;
    };
    const std::vector<Later>& later_segments();
    bool go_on_in(const Later& next);
    bool begins(const Later& later);

    const sim::Machine& machine_;
    uint32_t life_ = 0;
    uint64_t segment_ = 0;
    sim::InodeRef inode_;
    uint64_t offset_ = 0;
    uint64_t sequence_ = 0;
    uint64_t owner_ = 0;
    std::map<uint64_t, uint64_t> settled_;  // by segment: sequence of its first batch; set while all is read
    std::map<GroupId, Group> groups_;
    std::vector<uint8_t> bytes_;
    // The last result of later_segments(), and what it was for.
    std::vector<Later> later_;
    uint64_t later_than_ = UINT64_MAX;
    uint64_t later_version_ = UINT64_MAX;  // version of the disk's names
    // The last file that has_snapshot_file() looked up for each group.
    struct SnapshotFile {
        LogIndex index;
        uint64_t names_version = 0;
        sim::InodeRef inode;
    };
    std::map<GroupId, SnapshotFile> snapshot_files_;
    uint64_t given_up_ = 0;  // the last segment that made it read everything again
};

}  // namespace quern::harness
