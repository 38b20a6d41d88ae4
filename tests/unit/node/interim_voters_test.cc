#include "system/replica/group/group_replica.h"
#include "system/replica/host/monitor/reporter.h"
#include "system/replica/host/registry/catalogue_calls.h"
#include "tests/unit/node/site.h"

namespace quern::sim::site {
namespace {

struct InterimVoters : Site, testing::Test {
    InterimVoters() : Site({.storage_nodes = 6, .founders = 5, .balancers = 0, .data_groups = 1}) {}

    void change(decltype(metadata::Command::operation) operation) {
        cluster.leader_of(metadata_group)->catalogue_calls().change(std::move(operation), [](const Result<void>&) {});
    }
    void want_voters(int64_t count) { change(metadata::SetCluster{metadata::Setting::metadata_replicas, count}); }
    bool has_time(uint32_t node) {
        const replica::ReplicaHost* host = cluster.host_on(machine(node));
        return (host->reporter().health().evidence().impairments & metadata::impairment::no_time) == 0;
    }
};

TEST_F(InterimVoters, a_majority_of_them_gives_every_node_the_time) {
    ASSERT_TRUE(settle());
    ASSERT_EQ(join(6), NodeId(6));
    ASSERT_TRUE(settle());
    const metadata::Nodes settled = catalogue().groups().front().replicas;
    ASSERT_EQ(settled, (metadata::Nodes{NodeId(1), NodeId(2), NodeId(3), NodeId(4), NodeId(5)}));
    const replica::GroupReplica& leader = *cluster.host_on(machine(1))->groups().at(metadata_group);
    ASSERT_EQ(leader.status().leader, NodeId(1));

    const metadata::Nodes interim{NodeId(1), NodeId(2), NodeId(5)};  // the planner's choice
    want_voters(3);
    ASSERT_TRUE(world.run_until([&] { return leader.configuration().voters == interim; }, patience));
    want_voters(5);
    change(metadata::SetTarget{metadata_group, settled, catalogue().groups().front().version});
    machine(3).kill();
    machine(4).kill();
    world.run_for(Duration::seconds(1));
    ASSERT_EQ(leader.configuration().voters, interim);
    ASSERT_EQ(catalogue().groups().front().replicas, settled);
    ASSERT_EQ(catalogue().groups().front().target, settled);

    machine(5).kill();
    restart({1, 2, 6});
    world.run_for(Duration::seconds(20));
    for (const uint32_t node : {1U, 2U, 6U}) EXPECT_TRUE(has_time(node)) << node;
    machine(2).kill();
    world.run_for(Duration::seconds(100));
    for (const uint32_t node : {1U, 6U}) EXPECT_FALSE(has_time(node)) << node;
}

}  // namespace
}  // namespace quern::sim::site
