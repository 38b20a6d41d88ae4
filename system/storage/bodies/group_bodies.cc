#include "system/storage/bodies/group_bodies.h"

#include <algorithm>
#include <array>
#include <set>

#include "system/base/planted/planted_bug.h"
#include "system/base/tuning.h"
#include "system/storage/bytes.h"
#include "system/storage/damage.h"

namespace quern::storage {

GroupBodies::GroupBodies(Env& env, const BodySegmentId& id, uint64_t segment_bytes, Listener& listener)
    : env_(env),
      id_(id),
      segment_bytes_(segment_bytes),
      listener_(listener),
      index_(env.tuning.body_index_chunk_slots),
      rewrite_timer_(env.timers) {}

void GroupBodies::add_recovered(uint64_t number, std::shared_ptr<File> file, uint64_t bytes,
                                const std::vector<BodyLine>& lines, Found found) {
    const auto n = static_cast<uint32_t>(number);
    next_number_ = std::max(next_number_, n + 1);
    damaged_ = damaged_ || found != Found::sound;
    Segment& segment = segments_[n];
    BodySegmentId id = id_;
    id.number = number;
    segment.file = std::move(file);
    segment.tag = body_tag(id);
    segment.bytes = bytes;
    segment.sealed = true;
    segment.dirty = copies_unsynced_ = true;  // a killed process may have left it in the page cache alone
    segment.unread = found == Found::unreadable;
    for (const BodyLine& line : lines) {
        const BodySlot slot{line.body.index.value, line.body.offset_bytes, line.body.size_bytes, n, line.unit};
        segment.record_bytes += body_record_bytes(slot.size_bytes);
        if (!index_.insert(slot)) {
            const std::optional<BodySlot> other = index_.find(line.body);  // none if only its size differs
            if (!other || other->segment > n) continue;
            release(*other);
            index_.relocate(slot);
        }
        segment.live_bytes += body_record_bytes(slot.size_bytes);
    }
}

void GroupBodies::finish_recovery() {
    folder_dirty_ = !segments_.empty();
    if (!copies_unsynced_) return;
    sync([this](const Result<void>&) {  // after an error no segment goes
        copies_unsynced_ = false;
        release_all();
    });
}

void GroupBodies::release_all() {
    std::vector<uint32_t> numbers;
    for (const auto& [number, segment] : segments_) {
        if (segment.live_bytes == 0 || number == current_) numbers.push_back(number);
    }
    for (const uint32_t number : numbers) after_release(number);
    seek_rewrite();
}

bool GroupBodies::holds(const BodyRef& body) { return unwritten_.contains(body) || is_written(body); }

void GroupBodies::append(std::vector<Item> items, Callback<void(Result<void>)> written) {
    Job job;
    job.number = ++appends_;
    std::vector<BodyRef> repaired;
    for (Item& item : items) {
        QUERN_ASSERT(item.bytes.size() == item.body.size_bytes);
        if (missing_.contains(item.body)) repaired.push_back(item.body);
        if (item.bytes.empty() || is_written(item.body)) continue;
        unwritten_.insert_or_assign(unwritten_.end(), item.body, Unwritten{item.bytes, job.number});
        job.items.push_back(std::move(item));
    }
    job.done = [this, repaired = std::move(repaired), written = std::move(written)](Result<void> done) mutable {
        done && !repaired.empty() ? settle_repair(std::move(repaired), std::move(written)) : written(std::move(done));
    };
    push(std::move(job));
}

// A peer may erase its copy as soon as nothing is missing here. So the new copy has to be durable first.
void GroupBodies::settle_repair(std::vector<BodyRef> bodies, Callback<void(Result<void>)> done) {
    sync([this, bodies = std::move(bodies), done = std::move(done)](Result<void> synced) mutable {
        for (const BodyRef& body : bodies) {
            if (synced && is_written(body)) no_longer_missing(body);
        }
        done(std::move(synced));
    });
}

void GroupBodies::no_longer_missing(const BodyRef& body) {
    if (missing_.erase(body) > 0 && missing_.empty()) release_all();
}

void GroupBodies::sync(Callback<void(Result<void>)> done) {
    Job job;
    job.is_sync = !PLANTED(bodies_not_synced);
    job.done = std::move(done);
    push(std::move(job));
}

void GroupBodies::push(Job job) {
    for (const Item& item : job.items) job.bytes += body_record_bytes(item.body.size_bytes);
    jobs_.push_back(std::move(job));
    if (jobs_.size() == 1 && !busy_) {
        env_.loop.post(guard_.wrap([this] { run_next(); }));
    }
}

void GroupBodies::run_next() {
    if (busy_ || jobs_.empty()) return;
    busy_ = true;
    if (unsynced_bytes_ >= env_.tuning.unsynced_bytes_max && !jobs_.front().items.empty()) {
        jobs_.emplace_front().is_sync = true;  // if it fails, so do all later jobs
    }
    const Job& job = jobs_.front();
    if (failed_) return give_up(Error(ErrorCode::io_failed, "an earlier write or sync failed"));
    if (job.is_sync) return sync_next();
    if (job.items.empty()) return finish_job({});
    if (current_ != 0 && (current_full(job.bytes) || seal_early())) return seal_current();
    if (current_ == 0) return open_segment();
    write_job();
}

bool GroupBodies::seal_early() const {
    return segments_.at(current_).bytes > body_header_bytes && env_.faults.fire(FaultPoint::flush_early);
}

bool GroupBodies::current_full(uint64_t bytes) const {
    const Segment& current = segments_.at(current_);
    if (current.lines.size() >= env_.tuning.body_segment_records_max) return true;
    return current.bytes > body_header_bytes && current.bytes + bytes > segment_bytes_;
}

void GroupBodies::seal_current() {
    Segment& current = segments_.at(current_);
    // A start believes the footer without reading the records, so they have to reach the disk first.
    if (std::exchange(current.dirty, false) && !PLANTED(footer_before_records)) {
        return current.file->sync(guard_.wrap([this, held = current.file](Result<void> done) {
            if (!done) return give_up(Error(ErrorCode::io_failed, done.error().detail));
            current_ == 0 ? open_segment() : seal_current();  // it may have been dropped meanwhile
        }));
    }
    Buffer footer = encode_body_footer(current.tag, current.bytes, current.lines);
    const uint64_t size = footer.size();
    // A footer that cannot be read back would go unnoticed, since a start then reads the whole file instead. To
    // read back a long one would hold up the loop.
    constexpr size_t few_lines = 4096;
    QUERN_ASSERT(decode_body_trailer(footer.span().last(body_trailer_bytes), current.tag, current.bytes + size));
    QUERN_ASSERT(current.lines.size() > few_lines || decode_body_footer(footer.span(), current.tag));
    current.file->write_at(current.bytes, std::move(footer),
                           guard_.wrap([this, size, held = current.file](Result<void> done) {
                               if (!done) return give_up(done.error());
                               if (current_ == 0) return open_segment();  // dropped meanwhile
                               Segment& sealed = segments_.at(current_);
                               sealed.bytes += size;
                               sealed.dirty = true;
                               sealed.seal();
                               const uint32_t number = std::exchange(current_, 0);
                               after_release(number);
                               open_segment();
                           }));
}

void GroupBodies::open_segment() {
    id_.number = next_number_++;
    env_.disk.open(body_path(id_.group, id_.number), OpenMode::create_or_open,
                   guard_.wrap([this](Result<std::unique_ptr<File>> file) { on_opened(std::move(file)); }));
}

void GroupBodies::on_opened(Result<std::unique_ptr<File>> file) {
    if (!file) return give_up(file.error());
    current_ = static_cast<uint32_t>(id_.number);
    Segment& segment = segments_[current_];
    segment.file = std::move(*file);
    segment.tag = body_tag(id_);
    folder_dirty_ = true;
    write_job();
}

void GroupBodies::write_job() {
    const Job& job = jobs_.front();
    Segment& current = segments_.at(current_);
    if (current.bytes > body_header_bytes) QUERN_ASSERT(current.bytes + job.bytes <= segment_bytes_);
    BufferChain chain;
    if (current.bytes == 0) chain.append(encode_body_header(id_));
    // One buffer costs a copy, but the kernel takes it much faster than three parts for each body.
    MutableBuffer records(job.bytes);
    std::vector<uint32_t> units;
    units.reserve(job.items.size());
    uint64_t at = 0;
    for (const Item& item : job.items) {
        units.push_back(static_cast<uint32_t>((current.bytes + chain.size() + at) / body_align_bytes));
        encode_body_record(records.data() + at, current.tag, item.body, item.bytes.span());
        at += body_record_bytes(item.body.size_bytes);
    }
    QUERN_ASSERT(at == job.bytes);
    chain.append(std::move(records).freeze());
    const uint64_t size = chain.size();
    current.dirty = true;  // also if the disk is full: whole records may stay
    current.file->write_at(current.bytes, std::move(chain),
                           guard_.wrap([this, units = std::move(units), size, held = current.file](Result<void> done) {
                               on_written(units, size, std::move(done));
                           }));
}

void GroupBodies::on_written(const std::vector<uint32_t>& units, uint64_t bytes, Result<void> done) {
    if (!done) return give_up(done.error());
    const Job& job = jobs_.front();
    unsynced_bytes_ += bytes;
    if (current_ != 0) {
        Segment& current = segments_.at(current_);
        current.bytes += bytes;
        current.record_bytes += job.bytes;
        for (size_t i = 0; i < units.size(); ++i) {
            current.lines.push_back({job.items[i].body, units[i]});
            settle_item(job, job.items[i], units[i]);
        }
    }
    finish_job({});
}

// Enters a written body into the index. If it was dropped while its write was under way, it is garbage from the start.
void GroupBodies::settle_item(const Job& job, const Item& item, uint32_t unit) {
    const BodyRef& body = item.body;
    BodySlot slot{body.index.value, body.offset_bytes, body.size_bytes, current_, unit};
    if (job.moved_from != 0) {
        const std::optional<BodySlot> old = index_.find(body);
        if (!old || old->segment != job.moved_from) return;
        release(*old);
        index_.relocate(slot);
    } else {
        const bool is_first = !unwritten_.empty() && unwritten_.begin()->first == body;
        const auto pending = is_first ? unwritten_.begin() : unwritten_.find(body);
        if (pending == unwritten_.end()) return;
        unwritten_.erase(pending);
        if (!index_.insert(slot)) return;
    }
    segments_.at(current_).live_bytes += body_record_bytes(body.size_bytes);
}

void GroupBodies::sync_next() {
    unsynced_bytes_ = 0;
    for (auto& [number, segment] : segments_) {
        if (!segment.dirty) continue;
        segment.dirty = false;
        // The segment may be removed meanwhile; its file is held, or the completion would be lost.
        segment.file->sync(guard_.wrap([this, held = segment.file](Result<void> done) { on_synced(std::move(done)); }));
        return;
    }
    if (!folder_dirty_) return finish_job({});
    folder_dirty_ = false;
    env_.disk.sync_directory(body_folder, guard_.wrap([this](Result<void> done) {
        if (!done) return give_up(done.error());
        finish_job({});
    }));
}

void GroupBodies::on_synced(Result<void> done) {
    if (!done) return give_up(done.error());
    sync_next();
}

// Ends the current job with an error. If the disk is full, only the bodies of this job are not stored. Every other
// error is final.
void GroupBodies::give_up(Error error) {
    const Job& job = jobs_.front();
    for (const Item& item : job.items) {
        const auto it = unwritten_.find(item.body);
        if (it != unwritten_.end() && it->second.last_job == job.number) unwritten_.erase(it);
    }
    if (error.code != ErrorCode::no_space || job.is_sync) {
        error = Error(ErrorCode::io_failed, "storing bodies failed: " + error.detail);
        if (!std::exchange(failed_, true)) listener_.on_bodies_failed(error);
    }
    finish_job(fail(std::move(error)));
}

void GroupBodies::finish_job(Result<void> result) {
    Job job = std::move(jobs_.front());
    jobs_.pop_front();
    busy_ = false;
    retire_current();
    if (!jobs_.empty()) env_.loop.post(guard_.wrap([this] { run_next(); }));
    if (job.done) job.done(std::move(result));  // last: it may destroy this object
}

void GroupBodies::read(const BodyRef& body, Callback<void(Result<Buffer>)> done) {
    Result<Buffer> at_once;
    if (const auto it = unwritten_.find(body); it != unwritten_.end()) {
        at_once = it->second.bytes;
    } else if (const std::optional<BodySlot> slot = index_.find(body)) {
        const auto segment = segments_.find(slot->segment);
        QUERN_ASSERT(segment != segments_.end());
        const auto file = segment->second.file;
        const uint32_t tag = segment->second.tag;
        file->read_at(slot->unit * body_align_bytes, body_record_header_bytes + body.size_bytes,
                      guard_.wrap([this, file, tag, body, done = std::move(done)](Result<Buffer> r) mutable {
                          auto bytes = r ? decode_body_record(*r, tag, body) : std::nullopt;
                          if (bytes) return done(std::move(*bytes));
                          forget_damaged(body, tag);
                          done(fail(ErrorCode::corrupt, "a stored body fails its checksum"));
                      }));
        return;
    } else if (body.size_bytes > 0) {
        const bool missed = damaged_ || missing_.contains(body);
        at_once = fail(missed ? ErrorCode::corrupt : ErrorCode::not_found, "no such stored body");
    }
    env_.loop.post(
        guard_.wrap([at_once = std::move(at_once), done = std::move(done)]() mutable { done(std::move(at_once)); }));
}

size_t GroupBodies::read_run(std::span<const BodyRef> bodies, Callback<void(std::vector<Buffer>)> done) {
    std::vector<BodyLine> run;
    uint32_t number = 0;
    uint64_t from = 0;
    uint64_t to = 0;
    uint64_t record_bytes = 0;
    for (const BodyRef& body : bodies) {
        const std::optional<BodySlot> slot = index_.find(body);
        if (!slot) break;
        const uint64_t begin = slot->unit * body_align_bytes;
        const uint64_t end = begin + body_record_header_bytes + body.size_bytes;
        if (run.empty()) {
            number = slot->segment;
            from = to = begin;
        }
        record_bytes += body_record_bytes(body.size_bytes);
        const bool follows = slot->segment == number && begin >= to;
        const bool is_close =
            begin + body_record_header_bytes < to + read_block_bytes && end <= from + 2 * record_bytes;
        if (!follows || !is_close || end > from + env_.tuning.body_run_bytes) break;
        run.push_back({body, slot->unit});
        to = end;
    }
    const size_t count = run.size();
    if (count < 2) return 0;
    const Segment& segment = segments_.at(number);
    auto on_read = [held = segment.file, tag = segment.tag, from, run = std::move(run),
                    done = std::move(done)](Result<Buffer> bytes) mutable {
        std::vector<Buffer> found(run.size());
        for (size_t i = 0; i < run.size() && bytes; ++i) {
            const uint64_t at = std::min<uint64_t>(run[i].unit * body_align_bytes - from, bytes->size());
            if (auto body = decode_body_record(bytes->slice(at), tag, run[i].body)) found[i] = std::move(*body);
        }
        done(std::move(found));
    };
    segment.file->read_at(from, to - from, guard_.wrap(std::move(on_read)));
    return count;
}

// Forgets a damaged body, to make room for a good copy from a peer. Until that comes the body reads as corrupt.
void GroupBodies::forget_damaged(const BodyRef& body, uint32_t tag) {
    const std::optional<BodySlot> slot = index_.find(body);
    if (!slot || segments_.at(slot->segment).tag != tag) return;  // moved meanwhile
    if (std::exchange(segments_.at(slot->segment).unread, true)) {
        damage_counter(env_).add();
    } else {
        report_damage(env_, {"bodies", "body_damaged", {.group = id_.group.value}},
                      body_path(id_.group, slot->segment) + " has damaged bodies, fetching them from peers");
    }
    missing_.insert(body);
    unindex(body);
}

void GroupBodies::drop(const BodyRef& body) {
    unwritten_.erase(body);
    unindex(body);
    no_longer_missing(body);
}

void GroupBodies::unindex(const BodyRef& body) {
    const std::optional<BodySlot> slot = index_.erase(body);
    if (!slot) return;
    release(*slot);
    note_drop(segments_.at(slot->segment), slot->size_bytes);
    after_release(slot->segment);
}

void GroupBodies::release(const BodySlot& slot) {
    const auto segment = segments_.find(slot.segment);
    QUERN_ASSERT_MSG(segment != segments_.end(), "a segment went while bodies in it lived");
    uint64_t& live = segment->second.live_bytes;
    const uint64_t bytes = body_record_bytes(slot.size_bytes);
    QUERN_ASSERT(live >= bytes);
    live -= bytes;
}

bool GroupBodies::must_stay(const Segment& segment) const {
    return failed_ || copies_unsynced_ || (segment.unread && (damaged_ || !missing_.empty()));
}

void GroupBodies::after_release(uint32_t number) {
    if (number == current_) return retire_current();
    const auto it = segments_.find(number);
    if (it == segments_.end() || number == rewriting_ || must_stay(it->second)) return;
    if (it->second.live_bytes <= (PLANTED(body_segment_freed_alive) ? it->second.bytes / 4 : 0)) {
        env_.disk.remove(body_path(id_.group, number), [](const Result<void>&) {});
        segments_.erase(it);
    } else if (!rewrite_timer_.pending() && is_sparse(it->second)) {
        seek_rewrite();
    }
}

void GroupBodies::restart(const Uuid& incarnation) {
    drop_all();
    id_.incarnation = incarnation;
}

void GroupBodies::drop_all() {
    unwritten_.clear();
    index_.clear();
    current_ = 0;
    rewriting_ = 0;
    for (const auto& [number, segment] : segments_) {
        env_.disk.remove(body_path(id_.group, number), [](const Result<void>&) {});
    }
    segments_.clear();
    missing_.clear();
    damaged_ = false;
}

void GroupBodies::retain(const BodyRef& after, const BodyRef& through, const std::vector<BodyRef>& live) {
    QUERN_ASSERT(std::is_sorted(live.begin(), live.end()));
    auto next_live = live.begin();
    index_.filter(after, through, [&](const BodySlot& slot) {
        while (next_live != live.end() && *next_live < slot.body()) ++next_live;
        if (next_live != live.end() && *next_live == slot.body()) return true;
        release(slot);
        return false;
    });
    for (auto at = unwritten_.upper_bound(after); at != unwritten_.end() && at->first <= through;) {
        at = std::binary_search(live.begin(), live.end(), at->first) ? std::next(at) : unwritten_.erase(at);
    }
    for (auto at = missing_.upper_bound(after); at != missing_.end() && *at <= through;) {
        at = std::binary_search(live.begin(), live.end(), *at) ? std::next(at) : missing_.erase(at);
    }
    for (const BodyRef& body : live) {
        const bool named = body.size_bytes > 0 && body > after && body <= through;
        if (named && !holds(body)) missing_.insert(missing_.end(), body);
    }
    damaged_ = false;
    release_all();
}

uint64_t GroupBodies::file_bytes() const {
    uint64_t bytes = 0;
    for (const auto& [number, segment] : segments_) bytes += segment.bytes;
    return bytes;
}

uint64_t GroupBodies::live_bytes() const {
    uint64_t bytes = 0;
    for (const auto& [number, segment] : segments_) bytes += segment.live_bytes;
    return bytes;
}

}  // namespace quern::storage
