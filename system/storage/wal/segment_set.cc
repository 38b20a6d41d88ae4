#include "system/storage/wal/segment_set.h"

#include <algorithm>
#include <cstdio>

#include "system/base/planted/planted_bug.h"
#include "system/base/tuning.h"
#include "system/storage/wal/wal_format.h"

namespace quern::storage {

static_assert(block_bytes % log_block_bytes == 0);

namespace {

BufferChain zeros(uint64_t bytes) {
    BufferChain chain;
    while (chain.size() < bytes) chain.append(Buffer::zeros(std::min(Buffer::zeros_max, bytes - chain.size())));
    return chain;
}
}  // namespace

std::string segment_path(uint64_t number) {
    char name[40];
    std::snprintf(name, sizeof name, "wal/%010llu.seg", static_cast<unsigned long long>(number));
    return name;
}

std::string segment_new_path(uint64_t number) {
    std::string path = segment_path(number);
    return path.replace(path.size() - 4, 4, ".new");
}

uint64_t segment_number(const std::string& name, const std::string& ending) {
    constexpr size_t digits = 10;
    if (name.size() != digits + ending.size() || !name.ends_with(ending)) return 0;
    uint64_t number = 0;
    for (size_t i = 0; i < digits; ++i) {
        if (name[i] < '0' || name[i] > '9') return 0;
        number = number * 10 + static_cast<uint64_t>(name[i] - '0');
    }
    return number <= 0x7fffffff ? number : 0;
}

SegmentSet::SegmentSet(Env& env, uint64_t segment_bytes, uint32_t reserve_segments, Listener& listener)
    : env_(env),
      segment_bytes_(segment_bytes),
      reserve_segments_(std::max<uint32_t>(reserve_segments, 1)),
      listener_(listener),
      retry_(env.timers) {}

void SegmentSet::add_used(Segment segment) {
    QUERN_ASSERT(used_.empty() || segment.number > used_.back().number);
    highest_number_ = std::max(highest_number_, segment.number);
    used_.push_back(std::move(segment));
}

void SegmentSet::add_spare(Segment segment) {
    highest_number_ = std::max(highest_number_, segment.number);
    spares_.push_back(std::move(segment));
}

void SegmentSet::fill_reserve() {
    if (!making_ && !retry_.pending() && spares_.size() < reserve_segments_) make_spare();
}

void SegmentSet::make_spare() {
    making_ = true;
    if (!suspects_.empty()) return hide_suspect();
    if (std::deque<Segment>& reused = hidden_.empty() ? old_ : hidden_; !reused.empty()) {
        in_making_ = std::move(reused.front());
        reused.pop_front();
        path_in_making_ = segment_new_path(std::exchange(in_making_.number, ++highest_number_));
        in_making_.batch_sequence = 0;
        blanked_bytes_ = 0;
        if (in_making_.file != nullptr) return blank_next({});
        return env_.disk.open_log(
            path_in_making_, OpenMode::create_or_open,
            guard_.wrap([this](Result<std::unique_ptr<File>> file) { on_reopened(std::move(file)); }));
    }
    in_making_ = Segment{++highest_number_, nullptr, segment_bytes_};
    path_in_making_ = segment_new_path(in_making_.number);
    env_.disk.open_log(path_in_making_, OpenMode::create_or_open,
                       guard_.wrap([this](Result<std::unique_ptr<File>> file) { on_opened(std::move(file)); }));
}

void SegmentSet::hide_suspect() {
    const uint64_t number = suspects_.front().number;
    env_.disk.rename(segment_path(number), segment_new_path(number),
                     guard_.wrap([this, number](const Result<void>& renamed) {
                         if (renamed) {
                             hidden_.push_back(suspects_.front());
                         } else {
                             env_.disk.remove(segment_path(number), [](const Result<void>&) {});
                         }
                         suspects_.pop_front();
                         make_spare();
                     }));
}

void SegmentSet::on_reopened(Result<std::unique_ptr<File>> file) {
    if (!file) return give_up(file.error());
    in_making_.file = std::move(*file);
    in_making_.file->truncate(segment_bytes_, guard_.wrap([this](Result<void> done) { blank_next(std::move(done)); }));
}

void SegmentSet::blank_next(Result<void> done) {
    if (!done || blanked_bytes_ == segment_bytes_) return on_synced(std::move(done));
    const uint64_t from = blanked_bytes_;
    blanked_bytes_ += std::min(spares_.empty() ? env_.tuning.hurried_blank_step_bytes : env_.tuning.blank_step_bytes,
                               segment_bytes_ - from);
    in_making_.file->write_at(from, zeros(blanked_bytes_ - from), guard_.wrap([this](Result<void> written) {
        if (!written) return give_up(written.error());
        in_making_.file->sync(guard_.wrap([this](Result<void> synced) { blank_next(std::move(synced)); }));
    }));
}

void SegmentSet::on_opened(Result<std::unique_ptr<File>> file) {
    if (!file) return give_up(file.error());
    in_making_.file = std::move(*file);
    in_making_.file->allocate(segment_bytes_, guard_.wrap([this](Result<void> done) { on_allocated(done); }));
}

void SegmentSet::on_allocated(Result<void> done) {
    if (!done) return give_up(done.error());
    in_making_.file->sync(guard_.wrap([this](Result<void> synced) { on_synced(synced); }));
}

void SegmentSet::on_synced(Result<void> done) {
    if (!done) return give_up(done.error());
    env_.disk.rename(path_in_making_, segment_path(in_making_.number),
                     guard_.wrap([this](Result<void> renamed) { on_renamed(renamed); }));
}

void SegmentSet::on_renamed(Result<void> done) {
    if (!done) return give_up(done.error());
    env_.disk.sync_directory(wal_folder, guard_.wrap([this](Result<void> synced) { on_folder_synced(synced); }));
}

void SegmentSet::on_folder_synced(Result<void> done) {
    if (!done) return give_up(done.error());
    making_ = false;
    short_of_space_ = false;
    spares_.push_back(std::move(in_making_));
    fill_reserve();
    listener_.on_spare({});
}

void SegmentSet::give_up(Error error) {
    making_ = false;
    if (PLANTED(full_disk_is_failure)) error.code = ErrorCode::io_failed;
    if (error.code == ErrorCode::no_space) {
        short_of_space_ = true;
        // Give back what was allocated so far.
        in_making_.file.reset();
        env_.disk.remove(path_in_making_, [](const Result<void>&) {});
        retry_.start(env_.clock.now() + env_.tuning.spare_retry_interval, [this] { fill_reserve(); });
    }
    listener_.on_spare(fail(std::move(error)));
}

void SegmentSet::promote_spare(uint64_t bytes) {
    QUERN_ASSERT(!spares_.empty());
    spares_.front().has_slack = bytes < spares_.front().bytes;
    spares_.front().bytes = bytes;
    add_used(std::move(spares_.front()));
    spares_.pop_front();
    fill_reserve();
}

bool SegmentSet::has_slack() const { return std::ranges::any_of(used_, &Segment::has_slack); }

bool SegmentSet::release_slack() {
    bool released = false;
    for (Segment& segment : used_) {
        // Until its first batch has recorded its size, a short file would look like a damaged spare.
        if (segment.batch_sequence == 0 || !std::exchange(segment.has_slack, false)) continue;
        segment.file->truncate(segment.bytes, guard_.wrap([this, file = segment.file](const Result<void>&) {
            // A file system frees the blocks only once the new size is durable.
            file->sync(guard_.wrap([this, file](const Result<void>& synced) {
                if (!synced) listener_.on_spare(fail(ErrorCode::io_failed, synced.error().detail));
            }));
        }));
        released = true;
    }
    return released;
}

std::shared_ptr<File> SegmentSet::file_of(uint64_t number) const {
    const auto at = std::lower_bound(used_.begin(), used_.end(), number,
                                     [](const Segment& s, uint64_t wanted) { return s.number < wanted; });
    return at != used_.end() && at->number == number ? at->file : nullptr;
}

void SegmentSet::remove_below(uint64_t number) {
    while (used_.size() > 1 && used_.front().number < number) {
        doomed_.push_back(std::move(used_.front()));
        used_.pop_front();
    }
    if (!removing_) remove_next();
}

void SegmentSet::remove_next() {
    removing_ = !doomed_.empty() || renamed_;
    if (!removing_) return;
    env_.disk.sync_directory(wal_folder,
                             guard_.wrap([this](Result<void> done) { on_removals_durable(std::move(done)); }));
}

void SegmentSet::on_removals_durable(Result<void> done) {
    if (!done) {
        removing_ = false;
        return listener_.on_spare(std::move(done));
    }
    if (renamed_) old_.push_back(*std::exchange(renamed_, {}));
    keep_old(keeps_old_);
    fill_reserve();
    removing_ = !doomed_.empty();
    if (!removing_) return;
    Segment segment = std::move(doomed_.front());
    doomed_.pop_front();
    const std::string path = segment_path(segment.number);
    if (!is_reusable(segment)) {
        segment.file.reset();
        return env_.disk.remove(path, guard_.wrap([this](const Result<void>&) { remove_next(); }));
    }
    const std::string new_path = segment_new_path(segment.number);
    renamed_ = std::move(segment);
    env_.disk.rename(path, new_path, guard_.wrap([this](Result<void> renamed) {
        if (!renamed) renamed_.reset();
        if (renamed || renamed.error().code == ErrorCode::not_found) return remove_next();
        removing_ = false;
        listener_.on_spare(std::move(renamed));
    }));
}

// True if the segment's file may become a spare. It may not while somebody reads from it, who must not find zeros.
bool SegmentSet::is_reusable(const Segment& segment) const {
    if (PLANTED(log_files_never_reused)) return false;
    return keeps_old_ && old_.size() < reserve_segments_ && segment.bytes == segment_bytes_ &&
           segment.file.use_count() == 1 && !segment.distrusted;
}

void SegmentSet::keep_old(bool keep) {
    keeps_old_ = keep;
    if (keep) return;
    for (const Segment& segment : old_) env_.disk.remove(segment_new_path(segment.number), [](const Result<void>&) {});
    old_.clear();
}

void SegmentSet::note_batch(uint64_t sequence, uint64_t offset_bytes) {
    used_.back().batch_sequence = sequence;
    used_.back().batch_offset_bytes = offset_bytes;
}

void SegmentSet::list_files(std::vector<ExpectedFile>& files) const {
    using Kind = ExpectedFile::Kind;
    const auto add = [&files](Kind kind, const Segment& s) {
        files.push_back({kind, segment_path(s.number), s.bytes, s.number, {}, s.batch_sequence, s.batch_offset_bytes});
    };
    for (const Segment& s : used_) add(&s == &used_.back() ? Kind::current_segment : Kind::older_segment, s);
    for (const Segment& s : spares_) add(Kind::spare, s);
}

void SegmentSet::distrust_files() {
    for (Segment& segment : used_) segment.distrusted = true;
    for (Segment& segment : doomed_) segment.distrusted = true;
    for (const Segment& segment : spares_) suspects_.push_back({segment.number, nullptr, segment_bytes_});
    spares_.clear();
    const bool kept_old = keeps_old_;
    keep_old(false);
    keeps_old_ = kept_old;
    retry_.cancel();
    fill_reserve();
}

uint64_t SegmentSet::bytes_below(uint64_t number) const {
    uint64_t bytes = 0;
    for (size_t i = 0; i + 1 < used_.size() && used_[i].number < number; ++i) bytes += used_[i].bytes;
    return bytes;
}

uint64_t SegmentSet::used_bytes() const {
    uint64_t bytes = 0;
    for (const Segment& s : used_) bytes += s.bytes;
    return bytes;
}

}  // namespace quern::storage
