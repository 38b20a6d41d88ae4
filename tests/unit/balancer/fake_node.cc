#include "tests/unit/balancer/fake_node.h"

namespace quern::balancer {

void FakeNode::start() {
    link::Acceptor::Options options;
    options.at = Endpoint{machine_.name(), peer_port};
    options.port = wire::Port::peer;
    acceptor_ = std::make_unique<link::Acceptor>(machine_.env(), options, *this);
    QUERN_ASSERT(acceptor_->start().has_value());
}

void FakeNode::stop() {
    acceptor_.reset();
    sessions_.clear();
}

void FakeNode::find_secret(const std::string& name, const std::string&, Callback<void(Result<link::Secrets>)> done) {
    QUERN_ASSERT(name.starts_with("node:"));
    done(link::Secrets{secret_});
}

void FakeNode::on_session(std::unique_ptr<link::FrameConnection> connection, const std::string&) {
    sessions_.emplace_back(*this, ++last_session_, std::move(connection));
}

void FakeNode::read(bool on) {
    for (Session& session : sessions_) {
        on ? session.connection->resume_reading() : session.connection->pause_reading();
    }
}

void FakeNode::say_it_leads(GroupId group, Term term) {
    for (Session& session : sessions_) {
        session.connection->send(
            wire::encode_frame(wire::FrameKind::leading, 0, wire::encode(wire::Leading{{{group, term}}}).head));
    }
}

void FakeNode::take(Session& session, wire::Frame frame) {
    if (frame.kind == wire::FrameKind::cancel) return cancelled.push_back(frame.request_id);
    if (frame.kind == wire::FrameKind::query) {
        Result<wire::Query> query = wire::decode_query(frame);
        QUERN_ASSERT(query.has_value());
        queries.push_back(*query);
        std::optional<wire::QueryReply> reply = on_query(id_, *query);
        if (!reply) return;
        wire::Encoded encoded = wire::encode(*reply);
        BufferChain answer =
            wire::encode_frame(wire::FrameKind::query_reply, frame.request_id, encoded.head, encoded.attachments);
        if (user_answer_delay == Duration::zero() || !std::holds_alternative<wire::FindUser>(*query)) {
            session.connection->send(std::move(answer));
            return;
        }
        machine_.env().timers.start(machine_.env().clock.now() + user_answer_delay,
                                    session.guard.wrap([&session, answer] { session.connection->send(answer); }));
        return;
    }
    if (frame.kind == wire::FrameKind::ping) {
        ++pings;
        Result<wire::Ping> ping = wire::decode_ping(frame);
        QUERN_ASSERT(ping.has_value());
        wire::Encoded encoded = wire::encode(wire::Pong{ping->sent, machine_.env().clock.wall(), {}});
        session.connection->send(
            wire::encode_frame(wire::FrameKind::pong, frame.request_id, encoded.head, encoded.attachments));
        return;
    }
    if (frame.kind == wire::FrameKind::relay) {  // reaches no other node either
        relays.push_back(*wire::decode_relay(frame));
        if (relays_wait) return;
        const bool no_room = relays_without_room > 0;
        if (no_room) --relays_without_room;
        const bool passed_on = on_relay && !no_room;
        const wire::Encoded encoded =
            passed_on ? wire::encode(on_relay(relays.back())) : wire::encode(wire::RelayFailed{false, no_room});
        const wire::FrameKind kind = passed_on ? wire::FrameKind::forward_reply : wire::FrameKind::relay_failed;
        session.connection->send(wire::encode_frame(kind, frame.request_id, encoded.head, encoded.attachments));
        return;
    }
    QUERN_ASSERT(frame.kind == wire::FrameKind::forward);
    Result<wire::Forward> forward = wire::decode_forward(frame);
    QUERN_ASSERT(forward.has_value());
    Forwarded seen{id_, session.serial, frame.request_id, forward->header, {}, forward->request};
    if (forward->header.kind == wire::ForwardHeader::Kind::client_request) {
        Result<wire::Request> request = wire::decode_request(forward->request, forward->header.request_head_bytes);
        QUERN_ASSERT(request.has_value());
        seen.request = std::move(*request);
    }
    std::optional<wire::Response> response = on_forward(seen);
    if (response) respond(seen, *response);
}

void FakeNode::respond(const Forwarded& to, const wire::Response& response) {
    for (Session& session : sessions_) {
        if (session.serial != to.connection) continue;
        wire::Encoded encoded = wire::encode(response);
        session.connection->send(
            wire::encode_frame(wire::FrameKind::forward_reply, to.id, encoded.head, encoded.attachments));
    }
}

}  // namespace quern::balancer
