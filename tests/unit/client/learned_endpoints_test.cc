// A client that is configured with one balancer, which names others.
#include <gtest/gtest.h>

#include "tests/unit/client/sending_fixture.h"

namespace quern::client {
namespace {

struct LearnedEndpoints : SendingFixture {
    static void serve(FakeBalancer& balancer, const FakeBalancer::Seen& seen) { balancer.answer_send(seen); }
    static void fail_it(FakeBalancer& balancer, const FakeBalancer::Seen& seen) {
        balancer.answer_error(seen, Error(ErrorCode::unavailable));
    }
    static std::vector<std::string> dead_addresses(size_t count) {
        std::vector<std::string> addresses;
        for (size_t i = 0; i < count; ++i) addresses.push_back("gone" + std::to_string(i) + ":7000");
        return addresses;
    }

    LearnedEndpoints() { own.named_at_login = {"b2:7000"}; }
    Options learning() {
        Options options = w.options();
        options.learn_endpoints = true;
        return options;
    }
    // Logs in at the configured balancer, ends that one, and returns whether a further send succeeds.
    bool survives(Client& client) {
        EXPECT_TRUE(send_ok(client, soon));
        own.stop_listening();
        own.drop_connections();
        return send_ok(client, soon);
    }

    const Duration soon = Duration::seconds(2);
    FakeBalancer own{w.b1, serve};
    FakeBalancer other{w.b2, serve};
};

TEST_F(LearnedEndpoints, are_not_dialled_while_the_configured_one_works) {
    Client client(w.host.env(), learning());
    ASSERT_TRUE(send_ok(client, soon));
    w.world.run_for(Duration::seconds(20));
    ASSERT_TRUE(send_ok(client, soon));
    EXPECT_EQ(other.sessions_begun, 0u);
}

TEST_F(LearnedEndpoints, are_used_until_the_configured_one_is_back) {
    Client client(w.host.env(), learning());
    ASSERT_TRUE(survives(client));
    own.listen();
    w.world.run_for(Duration::seconds(3));
    ASSERT_TRUE(send_ok(client, soon));
    EXPECT_EQ(own.seen.size(), 2u);
    EXPECT_EQ(other.seen.size(), 1u);
}

TEST_F(LearnedEndpoints, are_not_used_without_the_option) {
    Client client(w.host.env(), w.options());
    EXPECT_FALSE(survives(client));
    EXPECT_EQ(other.sessions_begun, 0u);
}

TEST_F(LearnedEndpoints, one_of_another_cluster_is_not_used_and_ends_no_call) {
    other.own_cluster = {3, 4};
    Client client(w.host.env(), learning());
    EXPECT_FALSE(survives(client));
    EXPECT_FALSE(sent.done());
    EXPECT_EQ(other.sessions_begun, 0u);
    own.listen();
    ASSERT_TRUE(w.wait([&] { return sent.done(); }));
    EXPECT_TRUE(sent.result->has_value());
}

TEST_F(LearnedEndpoints, a_loopback_address_from_another_machine_is_not_used) {
    FakeBalancer local(w.host.env(), {"127.0.0.1", 7001}, serve);
    own.named_at_login = {"127.0.0.1:7001", "0.0.0.0:7001", "no address"};
    Client client(w.host.env(), learning());
    EXPECT_FALSE(survives(client));
    EXPECT_EQ(local.sessions_begun, 0u);
}

TEST_F(LearnedEndpoints, the_last_of_a_full_list_is_found) {
    own.named_at_login = dead_addresses(wire::balancers_named_max - 1);
    own.named_at_login.push_back("b2:7000");
    Client client(w.host.env(), learning());
    EXPECT_TRUE(survives(client));
}

TEST_F(LearnedEndpoints, one_beyond_a_full_list_is_not_kept) {
    own.named_at_login = dead_addresses(wire::balancers_named_max);
    own.named_at_login.push_back("b2:7000");
    Client client(w.host.env(), learning());
    EXPECT_FALSE(survives(client));
}

TEST_F(LearnedEndpoints, new_ones_take_the_place_of_those_that_are_named_no_more) {
    own.named_at_login = dead_addresses(wire::balancers_named_max);
    Client client(w.host.env(), learning());
    ASSERT_TRUE(send_ok(client, soon));
    own.named_at_login = {"b2:7000"};
    own.drop_connections();
    w.world.run_for(soon);
    EXPECT_TRUE(survives(client));
}

TEST_F(LearnedEndpoints, a_balancer_that_stands_still_is_left_for_one) {
    Client client(w.host.env(), learning());
    ASSERT_TRUE(send_ok(client, soon));
    w.b1.pause();
    EXPECT_TRUE(send_ok(client, soon));
    w.b1.resume();
}

TEST_F(LearnedEndpoints, a_slow_balancer_is_not_left_for_those_that_cannot_be_reached) {
    own.named_at_login = dead_addresses(2);
    own.frozen = true;
    own.behaviour_ = [](FakeBalancer&, const FakeBalancer::Seen&) {};
    Client client(w.host.env(), learning());
    send(client);
    w.world.run_for(Duration::seconds(3));
    ASSERT_EQ(own.sessions_begun, 1u);
    ASSERT_EQ(own.seen.size(), 1u);
    own.answer_send(own.seen.back());
    ASSERT_TRUE(w.wait([&] { return sent.done(); }, soon));
    EXPECT_TRUE(sent.result->has_value());
}

TEST_F(LearnedEndpoints, a_balancer_that_fails_requests_is_asked_again_after_ten_seconds) {
    own.behaviour_ = fail_it;
    Client client(w.host.env(), learning());
    ASSERT_TRUE(send_ok(client, Duration::seconds(1)));
    own.behaviour_ = serve;
    w.world.run_for(Duration::seconds(8));
    ASSERT_TRUE(send_ok(client, soon));
    EXPECT_EQ(other.sent, 2u);
    w.world.run_for(Duration::seconds(2));
    ASSERT_TRUE(send_ok(client, soon));
    EXPECT_EQ(own.sent, 1u);
}

TEST_F(LearnedEndpoints, only_two_are_connected_when_all_fail) {
    FakeBalancer third(w.b2.env(), {"b2", 7001}, fail_it);
    FakeBalancer fourth(w.b2.env(), {"b2", 7002}, fail_it);
    own.behaviour_ = other.behaviour_ = fail_it;
    own.named_at_login = {"b2:7000", "b2:7001", "b2:7002"};
    Client client(w.host.env(), learning());
    EXPECT_FALSE(send_ok(client, Duration::seconds(20)));
    EXPECT_EQ(other.sessions_begun + third.sessions_begun + fourth.sessions_begun, 2u);
}

}  // namespace
}  // namespace quern::client
