#include "system/replica/group/local_snapshot.h"

#include <algorithm>

#include "system/base/limits.h"
#include "system/base/planted/planted_bug.h"
#include "system/base/tuning.h"

namespace quern::replica {

namespace {

uint64_t load_le64(const uint8_t* p) {
    uint64_t value = 0;
    for (int i = 7; i >= 0; --i) value = (value << 8) | p[i];
    return value;
}

void store_le64(uint8_t* p, uint64_t value) {
    for (int i = 0; i < 8; ++i) p[i] = static_cast<uint8_t>(value >> (8 * i));
}

constexpr size_t position_bytes = 16;
constexpr size_t count_bytes = 8;

raft::TermEnd load_position(const uint8_t* in) { return {Term(load_le64(in + 8)), LogIndex(load_le64(in))}; }

uint8_t* store_position(uint8_t* out, const raft::TermEnd& position) {
    store_le64(out, position.index.value);
    store_le64(out + 8, position.term.value);
    return out + position_bytes;
}

// The state of reading a snapshot's chunks, one after another until the end.
struct Reading {
    std::unique_ptr<storage::SnapshotReader> reader;
    LoadedSnapshot loaded;
    bool have_header = false;
    Callback<void(Result<LoadedSnapshot>)> done;
};

void read_next(std::shared_ptr<Reading> reading) {
    storage::SnapshotReader& reader = *reading->reader;
    reader.next([reading = std::move(reading)](Result<Buffer> chunk) mutable {
        if (!chunk) return reading->done(fail(std::move(chunk.error())));
        if (chunk->empty()) return reading->done(std::move(reading->loaded));
        if (reading->have_header) {
            reading->loaded.chunks.push_back(std::move(*chunk));
        } else {
            Result<raft::SnapshotMeta> meta = decode_snapshot_header(*chunk);
            if (!meta) return reading->done(fail(std::move(meta.error())));
            reading->loaded.meta = std::move(*meta);
            reading->have_header = true;
        }
        read_next(std::move(reading));
    });
}

}  // namespace

// The layout is that of docs/formats/snapshot.md.
Buffer encode_snapshot_header(const raft::SnapshotMeta& meta) {
    const Buffer configuration = raft::encode_configuration(meta.configuration);
    const size_t terms = meta.earlier_terms.size();
    MutableBuffer bytes(position_bytes * (1 + terms) + configuration.size() + (terms > 0 ? count_bytes : 0));
    uint8_t* out = store_position(bytes.data(), {meta.term, meta.index});
    out = std::copy_n(configuration.data(), configuration.size(), out);
    if (terms == 0) return std::move(bytes).freeze();
    store_le64(out, terms);
    out += count_bytes;
    for (const raft::TermEnd& end : meta.earlier_terms) out = store_position(out, end);
    return std::move(bytes).freeze();
}

Result<raft::SnapshotMeta> decode_snapshot_header(const Buffer& chunk) {
    if (chunk.size() < position_bytes) return fail(ErrorCode::corrupt, "a snapshot's header is too short");
    const ByteSpan rest = chunk.span().subspan(position_bytes);
    const size_t configuration_bytes = raft::leading_configuration_bytes(rest);
    Result<raft::Configuration> configuration = raft::decode_configuration(rest.first(configuration_bytes));
    if (!configuration) return fail(std::move(configuration.error()));
    const raft::TermEnd last = load_position(chunk.data());
    raft::SnapshotMeta meta{last.index, last.term, std::move(*configuration)};
    const ByteSpan terms = rest.subspan(configuration_bytes);
    if (terms.empty()) return meta;
    const uint64_t count = terms.size() < count_bytes ? 0 : load_le64(terms.data());
    if (count == 0 || count > limits::earlier_terms_max || terms.size() != count_bytes + count * position_bytes) {
        return fail(ErrorCode::corrupt, "a snapshot's header has a wrong length");
    }
    for (size_t i = 0; i < count; ++i)
        meta.earlier_terms.push_back(load_position(&terms[count_bytes + i * position_bytes]));
    return meta;
}

void read_local_snapshot(storage::NodeStorage& storage, GroupId group, Callback<void(Result<LoadedSnapshot>)> done) {
    auto reading = std::make_shared<Reading>();
    reading->done = std::move(done);
    storage.read_snapshot(group, [reading](Result<std::unique_ptr<storage::SnapshotReader>> reader) mutable {
        if (!reader) return reading->done(fail(std::move(reader.error())));
        reading->reader = std::move(*reader);
        read_next(std::move(reading));
    });
}

LocalSnapshotTask::LocalSnapshotTask(storage::NodeStorage& storage, Env& env, GroupId group, raft::SnapshotMeta meta,
                                     std::unique_ptr<SnapshotSource> source, storage::BodyIndex& dropped, Repair repair,
                                     Callback<void(Result<raft::SnapshotMeta>)> done)
    : storage_(storage),
      env_(env),
      group_(group),
      meta_(std::move(meta)),
      source_(std::move(source)),
      dropped_(dropped),
      repair_(std::move(repair)),
      done_(std::move(done)) {}

void LocalSnapshotTask::start() {
    QUERN_ASSERT(writer_ == nullptr);
    writer_ = storage_.write_snapshot(group_, meta_.index);
    writer_->append(encode_snapshot_header(meta_), guard_.wrap([this](Result<void> written) {
        if (!written) return end(fail(std::move(written.error())));
        append_next();
    }));
}

void LocalSnapshotTask::append_next() {
    Buffer chunk = source_->next_chunk(env_.tuning.written_chunk_bytes);
    if (chunk.empty()) return carry_next();
    writer_->append(std::move(chunk), guard_.wrap([this](Result<void> written) {
        if (!written) return end(fail(std::move(written.error())));
        append_next();
    }));
}

void LocalSnapshotTask::carry_next() {
    live_ = source_->next_bodies(env_.tuning.bodies_carried_at_once);
    if (live_.empty()) return sync_bodies();
    if (!PLANTED(dropped_body_fails_snapshot)) leave_out_dropped();
    carry(false);
}

void LocalSnapshotTask::carry(bool repaired) {
    storage_.carry_over(group_, live_, guard_.wrap([this, repaired](Result<void> carried) {
        if (carried && PLANTED(first_bodies_carried_alone)) source_->next_bodies(SIZE_MAX);
        if (carried) return carry_next();
        const bool missed = carried.error().code == ErrorCode::not_found && !PLANTED(dropped_body_fails_snapshot);
        if (missed && leave_out_dropped()) return carry(repaired);
        on_carry_failed(repaired, std::move(carried.error()));
    }));
}

// Looks for damage as the reason why bodies could not be copied, once for each list of bodies.
void LocalSnapshotTask::on_carry_failed(bool repaired, Error why) {
    const bool may_be_damage = why.code == ErrorCode::corrupt || why.code == ErrorCode::not_found;
    if (repaired || !may_be_damage) return end(fail(std::move(why)));
    std::sort(live_.begin(), live_.end());
    damaged_.clear();
    find_damaged(0);
}

// Takes the bodies out of `live_` that were dropped since the state was frozen. Nobody needs them, since the log behind
// this snapshot removes their messages, and those that had left the log before are gone for good. Returns false if there
// are none.
bool LocalSnapshotTask::leave_out_dropped() {
    return std::erase_if(live_, [this](const BodyRef& body) { return dropped_.find(body).has_value(); }) > 0;
}

// Looks for damaged bodies among `live_`, from this position on. It reads those of one entry at a time, since all of
// them together may not fit in memory.
void LocalSnapshotTask::find_damaged(size_t from) {
    QUERN_ASSERT(from <= live_.size());
    if (from == live_.size()) {
        return repair_(std::move(damaged_), guard_.wrap([this] { carry(true); }));
    }
    size_t to = from;
    while (to < live_.size() && live_[to].index == live_[from].index) ++to;
    const auto at = live_.begin();
    std::vector<BodyRef> bodies(at + static_cast<ptrdiff_t>(from), at + static_cast<ptrdiff_t>(to));
    storage_.read_bodies(group_, std::move(bodies), UserId{},
                         guard_.wrap([this, from, to](const std::vector<Result<Buffer>>& read) {
                             for (size_t i = 0; i < read.size(); ++i) {
                                 const bool good = read[i] || read[i].error().code != ErrorCode::corrupt;
                                 if (!good) damaged_.push_back(live_[from + i]);
                             }
                             find_damaged(to);
                         }));
}

void LocalSnapshotTask::sync_bodies() {
    QUERN_ASSERT(live_.empty());
    storage_.sync_bodies(group_, guard_.wrap([this](Result<void> synced) {
        if (!synced) return end(fail(std::move(synced.error())));
        finish_file();
    }));
}

void LocalSnapshotTask::finish_file() {
    Callback<void(Result<void>)> finished = guard_.wrap([this](Result<void> done) {
        if (!done) return end(fail(std::move(done.error())));
        record();
    });
    if (PLANTED(snapshot_recorded_before_file)) std::exchange(finished, [](const Result<void>&) {})({});
    writer_->finish(std::move(finished));
}

void LocalSnapshotTask::record() {
    storage::GroupChange change;
    change.group = group_;
    change.snapshot_index = meta_.index;
    change.snapshot_term = meta_.term;
    storage_.write({std::move(change)}, guard_.wrap([this](Result<void> written) {
        if (!written) return end(fail(std::move(written.error())));
        end(meta_);
    }));
}

// Reports the result. The owner destroys this object in the callback.
void LocalSnapshotTask::end(Result<raft::SnapshotMeta> result) {
    Callback<void(Result<raft::SnapshotMeta>)> done = std::move(done_);
    done(std::move(result));
}

}  // namespace quern::replica
