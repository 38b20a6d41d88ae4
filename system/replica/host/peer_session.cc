#include "system/replica/host/peer_session.h"

#include "system/base/planted/planted_bug.h"
#include "system/wire/handshake.h"

namespace quern::replica {

PeerSession::PeerSession(Env& env, PeerRequests& node, std::unique_ptr<link::FrameConnection> connection,
                         std::string name, Callback<void()> ended)
    : env_(env),
      node_(node),
      connection_(std::move(connection)),
      answers_(*connection_, env.tuning),
      name_(std::move(name)),
      ended_(std::move(ended)) {
    connection_->set_body_bytes_max(limits::frame_bytes_max_peer);
    connection_->set_handler(*this);
}

PeerSession::~PeerSession() {
    while (withdraw_one()) {}
}

bool PeerSession::withdraw_one() {
    if (forwards_.empty()) return false;
    node_.cancel(forwards_.extract(forwards_.begin()).mapped());
    return true;
}

void PeerSession::on_frame(link::FrameConnection&, wire::Frame frame) {
    Result<void> done = dispatch(frame);
    if (done) return;
    env_.log.write(LogLevel::warning, {"peer", "peer_closed"},
                   "closing the connection of " + printable(name_) + ": " + done.error().to_string());
    end(done.error());
}

void PeerSession::end(const Error& reason) {
    connection_->send(wire::encode_goodbye(reason));
    connection_->close();
    ended_();
}

void PeerSession::tell(const wire::Leading& news) {
    if (news.groups.empty() || !connection_->open()) return;
    // The first release closes the connection on this frame. Without it, a balancer finds leaders by retrying.
    if (connection_->protocol_version() == 1) return;
    connection_->send(wire::encode_frame(wire::FrameKind::leading, 0, wire::encode(news).head));
}

void PeerSession::on_closed(link::FrameConnection&, const Error&) { ended_(); }

Result<void> PeerSession::dispatch(wire::Frame& frame) {
    switch (frame.kind) {
        case wire::FrameKind::raft: {
            Result<std::vector<wire::RaftMessage>> messages = wire::decode_raft(frame);
            if (!messages) return fail(std::move(messages.error()));
            node_.receive_raft(std::move(*messages));
            return {};
        }
        case wire::FrameKind::ping: {
            Result<wire::Ping> ping = wire::decode_ping(frame);
            if (!ping) return fail(std::move(ping.error()));
            reply(wire::FrameKind::pong, frame.request_id, wire::encode(node_.answer_ping(*ping)));
            return {};
        }
        case wire::FrameKind::forward: return forward(frame);
        case wire::FrameKind::query: return query(frame);
        case wire::FrameKind::relay: return relay(frame);
        case wire::FrameKind::cancel: {
            auto found = forwards_.find(frame.request_id);
            if (found == forwards_.end()) return {};
            node_.cancel(found->second);
            forwards_.erase(found);
            return {};
        }
        case wire::FrameKind::snapshot_offer: {
            Result<wire::SnapshotOffer> offer = wire::decode_snapshot_offer(frame);
            if (!offer) return fail(std::move(offer.error()));
            node_.snapshot_offer(*offer, guard_.wrap([this, id = frame.request_id](const wire::SnapshotReply& answer) {
                reply(wire::FrameKind::snapshot_reply, id, wire::encode(answer));
            }));
            return {};
        }
        case wire::FrameKind::snapshot_chunk: {
            Result<wire::SnapshotChunk> chunk = wire::decode_snapshot_chunk(frame);
            if (!chunk) return fail(std::move(chunk.error()));
            node_.snapshot_chunk(std::move(*chunk),
                                 guard_.wrap([this, id = frame.request_id](const wire::SnapshotReply& answer) {
                                     reply(wire::FrameKind::snapshot_reply, id, wire::encode(answer));
                                 }));
            return {};
        }
        case wire::FrameKind::repair: {
            Result<wire::RepairRequest> request = wire::decode_repair_request(frame);
            if (!request) return fail(std::move(request.error()));
            node_.repair(*request, guard_.wrap([this, id = frame.request_id](const wire::RepairReply& answer) {
                reply(wire::FrameKind::repair_reply, id, wire::encode(answer));
            }));
            return {};
        }
        default: return fail(ErrorCode::protocol_error, "a frame that does not belong on a peer port");
    }
}

Result<void> PeerSession::forward(const wire::Frame& frame) {
    Result<wire::Forward> request = wire::decode_forward(frame);
    if (!request) return fail(std::move(request.error()));
    if (forwards_.contains(frame.request_id)) {
        return fail(ErrorCode::protocol_error, "a request id is used twice");
    }
    const uint64_t id = frame.request_id;
    const UserId user = request->header.principal;
    const auto kind = request->header.answer;
    if (refuse_for_room(user, id, kind)) return {};
    const bool changed = kind != wire::ForwardHeader::Answer::peeked_messages;
    forwards_[id] = node_.forward(*request, guard_.wrap([this, id, user, changed](wire::Encoded response) {
        forwards_.erase(id);
        answer(user, id, changed, std::move(response));
    }));
    return {};
}

// Refuses a request for messages while too much of its user waits here to be sent. Returns false if there is room.
bool PeerSession::refuse_for_room(UserId user, uint64_t id, wire::ForwardHeader::Answer asked) {
    if (asked == wire::ForwardHeader::Answer::short_one) return false;
    Result<void> room = answers_.admit(user);
    if (room) return false;
    wire::Response refusal;
    refusal.error = std::move(room.error());
    answer(user, id, false, wire::encode(refusal));
    return true;
}

Result<void> PeerSession::query(const wire::Frame& frame) {
    Result<wire::Query> query = wire::decode_query(frame);
    if (!query) return fail(std::move(query.error()));
    auto done = guard_.wrap([this, id = frame.request_id](wire::QueryReply answer) {
        reply(wire::FrameKind::query_reply, id, wire::encode(answer));
    });
    if (std::holds_alternative<wire::Change>(*query)) {
        node_.change(std::move(*query), connection_->peer(), std::move(done));
    } else {
        node_.query(std::move(*query), std::move(done));
    }
    return {};
}

Result<void> PeerSession::relay(const wire::Frame& frame) {
    Result<wire::Relay> asked = wire::decode_relay(frame);
    if (!asked) return fail(std::move(asked.error()));
    if (forwards_.contains(frame.request_id)) {
        return fail(ErrorCode::protocol_error, "a request id is used twice");
    }
    const uint64_t id = frame.request_id;
    const UserId user = PLANTED(relays_of_nobody) ? UserId{} : asked->user;
    if (refuse_for_room(user, id, asked->answer)) return {};
    forwards_[id] = node_.relay(std::move(*asked), guard_.wrap([this, id, user](Result<wire::Frame> answer) {
        forwards_.erase(id);
        if (!answer) {
            const bool sent = answer.error().outcome != Outcome::not_applied && !PLANTED(relay_says_not_sent);
            return reply(wire::FrameKind::relay_failed, id,
                         wire::encode(wire::RelayFailed{sent, answer.error().code == ErrorCode::overloaded}));
        }
        if (!connection_->open()) return;
        BufferChain answered = wire::encode_frame_body(answer->kind, id, answer->head_bytes, answer->body);
        // An answer to a client may be held back, or replaced by an error; others are short, and nodes wait for them.
        if (answer->kind != wire::FrameKind::forward_reply) {
            connection_->send_answer(std::move(answered));
        } else {
            answers_.send(user, id, true, std::move(answered));
        }
    }));
    return {};
}

void PeerSession::answer(UserId user, uint64_t request_id, bool changed, wire::Encoded response) {
    if (!connection_->open()) return;
    answers_.send(user, request_id, changed,
                  wire::encode_frame(wire::FrameKind::forward_reply, request_id, std::move(response.head),
                                     std::move(response.attachments)));
}

void PeerSession::reply(wire::FrameKind kind, uint64_t request_id, wire::Encoded message) {
    if (!connection_->open()) return;
    BufferChain frame = wire::encode_frame(kind, request_id, std::move(message.head), std::move(message.attachments));
    if (kind == wire::FrameKind::query_reply) {
        connection_->send_answer(std::move(frame));
    } else if (kind == wire::FrameKind::pong) {
        connection_->send_first(std::move(frame));
    } else {
        connection_->send(std::move(frame));
    }
}

}  // namespace quern::replica
