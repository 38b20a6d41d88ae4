#include "system/replica/transfer/snapshot_receiver.h"

#include <algorithm>
#include <utility>

#include "system/base/planted/planted_bug.h"
#include "system/base/tuning.h"
#include "system/replica/group/local_snapshot.h"

namespace quern::replica {

SnapshotReceiver::SnapshotReceiver(Env& env, storage::NodeStorage& storage, GroupReplica& group,
                                   const wire::SnapshotOffer& offer)
    : storage_(storage),
      group_(group),
      offer_(offer),
      chunks_max_(env.tuning.chunks_at_once),
      attempt_(env.entropy.next() | 1) {}

void SnapshotReceiver::start(Done done) {
    QUERN_ASSERT(writer_ == nullptr);
    storage_.release_reserve();
    had_bodies_ = storage_.stores_bodies(group_.group()) && !PLANTED(snapshot_from_zero);
    writer_ = storage_.write_snapshot(group_.group(), offer_.meta.index);
    append(encode_snapshot_header(offer_.meta), std::move(done));
}

bool SnapshotReceiver::overtaken() const {
    return !busy_ && !group_.wants_snapshot(offer_.meta, offer_.from, offer_.term);
}

void SnapshotReceiver::begin() {
    QUERN_ASSERT(!busy_);
    QUERN_ASSERT(!ended_);
    busy_ = true;
    group_.set_activity(Activity::installing_snapshot, true);
}

void SnapshotReceiver::append(Buffer bytes, Done done) {
    begin();
    writer_->append(std::move(bytes), guard_.wrap([this, done = std::move(done)](Result<void> written) mutable {
        QUERN_ASSERT(busy_);
        busy_ = false;
        reply(done, std::move(written), false);
    }));
}

void SnapshotReceiver::chunk(wire::SnapshotChunk chunk, Done done) {
    const bool is_foreign = chunk.attempt != 0 && chunk.attempt != attempt_;
    // A sender that names no attempt sends one chunk at a time.
    const size_t held_max = chunk.attempt != 0 ? chunks_max_ : 1;
    if (is_foreign || waiting_.size() + (busy_ ? 1 : 0) >= held_max) return done(answer(false, false));
    waiting_.push_back({std::move(chunk), std::move(done)});
    take_waiting();
}

void SnapshotReceiver::take_waiting() {
    if (std::exchange(taking_, true)) return;
    while (!waiting_.empty() && !busy()) {
        Waiting next = std::move(waiting_.front());
        waiting_.pop_front();
        take(std::move(next.chunk), std::move(next.done));
    }
    taking_ = false;
}

void SnapshotReceiver::take(wire::SnapshotChunk chunk, Done done) {
    // A chunk out of order has overtaken another on a different route, or is of an earlier attempt by a sender that
    // names none. The chunks so far may then be of two different snapshots at one index.
    if (ended_ || chunk.snapshot_index != index() || chunk.ordinal != next_ordinal_ || overtaken()) {
        return reply(done, fail(ErrorCode::protocol_error), false);
    }
    ++next_ordinal_;
    if (!chunk.named.empty()) return answer_named(chunk.named, std::move(done));
    if (!chunk.bodies.empty() || !chunk.absent.empty()) return take_bodies(std::move(chunk), std::move(done));
    if (chunk.last) return finish(std::move(done));
    if (chunk.bytes.empty()) return reply(done, {}, false);
    chunks_.push_back(chunk.bytes);
    append(std::move(chunk.bytes), std::move(done));
}

void SnapshotReceiver::answer_named(const std::vector<BodyRef>& named, Done done) {
    wire::SnapshotReply reply = answer(true, false);
    const std::set<BodyRef>& damaged = storage_.missing_bodies(group_.group());
    std::ranges::copy_if(named, std::back_inserter(reply.wanted), [&](const BodyRef& body) {
        return !storage_.stores_body(group_.group(), body) || damaged.contains(body);
    });
    done(std::move(reply));
}

void SnapshotReceiver::take_bodies(wire::SnapshotChunk chunk, Done done) {
    begin();
    std::vector<Body> bodies;
    size_t offset = 0;
    for (const BodyRef& body : chunk.bodies) {
        bodies.push_back({body, chunk.bytes.slice(offset, body.size_bytes)});  // sizes were checked by the decoder
        offset += body.size_bytes;
    }
    absent_ = std::move(chunk.absent);
    std::sort(absent_.begin(), absent_.end());
    store(std::move(bodies), std::move(done));
}

// Stores these bodies, and then goes on with those that the sender lacks. They go together: with a write for each,
// a slow disk would miss the sender's deadline in every attempt.
void SnapshotReceiver::store(std::vector<Body> bodies, Done done) {
    if (bodies.empty()) return read_own_entry(std::move(done));
    std::vector<std::pair<BodyRef, Buffer>> write;
    for (auto& [body, bytes] : bodies) {
        stored_.push_back(body);
        write.emplace_back(body, std::move(bytes));
    }
    storage_.store_bodies(group_.group(), std::move(write),
                          guard_.wrap([this, done = std::move(done)](Result<void> stored) mutable {
                              if (stored) return read_own_entry(std::move(done));
                              busy_ = false;
                              reply(done, std::move(stored), false);
                          }));
}

// Looks in this node's log for the next bodies that the sender lacks. They must be copied, since the log goes when the
// snapshot is installed, and may hold the last good copy.
void SnapshotReceiver::read_own_entry(Done done) {
    if (absent_.empty()) {
        busy_ = false;
        return reply(done, {}, false);
    }
    const LogIndex index = absent_.back().index;
    storage_.read_entry(group_.group(), index,
                        guard_.wrap([this, index, done = std::move(done)](Term term, Result<Buffer> payload) mutable {
                            const bool usable = payload && is_committed(index, term);
                            store(take_absent(index, usable ? *payload : Buffer()), std::move(done));
                        }));
}

// Takes the bodies of this entry off the list, and returns those that lie in its payload.
std::vector<SnapshotReceiver::Body> SnapshotReceiver::take_absent(LogIndex index, const Buffer& payload) {
    std::vector<Body> bodies;
    for (; !absent_.empty() && absent_.back().index == index; absent_.pop_back()) {
        const BodyRef& body = absent_.back();
        if (uint64_t{body.offset_bytes} + body.size_bytes > payload.size()) continue;
        bodies.push_back({body, payload.slice(body.offset_bytes, body.size_bytes)});
    }
    return bodies;
}

// The commit index alone does not tell: it is not known after a restart, and runs ahead of what storage holds.
bool SnapshotReceiver::is_committed(LogIndex index, Term term) const {
    if (offer_.meta.includes(index, term)) return true;
    return index <= group_.status().commit && group_.core().term_at(index) == term;
}

void SnapshotReceiver::finish(Done done) {
    begin();
    storage_.sync_bodies(group_.group(), guard_.wrap([this, done = std::move(done)](Result<void> synced) mutable {
        if (!synced) return reply(done, std::move(synced), false);
        finish_file(std::move(done));
    }));
}

void SnapshotReceiver::finish_file(Done done) {
    Callback<void(Result<void>)> finished = guard_.wrap([this, done = std::move(done)](Result<void> written) mutable {
        if (!written) return reply(done, std::move(written), false);
        install(std::move(done));
    });
    if (PLANTED(snapshot_installed_before_file)) std::exchange(finished, [](const Result<void>&) {})({});
    writer_->finish(std::move(finished));
}

void SnapshotReceiver::install(Done done) {
    QUERN_ASSERT(busy_);
    group_.install_snapshot(offer_.meta, offer_.from, offer_.term, std::move(chunks_),
                            guard_.wrap([this, done = std::move(done)](Result<void> installed) mutable {
                                if (installed) stored_.clear();
                                reply(done, std::move(installed), true);
                            }));
}

void SnapshotReceiver::reply(Done& done, Result<void> result, bool finished) {
    if (!result || finished) ended_ = true;
    if (!result && result.error().code == ErrorCode::no_space && !PLANTED(failed_snapshot_keeps_bodies)) {
        met_full_disk_ = true;
        group_.drop_unless_live(take_stored());  // they may be what fills the disk
        group_.drop_copies_of_log();
    }
    if (!busy_ || ended_) group_.set_activity(Activity::installing_snapshot, false);
    done(answer(result.has_value(), finished && result.has_value()));
    take_waiting();
}

wire::SnapshotReply SnapshotReceiver::answer(bool accepted, bool installed) const {
    wire::SnapshotReply answer;
    answer.group = group_.group();
    answer.snapshot_index = index();
    answer.ordinal = next_ordinal_;
    answer.accepted = accepted;
    answer.done = installed;
    answer.has_bodies = had_bodies_;
    answer.chunks_max = static_cast<uint32_t>(chunks_max_);
    answer.attempt = attempt_;
    return answer;
}

}  // namespace quern::replica
