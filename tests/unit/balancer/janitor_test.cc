// Tests how deletions are finished that a balancer began before it died.
#include <gtest/gtest.h>

#include <set>

#include "tests/unit/balancer/fake_cluster.h"

namespace quern::balancer {
namespace {

TEST(Janitor, a_deletion_that_a_dead_balancer_left_is_finished) {
    FakeCluster cluster;
    const auto record = cluster.create("a");
    cluster.change(metadata::DeleteQueue{record.name});
    cluster.run(Duration::seconds(10));
    EXPECT_TRUE(cluster.dropped.contains(record.id));
    EXPECT_EQ(cluster.catalogue.find_queue(record.id), nullptr);
}

// Marks queues as deleted and does nothing more, like a balancer that dies then.
std::vector<QueueId> leave_deletions(FakeCluster& cluster, size_t count) {
    std::vector<QueueId> left;
    for (size_t i = 0; i < count; ++i) {
        const auto record = cluster.create("q" + std::to_string(i));
        cluster.change(metadata::DeleteQueue{record.name});
        left.push_back(record.id);
    }
    return left;
}

TEST(Janitor, deletions_that_cannot_be_finished_do_not_hold_up_others) {
    FakeCluster cluster;
    constexpr size_t stuck = 300;  // more than the janitor takes at a time
    const std::vector<QueueId> left = leave_deletions(cluster, 2 * stuck);
    for (auto& [id, node] : cluster.nodes) {
        node->on_forward = [&](const Forwarded& seen) {
            if (seen.header.queue <= left[stuck - 1]) {
                return std::optional(refusal(ErrorCode::invalid_argument));
            }
            return cluster.answer(seen);
        };
    }
    cluster.run(Duration::seconds(60));
    EXPECT_EQ(cluster.catalogue.deleting_queues().size(), stuck);
}

// It took a queue for finished once its group had dropped it, and went through a long list again and again without a rest.
TEST(Janitor, rests_while_the_catalogue_refuses_to_forget) {
    FakeCluster cluster;
    leave_deletions(cluster, 300);
    for (auto& [id, node] : cluster.nodes) {
        node->on_query = [&cluster](NodeId at, const wire::Query& query) -> std::optional<wire::QueryReply> {
            if (!std::holds_alternative<wire::Change>(query)) return cluster.answer_query(at, query);
            wire::QueryReply refused;
            refused.error = Error(ErrorCode::insufficient_storage);
            return refused;
        };
    }
    cluster.run(Duration::seconds(20));
    EXPECT_GE(cluster.count_queries<wire::ListDeleting>(), 1u);
    EXPECT_LE(cluster.count_queries<wire::ListDeleting>(), 5u);
}

TEST(Janitor, each_begins_at_another_place) {
    std::set<QueueId> first;
    for (uint64_t seed = 1; seed <= 4; ++seed) {
        FakeCluster cluster(seed);
        leave_deletions(cluster, 1000);
        cluster.world.run_until([&] { return !cluster.dropped.empty(); }, Duration::seconds(10));
        ASSERT_FALSE(cluster.dropped.empty());
        first.insert(*cluster.dropped.begin());
    }
    EXPECT_GE(first.size(), 3u);
}

}  // namespace
}  // namespace quern::balancer
