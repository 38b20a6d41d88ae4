#include "system/storage/wal/wal_groups.h"

#include <algorithm>
#include <set>

#include "system/base/checksum.h"
#include "system/base/limits.h"
#include "system/base/planted/planted_bug.h"

namespace quern::storage {

namespace {

Failure gap_too_large(LogIndex index) {
    return fail(
        Error(ErrorCode::corrupt, "the WAL jumps ahead in a group's log", 0, static_cast<int64_t>(index.value)));
}

// The highest index that is accepted. No log gets near it, and the sum of two such numbers does not overflow.
constexpr LogIndex index_max{UINT64_MAX / 2};

Result<void> check_indices(const Record& r) {
    if (highest_index(r) <= index_max) return {};
    return fail(ErrorCode::corrupt, "the WAL names an index that no log reaches");
}

Result<void> reconcile(GroupLog& log, const CheckpointRecord& cp, const Loss& loss) {
    // The group was removed and created again, so its log begins anew. Within one life a snapshot never goes back.
    if (log.incarnation != cp.incarnation || log.snapshot_index > cp.snapshot_index) log = GroupLog{};
    log.incarnation = cp.incarnation;
    log.term = cp.current_term;
    log.voted_for = cp.voted_for;
    if (cp.snapshot_index > log.snapshot_index) log.set_snapshot(cp.snapshot_index, cp.snapshot_term, true, false);
    if (log.last() > cp.last_index) log.cut(cp.last_index.next());
    if (loss.segment != 0 && cp.lowest_cut) {
        log.distrust(cp.lowest_cut, loss.segment, loss.offset_bytes);
    }
    if (!log.extend_missing(cp.last_index, cp.last_term)) return gap_too_large(cp.snapshot_index);
    log.note_last_term(cp.last_term);
    log.lowest_cut = LogIndex{};
    return {};
}

}  // namespace

bool replaces_log(const GroupLogs& groups, const Record& record) {
    const auto* snapshot = record.as<SnapshotRecord>();
    const auto log = snapshot == nullptr ? groups.end() : groups.find(record.group);
    if (log == groups.end() || snapshot->index <= log->second.snapshot_index) return false;
    const Position* last = log->second.at(snapshot->index);
    return last == nullptr || last->term() != snapshot->term;
}

Result<void> apply_record(GroupLogs& groups, const Record& r, uint64_t segment, uint64_t batch_offset, bool damaged) {
    if (auto sane = check_indices(r); !sane) return sane;
    if (const auto* create = r.as<CreateRecord>()) {
        groups[r.group] = GroupLog{};
        groups[r.group].incarnation = create->incarnation;
    } else if (r.is<RemoveRecord>()) {
        groups.erase(r.group);
    } else if (const auto* truncate = r.as<TruncateRecord>()) {
        groups[r.group].cut(truncate->index);
    } else if (const auto* snapshot = r.as<SnapshotRecord>()) {
        groups[r.group].set_snapshot(snapshot->index, snapshot->term, snapshot->keep_suffix, snapshot->distrust_suffix);
    } else if (const auto* entry = r.as<EntryRecord>()) {
        const Position position = Position::make(*entry, segment, batch_offset, damaged);
        if (!groups[r.group].put(entry->index, position)) return gap_too_large(entry->index);
    } else if (const auto* hard_state = r.as<HardStateRecord>()) {
        GroupLog& log = groups[r.group];
        log.term = hard_state->current_term;
        log.voted_for = hard_state->voted_for;
    }
    return {};
}

Result<void> apply_checkpoint(GroupLogs& groups, const std::vector<Record>& records, const Loss& loss) {
    std::set<GroupId> named;
    for (const Record& r : records) {
        const auto* checkpoint = r.as<CheckpointRecord>();
        if (checkpoint == nullptr) continue;
        named.insert(r.group);
        GroupLog& log = groups[r.group];
        if (auto sane = check_indices(r); !sane) return sane;
        if (auto done = reconcile(log, *checkpoint, loss); !done) return done;
    }
    std::erase_if(groups, [&](const auto& entry) { return !named.contains(entry.first); });
    return {};
}

std::vector<Record> make_checkpoint(const GroupLogs& groups, const Uuid& node_uuid, uint64_t segment_bytes,
                                    uint64_t spare_bytes) {
    std::vector<Record> records{{GroupId{}, SegmentRecord{segment_bytes, spare_bytes, node_uuid}}};
    for (const auto& [group, log] : groups) {
        records.push_back({group, CheckpointRecord{.incarnation = log.incarnation,
                                                   .current_term = log.term,
                                                   .voted_for = log.voted_for,
                                                   .snapshot_index = log.snapshot_index,
                                                   .snapshot_term = log.snapshot_term,
                                                   .last_index = log.last(),
                                                   .last_term = log.last_term(),
                                                   .lowest_cut = log.lowest_cut}});
    }
    return records;
}

// Replay may know less of the entry at the snapshot's index (its segment may be gone), so what becomes of
// the entries above is settled when the record is written.
void settle_suffixes(const GroupLogs& groups, std::vector<Record>& records) {
    for (size_t i = 0; i < records.size(); ++i) {
        Record& r = records[i];
        auto* snapshot = r.as<SnapshotRecord>();
        if (snapshot == nullptr || !snapshot->keep_suffix) continue;
        const auto log = groups.find(r.group);
        const Position* replaced = log == groups.end() ? nullptr : log->second.at(snapshot->index);
        const bool written_here = std::any_of(records.begin(), records.begin() + i, [&](const Record& w) {
            const auto* entry = w.as<EntryRecord>();
            return entry != nullptr && w.group == r.group && entry->index == snapshot->index;
        });
        if (replaced == nullptr || written_here) continue;
        if (!replaced->term()) {
            snapshot->distrust_suffix = true;
        } else if (replaced->term() != snapshot->term) {
            snapshot->keep_suffix = false;
        }
    }
}

void append_change(ChangeRecords& into, const GroupChange& change) {
    const auto add = [&](const Record::Fields& fields) { into.records.push_back({change.group, fields}); };
    if (change.remove) add(RemoveRecord{});
    if (change.create) add(CreateRecord{change.incarnation});
    if (change.truncate_from && !PLANTED(truncation_not_logged)) add(TruncateRecord{change.truncate_from});
    if (change.snapshot_index) add(SnapshotRecord{change.snapshot_index, change.snapshot_term, change.keep_suffix});
    for (const WalEntry& entry : change.entries) {
        add(EntryRecord{.index = entry.index,
                        .term = entry.term,
                        .entry_kind = entry.kind,
                        .size_bytes = static_cast<uint32_t>(entry.payload.size()),
                        .payload_crc = crc32c(entry.payload.span())});
        into.payloads.push_back(entry.payload);
    }
    if (change.has_hard_state) add(HardStateRecord{change.term, change.voted_for});
}

LogEnds log_ends(const GroupLogs& groups, GroupId group) {
    const auto it = groups.find(group);
    if (it == groups.end()) return {};
    return {true, it->second.snapshot_index, it->second.last()};
}

Result<void> check_change(LogEnds& ends, const GroupChange& change) {
    LogEnds now = ends;
    if (change.remove) now = {};
    if (change.create) now = {true, LogIndex{}, LogIndex{}};
    const bool touches =
        change.truncate_from || change.snapshot_index || !change.entries.empty() || change.has_hard_state;
    if (!now.known && touches) {
        return fail(ErrorCode::invalid_argument, "a change for a group that was never created");
    }
    if (change.truncate_from) {
        if (change.truncate_from <= now.snapshot) {
            return fail(ErrorCode::invalid_argument, "truncation below the snapshot");
        }
        now.last = std::min(now.last, change.truncate_from.prev());
    }
    if (change.snapshot_index > now.snapshot) {
        const bool keeps = change.keep_suffix && now.last > change.snapshot_index;
        if (!keeps) now.last = change.snapshot_index;
        now.snapshot = change.snapshot_index;
    }
    if (!change.entries.empty()) {
        LogIndex next = change.entries.front().index;
        if (next <= now.snapshot || next > now.last.next()) {
            return fail(ErrorCode::invalid_argument, "entries do not follow the log's end");
        }
        for (const WalEntry& entry : change.entries) {
            if (entry.index != next || !entry.term || entry.group != change.group ||
                entry.payload.size() > limits::entry_bytes_max) {
                return fail(ErrorCode::invalid_argument, "entries of a change are not consecutive");
            }
            next = next.next();
        }
        now.last = std::max(now.last, next.prev());
    }
    ends = now;
    return {};
}

}  // namespace quern::storage
