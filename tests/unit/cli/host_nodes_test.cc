#include "system/cli/cluster/host_nodes.h"

#include <gtest/gtest.h>

namespace quern::cli {
namespace {

using State = metadata::NodeStateKind;

// Nodes 1 and 2 are on host a, 3 and 4 on host b.
class HostNodes : public testing::Test {
protected:
    HostNodes() {
        status.settings.emplace().replication = 2;
        for (const char* host : {"a", "a", "b", "b"}) {
            metadata::NodeRecord& record = status.nodes.emplace_back().record;
            record.id = NodeId(static_cast<uint32_t>(status.nodes.size()));
            record.host = host;
            record.peer_port = static_cast<uint16_t>(7500 + record.id.value);
        }
    }
    metadata::NodeRecord& node(size_t id) { return status.nodes[id - 1].record; }
    // Returns the digits of the nodes, or the words of the refusal.
    std::string verdict(HostChange change, const std::string& host = "a") const {
        const Result<metadata::Nodes> nodes = nodes_to_change(status, host, change);
        if (!nodes) return nodes.error().detail;
        std::string digits;
        for (const NodeId id : *nodes) digits += std::to_string(id.value);
        return digits;
    }

    wire::ClusterStatusResponse status;
};

TEST_F(HostNodes, a_drain_must_leave_enough_nodes_on_other_hosts) {
    EXPECT_TRUE(verdict(HostChange::drain).starts_with("replication is 2, and without host a only 1 would be left"));
    node(4).host = "c";
    EXPECT_EQ(verdict(HostChange::drain), "12");
    node(4).state = State::draining;
    EXPECT_TRUE(verdict(HostChange::drain).starts_with("replication is 2, and without host a only 1 of"));
    node(1).state = node(2).state = State::draining;
    EXPECT_EQ(verdict(HostChange::drain), "12");
}

TEST_F(HostNodes, a_drain_is_refused_while_the_settings_are_not_known) {
    status.settings.reset();
    EXPECT_EQ(nodes_to_change(status, "a", HostChange::drain).error().code, ErrorCode::unavailable);
}

TEST_F(HostNodes, no_node_is_removed_until_all_are_empty) {
    node(1).state = State::draining;
    EXPECT_TRUE(verdict(HostChange::remove).starts_with("node 2 of host a is not drained"));
    node(2).state = State::draining;
    status.groups.emplace_back().leaving = {NodeId(2)};
    EXPECT_TRUE(verdict(HostChange::remove).starts_with("node 2 of host a is not drained"));
    status.groups.clear();
    EXPECT_EQ(verdict(HostChange::remove), "12");
}

TEST_F(HostNodes, a_host_is_not_lost_while_one_node_answers) {
    EXPECT_EQ(verdict(HostChange::remove_lost), "12");
    status.nodes[1].reachable = true;
    EXPECT_TRUE(verdict(HostChange::remove_lost).starts_with("node 2 of host a answers"));
}

TEST_F(HostNodes, lost_nodes_are_not_made_active_and_replaced_ones_are_left_alone) {
    node(1).state = State::lost;
    EXPECT_EQ(verdict(HostChange::undrain), "2");
    node(4).host = "c";
    EXPECT_EQ(verdict(HostChange::drain), "2");
    EXPECT_EQ(verdict(HostChange::remove_lost), "12");
    node(2).peer_port = node(1).peer_port;
    EXPECT_EQ(verdict(HostChange::remove_lost), "2");
}

TEST_F(HostNodes, a_removal_may_be_repeated_but_the_host_must_be_known) {
    node(1).state = node(2).state = State::removed;
    EXPECT_EQ(verdict(HostChange::remove), "");
    EXPECT_TRUE(verdict(HostChange::undrain).starts_with("no node is on host a"));
    EXPECT_TRUE(verdict(HostChange::remove, "c").starts_with("no node is on host c"));
}

}  // namespace
}  // namespace quern::cli
