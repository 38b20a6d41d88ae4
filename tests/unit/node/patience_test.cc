// How long followers wait for a leader whose machine stands still. It depends on how long answers took before.
#include <algorithm>

#include "system/replica/group/group_replica.h"
#include "tests/unit/node/cluster_fixture.h"

namespace quern::sim {
namespace {

constexpr GroupId group{1};
constexpr Duration ms(int64_t count) { return Duration::milliseconds(count); }

struct Patience : ClusterFixture {
    Patience() : ClusterFixture({.data_groups = 1, .election_timeout = Duration::seconds(1)}) {}

    auto& replica_on(Machine& machine) { return *cluster.host_on(machine)->groups().at(group); }
    void delay_between_nodes(Duration one_way) {
        for (Machine* from : cluster.storage_machines()) {
            for (Machine* to : cluster.storage_machines()) {
                if (from != to) world.fabric().set_link(from->index(), to->index(), {{one_way, {}, 0, {}}});
            }
        }
    }
    void send_for(Duration time) {
        for (const SimTime end = world.now() + time; world.now() < end; world.run_for(ms(20))) send("steady");
    }
    // Stops the leader's machine until another node asks for votes or has got them, and returns how long that took.
    Duration time_to_miss_the_leader() {
        Machine& gone = leading_machine();
        const NodeId leader = cluster.host_on(gone)->self();
        const auto misses = [&](Machine* machine) { return replica_on(*machine).status().leader != leader; };
        gone.pause();
        const SimTime began = world.now();
        EXPECT_TRUE(
            world.run_until([&] { return std::ranges::any_of(cluster.storage_machines(), misses); }, ms(9'000)));
        gone.resume();
        return world.now() - began;
    }
    // Lets one node stand still again and again, and then lead.
    void lead_after_standstills(Duration each) {
        Machine& machine = leading_machine();
        for (int i = 0; i < 7; ++i) {
            machine.pause();
            world.run_for(each);
            machine.resume();
            world.run_for(ms(4'130) - each);  // at another time between two pings
        }
        if (&leading_machine() != &machine) {
            ASSERT_TRUE(replica_on(leading_machine()).transfer_leadership(cluster.host_on(machine)->self()));
        }
        send_for(ms(500));
        ASSERT_EQ(&leading_machine(), &machine);
    }
};

TEST_F(Patience, does_not_grow_with_long_standstills) {
    lead_after_standstills(ms(2'100));
    EXPECT_LT(time_to_miss_the_leader(), ms(450));
}

TEST_F(Patience, stays_well_below_the_election_timeout_after_short_standstills) {
    lead_after_standstills(ms(1'000));
    EXPECT_LT(time_to_miss_the_leader(), ms(900));
}

TEST_F(Patience, grows_on_a_slow_network) {
    delay_between_nodes(ms(100));
    send_for(ms(10'000));
    EXPECT_GT(time_to_miss_the_leader(), ms(800));
}

// Nobody expects heartbeats of a group that hibernates. A ping leaves within a second and is awaited for another; then
// the group wakes, and waits for a third.
TEST_F(Patience, ends_with_the_election_timeout_while_the_group_hibernates) {
    send("first");
    for (int round = 0; round < 6; ++round) {
        delay_between_nodes(ms(400));
        world.run_for(ms(6'000));
        delay_between_nodes(ms(1));
        world.run_for(ms(8'000 + 370 * round));
        ASSERT_TRUE(replica_on(leading_machine()).status().hibernating);
        EXPECT_LT(time_to_miss_the_leader(), ms(3'200)) << round;
    }
}

}  // namespace
}  // namespace quern::sim
