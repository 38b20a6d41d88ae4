#include "harness/invariants/durable_log.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstring>
#include <optional>

#include <fmt/format.h>

#include "harness/invariants/wal_replay.h"
#include "system/base/checksum.h"

namespace quern::harness {

namespace {

constexpr std::string_view wal_folder = "wal/";

std::string segment_path(uint64_t number) { return fmt::format("wal/{:010}.seg", number); }

// Returns the number of the segment file; 0 if it is none.
uint64_t segment_number(const std::string& path) {
    constexpr std::string_view ending = ".seg";
    if (!path.starts_with(wal_folder) || !path.ends_with(ending)) return 0;
    uint64_t number = 0;
    std::from_chars(path.data() + wal_folder.size(), path.data() + path.size() - ending.size(), number);
    return number;
}

// Adds an entry. If it was written again after damage it is the same one; another entry of its index cuts the old
// log.
void apply_entry(DurableLog::Group& group, LogIndex index, Term term) {
    const bool may_be_there = !group.base_term || (index < group.base && term <= group.base_term);
    if (index <= group.base && may_be_there) return;
    if (index <= group.last() && group.term_at(index) == term) return;
    group.cut(index);
    if (index == group.last().next()) group.terms.push_back(term);
}

}  // namespace

void DurableLog::Group::cut(LogIndex from) {
    if (from > last()) return;
    if (from > base) {
        terms.resize(from.value - base.value - 1);
        return;
    }
    // The cut lies in the part whose terms are not known.
    terms.clear();
    base = std::max(from.prev(), snapshot);
    base_term = Term{};
}

void DurableLog::Group::set_snapshot(const storage::SnapshotRecord& r) {
    if (r.index <= snapshot) return;
    snapshot = r.index;
    if (r.index <= base && r.keep_suffix) return;
    if (r.keep_suffix && r.index <= last()) {
        const auto covered = static_cast<std::ptrdiff_t>(r.index.value - base.value);
        terms.erase(terms.begin(), terms.begin() + covered);
    } else {
        terms.clear();
    }
    base = r.index;
    base_term = r.term;
}

void DurableLog::Group::end_at(LogIndex index, Term term) {
    if (last() >= index) return;
    terms.clear();
    base = index;
    base_term = term;
}

Term DurableLog::Group::term_at(LogIndex index) const {
    if (index == base) return base_term;
    return index > base && index <= last() ? terms[index.value - base.value - 1] : Term{};
}

const DurableLog::Group* DurableLog::find(GroupId group) const {
    const auto found = groups_.find(group);
    return found == groups_.end() ? nullptr : &found->second;
}

std::string DurableLog::place() const {
    return fmt::format("read to segment {} offset {} of {}, batch {}", segment_, offset_,
                       inode_ ? inode_->size_durable() : 0, sequence_);
}

void DurableLog::start_over() {
    groups_.clear();
    snapshot_files_.clear();
    segment_ = offset_ = sequence_ = owner_ = 0;
    inode_ = nullptr;
    later_than_ = UINT64_MAX;
    life_ = machine_.life();
    std::vector<uint64_t> numbers;
    for (const std::string& path : machine_.disk().platter().paths_durable()) {
        if (const uint64_t number = segment_number(path)) numbers.push_back(number);
    }
    std::sort(numbers.begin(), numbers.end());
    note_settled(numbers);
    // Spare segments hold no batch. Reading goes on in the last segment that has one.
    uint64_t last_used = 0;
    sim::InodeRef last_inode;
    uint64_t last_end = 0;
    for (const uint64_t number : numbers) {
        segment_ = number;
        inode_ = machine_.disk().platter().find_durable(segment_path(number));
        offset_ = 0;
        read_segment();
        if (offset_ == 0) continue;
        last_used = segment_;
        last_inode = inode_;
        last_end = offset_;
    }
    segment_ = last_used;
    inode_ = last_inode;
    offset_ = last_end;
    settled_ = {};
}

// Finds the batches that recovery dropped because they could not be read or were never acknowledged. The first batch
// of a segment shows this: batches before it with its sequence or a higher one were dropped (docs/formats/wal.md).
void DurableLog::note_settled(const std::vector<uint64_t>& numbers) {
    settled_.clear();
    for (const uint64_t number : numbers) {
        segment_ = number;
        inode_ = machine_.disk().platter().find_durable(segment_path(number));
        offset_ = 0;
        if (const auto first = read_head()) settled_[number] = first->head.sequence;
    }
}

bool DurableLog::was_dropped(uint64_t sequence) const {
    return std::any_of(settled_.upper_bound(segment_), settled_.end(),
                       [sequence](const auto& later) { return sequence >= later.second; });
}

bool DurableLog::has_snapshot_file(GroupId group, LogIndex index) {
    const sim::Platter& platter = machine_.disk().platter();
    SnapshotFile& file = snapshot_files_[group];
    if (file.index != index || file.names_version != platter.durable_version()) {
        const std::string path = fmt::format("snapshots/g{:06}-{:016x}.snap", group.value, index.value);
        file = {index, platter.durable_version(), platter.find_durable(path)};
    }
    return file.inode && !file.inode->dirty();
}

// True if another file has the present segment's name. Recovery uses the number of a lost segment again.
bool DurableLog::was_replaced() const {
    const sim::Platter& platter = machine_.disk().platter();
    if (later_version_ == platter.durable_version()) return false;
    const sim::InodeRef named = platter.find_durable(segment_path(segment_));
    return named && named != inode_;
}

void DurableLog::look() {
    if (life_ != machine_.life() || !inode_ || was_replaced()) return start_over();
    for (;;) {
        read_segment();
        const std::vector<Later>& later = later_segments();
        if (later.empty()) return;
        const Later next = later.front();
        if (next.inode->durable_used() > 0 && go_on_in(next)) continue;
        // A later segment begins with a sequence that was read already. Then recovery dropped the batches that had it
        // before, or skipped what was never durable.
        if (std::any_of(later.begin(), later.end(), [this](const Later& l) { return begins(l); })) start_over();
        return;
    }
}

bool DurableLog::go_on_in(const Later& next) {
    const uint64_t at = std::exchange(offset_, 0);
    const uint64_t number = std::exchange(segment_, next.number);
    const sim::InodeRef current = std::exchange(inode_, next.inode);
    if (read_batch()) return true;
    inode_ = current;
    segment_ = number;
    offset_ = at;
    return false;
}

// True if the segment begins with a head that can be read, and was not tried before.
bool DurableLog::begins(const Later& later) {
    if (later.inode->durable_used() == 0 || later.number == given_up_) return false;
    const uint64_t at = std::exchange(offset_, 0);
    const uint64_t number = std::exchange(segment_, later.number);
    const sim::InodeRef current = std::exchange(inode_, later.inode);
    const bool begun = read_head().has_value();
    inode_ = current;
    segment_ = number;
    offset_ = at;
    if (begun) given_up_ = later.number;  // once is enough: what does not follow then never will
    return begun;
}

// Returns the segments with higher numbers than the present one. Numbers may be missing where no spare could be made.
// The list is kept, since it is asked for after every message that leaves and seldom changes.
const std::vector<DurableLog::Later>& DurableLog::later_segments() {
    const sim::Platter& platter = machine_.disk().platter();
    if (later_than_ == segment_ && later_version_ == platter.durable_version()) return later_;
    later_than_ = segment_;
    later_version_ = platter.durable_version();
    later_.clear();
    std::string path = platter.path_durable_after(segment_path(segment_));
    for (; path.starts_with(wal_folder); path = platter.path_durable_after(path)) {
        if (const uint64_t number = segment_number(path)) later_.push_back({number, platter.find_durable(path)});
    }
    return later_;
}

void DurableLog::read_segment() {
    while (read_batch()) {}
}

ByteSpan DurableLog::read(uint64_t offset, size_t size) {
    if (bytes_.size() < size) bytes_.resize(size);
    const std::span<uint8_t> into(bytes_.data(), size);
    return inode_->read_durable(offset, into, true) ? ByteSpan(into) : ByteSpan();
}

std::optional<storage::DecodedHead> DurableLog::read_head() {
    const uint64_t size = inode_->size_durable();
    if (offset_ + storage::block_bytes > size) return {};
    // Mostly there is nothing new, which the first bytes show.
    std::array<uint8_t, storage::head_fixed_bytes> first{};
    if (!inode_->read_durable(offset_, first, true) || first[0] == 0) return {};
    // A head's length stands at a fixed place (docs/formats/wal.md).
    uint32_t head_bytes = 0;
    std::memcpy(&head_bytes, first.data() + 56, sizeof head_bytes);
    if (head_bytes < first.size() || head_bytes > size - offset_) return {};
    std::optional<storage::DecodedHead> decoded = storage::decode_head(read(offset_, head_bytes));
    if (!decoded || decoded->head.segment != segment_ || decoded->head.offset_bytes != offset_ ||
        decoded->head.batch_bytes == 0 || decoded->head.batch_bytes > size - offset_) {
        return {};
    }
    return decoded;
}

bool DurableLog::read_batch() {
    const std::optional<storage::DecodedHead> decoded = read_head();
    if (!decoded) return false;
    const storage::Head& head = decoded->head;
    if (head.sequence <= sequence_ || was_dropped(head.sequence)) return false;
    for (const storage::Record& r : head.records) {
        const auto* entry = r.as<storage::EntryRecord>();
        if (entry == nullptr || entry->size_bytes == 0) continue;
        const ByteSpan payload = read(offset_ + entry->offset_bytes, entry->size_bytes);
        if (payload.empty() || crc32c(payload) != entry->payload_crc) return false;
    }
    sequence_ = head.sequence;
    owner_ = head.tag;
    replay_batch(groups_, head, [](Group& group, const storage::EntryRecord& entry) {
        if (entry.index > group.snapshot) apply_entry(group, entry.index, entry.term);
    });
    offset_ += head.batch_bytes;
    return true;
}

}  // namespace quern::harness
