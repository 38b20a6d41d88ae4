// The logs of all groups of a node, and how one batch of records changes them.
#pragma once

#include <map>
#include <vector>

#include "system/base/result.h"
#include "system/storage/group_log.h"
#include "system/storage/types.h"

namespace quern::storage {

using GroupLogs = std::map<GroupId, GroupLog>;

// Where batches were lost of whose heads no copy is left.
struct Loss {
    uint64_t segment = 0;  // 0: none
    uint64_t offset_bytes = 0;
};

// Applies one record that is not part of a checkpoint. corrupt: it cannot follow what came before.
Result<void> apply_record(GroupLogs& groups, const Record& record, uint64_t segment, uint64_t batch_offset,
                          bool damaged);
// True for a snapshot whose last entry the log lacks, before the record is applied. The log's entries may then differ
// from those that the snapshot was made of.
bool replaces_log(const GroupLogs& groups, const Record& record);

// Makes `groups` agree with the checkpoint in a segment's first batch, which is the truth about
// hard states, snapshots and the logs' ends. After a loss, what may have been cut and rewritten in
// the lost batches is distrusted (lowest_cut tells from where).
Result<void> apply_checkpoint(GroupLogs& groups, const std::vector<Record>& records, const Loss& loss);

// Makes the records of a segment's first batch.
std::vector<Record> make_checkpoint(const GroupLogs& groups, const Uuid& node_uuid, uint64_t segment_bytes,
                                    uint64_t spare_bytes);

// The records of one change, without payload positions; entries' payloads in the order of their
// records.
struct ChangeRecords {
    std::vector<Record> records;
    std::vector<Buffer> payloads;
};
void append_change(ChangeRecords& into, const GroupChange& change);
// Decides what happens to the entries above each snapshot of a batch, and notes it in the snapshot's record, just
// before the batch is written. If the entry at the snapshot's index has another term, the log ends there. If that
// entry's term is lost, the entries above are distrusted, as it is not known whether they follow on the snapshot.
void settle_suffixes(const GroupLogs& groups, std::vector<Record>& records);

// The ends of a group's log, with changes that are still queued.
struct LogEnds {
    bool known = false;
    LogIndex snapshot;
    LogIndex last;
};
LogEnds log_ends(const GroupLogs& groups, GroupId group);
// Checks a change and moves `ends` by it. invalid_argument, and nothing moved, if the change does not follow (a gap, a
// group never created).
Result<void> check_change(LogEnds& ends, const GroupChange& change);

}  // namespace quern::storage
