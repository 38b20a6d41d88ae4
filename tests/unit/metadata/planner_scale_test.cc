// The planner alone, on far more nodes and groups than a catalogue takes, from skewed starts until it rests.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "system/base/prng.h"
#include "system/metadata/planner/queue_planner.h"

namespace quern::metadata {
namespace {

constexpr uint32_t node_count = 1'000;
constexpr uint32_t group_count = 10'000;

struct LargeCluster {
    // The groups begin on the first `used` nodes, without regard to the five zones. One in ten is busy.
    explicit LargeCluster(uint32_t used) {
        Prng random(used);
        input.settings.level = newest_level;
        input.settings.metadata_replicas = 3;
        input.groups_received_at_once = 8;  // fewer rounds
        for (uint32_t id = 1; id <= node_count; ++id) {
            NodeRecord& node = input.nodes.emplace_back();
            node.id = NodeId(id);
            node.host = fmt::format("h{}", id);
            node.zone = fmt::format("z{}", id % 5);
            node.storage = true;
            input.reports[node.id] = {};
            input.loads.nodes[node.id] = {150, uint64_t{1} << 40, uint64_t{1} << 30};
        }
        for (uint32_t id = 0; id < group_count; ++id) {
            std::set<NodeId> replicas;
            while (replicas.size() < 3) replicas.emplace(static_cast<uint32_t>(1 + random.below(used)));
            GroupRecord& group = input.groups.emplace_back();
            group.id = GroupId(id);
            group.replicas.assign(replicas.begin(), replicas.end());
            input.loads.groups[group.id].load = {group.id, 1 << 20, 1000, id % 10 == 1 ? 50u : 0u};
        }
    }

    // Carries out each plan at once, and returns how many replicas were copied.
    size_t run_to_rest() {
        size_t copies = 0;
        for (int round = 0; round < 300; ++round) {
            const Plan plan = make_plan(input);
            if (plan.steps.empty()) return copies;
            for (const Plan::Step& step : plan.steps) {
                const SetTarget& move = std::get<SetTarget>(step.command);
                Nodes& replicas = input.groups[move.group.value].replicas;
                copies += std::ranges::count_if(move.nodes, [&](NodeId node) { return !has(replicas, node); });
                replicas = move.nodes;
            }
        }
        ADD_FAILURE() << "the planner never rests";
        return copies;
    }

    void expect_even(uint32_t active) const {
        std::map<NodeId, std::pair<int, int>> held;  // all groups, and the busy ones
        for (const GroupRecord& group : input.groups) {
            std::set<uint32_t> zones;
            for (const NodeId node : group.replicas) {
                zones.insert(node.value % 5);
                ++held[node].first;
                held[node].second += group.id.value % 10 == 1 ? 1 : 0;
            }
            ASSERT_EQ(zones.size(), 3u) << "group " << group.id.value;
        }
        ASSERT_EQ(held.size(), active);
        for (const auto& [node, counts] : held) {
            ASSERT_NEAR(counts.first, 3 * group_count / active, 1) << "node " << node.value;
            ASSERT_NEAR(counts.second, 3 * group_count / 10 / active, 1) << "node " << node.value;
        }
    }

    PlannerInput input;
};

TEST(PlannerScale, a_cluster_that_has_doubled_comes_to_rest_evenly) {
    LargeCluster cluster(node_count / 2);
    EXPECT_LT(cluster.run_to_rest(), 20'000u);  // 15,000 are needed
    cluster.expect_even(node_count);
}

// The planner sees how many queues each group has, and only the busiest ones by name.
TEST(PlannerScale, of_a_million_queues_one_leaves_each_hot_group) {
    constexpr uint32_t hot_groups = 300;
    PlannerInput input = LargeCluster(node_count).input;
    input.queues = 1'000'000;
    QueuePicture picture;
    for (GroupRecord& group : input.groups) {
        const uint32_t id = group.id.value;
        const bool hot = id >= 1 && id <= hot_groups;
        if (hot) group.replicas = {NodeId(3 * id - 2), NodeId(3 * id - 1), NodeId(3 * id)};
        Loads::Group& report = input.loads.groups[group.id];
        report.leader = group.replicas.front();
        report.load.work = hot ? 1000 : 0;
        picture.groups[group.id] = {input.queues / group_count, true, false};
        for (uint64_t queue = 2 * id; hot && queue < 2 * id + 2; ++queue) {
            report.load.busiest.push_back({QueueId(queue), 500, true});
            picture.queues[QueueId(queue)] = {"q", group.id, CatalogueVersion(1)};
        }
    }
    Plan plan;
    plan_queue_moves(input, picture, plan);
    std::set<GroupId> takers;
    for (const Plan::Step& step : plan.steps) takers.insert(std::get<MoveQueue>(step.command).to);
    ASSERT_EQ(takers.size(), hot_groups);
    EXPECT_GT(takers.begin()->value, hot_groups);
    EXPECT_EQ(groups_missing(input), 0);
}

TEST(PlannerScale, a_quarter_of_the_nodes_drains_at_once) {
    LargeCluster cluster(node_count);
    for (NodeRecord& node : cluster.input.nodes) {
        if (node.id.value > node_count / 4 * 3) node.state = NodeStateKind::draining;
    }
    EXPECT_LT(cluster.run_to_rest(), 15'000u);  // 7,500 are drained, and half of the groups begin with a shared zone
    cluster.expect_even(node_count / 4 * 3);
}

}  // namespace
}  // namespace quern::metadata
