#include "system/replica/group/group_replica.h"
#include "tests/unit/node/cluster_fixture.h"

namespace quern::sim {
namespace {

struct StaggeredSnapshots : ClusterFixture {
    static constexpr uint64_t entries = 640;
    StaggeredSnapshots() : ClusterFixture({.data_groups = 1, .snapshot_entries = entries, .segment_bytes = 8u << 20}) {}
};

TEST_F(StaggeredSnapshots, the_replicas_of_a_group_take_theirs_at_different_entries_and_in_time) {
    for (uint64_t i = 0; i < entries; ++i) send("a body");
    world.run_for(Duration::seconds(1));
    std::set<uint64_t> taken;
    for (const Machine* machine : cluster.storage_machines())
        taken.insert(cluster.host_on(*machine)->groups().at(GroupId(1))->status().first.prev().value);
    ASSERT_EQ(taken.size(), 3U);
    EXPECT_GE(*taken.begin(), entries * 7 / 8);
    EXPECT_LE(*taken.rbegin(), entries);
}

}  // namespace
}  // namespace quern::sim
