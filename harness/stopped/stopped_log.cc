#include "harness/stopped/stopped_log.h"

#include <algorithm>
#include <cstring>
#include <optional>

#include <fmt/format.h>

#include "harness/invariants/wal_replay.h"
#include "system/base/checksum.h"

namespace quern::harness {

namespace {

using Group = StoppedLog::Group;

// Returns the head of the batch at an offset of the segment; nothing if no batch begins there.
std::optional<storage::DecodedHead> read_head(StoppedSegment& segment, uint64_t offset) {
    const Buffer first = segment.read(offset, storage::head_fixed_bytes);
    if (first.size() < storage::head_fixed_bytes || first.data()[0] == 0) return {};
    // A head's length stands at a fixed place (docs/formats/wal.md).
    uint32_t head_bytes = 0;
    std::memcpy(&head_bytes, first.data() + 56, sizeof head_bytes);
    if (head_bytes < first.size() || head_bytes > storage::head_bytes_max) return {};
    auto decoded = storage::decode_head(segment.read(offset, head_bytes).span());
    if (!decoded || decoded->head.segment != segment.number || decoded->head.offset_bytes != offset ||
        decoded->head.batch_bytes == 0) {
        return {};
    }
    return decoded;
}

bool whole(const storage::Head& head, ByteSpan batch) {
    return std::all_of(head.records.begin(), head.records.end(), [batch](const storage::Record& r) {
        const auto* entry = r.as<storage::EntryRecord>();
        if (entry == nullptr) return true;
        if (entry->offset_bytes > batch.size() || entry->size_bytes > batch.size() - entry->offset_bytes) return false;
        return crc32c(batch.subspan(entry->offset_bytes, entry->size_bytes)) == entry->payload_crc;
    });
}

void forget(Group& group, LogIndex base, Term base_term) {
    group.entries.clear();
    group.base = base;
    group.base_term = base_term;
}

// Adds an entry. If it was written again it is the same one; a different entry of its index cuts the old log.
void add_entry(Group& group, raft::Entry entry) {
    if (entry.index <= group.snapshot && entry.index <= group.base) return;
    const raft::Entry* there = group.find(entry.index);
    if (there != nullptr && there->term == entry.term) {
        group.entries[entry.index.value - group.base.value - 1] = std::move(entry);
        return;
    }
    group.cut(entry.index);
    if (entry.index > group.last().next()) forget(group, entry.index.prev(), Term{});
    group.entries.push_back(std::move(entry));
}

}  // namespace

void StoppedLog::Group::cut(LogIndex from) {
    if (from > last()) return;
    if (from > base) return entries.resize(from.value - base.value - 1);
    forget(*this, from.prev(), Term{});
}

// Sets the group's snapshot. Entries that it covers stay if they are those that led to it.
void StoppedLog::Group::set_snapshot(const storage::SnapshotRecord& r) {
    if (r.index <= snapshot) return;
    const bool led_to_it = term_at(r.index) == r.term && !r.distrust_suffix;
    snapshot = r.index;
    snapshot_term = r.term;
    if (r.index < base) return;
    if (!led_to_it) return forget(*this, r.index, r.term);
    if (!r.keep_suffix) cut(r.index.next());
}

void StoppedLog::Group::end_at(LogIndex index, Term term) {
    if (term_at(index) != term) forget(*this, index, term);
}

const raft::Entry* Group::find(LogIndex index) const {
    if (index <= base || index > last()) return nullptr;
    return &entries[index.value - base.value - 1];
}

Term Group::term_at(LogIndex index) const {
    if (index == base) return base_term;
    const raft::Entry* entry = find(index);
    if (entry != nullptr) return entry->term;
    return index == snapshot ? snapshot_term : Term{};
}

bool Group::holds(LogIndex index, Term term) const {
    if (index <= snapshot) return true;
    return term && index <= last() && term_at(index) == term;
}

const Group* StoppedLog::find(GroupId group) const {
    const auto found = groups_.find(group);
    return found == groups_.end() ? nullptr : &found->second;
}

StoppedLog StoppedLog::read(std::vector<StoppedSegment>& segments) {
    StoppedLog log;
    // A segment's first batch shows what recovery dropped: all earlier batches with its sequence or a higher one.
    std::vector<uint64_t> settled_before(segments.size(), UINT64_MAX);
    uint64_t least = UINT64_MAX;
    for (size_t i = segments.size(); i > 0; --i) {
        settled_before[i - 1] = least;
        if (const auto first = read_head(segments[i - 1], 0)) least = std::min(least, first->head.sequence);
    }
    for (size_t i = 0; i < segments.size(); ++i) log.read_segment(segments[i], settled_before[i]);
    return log;
}

void StoppedLog::read_segment(StoppedSegment& segment, uint64_t settled_before) {
    uint64_t offset = 0;
    const auto counts = [&](const std::optional<storage::DecodedHead>& decoded) {
        return decoded && decoded->head.sequence > sequence_ && decoded->head.sequence < settled_before;
    };
    for (auto decoded = read_head(segment, offset); counts(decoded); decoded = read_head(segment, offset)) {
        const storage::Head& head = decoded->head;
        const Buffer batch = segment.read(offset, storage::payload_end(head));
        if (!whole(head, batch.span())) break;
        check_follows(head);
        sequence_ = head.sequence;
        replay_batch(groups_, head, [&batch](Group& group, const storage::EntryRecord& entry) {
            add_entry(group, {entry.index, entry.term, static_cast<raft::EntryKind>(entry.entry_kind),
                              batch.slice(entry.offset_bytes, entry.size_bytes)});
        });
        offset += head.batch_bytes;
    }
    // The batch at `offset` was not finished, or recovery dropped it. Then no batch may follow in this segment.
    while (!segment.read(offset += storage::block_bytes, 1).empty()) {
        const auto behind = read_head(segment, offset);
        if (counts(behind)) return check_follows(behind->head);
    }
}

void StoppedLog::check_follows(const storage::Head& head) {
    if (sequence_ == 0 || head.sequence == sequence_ + 1) return;
    gaps_.push_back(fmt::format("batch {} of its log, at {} of segment {}, follows batch {}", head.sequence,
                                head.offset_bytes, head.segment, sequence_));
}

}  // namespace quern::harness
