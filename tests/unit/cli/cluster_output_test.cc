// `quern cluster status` says why a cluster is not healthy where its tables look well.
#include "system/cli/cluster_output.h"

#include <gtest/gtest.h>

namespace quern::cli {
namespace {

// Returns what is printed for a cluster that is not healthy, and whose only group has one replica.
std::string printed_with_replication(uint32_t replication) {
    wire::ClusterStatusResponse status;
    status.settings.emplace().replication = replication;
    wire::ClusterStatusResponse::Group& group = status.groups.emplace_back();
    group.id = GroupId(1);
    group.leader = NodeId(1);
    group.replicas.push_back({NodeId(1), true, true, LogIndex(0)});
    testing::internal::CaptureStdout();
    print_cluster_status(status, false);
    return testing::internal::GetCapturedStdout();
}

TEST(ClusterOutput, missing_replicas_are_not_blamed_on_the_links) {
    EXPECT_NE(printed_with_replication(2).find("fewer than 2 replicas"), std::string::npos);
    EXPECT_EQ(printed_with_replication(2).find("check the links"), std::string::npos);
    EXPECT_NE(printed_with_replication(1).find("check the links"), std::string::npos);
}

}  // namespace
}  // namespace quern::cli
