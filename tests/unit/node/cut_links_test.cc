// Cuts single links between nodes for an hour, one way or both, and heals them again. That causes no elections: at
// most the leader transfers leadership to the node that still reaches both others.
#include "system/replica/group/group_replica.h"
#include "tests/unit/node/cluster_fixture.h"

namespace quern::sim {
namespace {

struct CutLinks : ClusterFixture {
    CutLinks() : ClusterFixture({.data_groups = 2}) {}

    std::map<GroupId, Term> terms() {
        std::map<GroupId, Term> terms;
        for (const Machine* machine : cluster.storage_machines()) {
            for (const auto& [id, group] : cluster.host_on(*machine)->groups()) {
                terms[id] = std::max(terms[id], group->status().term);
            }
        }
        return terms;
    }
    // Sends ten messages per second for that time, and returns how long the slowest send took.
    Duration work_for(Duration time) {
        Duration longest{};
        for (const SimTime end = world.now() + time; world.now() < end;) {
            const SimTime began = world.now();
            send("x");
            longest = std::max(longest, world.now() - began);
            world.run_for(Duration::milliseconds(100));
        }
        return longest;
    }
};

TEST_F(CutLinks, depose_nobody) {
    struct Cut {
        uint32_t a;
        uint32_t b;
        bool both_ways;
    };
    constexpr Cut cuts[] = {{0, 1, false}, {1, 0, false}, {0, 1, true},  {0, 2, false}, {2, 0, false},
                            {0, 2, true},  {1, 2, false}, {2, 1, false}, {1, 2, true}};
    const auto& machines = cluster.storage_machines();
    ASSERT_TRUE(world.run_until([this] { return cluster.connected(); }, Duration::seconds(1)));
    for (const Cut& cut : cuts) {
        const auto before = terms();
        const uint32_t a = machines[cut.a]->index();
        const uint32_t b = machines[cut.b]->index();
        world.fabric().block(a, b);
        if (cut.both_ways) world.fabric().block(b, a);
        const Duration longest = work_for(Duration::seconds(200));
        world.fabric().unblock(a, b);
        if (cut.both_ways) world.fabric().unblock(b, a);
        EXPECT_LT(std::max(longest, work_for(Duration::seconds(200))), Duration::milliseconds(50)) << cut.a << cut.b;
        for (const auto& [group, term] : terms()) {
            EXPECT_LE(term.value - before.at(group).value, 2u) << cut.a << cut.b << " group " << group.value;
        }
    }
}

}  // namespace
}  // namespace quern::sim
