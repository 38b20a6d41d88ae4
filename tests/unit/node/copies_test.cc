// How many copies of groups a node sends at a time, and what happens when one does not get on.
#include <algorithm>

#include "system/replica/group/group_replica.h"
#include "tests/unit/node/site.h"

namespace quern::sim::site {
namespace {

wire::Moves moves_of(Site& site) {
    return std::get<wire::ClusterStatusResponse>(site.ask("", wire::ClusterStatusRequest{}).body).moves;
}

bool any_says(const std::vector<std::string>& sentences, const std::string& part) {
    return std::ranges::any_of(sentences, [&](const std::string& one) { return one.find(part) != std::string::npos; });
}

// Node 4 answers pings and reports its load, but hears nothing of the data groups.
struct DeafNewcomer : testing::Test, Site {
    static ClusterShape impatient() {
        ClusterShape shape = with_spares();
        shape.tuning.newcomer_patience = Duration::seconds(20);
        return shape;
    }
    DeafNewcomer() : Site(impatient()) {}
    void SetUp() override {
        ASSERT_TRUE(settle());
        send_messages();
        machine(4).fault_points().set_cut_groups({GroupId(1), GroupId(2)});
        ASSERT_EQ(join(4), NodeId(4));
        entrance = 2;
        ASSERT_EQ(set_state(1, State::draining), ErrorCode::ok);
        ASSERT_TRUE(until([this] { return metadata::has(catalogue().groups().at(2).target, NodeId(4)); }));
    }
};

TEST_F(DeafNewcomer, is_replaced_by_another_node_when_the_patience_is_over) {
    ASSERT_EQ(join(5), NodeId(5));
    world.run_for(Duration::seconds(12));
    EXPECT_TRUE(metadata::has(catalogue().groups().at(2).target, NodeId(4)));
    const wire::Moves moves = moves_of(*this);
    EXPECT_TRUE(any_says(moves.next, "to 2, 3, 4: node 1 is draining (")) << testing::PrintToString(moves.next);
    EXPECT_TRUE(moves.leaving_mib.contains(NodeId(1)));
    ASSERT_TRUE(drained(1));
    EXPECT_TRUE(metadata::has(catalogue().groups().at(2).replicas, NodeId(5)));
    EXPECT_TRUE(moves_of(*this).next.empty());
    expect_messages();
}

TEST_F(DeafNewcomer, is_named_if_there_is_no_other_and_gets_its_copy_in_the_end) {
    world.run_for(Duration::seconds(35));
    EXPECT_TRUE(any_says(moves_of(*this).waits, "the copy to node 4 makes no progress"));
    machine(4).fault_points().set_cut_groups({});
    ASSERT_TRUE(drained(1));
    expect_messages();
}

// A status has a capacity only while the planner asks for reports.
TEST(Copies, without_any_the_planner_asks_for_no_reports_however_long_it_has_led) {
    ClusterShape shape{.storage_nodes = 3, .balancers = 0};
    shape.tuning.newcomer_patience = Duration::seconds(5);
    Site site(shape);
    ASSERT_TRUE(site.settle());
    site.world.run_for(Duration::seconds(20));
    EXPECT_FALSE(moves_of(site).capacity.has_value());
}

TEST(Copies, a_node_sends_two_groups_at_a_time_however_many_could_receive) {
    Site site({.storage_nodes = 4, .founders = 1, .balancers = 0, .data_groups = 8, .replication = 1});
    ASSERT_TRUE(site.settle());
    for (const uint32_t number : {2u, 3u, 4u}) ASSERT_EQ(site.join(number), NodeId(number));
    ASSERT_TRUE(site.settle());
    for (const uint32_t number : {2u, 3u, 4u}) site.machine(number).disk().set_slow_extra(Duration::milliseconds(20));
    ASSERT_EQ(site.ask("", wire::SetClusterRequest{{metadata::Setting::replication, 2}}).error.code, ErrorCode::ok);
    uint64_t most = 0;
    EXPECT_TRUE(site.until([&] {
        OpenWork work;
        site.cluster.host_on(site.machine(1))->list_work(work);
        if (const auto sent = work.amounts().find("snapshots being sent"); sent != work.amounts().end()) {
            most = std::max(most, sent->second);
        }
        return std::ranges::all_of(site.catalogue().groups(),
                                   [](const auto& group) { return group.replicas.size() > 1; });
    }));
    EXPECT_EQ(most, 2u);
}

}  // namespace
}  // namespace quern::sim::site
