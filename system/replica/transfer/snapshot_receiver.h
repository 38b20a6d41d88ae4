// Receives one snapshot from a peer: writes its chunks to the snapshot file and the body store, then installs it. A new
// offer replaces a snapshot that waits for its next chunk. If this object is destroyed before the installation, the
// group stays as it was. The bodies that it has stored are of use to the next attempt (snapshot_exchange.h).
#pragma once

#include <deque>
#include <memory>
#include <utility>
#include <vector>

#include "system/replica/group/group_replica.h"
#include "system/wire/peer_messages.h"

namespace quern::replica {

class SnapshotReceiver {
public:
    using Done = Callback<void(wire::SnapshotReply)>;
    SnapshotReceiver(Env& env, storage::NodeStorage& storage, GroupReplica& group, const wire::SnapshotOffer& offer);
    // Writes the header.
    void start(Done done);
    // Chunks are written and answered in order, and up to Tuning::chunks_at_once are held. After a failure all are
    // refused.
    void chunk(wire::SnapshotChunk chunk, Done done);
    LogIndex index() const { return offer_.meta.index; }
    GroupReplica& group() const { return group_; }
    bool ended() const { return ended_; }
    bool met_full_disk() const { return met_full_disk_; }
    // True while the disk works on a part of this snapshot.
    bool busy() const { return busy_ && !ended_; }
    // True if the group no longer wants this snapshot, since its log or another snapshot has brought it further.
    bool overtaken() const;
    // Returns the bodies that were stored and may not be needed. Call it before this object is destroyed.
    std::vector<BodyRef> take_stored() { return std::exchange(stored_, {}); }

private:
    struct Body {
        BodyRef place;
        Buffer bytes;
    };
    struct Waiting {
        wire::SnapshotChunk chunk;
        Done done;
    };

    void take_waiting();
    void take(wire::SnapshotChunk chunk, Done done);
    void begin();
    void answer_named(const std::vector<BodyRef>& named, Done done);
    void append(Buffer bytes, Done done);
    void take_bodies(wire::SnapshotChunk chunk, Done done);
    void store(std::vector<Body> bodies, Done done);
    void read_own_entry(Done done);
    std::vector<Body> take_absent(LogIndex index, const Buffer& payload);
    bool is_committed(LogIndex index, Term term) const;
    void finish(Done done);
    void finish_file(Done done);
    void install(Done done);
    void reply(Done& done, Result<void> result, bool finished);
    wire::SnapshotReply answer(bool accepted, bool installed) const;

    storage::NodeStorage& storage_;
    GroupReplica& group_;
    wire::SnapshotOffer offer_;
    const size_t chunks_max_;
    const uint64_t attempt_;
    std::deque<Waiting> waiting_;  // for the disk to finish with an earlier chunk
    bool taking_ = false;          // take_waiting() is running
    std::unique_ptr<storage::SnapshotWriter> writer_;
    std::vector<Buffer> chunks_;
    std::vector<BodyRef> stored_;
    std::vector<BodyRef> absent_;  // those of the present chunk that are still to be looked for in the log; sorted
    uint64_t next_ordinal_ = 0;
    bool busy_ = false;
    bool had_bodies_ = false;  // when the offer came
    bool ended_ = false;
    bool met_full_disk_ = false;
    LifeGuard guard_;
};

}  // namespace quern::replica
