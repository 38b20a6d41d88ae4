// What a group holds while nobody uses it.
#include "system/replica/group/group_replica.h"
#include "tests/unit/node/cluster_fixture.h"

namespace quern::sim {
namespace {

struct IdleGroup : ClusterFixture {
    IdleGroup() : ClusterFixture({.data_groups = 1}) {}
    const raft::Raft& core_on(const Machine& machine) {
        return cluster.host_on(machine)->groups().at(GroupId(1))->core();
    }
};

TEST_F(IdleGroup, keeps_no_entries_in_memory_and_still_has_its_messages) {
    const std::string body(10'000, 'm');
    send(body);
    EXPECT_GT(core_on(leading_machine()).cached_bytes(), body.size());
    world.run_for(Duration::seconds(15));
    for (const Machine* machine : cluster.storage_machines()) {
        ASSERT_TRUE(core_on(*machine).status().hibernating);
        EXPECT_LT(core_on(*machine).cached_bytes(), 100u) << "more than the configuration on " << machine->name();
    }
    EXPECT_EQ(receive(0).size(), 1u);
}

}  // namespace
}  // namespace quern::sim
