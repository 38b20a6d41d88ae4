// What the planner of queues is shown, and which nodes need links to each other.
#include <gtest/gtest.h>

#include "system/replica/host/membership/needed_peers.h"
#include "system/replica/service/queue_meter.h"
#include "tests/unit/metadata/catalogue_fixture.h"

namespace quern::replica {
namespace {

TEST(QueueMeter, queues_that_take_turns_get_their_shares_and_old_work_fades) {
    QueueMeter meter;
    for (uint64_t i = 0; i < 300'000; ++i) meter.add(QueueId(1 + i % 3), i % 3 == 2 ? 2 : 1);
    const std::vector<QueueMeter::Share> shares = meter.busiest(2);
    ASSERT_EQ(shares.size(), 2u);
    EXPECT_EQ(shares[0].queue, QueueId(3));
    EXPECT_NEAR(static_cast<double>(shares[0].per_mille), 500, 30);
    EXPECT_NEAR(static_cast<double>(shares[1].per_mille), 250, 30);
    for (int i = 0; i < 20; ++i) meter.age();
    EXPECT_TRUE(meter.busiest(2).empty());
}

TEST(QueueMeter, a_busy_queue_shows_beside_very_many_others_and_the_memory_is_bounded) {
    QueueMeter meter;
    for (uint64_t i = 0; i < 1'000'000; ++i) meter.add(QueueId(100 + i), 1);
    EXPECT_LE(meter.busiest(SIZE_MAX).size(), 256u);
    meter.age();
    meter.add(QueueId(7), 1'000'000);
    EXPECT_EQ(meter.busiest(1).at(0).queue, QueueId(7));
}

TEST(QueueMeter, a_queue_that_becomes_busy_gets_a_place_among_steady_ones) {
    QueueMeter meter;
    for (uint64_t i = 0; i < 1'000'000; ++i) meter.add(QueueId(100 + i % 256), 1);
    for (uint64_t i = 0; i < 100'000; ++i) meter.add(i % 10 == 0 ? QueueId(100 + i % 256) : QueueId(7), 1);
    EXPECT_EQ(meter.busiest(1).at(0).queue, QueueId(7));
}

TEST(NeededPeers, are_those_of_shared_groups_and_of_the_catalogue_once_the_cluster_is_large) {
    const auto group = [](uint32_t id, std::initializer_list<uint32_t> nodes) {
        metadata::GroupRecord record;
        record.id = GroupId(id);
        for (const uint32_t node : nodes) record.held.emplace_back(node);
        return record;
    };
    wire::WatchAnswer answer;
    for (uint32_t id = 1; id <= 8; ++id) answer.nodes.push_back(metadata::make_node(id));
    ClusterView view;
    view.take({}, answer);
    EXPECT_FALSE(needed_peers(view, NodeId(4), 7));
    answer.groups = {group(0, {1, 2}), group(1, {4, 5}), group(2, {5, 6, 7})};
    view.take({}, answer);
    EXPECT_EQ(needed_peers(view, NodeId(4), 7), (std::set{NodeId(1), NodeId(2), NodeId(4), NodeId(5)}));
    EXPECT_FALSE(needed_peers(view, NodeId(4), 8));
    EXPECT_FALSE(needed_peers(view, NodeId(2), 7));
}

}  // namespace
}  // namespace quern::replica
