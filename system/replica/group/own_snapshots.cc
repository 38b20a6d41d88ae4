#include "system/replica/group/own_snapshots.h"

#include "system/base/tuning.h"
#include "system/replica/group/peer_repair.h"

namespace quern::replica {

bool OwnSnapshots::may_take() const {
    const Instant now = host_.env().clock.now();
    if (task_ != nullptr || dropped_meanwhile_.size() > 0 || !fits_ || now < not_before_) return false;
    return now >= not_before_while_full_ || host_.storage().space() != storage::SpaceState::hard;
}

void OwnSnapshots::restored(LogIndex index) {
    QUERN_ASSERT(index >= index_);
    index_ = index;
    restored_meanwhile_ = task_ != nullptr;
}

// A snapshot that is under way may still copy the body, so it is dropped again at the end.
void OwnSnapshots::drop(const BodyRef& body) {
    bodies_.drop(body);
    if (task_ != nullptr && body.size_bytes > 0)
        dropped_meanwhile_.insert({body.index.value, body.offset_bytes, body.size_bytes});
}

void OwnSnapshots::take(const raft::SnapshotMeta& meta, StateMachine& machine) {
    QUERN_ASSERT(task_ == nullptr);
    QUERN_ASSERT(dropped_meanwhile_.size() == 0);
    activities_.set(Activity::writing_snapshot, true);
    task_ = std::make_unique<LocalSnapshotTask>(
        host_.storage(), host_.env(), group_, meta, machine.freeze(), dropped_meanwhile_,
        [this](std::vector<BodyRef> bodies, Callback<void()> repaired) {
            repair_.fetch(std::move(bodies), true,
                          [repaired = std::move(repaired)](PeerRepair::Bodies) mutable { repaired(); });
        },
        [this](const Result<raft::SnapshotMeta>& result) { ended(result); });
    task_->start();
}

// Bodies that were dropped after the state was frozen may have been copied all the same. After a purge they are
// millions, so some go in each turn.
void OwnSnapshots::drop_again() {
    for (const BodyRef& body : dropped_meanwhile_.list({}, host_.env().tuning.bodies_dropped_per_turn)) {
        dropped_meanwhile_.erase(body);
        host_.storage().drop_body(group_, body);
    }
    if (dropped_meanwhile_.size() > 0) host_.env().loop.post(guard_.wrap([this] { drop_again(); }));
}

void OwnSnapshots::ended(const Result<raft::SnapshotMeta>& result) {
    task_.reset();
    activities_.set(Activity::writing_snapshot, false);
    drop_again();
    // Bodies that a received snapshot no longer refers to may have been copied, too.
    if (std::exchange(restored_meanwhile_, false)) bodies_.retain_live(index_);
    if (!result) {
        bodies_.repair_later();  // it may have found damage, and a quiet group takes no other snapshot
        not_before_ = host_.env().clock.now() + host_.env().tuning.snapshot_retry_pause;
        if (result.error().code == ErrorCode::no_space)
            not_before_while_full_ = host_.env().clock.now() + host_.env().tuning.snapshot_retry_pause * 20;
        host_.env().log.write(LogLevel::warning, {"replica", "snapshot_failed"},
                              "snapshot failed: " + result.error().to_string());
        if (host_.storage().failed()) host_.storage_failed(result.error());
        return;
    }
    if (result->index <= index_) return;  // a received one overtook it
    index_ = result->index;
    taken_(*result);
}

}  // namespace quern::replica
