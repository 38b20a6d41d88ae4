// A link::Acceptor on one simulated machine, and the options of a link::Link to it from another.
#pragma once

#include <gtest/gtest.h>

#include "sim/world/world.h"
#include "system/link/acceptor.h"
#include "system/link/link.h"
#include "tests/unit/link/asker.h"

namespace quern::link::sessions {

struct Server final : AcceptorHandler, FrameHandler {
    Server(Env& env, Acceptor::Options options)
        : env_(env), timer(env.timers), acceptor(env, std::move(options), *this) {
        QUERN_ASSERT(acceptor.start());
    }
    wire::HelloReply greeting() override {
        wire::HelloReply reply;
        reply.cluster = {7, 8};
        reply.time = {42};
        reply.node = node;
        return reply;
    }
    Result<void> admit(const std::string&) override {
        if (refusal == ErrorCode::ok) return {};
        return fail(refusal, "not you");
    }
    void find_secret(const std::string& name, const std::string&, Callback<void(Result<Secrets>)> done) override {
        ++lookups;
        if (lookup_time > Duration::zero()) {
            const Instant due = env_.clock.now() + std::exchange(lookup_time, Duration::zero());
            timer.start(due,
                        [this, name, done = std::move(done)]() mutable { find_secret(name, "", std::move(done)); });
            return;
        }
        if (name != "key") return done(Secrets{});
        done(Secrets{{1, 2, 3}});
    }
    void on_session(std::unique_ptr<FrameConnection> connection, const std::string& name) override {
        names.push_back(name);
        connection->set_handler(*this);
        connection->set_body_bytes_max(1024 * 1024);
        sessions.push_back(std::move(connection));
    }
    void on_frame(FrameConnection& connection, wire::Frame frame) override {
        ++requests;
        if (answers) {
            connection.send(
                wire::encode_frame_body(wire::FrameKind::response, frame.request_id, frame.head_bytes, frame.body));
        }
    }
    void on_closed(FrameConnection& connection, const Error&) override {
        std::erase_if(sessions, [&](const auto& s) { return s.get() == &connection; });
    }

    Env& env_;
    OwnedTimer timer;
    NodeId node;
    ErrorCode refusal = ErrorCode::ok;
    Duration lookup_time;  // of the next one
    int lookups = 0;
    int requests = 0;
    bool answers = true;
    std::vector<std::string> names;
    std::vector<std::unique_ptr<FrameConnection>> sessions;
    Acceptor acceptor;
};

struct Session : testing::Test {
    sim::World world{{.seed = 6}};
    sim::Machine& a = world.add_machine({.name = "a"});
    sim::Machine& b = world.add_machine({.name = "b"});
    std::unique_ptr<Server> server;
    Asker asker;

    Acceptor::Options acceptor_options() {
        Acceptor::Options o;
        o.at = {"b", 9};
        return o;
    }
    Link::Options link_options() {
        Link::Options o;
        o.endpoint = {"b", 9};
        o.name = "key";
        o.secret = {1, 2, 3};
        o.frame_bytes_max = 1024 * 1024;
        return o;
    }
    void serve() { server = std::make_unique<Server>(b.env(), acceptor_options()); }
    template <typename Predicate>
    bool wait(Predicate done, Duration within = Duration::seconds(5)) {
        return world.run_until(std::move(done), within);
    }
    wire::Encoded message() { return {Buffer::copy_of("headhead"), BufferChain(Buffer::copy_of("rest"))}; }
    // Returns why the first attempt failed, or ok.
    ErrorCode attempt(const Link::Options& options) {
        Asker one;
        Link link(a.env(), options, one);
        link.start();
        EXPECT_TRUE(wait([&] { return link.up() || !one.downs.empty(); }));
        refused_with = link.up() ? "" : one.downs.at(0).detail;
        return link.up() ? ErrorCode::ok : one.downs.at(0).code;
    }
    std::string refused_with;  // in the last attempt
    // Bytes that an unauthenticated peer sends. Returns what it gets back until the end.
    std::string stranger(std::string_view bytes) {
        std::unique_ptr<Connection> raw;
        std::vector<uint8_t> space(65536);
        std::string got;
        bool ended = false;
        std::function<void()> read = [&] {
            raw->read(space, [&](Result<size_t> n) {
                if (!n || *n == 0) {
                    ended = true;
                    return;
                }
                got.append(reinterpret_cast<const char*>(space.data()), *n);
                read();
            });
        };
        a.env().network.connect({"b", 9}, [&](Result<std::unique_ptr<Connection>> c) {
            raw = std::move(*c);
            if (!bytes.empty()) raw->write(Buffer::copy_of(bytes), [](const Result<void>&) {});
            read();
        });
        EXPECT_TRUE(wait([&] { return ended; }, Duration::seconds(20)));
        return got;
    }
};

}  // namespace quern::link::sessions
