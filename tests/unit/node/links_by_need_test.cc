// In a large cluster, nodes and balancers keep only the links that they need.
#include "system/replica/host/registry/cluster_view.h"
#include "tests/unit/node/site.h"

namespace quern::sim::site {
namespace {

struct LinksByNeed : testing::Test, Site {
    static ClusterShape shape() {
        ClusterShape shape{.storage_nodes = 9, .founders = 3, .balancers = 0};
        shape.tuning.linked_nodes_min = 3;
        shape.tuning.idle_link_time = Duration::seconds(5);
        return shape;
    }
    LinksByNeed() : Site(shape()) {}
    void SetUp() override {
        ASSERT_TRUE(settle());
        ASSERT_EQ(ask("", wire::SetClusterRequest{{metadata::Setting::metadata_replicas, 3}}).error.code,
                  ErrorCode::ok);
        send_messages();
        for (uint32_t number = 4; number <= 9; ++number) ASSERT_EQ(join(number), NodeId(number));
        world.run_for(Duration::seconds(10));
    }
    size_t peers_of(uint32_t number) {
        const replica::ReplicaHost& host = *cluster.host_on(machine(number));
        size_t peers = 0;
        for (uint32_t peer = 1; peer <= 9; ++peer) peers += peer != number && host.is_ready(NodeId(peer));
        return peers;
    }
};

TEST_F(LinksByNeed, a_node_without_groups_has_links_to_the_catalogue_alone) {
    EXPECT_EQ(peers_of(9), 3u);
    EXPECT_EQ(peers_of(1), 8u);
}

TEST_F(LinksByNeed, a_balancer_dials_the_nodes_that_it_has_to_ask) {
    entrance = 9;
    expect_messages();
    for (int round = 0; round < 2; ++round) {
        const auto status = std::get<wire::ClusterStatusResponse>(ask("", wire::ClusterStatusRequest{}).body);
        EXPECT_EQ(std::ranges::count(status.nodes, true, &wire::ClusterStatusResponse::Node::reachable), 9 - round);
        world.run_for(Duration::seconds(10));
        if (round == 0) machine(8).power_loss();
    }
}

TEST_F(LinksByNeed, a_node_finds_the_catalogue_again_that_has_left_all_nodes_it_knew) {
    machine(9).pause();
    world.run_for(Duration::seconds(10));  // so the planner gives it nothing
    entrance = 4;
    for (const uint32_t number : {1u, 2u, 3u}) ASSERT_EQ(set_state(number, State::draining), ErrorCode::ok);
    for (const uint32_t number : {1u, 2u, 3u}) ASSERT_TRUE(drained(number));
    for (const uint32_t number : {1u, 2u, 3u}) machine(number).power_loss();
    machine(9).resume();
    const replica::ClusterView& view = cluster.host_on(machine(9))->view();
    EXPECT_TRUE(until([&] { return !metadata::has(view.group(metadata_group)->held, NodeId(1)); }));
    entrance = 9;
    expect_messages();
}

}  // namespace
}  // namespace quern::sim::site
