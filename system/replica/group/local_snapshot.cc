#include "system/replica/group/local_snapshot.h"

#include <cstring>

#include "system/base/planted_bug.h"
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

// The header holds index and term (8 bytes each, little endian), then the configuration as in docs/formats/raft.md.
Buffer encode_snapshot_header(const raft::SnapshotMeta& meta) {
    const Buffer configuration = raft::encode_configuration(meta.configuration);
    MutableBuffer bytes(16 + configuration.size());
    store_le64(bytes.data(), meta.index.value);
    store_le64(bytes.data() + 8, meta.term.value);
    if (!configuration.empty()) {
        std::memcpy(bytes.data() + 16, configuration.data(), configuration.size());
    }
    return std::move(bytes).freeze();
}

Result<raft::SnapshotMeta> decode_snapshot_header(const Buffer& chunk) {
    if (chunk.size() < 16) return fail(ErrorCode::corrupt, "a snapshot's header is too short");
    Result<raft::Configuration> configuration = raft::decode_configuration(chunk.span().subspan(16));
    if (!configuration) return fail(std::move(configuration.error()));
    return raft::SnapshotMeta{LogIndex(load_le64(chunk.data())), Term(load_le64(chunk.data() + 8)),
                              std::move(*configuration)};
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
                                     std::unique_ptr<SnapshotSource> source, const std::set<BodyRef>& dropped,
                                     Repair repair, Callback<void(Result<raft::SnapshotMeta>)> done)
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

// Takes the bodies out of `live_` that were dropped since the state was frozen. Those that had left the log before are
// gone for good, and nobody needs them: the log behind this snapshot removes their messages. Returns false if there are
// none.
bool LocalSnapshotTask::leave_out_dropped() {
    return std::erase_if(live_, [this](const BodyRef& body) { return dropped_.contains(body); }) > 0;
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
