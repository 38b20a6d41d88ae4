#include "system/replica/transfer/snapshot_receiver.h"

#include <algorithm>
#include <utility>

#include "system/base/planted_bug.h"
#include "system/replica/group/local_snapshot.h"

namespace quern::replica {

SnapshotReceiver::SnapshotReceiver(storage::NodeStorage& storage, GroupReplica& group, const wire::SnapshotOffer& offer)
    : storage_(storage), group_(group), offer_(offer) {}

void SnapshotReceiver::start(Done done) {
    QUERN_ASSERT(writer_ == nullptr);
    writer_ = storage_.write_snapshot(group_.group(), offer_.meta.index);
    append(encode_snapshot_header(offer_.meta), std::move(done));
}

bool SnapshotReceiver::overtaken() const {
    return !busy_ && !group_.wants_snapshot(offer_.meta, offer_.from, offer_.term);
}

// Drops the bodies that were stored, unless the snapshot is being installed: then the state will need them.
void SnapshotReceiver::give_up() {
    if (!installing_) group_.drop_unless_live(std::exchange(stored_, {}));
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
    // A chunk out of order is a duplicate, or belongs to another attempt. The chunks so far may then be of two
    // different snapshots at one index.
    if (busy_) return done(answer(false, false));
    if (ended_ || chunk.snapshot_index != index() || chunk.ordinal != next_ordinal_) {
        return reply(done, fail(ErrorCode::protocol_error), false);
    }
    ++next_ordinal_;
    own_.insert(own_.end(), chunk.absent.begin(), chunk.absent.end());
    if (!chunk.bodies.empty()) return store_bodies(std::move(chunk), std::move(done));
    if (chunk.last) return finish(std::move(done));
    if (chunk.bytes.empty()) return reply(done, {}, false);
    chunks_.push_back(chunk.bytes);
    append(std::move(chunk.bytes), std::move(done));
}

void SnapshotReceiver::store_bodies(wire::SnapshotChunk chunk, Done done) {
    struct Storing {
        size_t left;
        Result<void> result;
        Done done;
    };
    begin();
    auto storing = std::make_shared<Storing>(Storing{chunk.bodies.size(), {}, std::move(done)});
    size_t offset = 0;
    for (const BodyRef& body : chunk.bodies) {
        stored_.push_back(body);
        Buffer bytes = chunk.bytes.slice(offset, body.size_bytes);  // sizes were checked by the decoder
        offset += body.size_bytes;
        storage_.store_body(group_.group(), body, std::move(bytes), guard_.wrap([this, storing](Result<void> stored) {
            QUERN_ASSERT(storing->left > 0);
            if (!stored) storing->result = std::move(stored);
            if (--storing->left > 0) return;
            busy_ = false;
            reply(storing->done, std::move(storing->result), false);
        }));
    }
}

// Leaves in `own_` the bodies that the sender lacks and this node's log may hold. They must be copied, since the log
// goes when the snapshot is installed, and may hold the last good copy.
void SnapshotReceiver::leave_out_unproven() {
    if (own_.empty()) return;
    LogIndex same = group_.status().commit;
    // After a restart this node does not know how much is committed. But one leader wrote all entries of the snapshot's
    // term, so a log that has one of them equals the sender's up to there. Once the log has the sender's term, no
    // earlier leader can change that.
    if (storage_.log_of(group_.group()).term >= offer_.term) {
        same = std::max(same, storage_.last_of_term(group_.group(), offer_.meta.term));
    }
    std::erase_if(own_, [same](const BodyRef& body) { return body.index > same; });
}

void SnapshotReceiver::finish(Done done) {
    begin();
    leave_out_unproven();
    if (own_.empty()) return sync_bodies(std::move(done));
    stored_.insert(stored_.end(), own_.begin(), own_.end());
    // Bodies that cannot be copied are lost here as they are at the sender.
    storage_.carry_over(
        group_.group(), std::move(own_),
        guard_.wrap([this, done = std::move(done)](const Result<void>&) mutable { sync_bodies(std::move(done)); }));
}

void SnapshotReceiver::sync_bodies(Done done) {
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
    QUERN_ASSERT(!installing_);
    installing_ = true;
    group_.install_snapshot(offer_.meta, offer_.from, offer_.term, std::move(chunks_),
                            guard_.wrap([this, done = std::move(done)](Result<void> installed) mutable {
                                installing_ = false;
                                reply(done, std::move(installed), true);
                            }));
}

void SnapshotReceiver::reply(Done& done, Result<void> result, bool finished) {
    if (!result || finished) ended_ = true;
    if (!result) give_up();
    if (!busy_ || ended_) group_.set_activity(Activity::installing_snapshot, false);
    done(answer(result.has_value(), finished && result.has_value()));
}

wire::SnapshotReply SnapshotReceiver::answer(bool accepted, bool installed) const {
    wire::SnapshotReply answer;
    answer.group = group_.group();
    answer.snapshot_index = index();
    answer.ordinal = next_ordinal_;
    answer.accepted = accepted;
    answer.done = installed;
    return answer;
}

}  // namespace quern::replica
