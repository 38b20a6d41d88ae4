#include "system/metadata/health.h"

#include <gtest/gtest.h>

namespace quern::metadata {
namespace {

// Nodes 1 to 3 have the catalogue, and nodes 4 to 6 group 1.
struct HealthModel : testing::Test {
    static Nodes nodes(std::initializer_list<uint32_t> numbers) {
        Nodes ids;
        for (const uint32_t number : numbers) ids.emplace_back(number);
        return ids;
    }
    HealthModel() {
        const Nodes all = nodes({1, 2, 3, 4, 5, 6});
        for (const NodeId id : all) {
            evidence[id].reaches = all;
            replicas[id.value] = {NodeId(id.value < 4 ? 1 : 4), LogIndex(10), LogIndex(10)};
        }
    }
    Survey survey() {
        for (auto& [id, shown] : evidence) shown.replicas.emplace()[GroupId(id.value / 4)] = replicas[id.value];
        return {.groups = {assess_group(GroupId(0), nodes({1, 2, 3}), {}, NodeId(1), evidence),
                           assess_group(GroupId(1), nodes({4, 5, 6}), target, NodeId(4), evidence)},
                .evidence = evidence};
    }
    Nodes needed() { return needed_nodes(survey()); }
    void cut(uint32_t from, uint32_t to) { std::erase(evidence[NodeId(from)].reaches, NodeId(to)); }

    NodeEvidence evidence;
    std::map<uint32_t, ReplicaEvidence> replicas;
    Nodes target;
};

TEST_F(HealthModel, a_replica_counts_only_with_evidence_and_without_any_impairment) {
    EXPECT_EQ(needed(), Nodes());
    for (unsigned bit = 0; bit < 32; ++bit) {
        evidence[NodeId(6)].impairments = 1U << bit;
        EXPECT_EQ(needed(), nodes({4, 5})) << bit;
    }
    evidence.erase(NodeId(6));
    EXPECT_EQ(needed(), nodes({4, 5}));
}

TEST_F(HealthModel, one_entry_that_was_committed_a_while_ago_puts_a_replica_behind) {
    replicas[4].stored = LogIndex(100'000);
    EXPECT_TRUE(survey().groups[1].is_replicating());
    replicas[6].stored = LogIndex(9);
    EXPECT_FALSE(survey().groups[1].is_replicating());
    EXPECT_EQ(groups_stopped_by(survey(), nodes({4})).at(0).cause, "node 6 is behind");
}

TEST_F(HealthModel, a_node_is_needed_while_the_others_do_not_reach_each_other_both_ways) {
    cut(5, 6);
    EXPECT_EQ(needed(), nodes({4}));
}

TEST_F(HealthModel, a_group_needs_the_clocks_of_the_catalogue_that_it_reaches) {
    for (const uint32_t node : {4, 5, 6}) cut(node, 3);
    EXPECT_EQ(needed(), nodes({1, 2}));
}

TEST_F(HealthModel, a_group_that_moves_needs_a_majority_of_each_configuration) {
    target = nodes({1, 4, 5});
    EXPECT_EQ(needed(), nodes({4, 5}));
    replicas[4].old_voters = nodes({2, 5, 6});
    EXPECT_EQ(needed(), nodes({4, 5, 6}));
}

TEST_F(HealthModel, a_node_of_an_earlier_release_does_not_count_while_its_disk_may_hang) {
    HealthReport report;
    for (const int64_t sync_us : {200'000, 3'000'000}) {
        report.sync_p99_us = sync_us;
        evidence[NodeId(6)].impairments = reported_impairments(report, {});
        EXPECT_EQ(needed(), sync_us < 3'000'000 ? Nodes() : nodes({4, 5}));
    }
}

}  // namespace
}  // namespace quern::metadata
