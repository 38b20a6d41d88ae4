// A balancer for tests: it accepts logins, records every request with its token, and answers as the test says.
#pragma once

#include <deque>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <vector>

#include "sim/world/world.h"
#include "system/client/client.h"
#include "system/link/acceptor.h"
#include "system/wire/peer_messages.h"

namespace quern::client {

class FakeBalancer final : public link::AcceptorHandler, public link::FrameHandler {
public:
    struct Seen {
        uint64_t id = 0;
        wire::Request request;
        std::vector<std::string> contents;  // of a send
        link::FrameConnection* connection = nullptr;
    };
    // Reacts to a request: it may call answer() or drop_connection(), or do nothing.
    using Behaviour = std::function<void(FakeBalancer&, const Seen&)>;

    FakeBalancer(sim::Machine& machine, Behaviour behaviour, std::string secret = "secret")
        : FakeBalancer(machine.env(), {machine.name(), port}, std::move(behaviour), std::move(secret)) {}
    FakeBalancer(Env& env, Endpoint at, Behaviour behaviour, std::string secret = "secret")
        : behaviour_(std::move(behaviour)), env_(env), at_(std::move(at)), secret_(std::move(secret)) {
        listen();
    }
    static constexpr uint16_t port = 7000;

    void listen() {
        link::Acceptor::Options options;
        options.at = at_;
        acceptor_ = std::make_unique<link::Acceptor>(env_, options, *this);
        ASSERT_OR_DIE(acceptor_->start().has_value());
    }
    void stop_listening() { acceptor_.reset(); }
    const Endpoint& local() const { return acceptor_->local(); }
    void drop_connections() { sessions_.clear(); }
    size_t connections() const { return sessions_.size(); }

    void answer(const Seen& to, wire::Response response) {
        if (response.time.ms == 0) response.time = time;
        wire::Encoded encoded = wire::encode(response);
        to.connection->send(wire::encode_frame(wire::FrameKind::response, to.id, std::move(encoded.head),
                                               std::move(encoded.attachments)));
    }
    void answer_body(const Seen& to, wire::ResponseBody body, QueueId queue = QueueId(5)) {
        wire::Response response;
        response.queue = queue;
        response.index = LogIndex(1);
        response.body = std::move(body);
        answer(to, std::move(response));
    }
    void answer_error(const Seen& to, Error error, LogIndex index = {}) {
        wire::Response response;
        response.error = std::move(error);
        response.index = index;
        answer(to, std::move(response));
    }
    // Answers that every message was accepted.
    void answer_send(const Seen& to) {
        wire::SendResponse body;
        for (size_t i = 0; i < to.contents.size(); ++i) {
            body.results.push_back({ErrorCode::ok, MessageSeq(++sent), -1, -1});
        }
        answer_body(to, std::move(body));
    }

    std::vector<Seen> seen;
    size_t cancelled = 0;
    bool frozen = false;  // does not answer pings either
    Error no_login;       // if set, nobody can log in, for this reason
    std::function<void(uint64_t)> on_cancel;
    size_t sessions_begun = 0;
    uint64_t sent = 0;
    ClusterTime time{1'000'000};
    ClusterId own_cluster{1, 2};
    NodeId node;
    std::vector<std::string> named_at_login;  // addresses of other balancers
    Behaviour behaviour_;

private:
    static void ASSERT_OR_DIE(bool condition) { QUERN_ASSERT(condition); }

    wire::HelloReply greeting() override {
        wire::HelloReply reply;
        reply.cluster = own_cluster;
        reply.time = time;
        reply.node = node;
        return reply;
    }
    void find_secret(const std::string& name, const std::string&, Callback<void(Result<link::Secrets>)> done) override {
        if (no_login.code != ErrorCode::ok) return done(fail(no_login));
        if (name != "key") return done(link::Secrets{});
        done(link::Secrets{{secret_.begin(), secret_.end()}});
    }
    std::vector<std::string> balancers_for(const Endpoint&) override { return named_at_login; }
    void on_session(std::unique_ptr<link::FrameConnection> connection, const std::string&) override {
        ++sessions_begun;
        connection->set_handler(*this);
        connection->set_body_bytes_max(limits::frame_bytes_max_client);
        sessions_.push_back(std::move(connection));
    }
    void on_frame(link::FrameConnection& connection, wire::Frame frame) override {
        if (frame.kind == wire::FrameKind::cancel) {
            ++cancelled;
            if (on_cancel) on_cancel(frame.request_id);
            return;
        }
        if (frame.kind == wire::FrameKind::ping) {
            if (!frozen) {
                connection.send(wire::encode_frame(wire::FrameKind::pong, frame.request_id,
                                                   wire::encode(wire::Pong{{}, {}, {}}).head));
            }
            return;
        }
        Result<wire::Request> request = wire::decode_request(frame.body, frame.head_bytes);
        QUERN_ASSERT(frame.kind == wire::FrameKind::request && request);
        Seen one{frame.request_id, std::move(*request), {}, &connection};
        if (const auto* send = std::get_if<wire::SendRequest>(&one.request.operation)) {
            for (const auto& entry : send->entries) one.contents.emplace_back(as_text(entry.content));
        }
        seen.push_back(one);
        behaviour_(*this, one);
    }
    void on_closed(link::FrameConnection& connection, const Error&) override {
        sessions_.remove_if([&](const auto& s) { return s.get() == &connection; });
    }

    Env& env_;
    Endpoint at_;
    std::string secret_;
    std::unique_ptr<link::Acceptor> acceptor_;
    std::list<std::unique_ptr<link::FrameConnection>> sessions_;
};

// A world with two hosts for balancers and one for the client.
struct ClientWorld {
    sim::World world{{.seed = 11}};
    sim::Machine& b1 = world.add_machine({.name = "b1"});
    sim::Machine& b2 = world.add_machine({.name = "b2"});
    sim::Machine& host = world.add_machine({.name = "client"});

    Options options(bool both = false) {
        Options o;
        o.endpoints = {{"b1", FakeBalancer::port}};
        if (both) o.endpoints.push_back({"b2", FakeBalancer::port});
        o.key_id = "key";
        o.secret = "secret";
        return o;
    }
    void later(Duration after, Callback<void()> run) {
        world.scheduler().after(after, sim::world_owner, sim::EventKind::user, 1, std::move(run));
    }
    template <typename Predicate>
    bool wait(Predicate done, Duration within = Duration::seconds(60)) {
        return world.run_until(std::move(done), within);
    }
};

// Keeps the answer to a call.
template <typename T>
struct Answer {
    std::optional<Result<T>> result;
    int count = 0;
    auto callback() {
        return [this](Result<T> r) {
            result = std::move(r);
            ++count;
        };
    }
    bool done() const { return result.has_value(); }
    const Error& error() const { return result->error(); }
};

}  // namespace quern::client
