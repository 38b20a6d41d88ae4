// A client may choose a short time limit for its requests, but all clients share the links between nodes.
#include <gtest/gtest.h>

#include "tests/unit/balancer/fake_cluster.h"

namespace quern::balancer {
namespace {

TEST(ImpatientClients, do_not_end_a_link_that_is_heard) {
    FakeCluster cluster;
    const metadata::QueueRecord record = cluster.create("orders");
    auto impatient = cluster.admin();
    auto patient = cluster.admin();
    ASSERT_EQ(patient->code(on_queue("orders", send_of("x"))), ErrorCode::ok);
    FakeNode& leader = *cluster.nodes.at(cluster.leaders.at(record.group));
    leader.on_forward = [&](const Forwarded& seen) -> std::optional<wire::Response> {
        if (!seen.request) return cluster.answer(seen);
        cluster.world.scheduler().after(Duration::milliseconds(700), sim::world_owner, sim::EventKind::user, 1,
                                        [&cluster, &leader, seen] { leader.respond(seen, *cluster.answer(seen)); });
        return std::nullopt;
    };

    wire::Request peek = on_queue("orders", wire::PeekRequest{MessageSeq(1), 1});
    peek.deadline_ms = 650;
    std::vector<uint64_t> sent;
    for (int i = 0; i < 20; ++i) {
        for (int j = 0; j < 3; ++j) impatient->send(peek);
        sent.push_back(patient->send(on_queue("orders", send_of("x"))));
        cluster.run(Duration::milliseconds(100));
    }
    cluster.run(Duration::seconds(1));
    for (const uint64_t number : sent) {
        ASSERT_TRUE(patient->answers.contains(number));
        EXPECT_EQ(patient->answers.at(number)->error.code, ErrorCode::ok);
    }
    Metrics& metrics = cluster.balancer_machine->env().metrics;
    EXPECT_EQ(metrics.counter("balancer_nodes_suspected_total").value, 0u);
}

// Otherwise the next request of every client would look for the leader among all nodes.
TEST(ImpatientClients, make_nobody_forget_the_leader) {
    FakeCluster cluster;
    const metadata::QueueRecord record = cluster.create("orders");
    auto client = cluster.admin();
    ASSERT_EQ(client->code(on_queue("orders", send_of("x"))), ErrorCode::ok);
    FakeNode& leader = *cluster.nodes.at(cluster.leaders.at(record.group));
    for (uint64_t seq = 1; seq <= 6; ++seq) {
        leader.on_forward = [](const Forwarded&) { return std::nullopt; };
        wire::Request hasty = on_queue("orders", send_of("x"));
        hasty.token = token(seq);
        hasty.deadline_ms = 1;
        client->send(hasty);
        cluster.run(Duration::milliseconds(100));
        leader.on_forward = [&cluster](const Forwarded& seen) { return cluster.answer(seen); };
        const size_t before = cluster.order.size();
        ASSERT_EQ(client->code(on_queue("orders", send_of("x"))), ErrorCode::ok);
        EXPECT_EQ(cluster.order.size() - before, 1u);
    }
}

}  // namespace
}  // namespace quern::balancer
