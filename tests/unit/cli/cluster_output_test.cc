// `quern cluster status` says why a cluster is not healthy where its tables look well.
#include "system/cli/cluster/cluster_output.h"

#include <gtest/gtest.h>

namespace quern::cli {
namespace {

// Returns what is printed for a cluster that is not healthy, and whose only group has one replica.
std::string printed(GroupId id, uint32_t replication, metadata::Nodes target = {}) {
    wire::ClusterStatusResponse status;
    status.settings.emplace().replication = replication;
    status.settings->metadata_replicas = 5;
    status.moves.waits = {"a queue waits for something else"};
    wire::ClusterStatusResponse::Group& group = status.groups.emplace_back();
    group.id = id;
    group.leader = NodeId(1);
    group.replicas.push_back({NodeId(1), true, true, LogIndex(0)});
    group.target = std::move(target);
    testing::internal::CaptureStdout();
    print_cluster_status(status, false);
    return testing::internal::GetCapturedStdout();
}

TEST(ClusterOutput, missing_replicas_are_not_blamed_on_the_links) {
    for (const GroupId group : {metadata_group, GroupId(1)}) {
        EXPECT_NE(printed(group, 2).find("Some groups are still missing replicas"), std::string::npos);
        EXPECT_EQ(printed(group, 2).find("check the network"), std::string::npos);
    }
}

TEST(ClusterOutput, the_links_are_named_beside_moves_and_waits) {
    EXPECT_NE(printed(GroupId(1), 1).find("\nA replica has no contact"), std::string::npos);
    EXPECT_NE(printed(GroupId(1), 1, {NodeId(2)}).find("missing replicas, or a replica has no contact"),
              std::string::npos);
}

TEST(ClusterOutput, a_zone_that_a_majority_needs_is_named) {
    const auto warns = [](const std::string& zones) {
        wire::ClusterStatusResponse status;
        status.healthy = true;
        wire::ClusterStatusResponse::Group& group = status.groups.emplace_back();
        for (uint32_t id = 1; id <= zones.size(); ++id) {
            metadata::NodeRecord& node = status.nodes.emplace_back().record;
            node.id = NodeId(id);
            node.zone = zones.substr(id - 1, 1);
            group.replicas.push_back({node.id, true, true, LogIndex(0)});
        }
        testing::internal::CaptureStdout();
        print_cluster_status(status, false);
        return testing::internal::GetCapturedStdout().find("Without zone b, 1 of 1 groups") != std::string::npos;
    };
    EXPECT_TRUE(warns("abb"));
    EXPECT_TRUE(warns("abbc"));
    EXPECT_FALSE(warns("abc"));
    EXPECT_FALSE(warns("bbb"));  // nobody expects that to be spared
}

}  // namespace
}  // namespace quern::cli
