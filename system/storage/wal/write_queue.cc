#include "system/storage/wal/write_queue.h"

#include <algorithm>

#include "system/storage/wal/wal_groups.h"

namespace quern::storage {

namespace {

bool ends_a_log(const Record& r) { return r.is<CreateRecord>() || r.is<RemoveRecord>(); }

}  // namespace

bool WriteQueue::Write::has_any_of(const std::set<GroupId>& some) const {
    return std::any_of(groups.begin(), groups.end(), [&some](GroupId group) { return some.contains(group); });
}

bool WriteQueue::any_heavy() const {
    return std::any_of(writes_.begin(), writes_.end(), [](const Write& write) { return write.heavy; });
}

Result<void> WriteQueue::add(const std::vector<GroupChange>& changes, Durable& durable) {
    std::map<GroupId, LogEnds> ends;
    Write write;
    for (const GroupChange& change : changes) {
        auto [at, fresh] = ends.try_emplace(change.group);
        if (fresh) {
            const auto pending = ends_.find(change.group);
            at->second = pending != ends_.end() ? pending->second : log_ends(groups_, change.group);
        }
        // After damage Raft's log is shorter than this one, so it overwrites entries without a truncation.
        if (!change.entries.empty() && change.entries.front().index <= at->second.last) ++write.cuts;
        Result<void> checked = check_change(at->second, change);
        if (!checked) return checked;
        append_change(write.content, change);
        write.has_entries = write.has_entries || !change.entries.empty();
        write.groups.push_back(change.group);
    }
    for (const auto& [group, end] : ends) ends_[group] = end;
    for (const Buffer& p : write.content.payloads) write.payload_bytes += p.size();
    write.heavy = write.payload_bytes > tuning_.light_write_bytes_max;
    for (const Record& r : write.content.records) write.cuts += r.is<TruncateRecord>() || ends_a_log(r) ? 1 : 0;
    cuts_ += write.cuts;
    write.durable = std::move(durable);
    writes_.push_back(std::move(write));
    return {};
}

WriteQueue::Entry WriteQueue::entry(GroupId group, LogIndex index) const {
    for (auto write = writes_.rbegin(); write != writes_.rend(); ++write) {
        const std::vector<Record>& records = write->content.records;
        const std::vector<Buffer>& payloads = write->content.payloads;
        size_t payload = payloads.size();
        for (auto record = records.rbegin(); record != records.rend(); ++record) {
            const auto* entry = record->as<EntryRecord>();
            if (entry) --payload;
            if (record->group != group) continue;
            if (entry && entry->index == index) return {true, &payloads[payload], entry->term};
            const auto* truncate = record->as<TruncateRecord>();
            if ((truncate && truncate->index <= index) || ends_a_log(*record)) return {true, nullptr};
        }
    }
    return {};
}

void WriteQueue::all_durable() {
    QUERN_ASSERT(writes_.empty());
    ends_.clear();
}

WriteQueue::Choice WriteQueue::choose(uint64_t fixed_bytes, uint64_t bytes_max, const Eligible& next) const {
    Choice choice;
    uint64_t payloads = 0;
    uint64_t bytes = fixed_bytes;
    if (bytes > bytes_max) return choice;
    choice.bytes = bytes;
    for (const Write& write : writes_) {
        if (choice.count == next.most) break;
        for (const Record& r : write.content.records) bytes += record_bytes(r.kind());
        bytes += write.payload_bytes + write.content.payloads.size() * payload_align_bytes;
        payloads += write.payload_bytes;
        if (bytes > bytes_max || (choice.count >= next.least && payloads > tuning_.wal_batch_bytes_target)) break;
        choice.bytes = bytes;
        ++choice.count;
    }
    return choice;
}

WriteQueue::Taken WriteQueue::take(size_t count) {
    Taken taken;
    bool takes_heavy = false;
    for (size_t i = 0; i < count; ++i) {
        Write& write = writes_.front();
        takes_heavy = takes_heavy || write.heavy;
        ChangeRecords& all = taken.content;
        all.records.insert(all.records.end(), write.content.records.begin(), write.content.records.end());
        std::move(write.content.payloads.begin(), write.content.payloads.end(), std::back_inserter(all.payloads));
        taken.durable.push_back(std::move(write.durable));
        cuts_ -= write.cuts;
        writes_.pop_front();
    }
    heavy_waited_ = !takes_heavy && any_heavy();
    return taken;
}

size_t WriteQueue::move_forward(const MayPass& may_pass) {
    std::set<GroupId> passed;
    std::deque<Write> first;
    std::deque<Write> rest;
    for (Write& write : writes_) {
        if (may_pass(write, passed)) {
            first.push_back(std::move(write));
            continue;
        }
        passed.insert(write.groups.begin(), write.groups.end());
        rest.push_back(std::move(write));
    }
    const size_t count = first.size();
    writes_ = std::move(first);
    std::move(rest.begin(), rest.end(), std::back_inserter(writes_));
    return count;
}

WriteQueue::Eligible WriteQueue::let_light_pass() {
    if (!any_heavy()) return all();
    uint64_t room = tuning_.wal_batch_bytes_target;
    const size_t light = move_forward([&room](const Write& write, const std::set<GroupId>& passed) {
        const bool passes = !write.heavy && write.payload_bytes <= room && !write.has_any_of(passed);
        if (passes) room -= write.payload_bytes;
        return passes;
    });
    if (light == 0) return all();
    if (!heavy_waited_) return {1, light};
    // Before the heavy one there may be more light ones than a batch takes.
    return {writes_[light].heavy ? light + 1 : 1, writes_.size()};
}

WriteQueue::Eligible WriteQueue::let_urgent_pass() {
    const size_t urgent =
        move_forward([this](const Write& write, const std::set<GroupId>& passed) { return is_urgent(write, passed); });
    return {1, urgent};
}

bool WriteQueue::is_urgent(const Write& write, const std::set<GroupId>& passed) const {
    if (write.has_entries) return false;
    if (!write.has_any_of(passed)) return true;
    // A snapshot of what is on the disk already; what waits lies above it.
    const std::vector<Record>& records = write.content.records;
    return records.size() == write.groups.size() &&
           std::all_of(records.begin(), records.end(), [this](const Record& r) {
               const auto* snapshot = r.as<SnapshotRecord>();
               return snapshot != nullptr && snapshot->keep_suffix && groups_.contains(r.group) &&
                      !replaces_log(groups_, r);
           });
}

}  // namespace quern::storage
