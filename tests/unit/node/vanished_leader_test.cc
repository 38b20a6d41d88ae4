// The machine of a leader stands still while its group hibernates. No connection ends, and nobody expects a
// heartbeat.
#include <algorithm>

#include "system/replica/group/group_replica.h"
#include "tests/unit/node/cluster_fixture.h"

namespace quern::sim {
namespace {

constexpr GroupId group{1};

struct VanishedLeader : ClusterFixture {
    VanishedLeader() : ClusterFixture({.data_groups = 1}) {}
    void SetUp() override {
        ClusterFixture::SetUp();
        send("first");
        world.run_for(Duration::seconds(10));
        ASSERT_TRUE(cluster.leader_of(group)->groups().at(group)->status().hibernating);
    }
};

TEST_F(VanishedLeader, holds_up_a_request_for_little_more_than_a_ping) {
    for (int round = 0; round < 6; ++round) {
        Machine& gone = leading_machine();
        world.run_for(Duration::milliseconds(170));  // at another time between two pings
        gone.pause();
        const SimTime began = world.now();
        send("next");
        EXPECT_LT(world.now() - began, Duration::milliseconds(1'700)) << round;
        gone.resume();
        world.run_for(Duration::seconds(10));
    }
}

// The next ping comes before the last one counts as unanswered.
struct ManyPings : ClusterFixture {
    ManyPings() : ClusterFixture({.data_groups = 1, .ping_interval = Duration::milliseconds(300)}) {}
};

TEST_F(ManyPings, do_not_put_off_that_a_leader_is_missed) {
    send("first");
    world.run_for(Duration::seconds(10));
    ASSERT_TRUE(cluster.leader_of(group)->groups().at(group)->status().hibernating);
    const auto& machines = cluster.storage_machines();
    Machine& gone = leading_machine();
    const NodeId before = cluster.host_on(gone)->self();
    gone.pause();
    const SimTime began = world.now();
    EXPECT_TRUE(world.run_until(
        [&] {
            return std::any_of(machines.begin(), machines.end(), [&](Machine* machine) {
                const raft::Status status = cluster.host_on(*machine)->groups().at(group)->status();
                return status.leader_ready && status.leader != before;
            });
        },
        Duration::milliseconds(10'000)));
    EXPECT_LT(world.now() - began, Duration::milliseconds(1'100));
}

}  // namespace
}  // namespace quern::sim
