#include "system/storage/watermark_writer.h"

#include <algorithm>

#include "system/base/tuning.h"
#include "system/storage/superblock_file.h"
#include "system/storage/wal/segment_set.h"

namespace quern::storage {

WatermarkWriter::WatermarkWriter(Env& env, const Uuid& node_uuid, Callback<void(const Error&)> failed)
    : env_(env), node_uuid_(node_uuid), failed_(std::move(failed)), pause_(env.timers), sync_timer_(env.timers) {}

void WatermarkWriter::start(const Watermark& watermark, Done done) {
    for (const CommittedEntry& entry : watermark.committed) committed_[entry.group] = {entry, 0};
    auto opened = [this, end = watermark.end, done = std::move(done)](Result<std::unique_ptr<File>> file) mutable {
        if (!file) return done(fail(std::move(file.error())));
        durable_file_ = recent_file_ = std::move(*file);
        store(end, std::move(done));
    };
    env_.disk.open(superblock_path, OpenMode::existing, guard_.wrap(std::move(opened)));
}

BufferChain WatermarkWriter::encode() const {
    Watermark watermark{end_, {}};
    for (const auto& [group, noted] : committed_) watermark.committed.push_back(noted.entry);
    return encode_watermark(watermark, node_uuid_);
}

void WatermarkWriter::store(const WalEnd& end, Done done) {
    end_ = end;
    auto written = [held = durable_file_, done = std::move(done)](Result<void> result) mutable {
        done(!result && result.error().code == ErrorCode::no_space ? Result<void>() : std::move(result));
    };
    durable_file_->write_at_durable(durable_watermark_offset, encode(), guard_.wrap(std::move(written)));
}

void WatermarkWriter::note_end(const WalEnd& end) {
    end_ = end;
    outdated_ = true;
    flush();
}

void WatermarkWriter::note_committed(const CommittedEntry& entry) {
    Noted& noted = committed_[entry.group];
    if (entry.index <= noted.entry.index && noted.entry.index) return;
    noted = {entry, ++notes_};
    if (committed_.size() > watermark_groups_max)
        committed_.erase(std::ranges::min_element(committed_, {}, [](const auto& one) { return one.second.order; }));
    outdated_ = true;
    flush();
}

// The WAL may be on another disk, or deleted, so its current segment is looked up and synced too.
void WatermarkWriter::probe(Callback<void()> done) {
    auto opened = [this, done = std::move(done)](Result<std::unique_ptr<File>> file) mutable {
        if (!file && (file.error().code != ErrorCode::not_found || end_.segment == 0)) return done();
        if (!file) {
            return sync_timer_.start(env_.clock.now() + env_.tuning.watermark_sync_delay,
                                     [this, done = std::move(done)]() mutable { probe(std::move(done)); });
        }
        const std::shared_ptr<File> segment = std::move(*file);
        segment->sync(guard_.wrap([this, segment, done = std::move(done)](const Result<void>& synced) mutable {
            synced ? done() : failed_(synced.error());
        }));
    };
    probe_ = [this, opened = std::move(opened)]() mutable {
        env_.disk.open(segment_path(end_.segment), OpenMode::existing, guard_.wrap(std::move(opened)));
    };
    outdated_ = true;
    flush();
}

CommittedEntry WatermarkWriter::committed(GroupId group) const {
    const auto found = committed_.find(group);
    return found == committed_.end() ? CommittedEntry{} : found->second.entry;
}

// After each sync the file is opened again by its name, since somebody may have replaced it.
void WatermarkWriter::flush() {
    if (!outdated_ || writing_ || pause_.pending() || recent_file_ == nullptr) return;
    writing_ = true;
    if (sync_timer_.pending()) return write_recent();
    env_.disk.open(superblock_path, OpenMode::existing, guard_.wrap([this](Result<std::unique_ptr<File>> file) {
        if (file) durable_file_ = std::exchange(recent_file_, std::move(*file));
        write_recent();
    }));
}

void WatermarkWriter::write_recent() {
    outdated_ = false;
    recent_file_->write_at(recent_watermark_offset, encode(),
                           guard_.wrap([this](const Result<void>& written) { on_written(written); }));
}

void WatermarkWriter::on_written(const Result<void>& written) {
    writing_ = false;
    if (!written && written.error().code != ErrorCode::no_space) return failed_(written.error());
    const Instant now = env_.clock.now();
    pause_.start(now + env_.tuning.watermark_write_pause, [this] { flush(); });
    if (probe_) return sync_recent(std::exchange(probe_, nullptr));
    if (!sync_timer_.pending()) sync_timer_.start(now + env_.tuning.watermark_sync_delay, [this] { sync_recent(); });
}

void WatermarkWriter::sync_recent(Callback<void()> done) {
    recent_file_->sync(
        guard_.wrap([this, held = recent_file_, done = std::move(done)](const Result<void>& synced) mutable {
            if (!synced) return failed_(synced.error());
            if (done) done();
        }));
}

}  // namespace quern::storage
