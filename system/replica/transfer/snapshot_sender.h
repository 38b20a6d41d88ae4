// Sends one peer a snapshot: freezes the group's state and sends it in chunks, first the state, then the live bodies.
// One chunk is prepared at a time, while a window of earlier ones is in flight. A peer that has bodies of the group
// already is first asked which it wants. Any failure ends the attempt.
#pragma once

#include <deque>
#include <memory>

#include "system/replica/group/group_replica.h"
#include "system/replica/group/state_machine.h"
#include "system/replica/transfer/chunk_window.h"
#include "system/replica/transfer/copy_pace.h"
#include "system/replica/transfer/copy_state.h"
#include "system/wire/peer_messages.h"

namespace quern::replica {

class SnapshotSender {
public:
    // Sends a request to the peer, directly or through a relay.
    using Ask =
        Callback<void(wire::FrameKind, wire::Encoded, Instant deadline, Callback<void(Result<wire::Frame>)> done)>;
    // `done` gets the snapshot's index, and whether the peer has installed it. It may destroy this object.
    SnapshotSender(Env& env, GroupReplica& group, NodeId self, NodeId peer, Ask ask,
                   Callback<void(LogIndex, bool)> done);
    void start();
    const CopyState& taken() const { return taken_; }

private:
    void send(wire::FrameKind kind, wire::Encoded message, size_t bodies);
    void send(wire::SnapshotChunk chunk);
    void await_answer();
    void on_answer(wire::FrameKind kind, size_t bodies, Result<wire::Frame> frame);
    void send_next();
    void send_next_later();
    size_t chunk_bytes(size_t bytes_max) const;
    void list_bodies();
    std::vector<BodyRef> bodies_of_a_chunk(std::deque<BodyRef>& from);
    void name_bodies();
    void send_bodies(std::vector<BodyRef> bodies);
    void on_bodies(const std::vector<BodyRef>& bodies, std::vector<Result<Buffer>> found);
    void end(bool ok);

    Env& env_;
    GroupReplica& group_;
    NodeId self_;
    Ask ask_;
    Callback<void(LogIndex, bool)> done_;
    raft::SnapshotMeta meta_;
    std::unique_ptr<SnapshotSource> source_;
    std::deque<BodyRef> listed_;  // bodies that were not sent yet
    std::deque<BodyRef> wanted_;  // those that the peer has asked for
    bool all_listed_ = false;
    bool names_first_ = false;
    bool reading_ = false;  // the bodies of the next chunk
    bool posted_ = false;   // send_next()
    bool paused_ = false;   // by pace_
    uint64_t attempt_ = 0;
    uint64_t next_ordinal_ = 0;
    CopyState taken_;
    enum class Stage : uint8_t { state, bodies, all_sent };
    Stage stage_ = Stage::state;
    ChunkWindow window_;
    CopyPace pace_;
    OwnedTimer silence_;
    LifeGuard guard_;
};

}  // namespace quern::replica
