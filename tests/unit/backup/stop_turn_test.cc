#include "system/cli/job/stop_turn.h"

#include <gtest/gtest.h>

namespace quern::cli {
namespace {

struct StopTurns : testing::Test {
    static constexpr ClusterTime reserved{1'000'000};
    wire::ClusterStatusResponse status;
    std::shared_ptr<metadata::Observation> seen = std::make_shared<metadata::Observation>();

    void with_nodes(uint32_t count) {
        status.groups = {{GroupId(1), Term(1), NodeId(1), LogIndex(10'000), {}}};
        for (uint32_t id = 1; id <= count; ++id) {
            status.nodes.emplace_back().record.id = NodeId(id);
            status.nodes.back().reachable = true;
            status.groups[0].replicas.push_back({NodeId(id), id == 1, true, LogIndex(10'000)});
            seen->nodes.push_back({NodeId(id), "1", 5'000'000});
        }
        status.settings.emplace();
        status.observation = seen;
    }
    metadata::Upkeep& upkeep() { return status.settings->upkeep; }
    StopTurn turn(uint32_t node, int64_t after_ms = 0) {
        return judge_stop(status, reserved.plus_ms(after_ms), {NodeId(node)});
    }
    bool may(uint32_t node, int64_t after_ms = 0) { return turn(node, after_ms).wait_for.empty(); }
};

TEST_F(StopTurns, a_replica_that_is_behind_or_not_ready_holds_the_others_but_not_itself) {
    with_nodes(3);
    status.groups[0].replicas[2].applied = LogIndex(10'000 - 4096);
    EXPECT_TRUE(may(1));
    seen->needed = {NodeId(1)};
    EXPECT_FALSE(may(1));
    seen->needed.clear();
    status.groups[0].replicas[2].applied = LogIndex(10'000 - 4097);
    EXPECT_FALSE(may(1));
    EXPECT_TRUE(may(3));
}

TEST_F(StopTurns, five_can_spare_a_second_one_and_two_wait_only_for_each_other) {
    with_nodes(5);
    status.groups[0].replicas[4].reachable = false;
    EXPECT_TRUE(may(1) && !turn(1).stops_queues);
    status.groups[0].replicas.resize(2);
    EXPECT_TRUE(may(1) && turn(1).stops_queues);
    status.groups[0].replicas[1].reachable = false;
    EXPECT_FALSE(may(1));
}

TEST_F(StopTurns, a_node_with_an_expired_certificate_does_not_count_towards_a_majority) {
    with_nodes(5);
    seen->nodes[0].certificate_ends_ms = reserved.ms + 1;
    EXPECT_EQ(turn(2).warning, "");
    EXPECT_TRUE(may(2, 1));
    EXPECT_TRUE(turn(2, 1).warning.starts_with("the certificate of node 1 has expired"));
    status.groups[0].replicas.resize(3);
    EXPECT_TRUE(may(2));
    EXPECT_TRUE(turn(2, 1).wait_for.starts_with("the certificate of node 1 has expired"));
    EXPECT_TRUE(may(1, 1));
}

TEST_F(StopTurns, a_reservation_holds_until_its_node_has_started_again_or_for_ten_minutes) {
    with_nodes(3);
    upkeep().stopping = {NodeId(1)};
    upkeep().stop_reserved = reserved;
    EXPECT_TRUE(may(1));
    EXPECT_FALSE(may(2, metadata::stop_reserved_ms - 1));
    EXPECT_TRUE(may(2, metadata::stop_reserved_ms));
    seen->nodes[0].up_ms = 3000;
    EXPECT_FALSE(may(2, 3000));
    EXPECT_TRUE(may(2, 3001));
}

TEST_F(StopTurns, all_may_follow_after_a_minute_only_while_all_say_that_they_wait) {
    with_nodes(3);
    upkeep().stopping = {NodeId(1)};
    upkeep().stop_reserved = reserved;
    EXPECT_FALSE(turn(2).all_stop_at);
    upkeep().stop_wishes[NodeId(3)] = reserved;
    EXPECT_EQ(turn(2, metadata::stop_wish_ms - 1).all_stop_at, reserved.plus_ms(60'000));
    EXPECT_FALSE(turn(2, metadata::stop_wish_ms).all_stop_at);
}

TEST_F(StopTurns, a_catalogue_leader_of_the_first_release_is_judged_without_settings) {
    with_nodes(3);
    status.groups[0].id = metadata_group;
    status.settings.reset();
    EXPECT_EQ(turn(2).wait_for, "the catalogue has no leader");  // a later release, just elected
    seen->nodes[0].version.clear();
    EXPECT_TRUE(may(2));
    status.observation = nullptr;  // the balancer is of the first release, too
    EXPECT_TRUE(may(2));
    status.nodes[2].reachable = status.groups[0].replicas[2].reachable = false;
    EXPECT_EQ(turn(2).wait_for, "node 3 is down or behind, so group 0 would stop");
    status.groups[0].leader = {};
    EXPECT_EQ(turn(3).wait_for, "the catalogue has no leader");
}

}  // namespace
}  // namespace quern::cli
