// How long a link::Link waits for a peer that says nothing.
#include "tests/unit/link/session_fixture.h"

namespace quern::link::sessions {
namespace {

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
                     [](const Result<wire::Frame>&) {});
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

}  // namespace
}  // namespace quern::link::sessions
