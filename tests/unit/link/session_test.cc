// link::Link and link::Acceptor together: the handshake, what strangers get, and honest answers to requests.
#include "tests/unit/link/session_fixture.h"

namespace quern::link::sessions {
namespace {

std::string flat(const BufferChain& chain) { return std::string(chain.flatten().text()); }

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
}  // namespace quern::link::sessions
