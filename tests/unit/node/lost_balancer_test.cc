// A balancer dies. All requests of its clients at a leader end with its link.
#include "system/replica/service/queue_service.h"
#include "tests/unit/node/cluster_fixture.h"

namespace quern::sim {
namespace {

constexpr GroupId group{1};

struct LostBalancer : ClusterFixture {
    LostBalancer() : ClusterFixture({.balancers = 1, .data_groups = 1}) {}
    size_t parked() { return cluster.leader_of(group)->data(group)->polls().parked(); }
};

TEST_F(LostBalancer, its_polls_go_a_part_at_a_time) {
    constexpr size_t polls = 3'000;
    for (size_t i = 0; i < polls; ++i) client.begin("orders", wire::ReceiveRequest{1, 600'000, -1});
    ASSERT_TRUE(world.run_until([&] { return parked() == polls; }, Duration::seconds(10)));
    size_t before = polls;
    size_t most = 0;
    world.scheduler().set_after_event([&] {
        most = std::max(most, before - parked());
        before = parked();
    });
    cluster.balancer_machines().front()->kill();
    EXPECT_TRUE(world.run_until([&] { return parked() == 0; }, Duration::seconds(10)));
    world.scheduler().set_after_event(nullptr);
    EXPECT_LE(most, 128u);
}

}  // namespace
}  // namespace quern::sim
