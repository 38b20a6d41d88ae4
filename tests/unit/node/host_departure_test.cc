#include "system/node/host_departure.h"

#include <gtest/gtest.h>

namespace quern::node {
namespace {

metadata::Nodes ids(std::initializer_list<uint32_t> numbers) {
    metadata::Nodes nodes;
    for (const uint32_t number : numbers) nodes.emplace_back(number);
    return nodes;
}

// Nodes 1 and 2 are on host a, and the others each on their own.
class HostDeparture : public testing::Test {
protected:
    HostDeparture() {
        for (const char* host : {"a", "a", "b", "c", "d"}) {
            metadata::NodeRecord& node = records.nodes.emplace_back();
            node.id = NodeId(static_cast<uint32_t>(records.nodes.size()));
            node.host = host;
        }
    }
    metadata::GroupRecord& add_group(std::initializer_list<uint32_t> voters) {
        metadata::GroupRecord& group = records.groups.emplace_back();
        group.id = GroupId(static_cast<uint32_t>(records.groups.size()));
        group.replicas = ids(voters);
        group.found();
        return group;
    }
    replica::ClusterView view() const {
        replica::ClusterView made;
        made.take(wire::QueryReply{}, records);
        return made;
    }
    std::string needed(std::initializer_list<uint32_t> ready) const {
        metadata::Survey survey;
        for (const NodeId node : ids(ready)) survey.evidence[node] = {};
        for (const metadata::GroupRecord& group : records.groups)
            survey.groups.push_back(
                metadata::assess_group(group.id, group.replicas, group.target, NodeId(3), survey.evidence));
        return reason_host_is_needed(view(), NodeId(1), survey);
    }
    std::string not_drained() const { return reason_host_not_drained(view(), NodeId(1)); }

    wire::WatchAnswer records;
};

TEST_F(HostDeparture, nothing_is_promised_without_the_catalogue) {
    EXPECT_NE(needed({2, 3, 4, 5}), "");
    EXPECT_NE(not_drained(), "");
}

TEST_F(HostDeparture, voters_of_the_same_host_do_not_count) {
    add_group({1, 2, 3, 4, 5});
    EXPECT_EQ(needed({2, 3, 4, 5}), "");
    EXPECT_EQ(needed({2, 3, 4}), "group 1 would have only 2 of its 5 voters: node 5 is down or behind");
}

TEST_F(HostDeparture, groups_of_the_other_nodes_count_and_those_of_other_hosts_do_not) {
    add_group({3, 4, 5});
    EXPECT_EQ(needed({2, 3}), "");
    add_group({2, 3});
    EXPECT_EQ(needed({2, 3}), "group 2 would have only 1 of its 2 voters");
}

TEST_F(HostDeparture, a_group_that_moves_to_the_host_needs_it) {
    metadata::GroupRecord& group = add_group({3, 4, 5});
    group.target = ids({2, 3, 4});
    group.held = ids({2, 3, 4, 5});
    EXPECT_TRUE(needed({2, 3, 4, 5}).starts_with("group 1 is moving"));
}

TEST_F(HostDeparture, a_host_is_drained_when_all_its_nodes_are) {
    add_group({3, 4, 5}).held = ids({2, 3, 4, 5});
    records.nodes[0].state = metadata::NodeStateKind::draining;
    EXPECT_EQ(not_drained(), "node 2 is active; `quern cluster drain a` empties the host");
    records.nodes[1].state = metadata::NodeStateKind::draining;
    EXPECT_EQ(not_drained(), "node 2 still holds 1 of the cluster's groups");
    records.groups[0].found();
    EXPECT_EQ(not_drained(), "");
}

}  // namespace
}  // namespace quern::node
