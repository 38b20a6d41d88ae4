// A leader that is told to stop hands over first, so that a steady sender hardly notices.
#include <algorithm>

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

    // Stops the leader as quernd does at SIGTERM, while a new client sends every 2 ms. Returns the longest time without
    // an answer.
    Duration gap_when_the_leader_stops() {
        client::Client sender(
            client.machine().env(),
            {.endpoints = cluster.client_endpoints(), .key_id = admin_key_id, .secret = admin_secret});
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

}  // namespace
}  // namespace quern::sim
