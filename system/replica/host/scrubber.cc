#include "system/replica/host/scrubber.h"

#include <fmt/format.h>

#include "system/base/checksum.h"
#include "system/queue/encoding.h"
#include "system/storage/damage.h"

namespace quern::replica {

namespace {

constexpr const char* scrub_path = "scrub";
constexpr size_t scrub_record_bytes = 36;
constexpr Duration first_scrub_after = Duration::seconds(3600);
constexpr Duration scrub_repair_pause = Duration::seconds(2);
constexpr unsigned scrub_repairs_max = 8;
constexpr size_t scrubbed_bodies_listed_at_once = 256;
constexpr int64_t scrub_rests_per_read = 3;  // so a disk that is busy or slow gets most of its time
constexpr uint64_t scrub_read_bytes_min = 4096;

int64_t wall_ms(const Env& env) { return env.clock.wall().earliest.ns / 1'000'000; }

}  // namespace

// --- rounds

void Scrubber::start() {
    Env& env = host_.env();
    if (options_.interval == Duration::zero()) return;
    for (const char* name : {"scrub_bytes_total", "scrub_damage_total"}) env.metrics.counter(name);
    env.disk.open(scrub_path, OpenMode::create_or_open, guard_.wrap([this](Result<std::unique_ptr<File>> file) {
        if (!file) return on_record(fail(file.error()));
        file_ = std::move(*file);
        file_->read_at(0, scrub_record_bytes, [this](const Result<Buffer>& bytes) { on_record(bytes); });
    }));
}

// Without a sound record the node counts as never scrubbed.
void Scrubber::on_record(const Result<Buffer>& bytes) {
    if (bytes && bytes->size() == scrub_record_bytes) {
        ByteReader in(bytes->span());
        const Record found{in.i64(), in.i64(), in.i64(), in.i64()};
        if (in.u32() == crc32c(bytes->span().first(scrub_record_bytes - 4))) record_ = found;
    }
    // Somebody may have mended the disk meanwhile.
    if (record_.damage_left > 0 && record_.next_group == 0) record_.next_group = 1;
    wait_for_round();
}

// A record that is lost costs only a further round, so it is not synced.
void Scrubber::save() {
    if (file_ == nullptr) return;
    std::string bytes;
    queue::ByteWriter out(bytes);
    for (const int64_t number : {record_.finished_ms, record_.damage_left, record_.next_group, record_.given_up})
        out.i64(number);
    out.u32(crc32c(as_bytes(bytes)));
    file_->write_at(0, Buffer::copy_of(bytes), [](const Result<void>&) {});
}

void Scrubber::wait_for_round() {
    Env& env = host_.env();
    env.metrics.gauge("scrub_finished_seconds").set(record_.finished_ms / 1000);
    env.metrics.gauge("scrub_damage_left").set(record_.damage_left);
    const int64_t interval_ms = options_.interval.to_milliseconds();
    const int64_t passed_ms = std::clamp<int64_t>(wall_ms(env) - record_.finished_ms, 0, interval_ms);
    Duration wait = Duration::milliseconds(interval_ms - passed_ms);
    if (record_.finished_ms == 0 || record_.damage_left > 0) wait = std::min(options_.interval, first_scrub_after);
    if (record_.next_group != 0) wait = Duration::zero();
    part_ = Part::superblock;
    timer_.start(env.clock.now() + wait, [this] { step(); });
}

void Scrubber::begin_group(GroupId from) {
    const auto next = groups_.replicas().lower_bound(from);
    snapshot_.reset();
    bodies_ = {};
    repairs_ = 0;
    if (next == groups_.replicas().end()) {
        record_ = {wall_ms(host_.env()), record_.given_up};
        save();
        host_.env().log.write(
            record_.damage_left == 0 ? LogLevel::info : LogLevel::error, {"scrub", "finished"},
            record_.damage_left == 0
                ? "the scrub has finished, and all data on this node is intact"
                : fmt::format("the scrub has finished; damage that could not be repaired: {}", record_.damage_left));
        return wait_for_round();
    }
    group_ = next->first;
    part_ = Part::snapshot;
    record_.next_group = int64_t{group_.value} + 1;
    save();
    timer_.start(host_.env().clock.now(), [this] { step(); });
}

// --- things

void Scrubber::step() {
    read_at_ = host_.env().clock.now();
    if (part_ == Part::superblock) return check_superblock();
    GroupReplica* replica = groups_.replica(group_);
    // A replica that has not started is being repaired already.
    if (replica == nullptr || !replica->started()) return begin_group(group_.next());
    if (part_ == Part::snapshot) return check_snapshot();
    part_ == Part::log ? check_entry() : check_body();
}

void Scrubber::check_superblock() {
    host_.storage().scrub_superblock(guard_.wrap(
        [this](bool intact) { checked(intact ? Result<Buffer>(Buffer()) : fail(ErrorCode::corrupt), nullptr); }));
}

void Scrubber::check_snapshot() {
    const auto read = [this](const Result<Buffer>& chunk) {
        // The file of a snapshot that was replaced meanwhile may be gone.
        const bool is_present = host_.storage().ends_of(group_).snapshot == index_;
        if (!chunk || chunk->empty()) snapshot_.reset();
        checked(chunk || is_present ? chunk : Buffer(), [](GroupReplica& replica) { replica.replace_snapshot(); });
    };
    if (snapshot_ != nullptr) return snapshot_->next(read);
    index_ = host_.storage().ends_of(group_).snapshot;
    host_.storage().read_snapshot(group_,
                                  guard_.wrap([this, read](Result<std::unique_ptr<storage::SnapshotReader>> file) {
                                      if (!file) return read(fail(file.error()));
                                      snapshot_ = std::move(*file);
                                      snapshot_->next(read);
                                  }));
}

void Scrubber::check_entry() {
    const LogIndex covered = host_.storage().ends_of(group_).snapshot;
    if (index_ <= covered && repairs_ == 0) index_ = covered.next();
    if (index_ > last_) {
        part_ = Part::bodies;
        return check_body();
    }
    host_.storage().check_entry(group_, index_, guard_.wrap([this](const Result<Buffer>& payload) {
        const bool is_needed = index_ > host_.storage().ends_of(group_).snapshot;
        checked(payload || is_needed ? payload : Buffer(), [](GroupReplica& replica) { replica.take_snapshot(); });
    }));
}

void Scrubber::check_body() {
    if (bodies_.next.empty()) {
        for (const BodyRef& body :
             host_.storage().stored_bodies(group_, bodies_.checked, scrubbed_bodies_listed_at_once)) {
            if (body.index <= last_) bodies_.next.push_back(body);
        }
    }
    if (bodies_.next.empty()) return await_bodies();
    host_.storage().check_body(group_, bodies_.next.front(),
                               guard_.wrap([this](const Result<Buffer>& body) { checked(body, nullptr); }));
}

// A damaged body counts as missing, whoever has found it and when. The scrub waits for as long as their number falls.
void Scrubber::await_bodies() {
    Env& env = host_.env();
    GroupReplica& replica = *groups_.replica(group_);
    const size_t missing = host_.storage().missing_bodies(group_).size();
    repairs_ = missing < std::exchange(bodies_.missing, missing) ? 1 : repairs_ + 1;
    if (missing > 0 && repairs_ <= scrub_repairs_max && replica.configuration().voters.size() > 1) {
        replica.bodies().repair_later();
        return timer_.start(env.clock.now() + scrub_repair_pause * repairs_, [this] { step(); });
    }
    if (missing > 0) {
        record_.given_up += static_cast<int64_t>(missing);
        env.log.write(LogLevel::error, {"scrub", "damage_left", {.group = group_.value}},
                      fmt::format("bodies of group {} could not be repaired: {}", group_.value, missing));
    }
    begin_group(group_.next());
}

std::string Scrubber::thing() const {
    if (part_ == Part::superblock) return "a copy of the superblock";
    if (part_ == Part::snapshot) return fmt::format("the snapshot of group {}", group_.value);
    if (part_ == Part::log) return fmt::format("entry {} of group {}", index_.value, group_.value);
    return fmt::format("a body of entry {} of group {}", bodies_.next.front().index.value, group_.value);
}

void Scrubber::checked(const Result<Buffer>& read, Callback<void(GroupReplica&)> repair) {
    Env& env = host_.env();
    const Instant now = env.clock.now();
    const bool damaged = !read && read.error().code != ErrorCode::not_found;
    if (damaged && repairs_ == 0) {
        env.metrics.counter("scrub_damage_total").add();
        // Storage has counted bodies and copies of the superblock.
        storage::report_damage(env, {"scrub", "damage_found"}, thing() + " is damaged, and is being repaired",
                               part_ == Part::snapshot || part_ == Part::log ? 1 : 0);
    }
    const bool is_lacking = damaged && part_ != Part::bodies;  // for bodies see await_bodies()
    if (is_lacking && repairs_ < scrub_repairs_max) {
        GroupReplica* replica = groups_.replica(group_);
        const bool can_repair = repair && replica != nullptr && replica->started();
        if (can_repair) repair(*replica);
        // A backup puts snapshots off for as long as it takes.
        const bool waits = can_repair && replica->body_hold().holds();
        repairs_ = waits ? 1 : repairs_ + 1;
        return timer_.start(now + scrub_repair_pause * repairs_, [this] { step(); });
    }
    if (is_lacking) {
        ++record_.given_up;
        env.log.write(LogLevel::error, {"scrub", "damage_left"}, thing() + " could not be repaired");
    }
    const uint64_t bytes = read ? read->size() : 0;
    env.metrics.counter("scrub_bytes_total").add(bytes);
    const Duration paced{
        static_cast<int64_t>(std::max(bytes, scrub_read_bytes_min) * 1'000'000'000 / options_.bytes_per_second)};
    timer_.start(now + std::max(paced, (now - read_at_) * scrub_rests_per_read), [this] { advance(); });
}

void Scrubber::advance() {
    if (part_ == Part::superblock)
        return begin_group(GroupId(static_cast<uint32_t>(std::max<int64_t>(record_.next_group - 1, 0))));
    if (snapshot_ != nullptr) return step();  // it has more chunks
    repairs_ = 0;
    if (part_ == Part::snapshot) {
        part_ = Part::log;
        index_ = {};
        last_ = host_.storage().ends_of(group_).last;
    } else if (part_ == Part::log) {
        index_ = index_.next();
    } else {
        bodies_.checked = bodies_.next.front();
        bodies_.next.pop_front();
    }
    step();
}

}  // namespace quern::replica
