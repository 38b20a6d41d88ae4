#include "system/replica/transfer/snapshot_sender.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "system/base/tuning.h"

namespace quern::replica {

SnapshotSender::SnapshotSender(Env& env, GroupReplica& group, NodeId self, NodeId peer, Ask ask,
                               Callback<void(LogIndex, bool)> done)
    : env_(env),
      group_(group),
      self_(self),
      ask_(std::move(ask)),
      done_(std::move(done)),
      window_(env.tuning),
      pace_(env, group, peer),
      silence_(env.timers) {}

void SnapshotSender::start() {
    QUERN_ASSERT(source_ == nullptr);
    meta_ = group_.applied_meta();
    source_ = group_.machine().freeze();
    wire::SnapshotOffer offer;
    offer.group = group_.group();
    offer.incarnation = group_.incarnation();
    offer.from = self_;
    offer.term = group_.status().term;
    offer.meta = meta_;
    send(wire::FrameKind::snapshot_offer, wire::encode(offer), 0);
}

// Each request has the whole timeout once those before it are answered.
void SnapshotSender::send(wire::FrameKind kind, wire::Encoded message, size_t bodies) {
    const ChunkWindow::Flight flight = window_.left(env_.clock.now());
    if (flight.place == 1) await_answer();
    const Instant deadline = flight.left + env_.tuning.chunk_answer_timeout * static_cast<int64_t>(flight.place);
    ask_(kind, std::move(message), deadline, guard_.wrap([this, flight, kind, bodies](Result<wire::Frame> frame) {
        window_.answered(flight, env_.clock.now());
        on_answer(kind, bodies, std::move(frame));
    }));
}

void SnapshotSender::send(wire::SnapshotChunk chunk) {
    chunk.group = group_.group();
    chunk.snapshot_index = meta_.index;
    chunk.attempt = attempt_;
    chunk.ordinal = next_ordinal_++;
    send(wire::FrameKind::snapshot_chunk, wire::encode(chunk), chunk.bodies.size());
    send_next_later();
}

void SnapshotSender::await_answer() {
    silence_.start(env_.clock.now() + env_.tuning.chunk_answer_timeout, [this] { end(false); });
}

void SnapshotSender::on_answer(wire::FrameKind kind, size_t bodies, Result<wire::Frame> frame) {
    if (!frame) return end(false);
    Result<wire::SnapshotReply> reply = wire::decode_snapshot_reply(*frame);
    if (!reply || !reply->accepted || reply->snapshot_index != meta_.index) return end(false);
    if (reply->done) return end(true);
    if (stage_ == Stage::all_sent || reply->wanted.size() > env_.tuning.bodies_per_chunk) return end(false);
    if (kind == wire::FrameKind::snapshot_offer) {
        attempt_ = reply->attempt;
        names_first_ = reply->has_bodies;
        window_.set_receivers_max(reply->chunks_max);
    } else {
        ++taken_.chunks;
        taken_.bodies += bodies;
    }
    wanted_.insert(wanted_.end(), reply->wanted.begin(), reply->wanted.end());
    window_.in_flight() > 0 ? await_answer() : silence_.cancel();
    paused_ = true;
    pace_.chunk_done({meta_.index, names_first_, window_.in_flight() > 0 || reading_}, [this] {
        paused_ = false;
        send_next();
    });
}

void SnapshotSender::send_next() {
    if (reading_ || paused_ || stage_ == Stage::all_sent || !window_.has_room()) return;
    wire::SnapshotChunk chunk;
    if (stage_ == Stage::state) {
        chunk.bytes = source_->next_chunk(chunk_bytes(env_.tuning.sent_chunk_bytes));
        if (!chunk.bytes.empty()) return send(std::move(chunk));
        stage_ = Stage::bodies;
    }
    if (!wanted_.empty()) return send_bodies(bodies_of_a_chunk(wanted_));
    list_bodies();
    if (!listed_.empty()) return names_first_ ? name_bodies() : send_bodies(bodies_of_a_chunk(listed_));
    if (!all_listed_) return send_next_later();
    if (window_.in_flight() > 0) return;  // the peer may still ask for bodies
    stage_ = Stage::all_sent;
    chunk.last = true;
    send(std::move(chunk));
}

// A whole window in one turn would hold up the loop.
void SnapshotSender::send_next_later() {
    if (!window_.has_room() || std::exchange(posted_, true)) return;
    env_.loop.post(guard_.wrap([this] {
        posted_ = false;
        send_next();
    }));
}

// Smaller chunks hold up other messages less. Without a window each would cost a round trip.
size_t SnapshotSender::chunk_bytes(size_t bytes_max) const {
    return window_.is_pipelined() ? std::min(bytes_max, env_.tuning.pipelined_chunk_bytes) : bytes_max;
}

void SnapshotSender::name_bodies() {
    wire::SnapshotChunk chunk;
    for (; !listed_.empty() && chunk.named.size() < env_.tuning.bodies_per_chunk; listed_.pop_front()) {
        chunk.named.push_back(listed_.front());
    }
    send(std::move(chunk));
}

// Lists the next bodies to send. Empty ones are left out: nothing is stored of them, and there may be a million.
void SnapshotSender::list_bodies() {
    for (size_t n = 0;
         n < env_.tuning.body_lists_per_turn && !all_listed_ && listed_.size() < env_.tuning.bodies_per_chunk; ++n) {
        const std::vector<BodyRef> more = source_->next_bodies(env_.tuning.bodies_per_chunk);
        all_listed_ = more.empty();
        std::copy_if(more.begin(), more.end(), std::back_inserter(listed_),
                     [](const BodyRef& body) { return body.size_bytes > 0; });
    }
}

std::vector<BodyRef> SnapshotSender::bodies_of_a_chunk(std::deque<BodyRef>& from) {
    std::vector<BodyRef> bodies;
    uint64_t bytes = 0;
    while (bodies.size() < env_.tuning.bodies_per_chunk && !from.empty()) {
        bytes += from.front().size_bytes;
        if (!bodies.empty() && bytes > chunk_bytes(env_.tuning.body_bytes_per_chunk)) break;
        bodies.push_back(from.front());
        from.pop_front();
    }
    return bodies;
}

void SnapshotSender::send_bodies(std::vector<BodyRef> bodies) {
    QUERN_ASSERT(!bodies.empty());
    reading_ = true;
    group_.bodies().gather(bodies, UserId{}, false,  // some may be dead by now
                           guard_.wrap([this, bodies](std::vector<Result<Buffer>> found) {
                               reading_ = false;
                               on_bodies(bodies, std::move(found));
                           }));
}

void SnapshotSender::on_bodies(const std::vector<BodyRef>& bodies, std::vector<Result<Buffer>> found) {
    QUERN_ASSERT(found.size() == bodies.size());
    wire::SnapshotChunk chunk;
    BufferChain bytes;
    for (size_t i = 0; i < bodies.size(); ++i) {
        if (found[i]) {
            chunk.bodies.push_back(bodies[i]);
            bytes.append(std::move(*found[i]));
            continue;
        }
        // The body was dropped since the freeze, or before a restart of this node; the peer will drop it too when it
        // catches up. Or it is damaged here, and the peer may still have it.
        const ErrorCode code = found[i].error().code;
        if (code != ErrorCode::not_found && code != ErrorCode::corrupt) return end(false);
        if (code == ErrorCode::corrupt) group_.note_left_out(bodies[i]);
        chunk.absent.push_back(bodies[i]);
    }
    QUERN_ASSERT(bodies.size() == 1 || bytes.size() <= chunk_bytes(env_.tuning.body_bytes_per_chunk));
    env_.metrics.counter("snapshot_body_bytes_sent_total").add(bytes.size());
    chunk.bytes = bytes.flatten();
    send(std::move(chunk));
}

void SnapshotSender::end(bool ok) {
    Callback<void(LogIndex, bool)> done = std::move(done_);
    done(meta_.index, ok);
}

}  // namespace quern::replica
