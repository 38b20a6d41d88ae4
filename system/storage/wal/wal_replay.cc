// Tells a torn write from damage. In both logs below the payload of batch 8 does not match its checksum:
//
//     torn      | batch 7 | head 8, payl0000 | 00000000 |
//     damaged   | batch 7 | head 8, payl#ad  | batch 9  |
//
//  1. In the first, sectors of the batch are still blank and nothing lies behind it. The power went during the write, so
//     nothing in it was acknowledged. The batch is dropped.
//  2. In the second, batch 9 shows that the write of 8 had completed, so its entries may have been acknowledged. They
//     count as faulty, and are fetched from peers.
//  3. A last batch without blank sectors was written whole. It is damaged, too.
#include "system/storage/wal/wal_replay.h"

#include <algorithm>

#include "system/base/planted/planted_bug.h"
#include "system/storage/wal/segment_set.h"

namespace quern::storage {

namespace {

// More batches than this cannot lie in one segment.
constexpr uint64_t segment_batches_max = segment_bytes_max / block_bytes;
// No more segments than this can be lost between two that are held.
constexpr uint64_t segments_max = 16;

std::string batch_name(uint64_t sequence) { return "batch " + std::to_string(sequence); }

}  // namespace

WalReplay::WalReplay(const Uuid& node_uuid, PayloadCache& cache, const WalEnd& durable)
    : node_uuid_(node_uuid), cache_(cache), durable_(PLANTED(watermark_ignored) ? WalEnd{} : durable) {}

Result<void> WalReplay::add(ParsedSegment segment) {
    file_bytes_[segment.number] = segment.bytes.size();
    if (segment.foreign && segment.batches.empty()) {
        return fail(ErrorCode::data_foreign, "a WAL segment belongs to another node");
    }
    if (segment.batches.empty()) {
        illegible_ = illegible_ || segment.more_follows;
        // Nothing, or nothing legible: its batches may be known from copies that come later.
        if (segment.more_follows) held_.push_back(std::move(segment));
        return {};
    }
    const Next next{segment.batches.front().head.sequence, segment.batches.front().head.previous_hash};
    held_.push_back(std::move(segment));
    // Before the log's first batch there is nothing to settle.
    const bool first = held_.size() == 1 && next_sequence_ == 0;
    if (first) return {};
    if (auto settled = settle(next); !settled) return settled;
    held_.erase(held_.begin(), held_.end() - 1);
    return {};
}

Result<void> WalReplay::finish() {
    if (auto settled = settle(Next{}); !settled) return settled;
    for (const ParsedSegment& s : held_) {
        if (!s.written_behind) continue;
        return fail(ErrorCode::corrupt, "the last WAL batches are damaged, or cannot be read");
    }
    held_.clear();
    // A peer's snapshot, or batches that are lost, may have replaced entries. The cache keeps only what the log vouches
    // for.
    for (const auto& [group, log] : groups_) {
        cache_.cut(group, log.faulty_from() ? log.faulty_from() : log.last().next());
        cache_.forget_through(group, log.snapshot_index);
    }
    if (illegible_ && next_sequence_ == 0) {
        return fail(ErrorCode::corrupt, "no WAL segment has a readable batch");
    }
    if (loss_.segment != 0) {
        return fail(ErrorCode::corrupt,
                    "WAL batches near the end are lost and no copy names them: votes and "
                    "acknowledged entries may be gone");
    }
    return check_end();
}

Result<void> WalReplay::check_end() const {
    if (last_segment_ != 0 && last_segment_bytes_found_ < last_segment_bytes_recorded_) {
        return fail(Error(ErrorCode::corrupt, "the last WAL segment was cut short",
                          static_cast<int64_t>(last_segment_bytes_recorded_),
                          static_cast<int64_t>(last_segment_bytes_found_)));
    }
    if (next_sequence() <= durable_.sequence) {
        const auto file = file_bytes_.find(durable_.segment);
        const char* how = file == file_bytes_.end() ? "is missing" : "is truncated, damaged or an older copy";
        return fail(ErrorCode::corrupt, "the write-ahead log has lost its end, with votes and acknowledged entries: " +
                                            segment_path(durable_.segment) + " " + how);
    }
    const auto spare = file_bytes_.upper_bound(last_segment_);
    if (durable_.is_doubtful && last_segment_ != 0 && spare != file_bytes_.end() && spare->first != last_segment_ + 1) {
        return fail(ErrorCode::corrupt, "the write-ahead log may have lost its end: the watermark is damaged, and " +
                                            segment_path(last_segment_ + 1) + " is missing");
    }
    for (const auto& [number, bytes] : file_bytes_) {
        if (number <= last_segment_ || bytes >= spare_bytes_) continue;
        // Spares get their names at full size.
        return fail(Error(ErrorCode::corrupt, "a WAL segment was cut short", static_cast<int64_t>(spare_bytes_),
                          static_cast<int64_t>(bytes)));
    }
    return {};
}

uint64_t WalReplay::first_sequence() const {
    if (next_sequence_ != 0) return next_sequence_;
    uint64_t first = 0;
    for (const ParsedSegment& s : held_) {
        for (const ParsedBatch& b : s.batches) {
            if (first == 0 || b.head.sequence < first) first = b.head.sequence;
        }
    }
    // The log's first batches may be known from copies alone; older copies name removed segments.
    for (const ParsedSegment& s : held_) {
        for (const DecodedHead& c : s.copies) {
            if (c.head.segment >= held_.front().number) first = std::min(first, c.head.sequence);
        }
    }
    return first;
}

const DecodedHead* WalReplay::find_copy(uint64_t sequence, std::optional<uint64_t> hash) const {
    if (PLANTED(head_copies_ignored)) return nullptr;
    for (const ParsedSegment& s : held_) {
        for (const DecodedHead& c : s.copies) {
            if (c.head.sequence == sequence && (!hash || c.hash == *hash)) return &c;
        }
    }
    return nullptr;
}

ByteSpan WalReplay::bytes_of(uint64_t segment) const {
    for (const ParsedSegment& s : held_) {
        if (s.number == segment) return s.bytes.span();
    }
    return {};
}

void WalReplay::place_found(Slots& slots, uint64_t first) const {
    for (const ParsedSegment& s : held_) {
        for (const ParsedBatch& b : s.batches) {
            // A batch numbered like one of a later segment was a torn tail of an earlier run.
            if (b.head.sequence >= first && b.head.sequence - first < slots.size()) {
                slots[b.head.sequence - first] = b;
            }
        }
    }
}

// Replaces stale, misdirected and illegible batches by what copies of their heads say. Each batch names its predecessor
// by hash, and the copy with that hash is the right one.
void WalReplay::repair_from_copies(Slots& slots, uint64_t first, const Next& next) {
    std::optional<uint64_t> wanted;
    if (next.sequence != 0) wanted = next.previous_hash;
    for (size_t i = slots.size(); i-- > 0;) {
        auto& slot = slots[i];
        if (!slot || (wanted && slot->hash != *wanted)) {
            const DecodedHead* copy = find_copy(first + i, wanted);
            note(batch_name(first + i) + (slot ? " is stale" : " is unreadable") +
                 (copy != nullptr ? "; its head is known from a copy" : "; no copy names it"));
            slot.reset();
            if (copy != nullptr) slot = check_payloads(*copy, bytes_of(copy->head.segment));
        }
        wanted.reset();
        if (slot) wanted = slot->head.previous_hash;
    }
}

bool WalReplay::something_behind(uint64_t segment) const {
    for (const ParsedSegment& s : held_) {
        if (s.number >= segment && s.more_follows) return true;
    }
    return false;
}

void WalReplay::drop_torn_tail(Slots& slots) {
    if (slots.empty() || !slots.back() || slots.back()->whole()) return;
    const uint64_t segment = slots.back()->head.segment;
    // It is damage if the batch had completed, or if all of it was written.
    const bool completed = something_behind(segment) || slots.back()->head.sequence <= durable_.sequence;
    const bool torn = !completed && slots.back()->could_be_torn;
    if (!torn && !PLANTED(damage_taken_for_torn_tail)) return;
    // If it begins a segment, that had its full size before: a shorter one was cut, perhaps with acknowledged batches.
    for (const Record& r : slots.back()->head.records) {
        const auto* start = r.as<SegmentRecord>();
        if (start == nullptr) continue;
        last_segment_bytes_recorded_ = start->segment_bytes;
        last_segment_bytes_found_ = bytes_of(segment).size();
    }
    note(batch_name(slots.back()->head.sequence) + " is a torn tail and was dropped");
    last_segment_ = segment;
    last_used_bytes_ = slots.back()->head.offset_bytes;
    torn_tail_dropped_ = true;
    slots.pop_back();
}

void WalReplay::keep_unproven(const Slots& slots) {
    if (slots.empty() || !slots.back() || torn_tail_dropped_) return;
    const Head& head = slots.back()->head;
    ends_damaged_ = !slots.back()->whole();
    if (ends_damaged_) return;
    for (const Record& r : head.records) {
        // The new segment has a checkpoint of its own.
        if (r.is<SegmentRecord>() || r.is<CheckpointRecord>()) continue;
        unproven_.records.push_back(r);
        if (const auto* entry = r.as<EntryRecord>()) unproven_.payloads.push_back(payload_of(head, *entry));
    }
}

// Returns how many batches fit at most into the segments from the first held to the last. Those that are missing or cut
// short count as being as long as the longest that is known.
uint64_t WalReplay::batches_max() const {
    if (held_.empty()) return 0;
    uint64_t bytes = std::max(last_segment_bytes_recorded_, spare_bytes_);
    for (const ParsedSegment& s : held_) bytes = std::max<uint64_t>(bytes, s.bytes.size());
    const uint64_t segments = held_.back().number - held_.front().number + 1;
    return std::min(segments, segments_max) * std::min(bytes / block_bytes + 1, segment_batches_max);
}

Result<void> WalReplay::settle(const Next& next) {
    const uint64_t first = first_sequence();
    uint64_t end = next.sequence;
    if (end == 0) {
        end = first;
        for (const ParsedSegment& s : held_) {
            if (!s.batches.empty()) end = std::max(end, s.batches.back().head.sequence + 1);
        }
    }
    if (end < first || end - first > batches_max()) {
        return fail(ErrorCode::corrupt, "WAL segments are out of sequence");
    }
    Slots slots(end - first);
    place_found(slots, first);
    repair_from_copies(slots, first, next);
    if (next.sequence == 0) {
        drop_torn_tail(slots);
        keep_unproven(slots);
    }
    for (const auto& slot : slots) {
        if (slot) {
            if (auto done = apply(*slot); !done) return done;
        } else {
            loss_ = {std::max<uint64_t>(last_segment_, 1), last_used_bytes_};
        }
    }
    // Every batch but the log's first follows one that had completed, in its segment or in the one before.
    if (torn_tail_dropped_ && recent_.empty() && first > 1) loss_ = {last_segment_, 0};
    if (first != 0) next_sequence_ = first + slots.size();
    return {};
}

Result<void> WalReplay::apply_segment_start(const ParsedBatch& batch) {
    const SegmentRecord* record = nullptr;
    for (const Record& r : batch.head.records) {
        if (r.is<SegmentRecord>()) record = r.as<SegmentRecord>();
    }
    if (record == nullptr) return fail(ErrorCode::corrupt, "a WAL segment has no segment record");
    if (record->node_uuid != node_uuid_) {
        return fail(ErrorCode::data_foreign, "a WAL segment belongs to another node");
    }
    last_segment_bytes_recorded_ = record->segment_bytes;
    spare_bytes_ = record->spare_bytes;
    auto done = apply_checkpoint(groups_, batch.head.records, loss_);
    loss_ = {};
    return done;
}

Buffer WalReplay::payload_of(const Head& head, const EntryRecord& entry) const {
    return Buffer::copy_of(bytes_of(head.segment).subspan(head.offset_bytes + entry.offset_bytes, entry.size_bytes));
}

std::vector<Buffer> WalReplay::recent_heads() const {
    std::vector<Buffer> heads;
    uint64_t bytes = 0;
    for (const Head& head : recent_) {
        heads.push_back(encode_head(head));
        bytes += head.batch_bytes;
    }
    QUERN_ASSERT(bytes == recent_bytes_);
    return heads;
}

Result<void> WalReplay::apply(const ParsedBatch& batch) {
    const Head& head = batch.head;
    if (head.offset_bytes == 0) {
        if (auto done = apply_segment_start(batch); !done) return done;
    } else if (recent_.empty()) {
        loss_ = {head.segment, 0};  // the log's first segment lost its start
    }
    for (size_t i = 0; i < head.records.size(); ++i) {
        const Record& r = head.records[i];
        const bool damaged = batch.damaged[i];
        auto done = apply_record(groups_, r, head.segment, head.offset_bytes, damaged);
        if (!done) return done;
        if (const auto* truncate = r.as<TruncateRecord>()) cache_.cut(r.group, truncate->index);
        if (r.is<RemoveRecord>() || r.is<CreateRecord>()) cache_.forget(r.group);
        if (const auto* entry = r.as<EntryRecord>()) {
            if (damaged) {
                cache_.put_absent(r.group, entry->index);
                note(batch_name(head.sequence) + ": entry " + std::to_string(entry->index.value) + " of group " +
                     std::to_string(r.group.value) + " is damaged");
            } else {
                cache_.put(r.group, entry->index, payload_of(head, *entry));
            }
        }
    }
    cache_.trim();
    recent_.push_back(head);
    recent_bytes_ += head.batch_bytes;
    while (recent_bytes_ - recent_.front().batch_bytes > 2 * ledger_window_bytes) {
        recent_bytes_ -= recent_.front().batch_bytes;
        recent_.pop_front();
    }
    last_segment_ = head.segment;
    last_used_bytes_ = head.offset_bytes + head.batch_bytes;
    last_hash_ = batch.hash;
    last_segment_bytes_found_ = bytes_of(head.segment).size();
    return {};
}

}  // namespace quern::storage
