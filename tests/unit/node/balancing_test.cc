// Whole nodes report their loads, and the planner spreads leaders and says how many nodes it wants.
#include "system/replica/host/membership/membership.h"
#include "tests/unit/node/site.h"

namespace quern::sim::site {
namespace {

struct Balancing : testing::Test, Site {
    static ClusterShape shape() {
        ClusterShape shape = with_spares();
        shape.balance = metadata::Balance::on;
        shape.data_groups = 6;
        shape.tuning.leader_rest = Duration::seconds(20);
        shape.tuning.spare_nodes_patience = Duration::seconds(30);
        return shape;
    }
    Balancing() : Site(shape()) {}
    void SetUp() override { ASSERT_TRUE(settle()); }

    size_t led_by(uint32_t number) {
        return std::ranges::count_if(cluster.host_on(machine(number))->groups(), [](const auto& group) {
            return group.first != metadata_group && group.second->status().leader_ready;
        });
    }
    bool planner_shows(const std::string& line) {
        const replica::ReplicaHost* leader = cluster.leader_of(metadata_group);
        return leader != nullptr && page(leader->self().value, "/metrics").find("\n" + line) != std::string::npos;
    }
};

TEST_F(Balancing, a_node_that_was_restarted_leads_its_share_again_after_a_while) {
    machine(2).kill();
    world.run_for(Duration::seconds(5));
    machine(2).start();
    world.run_for(Duration::seconds(18));
    EXPECT_EQ(led_by(2), 0u);
    EXPECT_TRUE(until([this] { return led_by(1) == 2 && led_by(2) == 2 && led_by(3) == 2; }));
}

// The other nodes say for a while that they reach it.
TEST_F(Balancing, a_node_that_is_given_up_just_after_its_death_stays_lost_until_it_answers) {
    ASSERT_NE(cluster.leader_of(metadata_group)->self(), NodeId(3));
    machine(3).kill();
    ASSERT_EQ(set_state(3, State::lost), ErrorCode::ok);
    world.run_for(Duration::seconds(10));
    EXPECT_EQ(catalogue().find_node(NodeId(3))->state, State::lost);
    machine(3).start();
    EXPECT_TRUE(until([this] { return catalogue().find_node(NodeId(3))->state == State::active; }));
}

TEST_F(Balancing, an_idle_cluster_wants_fewer_nodes_after_a_while) {
    for (const uint32_t number : {4u, 5u}) ASSERT_EQ(join(number), NodeId(number));
    ASSERT_TRUE(until([this] { return planner_shows("quern_nodes_wanted 5\n"); }));
    EXPECT_TRUE(until([this] { return planner_shows("quern_nodes_wanted 3\n"); }));
    EXPECT_TRUE(planner_shows("quern_node_load 0.0"));
    EXPECT_FALSE(planner_shows("quern_node_load 0.000"));
    const auto status = std::get<wire::ClusterStatusResponse>(ask("", wire::ClusterStatusRequest{}).body);
    EXPECT_EQ(status.moves.capacity.value().nodes_wanted, 3u);
    EXPECT_EQ(status.moves.capacity.value().busy.size(), 5u);
}

TEST_F(Balancing, a_leader_reports_what_its_groups_hold_and_do) {
    send_messages();
    for (int n = 0; n < 50; ++n) ASSERT_EQ(ask("alpha", send_request("0123456789")).error.code, ErrorCode::ok);
    world.run_for(Duration::seconds(1));
    metadata::GroupLoad sum;
    for (const uint32_t number : {1u, 2u, 3u}) {
        for (const metadata::GroupLoad& group : cluster.host_on(machine(number))->membership().meter().report().led) {
            sum = {{}, sum.bytes + group.bytes, sum.messages + group.messages, sum.work + group.work};
        }
    }
    EXPECT_EQ(sum.messages, 54u);
    EXPECT_GE(sum.bytes, 519u);
    EXPECT_GT(sum.work, 0u);
}

// Returns how long it takes to copy a group to a new node. With `urgent` one of its three replicas is gone.
Duration copy_time(size_t rests_per_chunk, bool urgent) {
    ClusterShape shape = with_spares();
    shape.data_groups = 1;
    shape.tuning.rests_per_chunk = rests_per_chunk;
    shape.tuning.bodies_per_chunk = 1;
    Site site(shape);
    EXPECT_TRUE(site.settle());
    site.send_messages();
    for (int n = 0; n < 100; ++n) site.ask("alpha", send_request("a body"));
    if (urgent) site.machine(3).kill();
    site.world.run_for(Duration::seconds(5));
    EXPECT_EQ(site.join(4), NodeId(4));
    EXPECT_EQ(site.set_state(3, State::draining), ErrorCode::ok);
    const auto sent = [&] {
        uint64_t bytes = 0;
        for (const uint32_t number : {1u, 2u, 3u}) {
            if (number == 3 && urgent) continue;
            bytes += site.machine(number).env().metrics.counter("snapshot_body_bytes_sent_total").value;
        }
        return bytes;
    };
    EXPECT_TRUE(site.world.run_until([&] { return sent() > 0; }, patience));
    const SimTime began = site.world.now();
    EXPECT_TRUE(site.world.run_until([&] { return sent() >= 600; }, patience));
    return site.world.now() - began;
}

TEST(Copying, rests_three_times_as_long_as_it_works_unless_the_group_can_spare_no_voter) {
    EXPECT_GT(copy_time(3, false), copy_time(0, false) * 3);
    EXPECT_LT(copy_time(3, true), copy_time(0, true) * 2);
}

}  // namespace
}  // namespace quern::sim::site
