// A storage node that the test plays: it has a real peer port and answers as told.
#pragma once

#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <vector>

#include "sim/world/world.h"
#include "system/base/limits.h"
#include "system/link/acceptor.h"
#include "system/wire/peer_messages.h"
#include "system/wire/relay_messages.h"

namespace quern::balancer {

constexpr uint16_t peer_port = 7000;

struct Forwarded {
    NodeId node;
    uint64_t connection = 0;  // at which of the node's connections it came
    uint64_t id = 0;          // of the frame
    wire::ForwardHeader header;
    std::optional<wire::Request> request;  // set if a client's request was forwarded
    Buffer body;
};

class FakeNode final : public link::AcceptorHandler {
public:
    // Returns the node's answer; nothing: it answers later or never.
    using Answer = std::function<std::optional<wire::Response>(const Forwarded&)>;
    using QueryAnswer = std::function<std::optional<wire::QueryReply>(NodeId, const wire::Query&)>;

    FakeNode(sim::Machine& machine, NodeId id, std::vector<uint8_t> secret)
        : machine_(machine), id_(id), secret_(std::move(secret)) {
        start();
    }

    NodeId id() const { return id_; }
    void start();
    void stop();
    // Ends all connections. New ones are accepted.
    void hang_up() { sessions_.clear(); }
    // Reads nothing from its connections until `on`.
    void read(bool on);
    void say_it_leads(GroupId group, Term term);
    void respond(const Forwarded& to, const wire::Response& response);

    Answer on_forward;
    QueryAnswer on_query;
    Duration user_answer_delay;  // between reading a user and sending the answer
    std::vector<wire::Query> queries;
    std::vector<uint64_t> cancelled;
    std::vector<wire::Relay> relays;                             // frames that should be passed on; none is
    std::function<wire::Response(const wire::Relay&)> on_relay;  // returns the answer; empty: it failed
    bool relays_wait = false;                                    // does not even report that
    unsigned relays_without_room = 0;                            // so many fail first, for want of room
    unsigned pings = 0;

private:
    struct Session final : link::FrameHandler {
        Session(FakeNode& n, uint64_t s, std::unique_ptr<link::FrameConnection> c)
            : node(n), serial(s), connection(std::move(c)) {
            connection->set_handler(*this);
            connection->set_body_bytes_max(limits::frame_bytes_max_peer);
        }
        void on_frame(link::FrameConnection&, wire::Frame frame) override { node.take(*this, std::move(frame)); }
        void on_closed(link::FrameConnection&, const Error&) override {}
        FakeNode& node;
        uint64_t serial;
        std::unique_ptr<link::FrameConnection> connection;
        LifeGuard guard;
    };

    wire::HelloReply greeting() override { return {}; }
    void find_secret(const std::string& name, const std::string&, Callback<void(Result<link::Secrets>)> done) override;
    void on_session(std::unique_ptr<link::FrameConnection> connection, const std::string&) override;
    void take(Session& session, wire::Frame frame);

    sim::Machine& machine_;
    NodeId id_;
    std::vector<uint8_t> secret_;
    std::unique_ptr<link::Acceptor> acceptor_;
    std::list<Session> sessions_;
    uint64_t last_session_ = 0;
};

}  // namespace quern::balancer
