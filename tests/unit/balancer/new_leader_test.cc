// When a node announces that it leads a group, requests that look for the leader go there at once.
#include <gtest/gtest.h>

#include "system/balancer/routing/wait_lines.h"
#include "system/base/tuning.h"
#include "tests/turn_meter.h"
#include "tests/unit/balancer/fake_cluster.h"

namespace quern::balancer {
namespace {

struct NewLeader : testing::Test {
    void SetUp() override {
        group = cluster.create("orders").group;
        client = cluster.admin();
        wire::Request send = on_queue("orders", send_of("hello"));
        send.token = token(1);
        ASSERT_EQ(client->code(send), ErrorCode::ok);
        before = cluster.leaders.at(group);
        next = NodeId(before.value % 3 + 1);
    }
    uint64_t ask(uint64_t seq) {
        wire::Request send = on_queue("orders", send_of("hello"));
        send.token = token(seq);
        return client->send(send);
    }
    void lead(NodeId node, Term term) {
        cluster.leaders[group] = node;
        cluster.nodes.at(node)->say_it_leads(group, term);
    }
    // Runs until the request is answered and returns how long that took.
    Duration wait_for(uint64_t request) {
        const sim::SimTime began = cluster.world.now();
        EXPECT_TRUE(cluster.world.run_until([&] { return client->answers.contains(request); }, Duration::seconds(30)));
        return cluster.world.now() - began;
    }

    FakeCluster cluster;
    GroupId group;
    std::unique_ptr<Client> client;
    NodeId before;
    NodeId next;
};

TEST_F(NewLeader, is_asked_as_soon_as_it_says_so) {
    cluster.leaders[group] = NodeId{};
    const uint64_t request = ask(2);
    cluster.run(Duration::seconds(3));  // by now it tries five times a second
    ASSERT_FALSE(client->answers.contains(request));
    lead(next, Term(2));
    EXPECT_LT(wait_for(request), Duration::milliseconds(5));
}

TEST_F(NewLeader, ends_the_wait_for_one_that_stands_still) {
    cluster.world.fabric().block(before.value - 1, cluster.balancer_machine->index());
    const uint64_t request = ask(2);
    cluster.run(Duration::milliseconds(300));
    lead(next, Term(2));
    EXPECT_LT(wait_for(request), Duration::milliseconds(150));
}

TEST_F(NewLeader, is_sought_for_a_long_poll_as_long_as_for_other_requests) {
    cluster.leaders[group] = NodeId{};
    wire::Request receive = on_queue("orders", wire::ReceiveRequest{1, 20'000, -1});
    receive.deadline_ms = 3'000;
    EXPECT_LT(wait_for(client->send(receive)), Duration::milliseconds(3'300));
}

// The balancer does not know the group's old leader, so no node can be named whose term is over.
TEST_F(NewLeader, ends_the_wait_for_any_that_stands_still) {
    const GroupId other = cluster.create("parcels").group;
    ASSERT_NE(other, group);
    cluster.run(Duration::seconds(1));
    for (const NodeId still : {before, next}) {
        cluster.world.fabric().block(still.value - 1, cluster.balancer_machine->index());
    }
    std::vector<uint64_t> requests;
    for (uint64_t seq = 2; seq < 5; ++seq) {  // one request to each node
        wire::Request send = on_queue("parcels", send_of("hello"));
        send.token = token(seq);
        requests.push_back(client->send(send));
    }
    cluster.run(Duration::milliseconds(300));
    const NodeId third(6 - before.value - next.value);
    cluster.leaders[other] = third;
    cluster.nodes.at(third)->say_it_leads(other, Term(2));
    for (const uint64_t request : requests) EXPECT_LT(wait_for(request), Duration::milliseconds(150));
}

// An earlier slow handshake does not mean that a node is far away.
TEST_F(NewLeader, ends_the_wait_for_one_that_stood_still_before) {
    sim::Machine& machine = cluster.world.machine(before.value - 1);
    machine.pause();
    lead(next, Term(2));
    cluster.run(Duration::milliseconds(1'500));
    machine.resume();
    lead(before, Term(3));
    cluster.run(Duration::seconds(5));
    cluster.world.fabric().block(before.value - 1, cluster.balancer_machine->index());
    const uint64_t request = ask(2);
    cluster.run(Duration::milliseconds(300));
    lead(next, Term(4));
    EXPECT_LT(wait_for(request), Duration::milliseconds(150));
}

TEST_F(NewLeader, does_not_end_what_one_that_still_answers_is_asked) {
    cluster.nodes.at(before)->on_forward = [](const Forwarded&) { return std::nullopt; };
    const uint64_t request = ask(2);
    cluster.run(Duration::milliseconds(300));
    cluster.nodes.at(next)->say_it_leads(group, Term(2));
    cluster.run(Duration::milliseconds(500));
    EXPECT_FALSE(client->answers.contains(request));
}

TEST_F(NewLeader, of_an_old_term_is_not_believed) {
    cluster.nodes.at(next)->say_it_leads(group, Term(3));
    cluster.run(Duration::milliseconds(10));
    cluster.leaders[group] = next;
    cluster.nodes.at(before)->say_it_leads(group, Term(2));
    cluster.run(Duration::milliseconds(10));
    cluster.order.clear();
    wait_for(ask(2));
    EXPECT_EQ(cluster.client_forwards().front().node, next);
}

// A pause that was ended early must not end a second time.
TEST_F(NewLeader, is_asked_once) {
    cluster.leaders[group] = NodeId{};
    ask(2);
    cluster.run(Duration::seconds(3));
    for (auto& [id, node] : cluster.nodes) {
        node->on_forward = [this](const Forwarded& seen) {
            cluster.order.push_back(seen);
            return std::nullopt;  // does not answer yet
        };
    }
    cluster.order.clear();
    lead(next, Term(2));
    cluster.run(Duration::milliseconds(500));
    EXPECT_EQ(cluster.order.size(), 1u);
}

// The old leader is out of reach. The balancer asks it through another node, which waits for it.
TEST_F(NewLeader, ends_the_wait_for_one_behind_another_also_after_older_news) {
    const NodeId third(6 - before.value - next.value);
    for (const NodeId node : {next, third}) cluster.nodes.at(node)->relays_wait = true;
    cluster.nodes.at(before)->say_it_leads(group, Term(3));
    cluster.run(Duration::milliseconds(10));
    cluster.nodes.at(before)->stop();
    cluster.run(Duration::milliseconds(50));
    const uint64_t request = ask(2);
    cluster.run(Duration::milliseconds(100));
    ASSERT_EQ(cluster.nodes.at(next)->relays.size() + cluster.nodes.at(third)->relays.size(), 1u);
    cluster.nodes.at(third)->say_it_leads(group, Term(2));  // it has not learned of the newer leader yet
    cluster.run(Duration::milliseconds(10));
    ASSERT_FALSE(client->answers.contains(request));
    lead(next, Term(4));
    EXPECT_LT(wait_for(request), Duration::milliseconds(5));
}

// Clients that wait for a leader use up their own user's budget for retries.
TEST_F(NewLeader, is_found_by_those_who_seldom_ask_though_another_user_retries_all_the_time) {
    const metadata::Grant all{metadata::Effect::allow, metadata::all_actions, ""};
    const std::unique_ptr<Client> greedy = cluster.connected(cluster.add_user("greedy", {all}));
    cluster.leaders[group] = NodeId{};
    for (uint64_t seq = 1; seq <= 500; ++seq) {
        wire::Request send = on_queue("orders", send_of("hello"));
        send.token = token(seq);
        greedy->send(send);
    }
    cluster.run(Duration::seconds(3));
    const uint64_t request = ask(2);
    cluster.run(Duration::milliseconds(20));
    cluster.leaders[group] = next;  // it has told nobody
    EXPECT_LT(wait_for(request), Duration::milliseconds(300));
}

// They know where to ask, so that is no guess that could make an overload worse.
TEST_F(NewLeader, that_says_so_is_asked_by_all_who_wait_whatever_their_budget) {
    cluster.leaders[group] = NodeId{};
    for (uint64_t seq = 2; seq < 500; ++seq) ask(seq);
    cluster.run(Duration::seconds(3));
    lead(next, Term(2));
    cluster.run(Duration::milliseconds(100));
    EXPECT_EQ(client->answers.size(), 499u);  // one came before
}

// Anybody with a key may name queues that nobody knows.
TEST_F(NewLeader, of_the_catalogue_is_not_flooded_with_look_ups) {
    cluster.leaders[metadata_group] = NodeId{};
    cluster.run(Duration::seconds(1));
    const size_t asked = cluster.count_queries<wire::FindQueueById>();
    constexpr size_t look_ups = 300;
    for (uint64_t id = 1; id <= look_ups; ++id) {
        wire::Request send = on_queue(QueueId(1'000'000 + id), send_of("x"));
        send.deadline_ms = 20'000;
        client->send(send);
    }
    cluster.run(Duration::seconds(10));
    EXPECT_LT(cluster.count_queries<wire::FindQueueById>() - asked, (look_ups * 2 + 250) * 3);
}

struct Waiting : testing::Test {
    sim::World world{{.seed = 1}};
    sim::Machine& machine = world.add_machine({.name = "a"});
    LeaderWait wait{machine.env()};
    static constexpr GroupId group{1};
};

TEST_F(Waiting, ends_for_some_in_each_turn) {
    TurnMeter meter(machine.env());
    size_t woken = 0;
    for (size_t i = 0; i < 1'000; ++i) {
        wait.wait(group, UserId(1), [&] {
            ++woken;
            meter.count();
            wait.wait(group, UserId(1), [] { FAIL() << "it came after the news"; });
        });
    }
    const LeaderWait::Place gone = wait.wait(group, UserId(1), [] { FAIL() << "it has left"; });
    wait.wait(GroupId(2), UserId(1), [] { FAIL() << "it waits for another group's"; });
    wait.leave(group, gone);
    wait.wake(group);
    EXPECT_EQ(woken, 0u);
    world.run_for(Duration::seconds(1));
    EXPECT_EQ(woken, 1'000u);
    EXPECT_LE(meter.most(), usual_tuning.calls_resumed_per_turn);
}

TEST_F(Waiting, ends_for_each_user_in_turn) {
    size_t others = 0;
    for (size_t i = 0; i < 1'000; ++i) wait.wait(group, UserId(1), [&] { ++others; });
    size_t before = SIZE_MAX;
    wait.wait(group, UserId(2), [&] { before = others; });
    wait.wake(group);
    world.run_for(Duration::seconds(1));
    EXPECT_LE(before, 1u);
    EXPECT_EQ(others, 1'000u);
}

}  // namespace
}  // namespace quern::balancer
