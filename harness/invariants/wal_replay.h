// Replays the records of a WAL batch (docs/formats/wal.md), independently of the product's recovery.
#pragma once

#include <map>

#include "system/storage/wal/wal_format.h"

namespace quern::harness {

// A Group has `hard_state`, cut(), set_snapshot() and end_at(). It keeps as much of each entry as `add_entry` gives it.
template <typename Group, typename AddEntry>
void replay_batch(std::map<GroupId, Group>& groups, const storage::Head& head, AddEntry add_entry) {
    // A segment's first batch names all groups, and states where their logs end.
    std::map<GroupId, Group> earlier;
    if (head.offset_bytes == 0) earlier.swap(groups);
    for (const storage::Record& r : head.records) {
        const auto* point = r.as<storage::CheckpointRecord>();
        if (point == nullptr || head.offset_bytes != 0) continue;
        Group& group = groups[r.group] = std::move(earlier[r.group]);
        group.hard_state = {point->current_term, point->voted_for};
        group.set_snapshot({.index = point->snapshot_index, .term = point->snapshot_term, .keep_suffix = true});
        group.cut(point->last_index.next());
        group.end_at(point->last_index, point->last_term);
    }
    for (const storage::Record& r : head.records) {
        if (r.is<storage::CreateRecord>()) groups[r.group] = Group{};
        if (r.is<storage::RemoveRecord>()) groups.erase(r.group);
        if (const auto* truncate = r.as<storage::TruncateRecord>()) groups[r.group].cut(truncate->index);
        if (const auto* state = r.as<storage::HardStateRecord>())
            groups[r.group].hard_state = {state->current_term, state->voted_for};
        if (const auto* snapshot = r.as<storage::SnapshotRecord>()) groups[r.group].set_snapshot(*snapshot);
        if (const auto* entry = r.as<storage::EntryRecord>()) add_entry(groups[r.group], *entry);
    }
}

}  // namespace quern::harness
