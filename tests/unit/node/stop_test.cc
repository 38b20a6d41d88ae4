// A leader that is told to stop hands over first, so that a steady sender hardly notices.
#include <algorithm>
#include <functional>

#include "system/client/client.h"
#include "tests/unit/node/cluster_fixture.h"

namespace quern::sim {
namespace {

// The usual disk takes up to 20 ms for a sync now and then, with or without a stop.
DiskOptions steady_disk() {
    DiskOptions disk;
    disk.sync.tail = disk.names.tail = {};
    return disk;
}

struct Stop : ClusterFixture {
    Stop() : ClusterFixture({.balancers = 0, .data_groups = 1, .disk = steady_disk()}) {}

    client::Options options() const {
        return {.endpoints = cluster.client_endpoints(), .key_id = admin_key_id, .secret = admin_secret};
    }

    // Stops each node in turn, and starts it again. `before` runs first each time.
    void restart_all(const std::function<void()>& before) {
        for (Machine* machine : cluster.storage_machines()) {
            before();
            bool drained = false;
            cluster.node_on(*machine)->drain(Duration::seconds(5), [&] { drained = true; });
            ASSERT_TRUE(world.run_until([&] { return drained; }, Duration::seconds(6)));
            machine->kill();
            machine->start();
            world.run_for(Duration::seconds(2));
        }
    }

    // Stops the leader as quernd does at SIGTERM, while a new client sends every 2 ms. Returns the longest time without
    // an answer.
    Duration gap_when_the_leader_stops() {
        client::Client sender(client.machine().env(), options());
        Machine& leader = leading_machine();
        std::vector<SimTime> answered;
        bool drained = false;
        for (int i = 0; i < 500; ++i) {
            sender.send("orders", client::OutgoingMessage::of(Buffer::copy_of("x")), [&](const auto& sent) {
                if (sent) answered.push_back(world.now());
            });
            world.run_for(Duration::milliseconds(2));
            if (i == 100) cluster.node_on(leader)->drain(Duration::seconds(5), [&] { drained = true; });
            if (!std::exchange(drained, false)) continue;
            EXPECT_NE(&leading_machine(), &leader);
            leader.kill();
        }
        world.run_for(Duration::seconds(1));
        EXPECT_EQ(answered.size(), 500u);
        leader.start();
        Duration longest;
        for (size_t i = 1; i < answered.size(); ++i) longest = std::max(longest, answered[i] - answered[i - 1]);
        return longest;
    }
};

TEST_F(Stop, of_a_leader_holds_up_sends_for_less_than_ten_milliseconds) {
    for (int round = 0; round < 20; ++round) {
        world.run_for(Duration::seconds(2));
        EXPECT_LT(gap_when_the_leader_stops().ns, Duration::milliseconds(10).ns) << round;
    }
}

// The stop comes at every moment between a send and the answer to the poll that waits for it.
TEST_F(Stop, of_a_balancer_leaves_no_message_leased_to_nobody) {
    client::Client user(client.machine().env(), options());
    size_t sent = 0;
    size_t received = 0;
    wire::ReceiveRequest poll;
    poll.visibility_ms = 3'600'000;
    poll.wait_ms = 10'000;
    for (int64_t microseconds = 0; microseconds < 1'500; microseconds += 100) {
        restart_all([&] {
            user.receive("orders", poll, [&](const auto& answer) { received += answer ? answer->messages.size() : 0; });
            world.run_for(Duration::milliseconds(100));
            user.send("orders", client::OutgoingMessage::of(Buffer::copy_of("x")), [&](const auto&) { ++sent; });
            world.run_for(Duration::microseconds(microseconds));
        });
    }
    EXPECT_EQ(sent, 45u);
    EXPECT_EQ(received, sent);
}

TEST_F(Stop, of_a_balancer_makes_a_poll_neither_shorter_nor_longer) {
    client::Client user(client.machine().env(), options());
    wire::ReceiveRequest poll;
    poll.wait_ms = 100'000;
    const SimTime began = world.now();
    Duration took;
    user.receive("orders", poll, [&](const auto& answer) {
        EXPECT_TRUE(answer.has_value());
        took = world.now() - began;
    });
    world.run_for(Duration::seconds(60));
    restart_all([] {});
    world.run_for(Duration::seconds(100));
    EXPECT_GE(took.to_milliseconds(), poll.wait_ms - 10);
    EXPECT_LE(took.to_milliseconds(), poll.wait_ms + 100);
}

}  // namespace
}  // namespace quern::sim
