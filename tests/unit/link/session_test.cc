// link::Link and link::Acceptor together: the handshake, what strangers get, and honest answers to requests.
#include <gtest/gtest.h>

#include "sim/world/world.h"
#include "system/link/acceptor.h"
#include "system/link/link.h"
#include "tests/unit/link/asker.h"

namespace quern::link {
namespace {

std::string flat(const BufferChain& chain) { return std::string(chain.flatten().text()); }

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
    // Bytes a stranger sends, and what he gets back until the end.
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
            if (!bytes.empty()) raw->write(Buffer::copy_of(bytes), [](Result<void>) {});
            read();
        });
        EXPECT_TRUE(wait([&] { return ended; }, Duration::seconds(20)));
        return got;
    }
};

TEST_F(Session, both_prove_themselves_and_requests_are_answered) {
    serve();
    Link link(a.env(), link_options(), asker);
    link.start();
    ASSERT_TRUE(wait([&] { return link.up(); }));
    EXPECT_EQ(asker.cluster, (ClusterId{7, 8}));
    EXPECT_EQ(asker.time, ClusterTime{42});
    EXPECT_EQ(server->names, std::vector<std::string>{"key"});
    std::string answer;
    link.request(wire::FrameKind::request, message(), Instant::never(),
                 [&](Result<wire::Frame> frame) { answer = std::string(frame->attachments().text()); });
    ASSERT_TRUE(wait([&] { return !answer.empty(); }));
    EXPECT_EQ(answer, "rest");
    EXPECT_EQ(link.outstanding(), 0u);
}

TEST_F(Session, an_unknown_name_and_a_wrong_secret_look_alike) {
    serve();
    std::vector<Error> reasons;
    for (const bool known : {true, false}) {
        Asker one;
        Link::Options options = link_options();
        if (known) {
            options.secret = {9};
        } else {
            options.name = "nobody";
        }
        Link link(a.env(), options, one);
        link.start();
        ASSERT_TRUE(wait([&] { return !one.downs.empty(); }));
        reasons.push_back(one.downs[0]);
        EXPECT_EQ(one.ups, 0);
    }
    EXPECT_EQ(reasons[0].code, ErrorCode::unauthenticated);
    EXPECT_EQ(reasons[0].to_string(), reasons[1].to_string());
    EXPECT_EQ(server->lookups, 2);
    EXPECT_TRUE(server->names.empty());
}

TEST_F(Session, a_connection_outlasts_a_new_secret_unless_the_old_one_is_retired) {
    serve();
    Link link(a.env(), link_options(), asker);
    link.start();
    ASSERT_TRUE(wait([&] { return link.up(); }));
    link.set_secret({9}, false);
    world.run_for(Duration::seconds(1));
    EXPECT_TRUE(asker.downs.empty());

    // The server knows only the old secret, so the next login fails.
    link.set_secret({9}, true);
    EXPECT_FALSE(link.up());
    ASSERT_TRUE(wait([&] { return asker.downs.size() >= 2; }));
    EXPECT_EQ(asker.downs[0].code, ErrorCode::connection_closed);
    EXPECT_EQ(asker.downs[1].code, ErrorCode::unauthenticated);
    EXPECT_EQ(asker.ups, 1);
}

TEST_F(Session, a_server_that_cannot_prove_itself_is_left) {
    // It lets everyone in, but does not know the secret.
    struct Impostor final : FrameHandler {
        std::unique_ptr<FrameConnection> connection;
        void on_frame(FrameConnection& c, wire::Frame frame) override {
            if (frame.kind == wire::FrameKind::hello) {
                wire::HelloReply reply;
                reply.version = 1;
                c.send(wire::encode(reply));
            } else {
                c.send(wire::encode(wire::AuthenticateReply{}));
            }
        }
        void on_closed(FrameConnection&, const Error&) override {}
    } impostor;
    auto listener = b.env().network.listen({"b", 9}, [&](std::unique_ptr<Connection> c) {
        impostor.connection =
            std::make_unique<FrameConnection>(b.env(), std::move(c), FrameConnection::Options{8192, 0}, impostor);
        impostor.connection->start();
    });
    ASSERT_TRUE(listener);
    Link link(a.env(), link_options(), asker);
    link.start();
    ASSERT_TRUE(wait([&] { return !asker.downs.empty(); }));
    EXPECT_EQ(asker.downs[0].code, ErrorCode::unauthenticated);
    EXPECT_EQ(asker.ups, 0);
}

TEST_F(Session, another_node_at_the_address_is_left_before_the_login) {
    serve();
    server->node = NodeId(4);
    Link::Options options = link_options();
    options.node = NodeId(3);
    EXPECT_EQ(attempt(options), ErrorCode::connection_refused);
    EXPECT_EQ(server->lookups, 0);
    options.node = NodeId(4);
    EXPECT_EQ(attempt(options), ErrorCode::ok);
    options.node = NodeId{};
    EXPECT_EQ(attempt(options), ErrorCode::ok);
}

TEST_F(Session, a_server_that_proves_itself_may_call_the_data_foreign) {
    serve();
    server->refusal = ErrorCode::data_foreign;
    EXPECT_EQ(attempt(link_options()), ErrorCode::data_foreign);
    EXPECT_TRUE(server->names.empty());
}

// A node stops when it hears data_foreign, so whoever has got a peer's address must not be able to say it.
TEST_F(Session, a_stranger_may_neither_call_the_data_foreign_nor_forge_log_lines) {
    struct Impostor final : FrameHandler {
        std::unique_ptr<FrameConnection> connection;
        bool by_goodbye = false;
        Error error{ErrorCode::data_foreign, "you were removed"};
        void on_frame(FrameConnection& c, wire::Frame frame) override {
            wire::HelloReply greeting;
            greeting.version = 1;
            wire::AuthenticateReply refusal;
            refusal.error = error;
            if (frame.kind == wire::FrameKind::hello) {
                c.send(wire::encode(greeting));
            } else {
                c.send(by_goodbye ? wire::encode_goodbye(refusal.error) : wire::encode(refusal));
            }
        }
        void on_closed(FrameConnection&, const Error&) override {}
    } impostor;
    auto listener = b.env().network.listen({"b", 9}, [&](std::unique_ptr<Connection> c) {
        impostor.connection =
            std::make_unique<FrameConnection>(b.env(), std::move(c), FrameConnection::Options{8192, 0}, impostor);
        impostor.connection->start();
    });
    ASSERT_TRUE(listener);
    EXPECT_EQ(attempt(link_options()), ErrorCode::unauthenticated);
    impostor.by_goodbye = true;
    EXPECT_EQ(attempt(link_options()), ErrorCode::unauthenticated);
    impostor.error = Error(ErrorCode::unauthenticated, "no\nforged");
    for (const bool by_goodbye : {false, true}) {
        impostor.by_goodbye = by_goodbye;
        attempt(link_options());
        EXPECT_EQ(refused_with, "no\\x0aforged");
    }
}

TEST_F(Session, a_client_on_the_peer_port_is_told_so) {
    Acceptor::Options options = acceptor_options();
    options.port = wire::Port::peer;
    server = std::make_unique<Server>(b.env(), options);
    Link link(a.env(), link_options(), asker);
    link.start();
    ASSERT_TRUE(wait([&] { return !asker.downs.empty(); }));
    EXPECT_EQ(asker.downs[0].code, ErrorCode::protocol_error);
    EXPECT_NE(asker.downs[0].detail.find("this port is for other nodes"), std::string::npos);
    EXPECT_EQ(server->lookups, 0);
}

TEST_F(Session, a_foreign_version_is_refused_with_both_ranges) {
    serve();
    wire::Hello hello;
    hello.version_min = 7;
    hello.version_max = 9;
    const std::string got = stranger(flat(wire::encode(hello)));
    wire::FrameDecoder decoder(65536);
    std::memcpy(decoder.space().data(), got.data(), got.size());
    std::vector<wire::Frame> frames;
    ASSERT_TRUE(decoder.consumed(got.size(), frames));
    ASSERT_EQ(frames.size(), 1u);
    const Error reason = wire::decode_goodbye(frames[0]).value();
    EXPECT_EQ(reason.code, ErrorCode::protocol_version);
    EXPECT_NE(reason.detail.find("7 to 9"), std::string::npos);
}

TEST_F(Session, nothing_but_the_handshake_is_taken_before_it) {
    serve();
    const std::string request = flat(wire::encode_frame(wire::FrameKind::request, 1, Buffer::copy_of("headhead")));
    stranger(request);
    stranger(flat(wire::encode(wire::Hello{})) + request);
    stranger("GET / HTTP/1.1\r\n\r\n");
    stranger(std::string(100, '\0'));
    stranger("");  // says nothing at all: the handshake's time runs out
    // Longer than anything before authentication.
    stranger(flat(wire::encode_frame(wire::FrameKind::hello, 0, Buffer::copy_of(std::string(8200, 'x')))));
    EXPECT_EQ(server->lookups, 0);
    EXPECT_EQ(server->requests, 0);
    EXPECT_TRUE(server->sessions.empty());
}

TEST_F(Session, connections_that_have_not_proved_themselves_are_bounded) {
    Acceptor::Options options = acceptor_options();
    options.greetings_max = 3;
    server = std::make_unique<Server>(b.env(), options);
    std::vector<std::unique_ptr<Connection>> idle;
    for (int i = 0; i < 3; ++i) {
        a.env().network.connect({"b", 9},
                                [&](Result<std::unique_ptr<Connection>> c) { idle.push_back(std::move(*c)); });
    }
    ASSERT_TRUE(wait([&] { return idle.size() == 3; }));
    // The oldest of them makes room for the newcomer, who may be honest.
    Link link(a.env(), link_options(), asker);
    link.start();
    ASSERT_TRUE(wait([&] { return link.up(); }, Duration::milliseconds(100)));
    EXPECT_TRUE(asker.downs.empty());
}

TEST_F(Session, the_address_with_most_greetings_makes_room_and_nodes_have_places_of_their_own) {
    Acceptor::Options options = acceptor_options();
    options.greetings_max = 20;
    server = std::make_unique<Server>(b.env(), options);
    std::map<std::string, std::vector<std::unique_ptr<Connection>>> silent;
    std::map<std::string, int> ended;
    std::vector<std::unique_ptr<std::array<uint8_t, 8>>> spaces;
    const auto connect = [&](sim::Machine& from, int count) {
        for (int i = 0; i < count; ++i) {
            from.env().network.connect({"b", 9}, [&](Result<std::unique_ptr<Connection>> c) {
                auto& space = *spaces.emplace_back(std::make_unique<std::array<uint8_t, 8>>());
                (*c)->read(space, [&](Result<size_t>) { ++ended[from.name()]; });
                silent[from.name()].push_back(std::move(*c));
            });
        }
        world.run_for(Duration::milliseconds(50));
    };
    sim::Machine& modest = world.add_machine({.name = "modest"});
    sim::Machine& node = world.add_machine({.name = "node"});
    server->acceptor.know("node");
    connect(modest, 3);
    connect(node, 3);
    connect(a, 100);
    EXPECT_EQ(ended["modest"], 0);
    EXPECT_EQ(ended["node"], 0);
    EXPECT_EQ(ended["a"], 100 - 17);
}

// Its time would tell whether there is such a key.
TEST_F(Session, a_login_is_refused_at_a_beat) {
    serve();
    for (const Duration lookup : {Duration::zero(), Duration::milliseconds(30)}) {
        server->lookup_time = lookup;
        Link::Options options = link_options();
        options.secret = {9};
        Asker one;
        Link link(a.env(), options, one);
        const Instant before = a.env().clock.now();
        link.start();
        ASSERT_TRUE(wait([&] { return !one.downs.empty(); }));
        EXPECT_GE(a.env().clock.now() - before, Duration::milliseconds(100));
        EXPECT_LE(a.env().clock.now() - before, Duration::milliseconds(110));
    }
}

TEST_F(Session, outcomes_are_honest) {
    Link link(a.env(), link_options(), asker);
    std::vector<Error> errors;
    const auto keep = [&](Result<wire::Frame> frame) { errors.push_back(frame.error()); };
    link.request(wire::FrameKind::request, message(), Instant::never(), keep);  // never started
    EXPECT_TRUE(errors.empty());                                                // never inside the call
    link.start();
    ASSERT_TRUE(wait([&] { return errors.size() == 1; }));
    EXPECT_EQ(errors[0].code, ErrorCode::connection_refused);
    EXPECT_EQ(errors[0].outcome, Outcome::not_applied);

    serve();
    server->answers = false;
    ASSERT_TRUE(wait([&] { return link.up(); }));
    const Instant soon = a.env().clock.now() + Duration::milliseconds(100);
    link.request(wire::FrameKind::request, message(), soon, keep);
    ASSERT_TRUE(wait([&] { return errors.size() == 2; }));
    EXPECT_EQ(errors[1].code, ErrorCode::timed_out);
    EXPECT_EQ(errors[1].outcome, Outcome::unknown);
    EXPECT_TRUE(link.up());

    link.request(wire::FrameKind::request, message(), Instant::never(), keep);
    ASSERT_TRUE(wait([&] { return server->requests == 2; }));
    server->sessions.clear();
    ASSERT_TRUE(wait([&] { return errors.size() == 3; }));
    EXPECT_EQ(errors[2].code, ErrorCode::connection_reset);
    EXPECT_EQ(errors[2].outcome, Outcome::unknown);
    // And it comes back by itself.
    ASSERT_TRUE(wait([&] { return asker.ups == 2; }));
}

TEST_F(Session, a_silent_peer_is_dropped_when_a_request_has_waited_long_enough) {
    serve();
    server->answers = false;
    Link::Options options = link_options();
    options.silence_max = Duration::seconds(2);
    Link link(a.env(), options, asker);
    link.start();
    ASSERT_TRUE(wait([&] { return link.up(); }));
    const auto request_for = [&](int64_t ms) {
        link.request(wire::FrameKind::request, message(), a.env().clock.now() + Duration::milliseconds(ms),
                     [](Result<wire::Frame>) {});
    };
    request_for(500);
    world.run_for(Duration::seconds(1));
    EXPECT_TRUE(asker.downs.empty());
    request_for(2000);
    ASSERT_TRUE(wait([&] { return asker.downs.size() == 1; }));
    EXPECT_EQ(asker.downs[0].code, ErrorCode::timed_out);
    ASSERT_TRUE(wait([&] { return asker.ups == 2; }));
}

TEST_F(Session, a_probe_that_finds_silence_ends_the_connection) {
    serve();
    Link link(a.env(), link_options(), asker);
    link.start();
    ASSERT_TRUE(wait([&] { return link.up(); }));
    const auto soon = [&] { return a.env().clock.now() + Duration::milliseconds(300); };
    link.probe(soon());
    wait([] { return false; }, Duration::milliseconds(500));
    EXPECT_TRUE(asker.downs.empty());
    server->answers = false;
    link.probe(soon());
    ASSERT_TRUE(wait([&] { return asker.downs.size() == 1; }, Duration::milliseconds(350)));
    EXPECT_EQ(asker.downs[0].code, ErrorCode::timed_out);
    ASSERT_TRUE(wait([&] { return asker.ups == 2; }));
}

// Lost attempts are sent again after 1, 2, 4 s by the network itself: too late for some.
TEST_F(Session, an_attempt_that_finds_no_answer_is_given_up_for_another) {
    serve();
    Link::Options options = link_options();
    options.handshake_timeout = Duration::milliseconds(500);
    Link link(a.env(), options, asker);
    world.fabric().block(a.index(), b.index());
    link.start();
    wait([] { return false; }, Duration::milliseconds(3'100));
    ASSERT_GE(asker.downs.size(), 2u);
    EXPECT_EQ(asker.downs[0].code, ErrorCode::timed_out);
    EXPECT_NE(asker.downs[0].detail.find("did not respond to the connection within 500 ms"), std::string::npos)
        << asker.downs[0].detail;
    world.fabric().unblock(a.index(), b.index());
    EXPECT_TRUE(wait([&] { return link.up(); }, Duration::milliseconds(1'600)));
}

TEST_F(Session, a_silent_login_is_tried_again_soon_and_a_slow_one_still_succeeds) {
    serve();
    Link link(a.env(), link_options(), asker);
    link.start();
    ASSERT_TRUE(wait([&] { return link.up(); }));
    server->lookup_time = Duration::seconds(60);
    link.hang_up();
    link.start();
    ASSERT_TRUE(wait([&] { return !asker.downs.empty(); }, Duration::milliseconds(1'100)));
    server->lookup_time = Duration::seconds(3);
    EXPECT_TRUE(wait([&] { return link.up(); }));
    EXPECT_EQ(asker.downs.size(), 1U);
}

TEST_F(Session, the_time_to_resolve_a_name_does_not_count_against_the_server) {
    struct SlowNames final : Network {
        Result<std::unique_ptr<Listener>> listen(const Endpoint&,
                                                 Callback<void(std::unique_ptr<Connection>)>) override {
            return fail(ErrorCode::not_supported);
        }
        void connect(const Endpoint&, Callback<void(Result<std::unique_ptr<Connection>>)>) override {}
        bool is_resolving(const std::string&) const override { return resolving; }
        bool resolving = true;
    } network;
    const Env& own = a.env();
    Env env{own.clock, own.timers, network, own.disk, own.entropy, own.loop, own.log, own.metrics, own.faults};
    Link link(env, link_options(), asker);
    link.start();
    EXPECT_FALSE(wait([&] { return !asker.downs.empty(); }, Duration::seconds(19)));
    network.resolving = false;
    EXPECT_FALSE(wait([&] { return !asker.downs.empty(); }, link.options().handshake_timeout));
    EXPECT_TRUE(wait([&] { return !asker.downs.empty(); }, link.options().handshake_timeout));
}

TEST_F(Session, cancelled_requests_are_not_answered) {
    serve();
    Link link(a.env(), link_options(), asker);
    link.start();
    ASSERT_TRUE(wait([&] { return link.up(); }));
    bool answered = false;
    link.cancel(link.request(wire::FrameKind::request, message(), Instant::never(),
                             [&](Result<wire::Frame>) { answered = true; }));
    world.run_for(Duration::seconds(1));
    EXPECT_EQ(server->requests, 1);
    EXPECT_FALSE(answered);
}

}  // namespace
}  // namespace quern::link
