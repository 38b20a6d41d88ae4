// GroupBodies: giving back the room of segments that are mostly dead. One segment is in memory at a
// time (the store runs one rewrite at a time), and it is copied in steps.
#include <algorithm>

#include "system/base/planted/planted_bug.h"
#include "system/base/tuning.h"
#include "system/storage/bodies/group_bodies.h"
#include "system/storage/file_read.h"

namespace quern::storage {

struct GroupBodies::Rewrite {
    uint32_t number = 0;
    Buffer bytes;
    uint32_t tag = 0;
    uint64_t scanned_bytes = 0;
    Callback<void()> done;
};

// A quarter must be garbage, so that a freed byte costs at most three copied ones. A little garbage is not worth a sync.
bool GroupBodies::is_worth_compacting(const Segment& segment) const {
    if (compaction_bytes_ == 0 || segment.live_bytes > compaction_bytes_) return false;
    const uint64_t garbage = segment.record_bytes - segment.live_bytes;
    return garbage * 4 >= segment.record_bytes && garbage > segment_bytes_ / 256;
}

// This also repeats rewrites that have failed for lack of space, once they fit.
void GroupBodies::compact(uint64_t free_bytes) {
    compaction_bytes_ = free_bytes / 2;
    if (compaction_bytes_ == 0) return;
    retire_current();
    const std::optional<uint32_t> best = rewriting_ == 0 ? rewrite_candidate() : std::nullopt;
    if (best && segments_.at(*best).live_bytes <= compaction_bytes_) listener_.on_rewrite_wanted(id_.group);
}

// A segment counts as draining while it loses a 64th of its live bytes in each period. So the wait ends: either the
// segment is empty soon, or it is rewritten.
void GroupBodies::note_drop(Segment& segment, uint32_t size_bytes) {
    segment.dropped_bytes += body_record_bytes(size_bytes);
    if (segment.dropped_bytes * 64 < segment.live_bytes) return;
    segment.dropped_bytes = 0;
    segment.draining_until = env_.clock.now() + env_.tuning.rewrite_patience;
}

bool GroupBodies::is_sparse(const Segment& segment) const {
    if (segment.lost && segment.sealed && segment.live_bytes > 0 && !failed_) return true;
    if (!segment.sealed || segment.unfit || must_stay(segment)) return false;
    if (PLANTED(sparse_body_files_stay)) return is_worth_compacting(segment);
    return segment.live_bytes * 2 < segment.bytes || is_worth_compacting(segment);
}

// Announces a segment that can be rewritten now, and looks again when the next one may have stopped draining.
void GroupBodies::seek_rewrite() {
    if (wants_rewrite()) listener_.on_rewrite_wanted(id_.group);
    const Instant now = env_.clock.now();
    for (const auto& [number, segment] : segments_) {
        if (segment.draining_until <= now || !is_sparse(segment)) continue;
        rewrite_timer_.start_by(segment.draining_until, [this] { seek_rewrite(); });
    }
}

std::optional<uint32_t> GroupBodies::rewrite_candidate() const {
    const Instant now = env_.clock.now();
    std::optional<uint32_t> best;
    uint64_t best_live = 0;
    for (const auto& [number, segment] : segments_) {
        if (!is_sparse(segment) || number == current_) continue;
        if (segment.draining_until > now && compaction_bytes_ == 0 && !segment.lost)
            continue;  // the others do not wait
        if (!best || segment.live_bytes < best_live) {
            best = number;
            best_live = segment.live_bytes;
        }
    }
    return best;
}

// Stops filling the current segment if most of it is garbage, which would otherwise stay until it is full. It gets no
// footer, as it is soon rewritten or removed. A segment whose first write found the disk full is empty, and goes too.
void GroupBodies::retire_current() {
    if (busy_ || current_ == 0) return;
    Segment& current = segments_.at(current_);
    const bool large = current.bytes >= segment_bytes_ / 8;
    const bool is_mostly_dead = large && current.live_bytes * 2 < current.bytes;
    if (current.live_bytes > 0 && !is_mostly_dead && !is_worth_compacting(current) && !current.lost) return;
    if (current.bytes == 0 && PLANTED(empty_body_file_stays)) return;
    current.seal();
    after_release(std::exchange(current_, 0));
}

void GroupBodies::list_files(std::vector<ExpectedFile>& files) const {
    for (const auto& [number, segment] : segments_)
        files.push_back({ExpectedFile::Kind::bodies, body_path(id_.group, number), segment.bytes, number, id_.group});
}

void GroupBodies::replace_segment(uint32_t number) {
    segments_.at(number).lost = true;
    retire_current();
    seek_rewrite();
}

void GroupBodies::forget_all_in(uint32_t number) {
    std::vector<BodyRef> bodies;
    index_.for_each([&](const BodySlot& slot) {
        if (slot.segment == number) bodies.push_back(slot.body());
    });
    const uint32_t tag = segments_.at(number).tag;
    for (const BodyRef& body : bodies) forget_damaged(body, tag);
}

bool GroupBodies::wants_rewrite() const { return rewriting_ == 0 && rewrite_candidate().has_value(); }

void GroupBodies::rewrite(Callback<void()> done) {
    const auto candidate = rewrite_candidate();
    if (!candidate || rewriting_ != 0) {
        env_.loop.post(std::move(done));
        return;
    }
    rewriting_ = *candidate;
    auto rewrite = std::make_shared<Rewrite>();
    rewrite->number = *candidate;
    rewrite->tag = segments_.at(*candidate).tag;
    rewrite->done = std::move(done);
    read_whole(env_, segments_.at(*candidate).file, segments_.at(*candidate).bytes,
               guard_.wrap([this, rewrite](Result<WholeFile> file) { rewrite_read(rewrite, std::move(file)); }));
}

void GroupBodies::rewrite_read(const std::shared_ptr<Rewrite>& rewrite, Result<WholeFile> file) {
    if (!file) return rewrite_end(rewrite, fail(file.error()));
    rewrite->bytes = std::move(file->bytes);
    rewrite_step(rewrite);
}

// Copies what lives in the next part of the segment. Where nothing does, the job is empty and only ends the turn.
void GroupBodies::rewrite_step(const std::shared_ptr<Rewrite>& rewrite) {
    if (rewrite->scanned_bytes == rewrite->bytes.size()) {
        if (PLANTED(rewritten_bodies_not_synced)) return rewrite_end(rewrite, {});
        return sync([this, rewrite](const Result<void>& synced) { rewrite_end(rewrite, synced); });
    }
    const uint64_t step_bytes = std::min(env_.tuning.rewrite_step_bytes, segment_bytes_);
    const BodyScan part = scan_body_segment(rewrite->bytes.span(), rewrite->tag,
                                            {rewrite->scanned_bytes, step_bytes, env_.tuning.rewrite_step_records});
    QUERN_ASSERT(part.end_bytes > rewrite->scanned_bytes);
    QUERN_ASSERT(part.lines.size() <= env_.tuning.rewrite_step_records);
    if (!part.lines.empty())
        QUERN_ASSERT((part.lines.back().unit - part.lines.front().unit) * body_align_bytes < step_bytes);
    rewrite->scanned_bytes = part.end_bytes;
    Job job;
    job.moved_from = rewrite->number;
    for (const BodyLine& line : part.lines) {
        const std::optional<BodySlot> slot = index_.find(line.body);
        if (!slot || slot->segment != rewrite->number || slot->unit != line.unit) continue;
        const uint64_t from = line.unit * body_align_bytes + body_record_header_bytes;
        job.items.push_back({line.body, rewrite->bytes.slice(from, line.body.size_bytes)});
    }
    job.done = [this, rewrite](const Result<void>& written) {
        if (written) return rewrite_step(rewrite);
        // The segment goes when its last body does. Those that have moved must be durable by then.
        sync([this, rewrite, written](const Result<void>& synced) {
            const bool ours = rewriting_ == rewrite->number;
            const bool all_dead = ours && segments_.at(rewriting_).live_bytes == 0;
            rewrite_end(rewrite, all_dead ? synced : written);
        });
    };
    push(std::move(job));
}

void GroupBodies::rewrite_end(const std::shared_ptr<Rewrite>& rewrite, const Result<void>& synced) {
    Callback<void()> done = std::move(rewrite->done);
    if (rewriting_ == rewrite->number) {
        rewriting_ = 0;
        // What is still alive there could not be read: its place must stay known as damaged. After
        // a failure for want of space it is tried again when more has died.
        const auto it = segments_.find(rewrite->number);
        if (synced && it != segments_.end() && it->second.live_bytes > 0) it->second.unfit = true;
        if (synced && it != segments_.end() && it->second.lost) forget_all_in(rewrite->number);
        if (synced) after_release(rewrite->number);
        // What died meanwhile, and what else was worth it, was not announced.
        if (synced) seek_rewrite();
    }
    done();
}

// Rewrites go by what each segment counts as alive, so that has to be what the index says.
void GroupBodies::check_invariants() const {
    std::map<uint32_t, uint64_t> live_bytes;
    size_t slots = 0;
    uint64_t body_bytes = 0;
    index_.for_each([&](const BodySlot& slot) {
        live_bytes[slot.segment] += body_record_bytes(slot.size_bytes);
        ++slots;
        body_bytes += slot.size_bytes;
    });
    QUERN_ASSERT(slots == index_.size());
    QUERN_ASSERT(body_bytes == index_.body_bytes());
    for (const auto& [number, segment] : segments_) QUERN_ASSERT(segment.live_bytes <= segment.record_bytes);
    for (const auto& [number, segment] : segments_) QUERN_ASSERT(live_bytes[number] == segment.live_bytes);
    QUERN_ASSERT(live_bytes.size() == segments_.size());
    for (const auto& [number, segment] : segments_)
        QUERN_ASSERT_MSG(!segment.sealed || segment.lines.capacity() == 0,
                         "a sealed segment keeps its footer in memory");
}

}  // namespace quern::storage
