#include "system/replica/transfer/snapshot_sender.h"

#include <algorithm>
#include <iterator>

#include "system/base/tuning.h"

namespace quern::replica {

SnapshotSender::SnapshotSender(Env& env, GroupReplica& group, NodeId self, NodeId peer, Ask ask,
                               Callback<void(LogIndex, bool)> done)
    : env_(env), group_(group), self_(self), ask_(std::move(ask)), done_(std::move(done)), pace_(env, group, peer) {}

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
    send(wire::FrameKind::snapshot_offer, wire::encode(offer));
}

void SnapshotSender::send(wire::FrameKind kind, wire::Encoded message) {
    ask_(kind, std::move(message), env_.clock.now() + env_.tuning.chunk_answer_timeout,
         guard_.wrap([this](Result<wire::Frame> frame) { on_answer(std::move(frame)); }));
}

void SnapshotSender::on_answer(Result<wire::Frame> frame) {
    if (!frame) return end(false);
    Result<wire::SnapshotReply> reply = wire::decode_snapshot_reply(*frame);
    if (!reply || !reply->accepted || reply->snapshot_index != meta_.index) return end(false);
    if (reply->done) return end(true);
    sent_.taken = {sent_.chunks, sent_.bodies};
    if (stage_ == Stage::all_sent || reply->wanted.size() > env_.tuning.bodies_per_chunk) return end(false);
    names_first_ = reply->has_bodies;
    wanted_.insert(wanted_.end(), reply->wanted.begin(), reply->wanted.end());
    pace_.chunk_done(meta_.index, names_first_, [this] { send_next(); });
}

void SnapshotSender::send_next() {
    QUERN_ASSERT(stage_ != Stage::all_sent);
    if (stage_ == Stage::state) {
        wire::SnapshotChunk chunk;
        chunk.group = group_.group();
        chunk.snapshot_index = meta_.index;
        chunk.bytes = source_->next_chunk(env_.tuning.sent_chunk_bytes);
        if (!chunk.bytes.empty()) {
            chunk.ordinal = sent_.chunks++;
            return send(wire::FrameKind::snapshot_chunk, wire::encode(chunk));
        }
        stage_ = Stage::bodies;
    }
    if (!wanted_.empty()) return send_bodies(bodies_of_a_chunk(wanted_));
    list_bodies();
    if (listed_.empty() && !all_listed_) return env_.loop.post(guard_.wrap([this] { send_next(); }));
    if (names_first_ && !listed_.empty()) return name_bodies();
    send_bodies(bodies_of_a_chunk(listed_));
}

void SnapshotSender::name_bodies() {
    wire::SnapshotChunk chunk;
    chunk.group = group_.group();
    chunk.snapshot_index = meta_.index;
    chunk.ordinal = sent_.chunks++;
    for (; !listed_.empty() && chunk.named.size() < env_.tuning.bodies_per_chunk; listed_.pop_front()) {
        chunk.named.push_back(listed_.front());
    }
    send(wire::FrameKind::snapshot_chunk, wire::encode(chunk));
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
        if (!bodies.empty() && bytes > env_.tuning.body_bytes_per_chunk) break;
        bodies.push_back(from.front());
        from.pop_front();
    }
    return bodies;
}

void SnapshotSender::send_bodies(std::vector<BodyRef> bodies) {
    QUERN_ASSERT(!bodies.empty() || all_listed_);
    group_.bodies().gather(bodies, UserId{}, false,  // some may be dead by now
                           guard_.wrap([this, bodies](std::vector<Result<Buffer>> found) {
                               QUERN_ASSERT(found.size() == bodies.size());
                               wire::SnapshotChunk chunk;
                               chunk.group = group_.group();
                               chunk.snapshot_index = meta_.index;
                               chunk.last = bodies.empty();
                               BufferChain bytes;
                               for (size_t i = 0; i < bodies.size(); ++i) {
                                   if (found[i]) {
                                       chunk.bodies.push_back(bodies[i]);
                                       bytes.append(std::move(*found[i]));
                                       continue;
                                   }
                                   // The body was dropped since the freeze, or before a restart of this node; the peer
                                   // will drop it too when it catches up. Or it is damaged here, and the peer may still
                                   // have it.
                                   const ErrorCode code = found[i].error().code;
                                   if (code != ErrorCode::not_found && code != ErrorCode::corrupt) return end(false);
                                   if (code == ErrorCode::corrupt) group_.note_left_out(bodies[i]);
                                   chunk.absent.push_back(bodies[i]);
                               }
                               QUERN_ASSERT(bodies.size() == 1 || bytes.size() <= env_.tuning.body_bytes_per_chunk);
                               env_.metrics.counter("snapshot_body_bytes_sent_total").add(bytes.size());
                               sent_.bodies += chunk.bodies.size();
                               chunk.ordinal = sent_.chunks++;
                               chunk.bytes = bytes.flatten();
                               if (chunk.last) stage_ = Stage::all_sent;
                               send(wire::FrameKind::snapshot_chunk, wire::encode(chunk));
                           }));
}

void SnapshotSender::end(bool ok) {
    Callback<void(LogIndex, bool)> done = std::move(done_);
    done(meta_.index, ok);
}

}  // namespace quern::replica
