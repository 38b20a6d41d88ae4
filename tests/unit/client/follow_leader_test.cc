// A client with three endpoints, each on a node that may lead its queue.
#include <gtest/gtest.h>

#include <array>

#include "tests/unit/client/sending_fixture.h"

namespace quern::client {
namespace {

struct FollowLeader : SendingFixture {
    static constexpr unsigned streak = 4;
    static constexpr unsigned enough = 10 * streak;

    FollowLeader() {
        for (uint32_t i = 0; i < nodes.size(); ++i) nodes[i]->node = NodeId(i + 1);
        options.endpoints.push_back({"b3", FakeBalancer::port});
        options.follow_leader_after = streak;
    }
    FakeBalancer::Behaviour serve() {
        return [this](FakeBalancer& balancer, const FakeBalancer::Seen& seen) {
            wire::Response response;
            response.queue = QueueId(5);
            response.group = group;
            response.leader = leader;
            response.body = wire::SendResponse{{{ErrorCode::ok, MessageSeq(1), -1, -1}}};
            last = &balancer;
            w.later(Duration::milliseconds(1), [&balancer, seen, response] { balancer.answer(seen, response); });
        };
    }
    void send_many(Client& client, unsigned count) {
        for (unsigned i = 0; i < count; ++i) ASSERT_TRUE(send_ok(client, Duration::seconds(2)));
    }
    // Makes the first call, and returns another node than the one that it went to.
    FakeBalancer& begin(Client& client) {
        send_many(client, 1);
        first = last;
        return *nodes[(first->node.value + 1) % nodes.size()];
    }
    size_t logins() const { return one.sessions_begun + two.sessions_begun + three.sessions_begun; }
    size_t connections() const { return one.connections() + two.connections() + three.connections(); }

    FakeBalancer one{w.b1, serve()};
    FakeBalancer two{w.b2, serve()};
    FakeBalancer three{w.world.add_machine({.name = "b3"}), serve()};
    std::array<FakeBalancer*, 3> nodes{&one, &two, &three};
    Options options = w.options(true);
    GroupId group{1};
    NodeId leader;
    FakeBalancer* first = nullptr;
    FakeBalancer* last = nullptr;  // got the latest request
};

TEST_F(FollowLeader, a_busy_client_moves_to_each_new_leader_and_keeps_one_connection) {
    Client client(w.host.env(), options);
    for (FakeBalancer* node : {&one, &three, &two, &one}) {
        leader = node->node;
        send_many(client, enough);
        EXPECT_EQ(last, node);
        EXPECT_EQ(connections(), 1u);
    }
}

TEST_F(FollowLeader, a_client_stays_without_the_option) {
    options.follow_leader_after = 0;
    Client client(w.host.env(), options);
    leader = begin(client).node;
    send_many(client, enough);
    EXPECT_EQ(logins(), 1u);
}

TEST_F(FollowLeader, a_slow_client_stays) {
    Client client(w.host.env(), options);
    leader = begin(client).node;
    for (unsigned i = 0; i < enough; ++i) {
        send_many(client, 1);
        w.world.run_for(Duration::milliseconds(500));
    }
    EXPECT_EQ(logins(), 1u);
}

TEST_F(FollowLeader, a_client_of_several_leaders_stays) {
    Client client(w.host.env(), options);
    for (unsigned i = 0; i < enough; ++i) {
        leader = NodeId(1 + i % 3);
        send_many(client, streak - 1);
    }
    EXPECT_EQ(logins(), 1u);
}

TEST_F(FollowLeader, the_leader_of_the_catalogue_is_not_followed) {
    Client client(w.host.env(), options);
    leader = begin(client).node;
    group = GroupId(0);
    send_many(client, enough);
    EXPECT_EQ(logins(), 1u);
}

TEST_F(FollowLeader, each_endpoint_is_tried_once_for_a_leader_that_is_not_among_them) {
    Client client(w.host.env(), options);
    begin(client);
    leader = NodeId(9);
    send_many(client, 2 * enough);
    EXPECT_EQ(last, first);
    EXPECT_EQ(logins(), 3u);
    EXPECT_EQ(connections(), 1u);
}

TEST_F(FollowLeader, a_node_of_another_cluster_is_not_taken_for_the_leader) {
    Client client(w.host.env(), options);
    FakeBalancer& foreign = begin(client);
    foreign.own_cluster = {3, 4};
    leader = foreign.node;
    send_many(client, enough);
    EXPECT_EQ(foreign.sessions_begun, 1u);
    EXPECT_TRUE(foreign.seen.empty());
    EXPECT_EQ(client.cluster(), first->own_cluster);
}

TEST_F(FollowLeader, an_unreachable_leader_fails_no_call_and_is_tried_again_later) {
    Client client(w.host.env(), options);
    FakeBalancer& leading = begin(client);
    leading.stop_listening();
    leader = leading.node;
    send_many(client, enough);
    leading.listen();
    w.world.run_for(Duration::seconds(3));
    send_many(client, enough);
    EXPECT_EQ(leading.sessions_begun, 0u);
    w.world.run_for(Duration::seconds(10));
    send_many(client, enough);
    EXPECT_EQ(last, &leading);
}

TEST_F(FollowLeader, a_client_leaves_a_leader_whose_balancer_fails) {
    Client client(w.host.env(), options);
    FakeBalancer& leading = begin(client);
    leader = leading.node;
    send_many(client, enough);
    ASSERT_EQ(last, &leading);
    leading.seen.clear();
    leading.behaviour_ = [](FakeBalancer& balancer, const FakeBalancer::Seen& seen) {
        balancer.answer_error(seen, Error(ErrorCode::overloaded));
    };
    send_many(client, enough);
    EXPECT_EQ(leading.seen.size(), 1u);
}

TEST_F(FollowLeader, the_old_connection_stays_until_its_requests_are_answered) {
    Client client(w.host.env(), options);
    FakeBalancer& leading = begin(client);
    const FakeBalancer::Behaviour usual = std::exchange(first->behaviour_, [](auto&, const auto&) {});
    Answer<wire::ReceiveResponse> received;
    wire::ReceiveRequest poll;
    poll.wait_ms = 20'000;
    client.receive("q", poll, received.callback());
    ASSERT_TRUE(w.wait([&] { return first->seen.size() == 2; }));
    first->behaviour_ = usual;
    leader = leading.node;
    send_many(client, enough);
    ASSERT_EQ(last, &leading);
    ASSERT_EQ(first->connections(), 1u);
    first->answer_body(first->seen[1], wire::ReceiveResponse{});
    send_many(client, enough);
    EXPECT_TRUE(received.done() && received.result->has_value());
    EXPECT_EQ(first->connections(), 0u);
}

}  // namespace
}  // namespace quern::client
