#include "system/storage/bodies/body_reads.h"

#include <algorithm>
#include <cstring>
#include <span>

#include "system/base/planted/planted_bug.h"
#include "system/base/tuning.h"
#include "system/io/user_turns.h"

namespace quern::storage {

namespace {
// What a read costs, however short it is. This also covers the gaps between bodies that share a read.
constexpr uint64_t read_overhead_bytes = read_block_bytes;
}  // namespace

class BodyReads::Request : public std::enable_shared_from_this<Request> {
public:
    Request(BodyReads& reads, GroupId group, std::vector<BodyRef> bodies, BodyReader reader,
            Callback<void(std::vector<Result<Buffer>>)> done)
        : reads_(reads),
          group_(group),
          reader_(std::move(reader)),
          bodies_(std::move(bodies)),
          found_(bodies_.size(), Result<Buffer>(Buffer())),
          done_(std::move(done)) {}

    // Takes the bodies that are in memory. Returns how many bytes the turn has to cover for the others; 0 if there are
    // none.
    uint64_t prepare();
    void start() { step(); }
    // Ends the request: all bodies are there, or will never be.
    void finish();
    UserId user() const { return reader_.user; }

private:
    using Places = std::span<const uint32_t>;  // in bodies_

    size_t end_of_entry(size_t from) const;
    const Position* logged(LogIndex index) const;
    uint64_t entry_bytes(size_t from, size_t to) const;
    bool take_from_memory(size_t from, size_t to);
    void take(Places places, const Buffer& payload);
    void hand_out();
    void step();
    bool read_run();
    void on_run(size_t from, std::vector<Buffer> bodies);
    void read(size_t from, size_t to, uint64_t bytes);
    void read_stored(uint32_t place);
    void on_payload(Places places, uint64_t bytes, Result<Buffer> payload);

    BodyReads& reads_;
    GroupId group_;
    BodyReader reader_;
    std::vector<BodyRef> bodies_;
    std::vector<Result<Buffer>> found_;
    Callback<void(std::vector<Result<Buffer>>)> done_;
    std::vector<uint32_t> order_;  // places of what is to be read, those of an entry together
    std::vector<BodyRef> wanted_;  // the bodies at those places
    size_t next_ = 0;              // in order_
    size_t under_way_ = 0;
    uint64_t entries_bytes_ = 0;  // being read
    uint64_t entries_bytes_max_ = 0;
    uint64_t turn_bytes_ = 0;
};

uint64_t BodyReads::Request::prepare() {
    order_.reserve(bodies_.size());
    for (uint32_t i = 0; i < bodies_.size(); ++i) {
        if (bodies_[i].size_bytes > 0) order_.push_back(i);
    }
    auto before = [this](uint32_t a, uint32_t b) { return bodies_[a] < bodies_[b]; };
    if (!std::is_sorted(order_.begin(), order_.end(), before)) {
        std::sort(order_.begin(), order_.end(), before);
    }
    uint64_t entries = 0;
    uint64_t largest = 0;
    std::vector<uint32_t> left;
    for (size_t from = 0, to = 0; from < order_.size(); from = to) {
        to = end_of_entry(from);
        if (take_from_memory(from, to)) continue;
        const uint64_t bytes = entry_bytes(from, to);
        entries += bytes;
        largest = std::max(largest, bytes);
        for (size_t i = from; i < to; ++i) {
            turn_bytes_ += bodies_[order_[i]].size_bytes + read_overhead_bytes;
            left.push_back(order_[i]);
            wanted_.push_back(bodies_[order_[i]]);
        }
    }
    order_ = std::move(left);
    entries_bytes_max_ = std::max(largest, std::min(entries, reads_.env_.tuning.entry_read_bytes_at_once));
    turn_bytes_ += entries_bytes_max_;
    return turn_bytes_;
}

size_t BodyReads::Request::end_of_entry(size_t from) const {
    size_t to = from + 1;
    if (PLANTED(each_body_reads_its_entry)) return to;
    while (to < order_.size() && bodies_[order_[to]].index == bodies_[order_[from]].index) ++to;
    return to;
}

const Position* BodyReads::Request::logged(LogIndex index) const {
    const auto log = reads_.groups_.find(group_);
    return log == reads_.groups_.end() ? nullptr : log->second.at(index);
}

// Returns how many bytes of the log have to be read for these bodies of one entry: 0 if all are stored apart.
uint64_t BodyReads::Request::entry_bytes(size_t from, size_t to) const {
    const Position* at = logged(bodies_[order_[from]].index);
    if (at == nullptr) return 0;
    GroupBodies& stored = reads_.store_.of(group_);
    for (size_t i = from; i < to; ++i) {
        if (!stored.holds(bodies_[order_[i]])) return at->size_bytes;
    }
    return 0;
}

bool BodyReads::Request::take_from_memory(size_t from, size_t to) {
    const Buffer* payload = reads_.log_.payload_in_memory(group_, bodies_[order_[from]].index);
    if (payload == nullptr) return false;
    take(Places(order_).subspan(from, to - from), *payload);
    return true;
}

// Bodies share the memory of their entry only where they are most of it; a few small ones are
// copied, lest they keep all of it until their reader has taken the answer.
void BodyReads::Request::take(Places places, const Buffer& payload) {
    uint64_t wanted = 0;
    for (const uint32_t i : places) {
        const BodyRef& body = bodies_[i];
        if (body.offset_bytes > payload.size() || body.size_bytes > payload.size() - body.offset_bytes) {
            found_[i] = fail(ErrorCode::corrupt, "a body lies outside its entry");
        } else {
            wanted += body.size_bytes;
        }
    }
    const bool shared = wanted * 2 >= payload.size();
    MutableBuffer copies(shared ? 0 : wanted);
    size_t copied = 0;
    for (const uint32_t i : places) {
        if (!found_[i] || shared) continue;
        std::memcpy(copies.data() + copied, payload.data() + bodies_[i].offset_bytes, bodies_[i].size_bytes);
        copied += bodies_[i].size_bytes;
    }
    const Buffer copy = std::move(copies).freeze();
    copied = 0;
    for (const uint32_t i : places) {
        if (!found_[i]) continue;
        const BodyRef& body = bodies_[i];
        found_[i] = shared ? payload.slice(body.offset_bytes, body.size_bytes) : copy.slice(copied, body.size_bytes);
        copied += body.size_bytes;
    }
}

void BodyReads::Request::finish() {
    if (reader_.turns == nullptr || reader_.turns->step(reader_.user)) return hand_out();
    reader_.turns->wait(reader_.user, [self = shared_from_this()] { self->hand_out(); });
}

void BodyReads::Request::hand_out() {
    if (PLANTED(failed_read_keeps_turn) && turn_bytes_ > 0 && !found_.back()) turn_bytes_ = 0;
    Callback<void(std::vector<Result<Buffer>>)> done = std::move(done_);
    done(std::move(found_));
    if (turn_bytes_ > 0) reads_.ended(reader_.user, turn_bytes_);
}

void BodyReads::Request::step() {
    if (reader_.gone && reader_.gone()) next_ = order_.size();
    while (next_ < order_.size() && under_way_ < reads_.env_.tuning.body_reads_at_once) {
        if (read_run()) continue;
        const size_t to = end_of_entry(next_);
        const uint64_t bytes = entry_bytes(next_, to);
        if (entries_bytes_ > 0 && entries_bytes_ + bytes > entries_bytes_max_) return;
        const size_t from = std::exchange(next_, to);
        if (!take_from_memory(from, to)) read(from, to, bytes);
    }
    if (under_way_ == 0) finish();
}

// Reads the next bodies together. Returns false if they are not stored next to each other.
bool BodyReads::Request::read_run() {
    const size_t count = reads_.store_.of(group_).read_run(
        std::span(wanted_).subspan(next_), [self = shared_from_this(), from = next_](std::vector<Buffer> bodies) {
            self->on_run(from, std::move(bodies));
        });
    if (count == 0) return false;
    next_ += count;
    ++under_way_;
    return true;
}

// One bad sector fails the whole read, so only a read of its own shows that a body is damaged.
void BodyReads::Request::on_run(size_t from, std::vector<Buffer> bodies) {
    for (size_t i = 0; i < bodies.size(); ++i) {
        const uint32_t place = order_[from + i];
        if (bodies[i].empty()) {
            read_stored(place);
        } else {
            found_[place] = std::move(bodies[i]);
        }
    }
    --under_way_;
    step();
}

void BodyReads::Request::read_stored(uint32_t place) {
    ++under_way_;
    reads_.store_.of(group_).read(bodies_[place], [self = shared_from_this(), place](Result<Buffer> body) {
        self->found_[place] = std::move(body);
        --self->under_way_;
        self->step();
    });
}

// Reads bodies of one entry. Where they lie is looked up only now, as they may have been carried over while the request
// waited.
void BodyReads::Request::read(size_t from, size_t to, uint64_t bytes) {
    const LogIndex index = bodies_[order_[from]].index;
    const bool in_log = logged(index) != nullptr;
    GroupBodies& stored = reads_.store_.of(group_);
    std::vector<uint32_t> of_entry;
    for (size_t i = from; i < to; ++i) {
        const uint32_t place = order_[i];
        if (in_log && !stored.holds(bodies_[place])) {
            of_entry.push_back(place);
        } else {
            read_stored(place);
        }
    }
    if (of_entry.empty()) return;
    ++under_way_;
    entries_bytes_ += bytes;
    reads_.log_.payload(group_, index,
                        [self = shared_from_this(), of_entry = std::move(of_entry), bytes](Result<Buffer> payload) {
                            self->on_payload(of_entry, bytes, std::move(payload));
                        });
}

void BodyReads::Request::on_payload(Places places, uint64_t bytes, Result<Buffer> payload) {
    if (payload) {
        take(places, *payload);
    } else {
        for (const uint32_t i : places) found_[i] = fail(payload.error());
    }
    payload = Buffer();  // before the next one is read
    --under_way_;
    entries_bytes_ -= bytes;
    step();
}

BodyReads::BodyReads(Env& env, uint64_t bytes_max, const GroupLogs& groups, LogReader& log, BodyStore& store)
    : env_(env),
      groups_(groups),
      log_(log),
      store_(store),
      turns_(bytes_max),
      bytes_(env.metrics.gauge("body_read_bytes")),
      bytes_peak_(env.metrics.gauge("body_read_bytes_peak")) {}

void BodyReads::read(GroupId group, std::vector<BodyRef> bodies, BodyReader reader,
                     Callback<void(std::vector<Result<Buffer>>)> done) {
    auto request = std::make_shared<Request>(*this, group, std::move(bodies), std::move(reader), std::move(done));
    // Not at once: one entry of the log may have a thousand receives to be answered.
    env_.loop.post(guard_.wrap([this, request] {
        const uint64_t bytes = request->prepare();
        if (bytes == 0) return request->finish();
        turns_.wait(request->user(), bytes, guard_.wrap([request] { request->start(); }));
        start_some();
    }));
}

void BodyReads::ended(UserId reader, uint64_t bytes) {
    turns_.ended(reader, bytes);
    start_some();
}

// Starts the requests whose turn has come, each in a turn of the loop of its own: it may have a thousand reads to
// begin.
void BodyReads::start_some() {
    while (Callback<void()> start = turns_.next()) env_.loop.post(std::move(start));
    const auto bytes = static_cast<int64_t>(turns_.bytes_under_way());
    bytes_.set(bytes);
    if (bytes > bytes_peak_.value) bytes_peak_.set(bytes);
}

}  // namespace quern::storage
