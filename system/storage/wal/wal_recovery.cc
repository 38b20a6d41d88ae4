#include "system/storage/wal/wal_recovery.h"

#include <algorithm>

#include "system/base/planted/planted_bug.h"
#include "system/storage/bytes.h"
#include "system/storage/damage.h"
#include "system/storage/file_remove.h"

namespace quern::storage {

WalRecovery::WalRecovery(Env& env, const Options& options, const PickedSuperblock& picked, PayloadCache& cache,
                         Callback<void(Result<RecoveredWal>)> done)
    : env_(env),
      options_(options),
      node_uuid_(picked.superblock.node_uuid),
      began_(picked.wal_began),
      done_(std::move(done)),
      replay_(node_uuid_, cache, picked.watermark.end) {}

void WalRecovery::start() { env_.disk.list(wal_folder, to(&WalRecovery::on_listed)); }

void WalRecovery::on_listed(Result<std::vector<std::string>> names) {
    if (!names) return finish(fail(names.error()));
    for (const std::string& name : *names) {
        if (const uint64_t number = segment_number(name, ".seg"); number != 0) {
            Found found;
            found.number = number;
            found_.push_back(std::move(found));
        } else if (segment_number(name, ".new") != 0) {
            // Never got its final name: nothing in it counts.
            unused_.push_back(std::string(wal_folder) + "/" + name);
        }
    }
    std::sort(found_.begin(), found_.end(), [](const Found& a, const Found& b) { return a.number < b.number; });
    remove_files(env_.disk, std::move(unused_), [self = shared_from_this()](Result<void> removed) {
        if (!removed) return self->finish(fail(removed.error()));
        self->unused_.clear();
        self->read_next();
    });
}

void WalRecovery::read_next() {
    if (next_found_ == found_.size()) return on_all_read();
    env_.disk.open_log(segment_path(found_[next_found_].number), OpenMode::existing, to(&WalRecovery::on_opened));
}

void WalRecovery::on_opened(Result<std::unique_ptr<File>> file) {
    if (!file) return finish(fail(file.error()));
    Found& found = found_[next_found_];
    found.file = std::move(*file);
    read_whole(env_, found.file, segment_bytes_max, to(&WalRecovery::on_read));
}

void WalRecovery::on_read(Result<WholeFile> file) {
    if (!file) return finish(fail(file.error()));
    Found& found = found_[next_found_++];
    found.bytes = file->bytes.size();
    ParsedSegment parsed =
        parse_segment(std::move(file->bytes), found.number, node_tag(node_uuid_), file->unreadable_end);
    found.has_batches = !parsed.batches.empty();
    found.blank = !found.has_batches && !parsed.more_follows;
    if (parsed.batches.size() > 1) {
        for (const Record& record : parsed.batches.front().head.records) {
            if (const auto* start = record.as<SegmentRecord>()) found.recorded_bytes = start->segment_bytes;
        }
    }
    if (auto added = replay_.add(std::move(parsed)); !added) return finish(fail(added.error()));
    read_next();
}

void WalRecovery::on_all_read() {
    auto finished = replay_.finish();
    for (const std::string& finding : replay_.findings()) {
        env_.log.write(LogLevel::warning, {"wal", "recovered"}, finding);
    }
    // A torn tail is among the findings, but it is no damage.
    damage_counter(env_).add(replay_.findings().size() - (replay_.torn_tail_dropped() ? 1 : 0));
    if (!finished) return finish(fail(finished.error()));
    if (began_ && replay_.empty()) return finish(fail(ErrorCode::corrupt, "the write-ahead log is missing"));
    env_.metrics.counter("wal_torn_tails_total").add(replay_.torn_tail_dropped() ? 1 : 0);
    recovered_.groups = replay_.take_groups();
    for (const auto& [group, log] : recovered_.groups) {
        if (!log.faulty_from()) continue;
        report_damage(env_, {"wal", "entries_lost", {.group = group.value}},
                      "the log of group " + std::to_string(group.value) + " lacks entries from " +
                          std::to_string(log.faulty_from().value) + " on, fetching them from peers");
    }
    sort_found();
    if (!replay_.ends_damaged()) return on_end_synced({});
    // With a damaged entry the last batch cannot be written once more; its other entries must be on disk all the same.
    recovered_.used.back().file->sync(to(&WalRecovery::on_end_synced));
}

void WalRecovery::on_end_synced(Result<void> done) {
    if (!done) return finish(fail(done.error()));
    if (unused_.empty()) return begin_segment({});
    remove_files(env_.disk, std::move(unused_), to(&WalRecovery::on_unused_removed));
}

// Files up to the last one with batches are the log; blank ones behind it are spares; what else
// stands behind it was being rolled to when the node stopped and holds nothing, or is too small by
// now.
void WalRecovery::sort_found() {
    const uint64_t last = replay_.last_segment();
    for (Found& f : found_) {
        Segment segment{f.number, std::move(f.file), f.bytes};
        if (f.number <= last) {
            recovered_.used.push_back(std::move(segment));
        } else if (f.blank && f.bytes >= options_.segment_bytes) {
            recovered_.spares.push_back(std::move(segment));
        } else if (f.number != last + 1) {  // that one is replaced by the new segment
            unused_.push_back(segment_path(f.number));
        }
    }
}

// Makes the removal durable: the files must be gone for good before a segment says how large spares are.
void WalRecovery::on_unused_removed(Result<void> done) {
    if (!done) return finish(fail(done.error()));
    env_.disk.sync_directory(wal_folder, to(&WalRecovery::begin_segment));
}

// Builds the start of the new segment: the checkpoint, and behind it the last batch found, once more. That batch may be
// in the cache of the kernel or of the device alone, where a killed process left it, and nothing may rest on that.
void WalRecovery::build_start(uint64_t segment_bytes) {
    next_ledger_ = recovered_.ledger;
    next_cursor_ = recovered_.cursor;
    next_cursor_.segment = fresh_.number;
    ChangeRecords again = unproven_;
    auto records = make_checkpoint(recovered_.groups, node_uuid_, options_.segment_bytes, options_.segment_bytes);
    const auto copies = next_ledger_.take(true);
    uint64_t needed = 2 * head_bytes(records) + head_bytes(again.records) + 4 * block_bytes;
    for (const Buffer& copy : copies) needed += copy.size();
    for (const Buffer& p : again.payloads) needed += p.size() + payload_align_bytes;
    // The size is part of what is written: ask for more only if it takes more.
    fresh_.bytes = std::max(segment_bytes, round_up(needed, block_bytes));
    std::get<SegmentRecord>(records.front().fields).segment_bytes = fresh_.bytes;
    start_ = build_batch(next_cursor_, next_ledger_, std::move(records), {}, copies).bytes;
    if (again.records.empty()) return;
    const auto repeated = next_ledger_.take(false);
    again_ = build_batch(next_cursor_, next_ledger_, std::move(again.records), again.payloads, repeated);
    start_.append(again_.bytes);
    QUERN_ASSERT(start_.size() <= fresh_.bytes);
}

void WalRecovery::begin_segment(Result<void> done) {
    if (!done) return finish(fail(done.error()));
    LogCursor& cursor = recovered_.cursor;
    cursor.tag = node_tag(node_uuid_);
    cursor.sequence = replay_.next_sequence();
    cursor.previous_hash = replay_.last_hash();
    fresh_.number = replay_.last_segment() + 1;
    recovered_.ledger.restore(replay_.recent_heads());
    unproven_ = replay_.take_unproven();
    build_start(options_.segment_bytes);
    if (recovered_.spares.empty()) return on_new_named({});
    // Taken out of sight while it is written: a crash meanwhile must not look like a begun roll.
    const uint64_t spare = recovered_.spares.front().number;
    recovered_.spares.erase(recovered_.spares.begin());
    env_.disk.rename(segment_path(spare), segment_new_path(fresh_.number), to(&WalRecovery::on_spare_renamed));
}

// Makes the new name durable before any bytes are written, or a crash would leave a half-written spare.
void WalRecovery::on_spare_renamed(Result<void> done) {
    if (!done) return finish(fail(done.error()));
    env_.disk.sync_directory(wal_folder, to(&WalRecovery::on_new_named));
}

void WalRecovery::on_new_named(Result<void> done) {
    if (!done) return finish(fail(done.error()));
    env_.disk.open_log(segment_new_path(fresh_.number), OpenMode::create_or_open, to(&WalRecovery::on_new_opened));
}

void WalRecovery::on_new_opened(Result<std::unique_ptr<File>> file) {
    if (!file) return without_segment(file.error());
    fresh_.file = std::move(*file);
    fresh_.file->allocate(fresh_.bytes, to(&WalRecovery::on_new_allocated));
}

void WalRecovery::on_new_allocated(Result<void> done) {
    const bool is_full = !done && done.error().code == ErrorCode::no_space;
    if (is_full && !recovered_.used.empty() && !std::exchange(tried_short_, true)) return try_short_segment();
    if (!done) return without_segment(done.error());
    fresh_.file->write_at(0, start_, to(&WalRecovery::on_new_written));
}

// Without any segment the node could not record the snapshots that free the others. This one fits into the slack of
// the last.
void WalRecovery::try_short_segment() {
    build_start(round_up(options_.segment_bytes / 16, block_bytes));
    Segment& last = recovered_.used.back();
    const uint64_t recorded_bytes = std::ranges::find(found_, last.number, &Found::number)->recorded_bytes;
    if (recorded_bytes != 0) last.bytes = std::min(last.bytes, recorded_bytes);
    last.file->truncate(last.bytes, [self = shared_from_this()](const Result<void>& released) {
        if (!released) return self->without_segment(released.error());
        self->fresh_.file->truncate(0, [self](const Result<void>& emptied) {
            if (!emptied) return self->without_segment(emptied.error());
            self->recovered_.used.back().file->sync([self](const Result<void>& synced) {
                if (!synced) return self->finish(fail(synced.error()));
                self->fresh_.file->allocate(self->fresh_.bytes, self->to(&WalRecovery::on_new_allocated));
            });
        });
    });
}

void WalRecovery::on_new_written(Result<void> done) {
    if (!done) return finish(fail(done.error()));
    fresh_.file->sync([self = shared_from_this()](Result<void> synced) {
        if (!synced) return self->finish(fail(synced.error()));
        self->env_.disk.rename(segment_new_path(self->fresh_.number), segment_path(self->fresh_.number),
                               self->to(&WalRecovery::on_new_renamed));
    });
}

void WalRecovery::on_new_renamed(Result<void> done) {
    if (!done) return finish(fail(done.error()));
    env_.disk.sync_directory(wal_folder, to(&WalRecovery::on_folder_synced));
}

void WalRecovery::on_folder_synced(Result<void> done) {
    if (!done) return finish(fail(done.error()));
    shorten_last();
    // Now that it is on disk, everything moves behind it.
    recovered_.cursor = next_cursor_;
    recovered_.ledger = std::move(next_ledger_);
    for (auto& [group, log] : recovered_.groups) log.lowest_cut = LogIndex{};
    for (const Record& r : again_.head.records) {
        auto applied = apply_record(recovered_.groups, r, again_.head.segment, again_.head.offset_bytes, false);
        if (!applied) return finish(fail(applied.error()));
    }
    recovered_.used.push_back(std::move(fresh_));
    finish(std::move(recovered_));
}

// Gives back the unused room of the segment before: restarts in a row must not fill the disk.
void WalRecovery::shorten_last() {
    if (recovered_.used.empty() || PLANTED(start_keeps_unused_room)) return;
    Segment& last = recovered_.used.back();
    const uint64_t used = std::max(replay_.last_used_bytes(), block_bytes);
    if (last.number != replay_.last_segment() || used >= last.bytes) return;
    last.bytes = used;
    last.file->truncate(used, [keep = last.file](const Result<void>&) {});
}

// Ends recovery without a new segment. A full disk must not keep the node from starting: it can still serve and make
// room. Writes wait until there is a segment. A new node has nothing to serve.
void WalRecovery::without_segment(const Error& why) {
    if (why.code != ErrorCode::no_space || recovered_.used.empty()) return finish(fail(why));
    env_.log.write(LogLevel::warning, {"wal", "disk_full"}, "no space for a new segment");
    fresh_.file.reset();
    env_.disk.remove(segment_new_path(fresh_.number), [](const Result<void>&) {});
    recovered_.used.back().file->sync([self = shared_from_this()](Result<void> synced) {
        if (!synced) return self->finish(fail(synced.error()));
        // The start that made this segment may have been killed before its name was durable.
        self->env_.disk.sync_directory(wal_folder, [self](Result<void> named) {
            named ? self->finish(std::move(self->recovered_)) : self->finish(fail(named.error()));
        });
    });
}

void WalRecovery::finish(Result<RecoveredWal> result) {
    Callback<void(Result<RecoveredWal>)> done = std::move(done_);
    done(std::move(result));
}

}  // namespace quern::storage
