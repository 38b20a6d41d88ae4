#include "system/storage/file_watch.h"

#include <algorithm>

#include "system/base/tuning.h"
#include "system/storage/bytes.h"
#include "system/storage/damage.h"
#include "system/storage/wal/segment_set.h"

namespace quern::storage {

namespace {

constexpr uint64_t head_sequence_offset = 8;  // docs/formats/wal.md
constexpr size_t batch_samples_max = 16;
constexpr std::string_view superblock_start = "QERNSBLK";

}  // namespace

void FileWatch::wait() {
    timer_.start(env_.clock.now() + env_.tuning.file_watch_interval, [this] { check_directory(); });
}

void FileWatch::check_now() {
    if (!timer_.pending()) return;
    timer_.cancel();
    check_directory();
}

void FileWatch::check_directory() {
    env_.disk.space(guard_.wrap([this](const Result<DiskSpace>& directory) { begin_round(directory); }));
}

void FileWatch::begin_round(const Result<DiskSpace>& directory) {
    if (!directory && directory.error().code == ErrorCode::not_found)
        return owner_.on_directory_lost(directory.error());
    std::vector<ExpectedFile> files = owner_.expected_files();
    std::erase_if(lost_,
                  [&](const std::string& path) { return !std::ranges::count(files, path, &ExpectedFile::path); });
    const auto is_always_checked = [this](const ExpectedFile& file) {
        return file.kind <= ExpectedFile::Kind::current_segment || lost_.contains(file.path);
    };
    const auto turn = [&](const ExpectedFile& file) {
        const int rank = is_always_checked(file) ? 0 : file.path > checked_last_ ? 1 : 2;
        return std::pair<int, const std::string&>(rank, file.path);
    };
    std::ranges::sort(files, {}, turn);
    unchecked_.assign(files.begin(), files.end());
    checks_left_ = static_cast<size_t>(std::ranges::count_if(files, is_always_checked));
    checks_left_ += env_.tuning.files_watched_per_round;
    add_samples(files);
    check_next();
}

void FileWatch::note_batch(uint64_t segment, uint64_t sequence, uint64_t offset_bytes) {
    if (sequence % sample_stride_ != 0) return;
    samples_.push_back({segment, sequence, offset_bytes});
    if (samples_.size() <= batch_samples_max) return;
    sample_stride_ *= 2;
    samples_.erase(std::remove_if(samples_.begin() + 1, samples_.end(),
                                  [this](const Sample& sample) { return sample.sequence % sample_stride_ != 0; }),
                   samples_.end());
}

// The newest batch is the first sample of the next round.
void FileWatch::add_samples(const std::vector<ExpectedFile>& files) {
    sample_stride_ = 1;
    for (const Sample& sample : std::exchange(samples_, {})) {
        const auto segment = std::ranges::find(files, segment_path(sample.segment), &ExpectedFile::path);
        if (segment == files.end() || segment->batch_sequence == sample.sequence) continue;
        ExpectedFile& check = unchecked_.emplace_front(*segment);
        check.batch_sequence = sample.sequence;
        check.batch_offset_bytes = sample.offset_bytes;
        ++checks_left_;
    }
    const auto current = std::ranges::find(files, ExpectedFile::Kind::current_segment, &ExpectedFile::kind);
    if (current != files.end() && current->batch_sequence != 0)
        samples_.push_back({current->number, current->batch_sequence, current->batch_offset_bytes});
}

void FileWatch::check_next() {
    file_.reset();
    if (unchecked_.empty() || checks_left_ == 0) return wait();
    env_.disk.open(unchecked_.front().path, OpenMode::existing,
                   guard_.wrap([this](Result<std::unique_ptr<File>> file) { on_opened(std::move(file)); }));
}

// Other errors, such as a lack of descriptors, say nothing about the file.
void FileWatch::on_opened(Result<std::unique_ptr<File>> file) {
    if (!file) return file.error().code == ErrorCode::not_found ? failed("is missing") : passed();
    file_ = std::move(*file);
    file_->size([this](const Result<uint64_t>& size) { on_size(size); });
}

void FileWatch::on_size(const Result<uint64_t>& size) {
    const ExpectedFile& expected = unchecked_.front();
    if (size && *size < expected.bytes_min) return failed("has been truncated, or replaced by an older copy");
    if (expected.kind == ExpectedFile::Kind::superblock) {
        return file_->read_at(0, superblock_start.size(), [this](const Result<Buffer>& start) {
            !start || start->text() == superblock_start ? passed() : failed("has been overwritten");
        });
    }
    if (expected.batch_sequence == 0) return passed();
    // A segment that has lost one batch may still have the others.
    if (lost_.contains(expected.path)) return failed("is still lost");
    file_->read_at(expected.batch_offset_bytes + head_sequence_offset, sizeof(uint64_t),
                   [this](const Result<Buffer>& head) { on_batch(head); });
}

void FileWatch::on_batch(const Result<Buffer>& head) {
    const bool differs = head && (head->size() < sizeof(uint64_t) ||
                                  load_le<uint64_t>(head->data()) != unchecked_.front().batch_sequence);
    differs ? failed("has been overwritten, or replaced by an older copy") : passed();
}

void FileWatch::passed() {
    const ExpectedFile& file = unchecked_.front();
    if (file.kind > ExpectedFile::Kind::current_segment) checked_last_ = file.path;
    if (file.batch_sequence == 0) lost_.erase(file.path);
    is_second_look_ = false;
    unchecked_.pop_front();
    --checks_left_;
    check_next();
}

// The node itself may have removed or replaced the file meanwhile. So only a second look counts, and only if the file
// is expected before and after it.
void FileWatch::failed(const char* how) {
    const std::vector<ExpectedFile> files = owner_.expected_files();
    const auto expected = std::ranges::find(files, unchecked_.front().path, &ExpectedFile::path);
    if (expected == files.end()) return passed();
    if (!std::exchange(is_second_look_, true)) {
        unchecked_.front().bytes_min = expected->bytes_min;
        return check_next();
    }
    const bool is_news = lost_.insert(expected->path).second;
    if (is_news) report_damage(env_, {"storage", "file_lost"}, expected->path + " " + how);
    owner_.on_file_lost(*expected, is_news);
    is_second_look_ = false;
    unchecked_.pop_front();
    checks_left_ = is_news ? SIZE_MAX : checks_left_ - 1;
    check_next();
}

}  // namespace quern::storage
