// When the reports of the nodes add up to a healthy cluster.
#include <gtest/gtest.h>

#include "system/balancer/requests/cluster_requests.h"

namespace quern::balancer {
namespace {

TEST(MergedStatus, a_group_is_not_healthy_until_each_replica_knows_its_leader) {
    metadata::GroupRecord group;
    group.id = GroupId(1);
    group.replicas = {NodeId(1), NodeId(2)};
    for (const NodeId known : {NodeId{}, NodeId(1)}) {
        NodeReports reports;
        reports[NodeId(1)].emplace().groups.push_back({group.id, Term(2), NodeId(1), true, LogIndex(9), LogIndex(9)});
        reports[NodeId(2)].emplace().groups.push_back({group.id, Term(2), known, false, LogIndex(9), LogIndex(9)});
        EXPECT_EQ(merge_status({}, {{group.id, group}}, reports).healthy, known == NodeId(1));
    }
}

TEST(MergedStatus, a_group_is_not_healthy_until_it_has_as_many_replicas_as_were_asked_for) {
    const auto is_healthy = [](GroupId id, uint32_t replication, uint32_t metadata_replicas) {
        metadata::GroupRecord group;
        group.id = id;
        group.replicas = {NodeId(1)};
        group.target = {NodeId(1), NodeId(2)};  // a replica on its way does not count
        NodeReports reports;
        auto& report = reports[NodeId(1)].emplace();
        report.groups.push_back({id, Term(2), NodeId(1), true, LogIndex(9), LogIndex(9)});
        report.settings.emplace().replication = replication;
        report.settings->metadata_replicas = metadata_replicas;
        return merge_status({{NodeId(1), {}}}, {{id, group}}, reports).healthy;
    };
    EXPECT_TRUE(is_healthy(GroupId(1), 1, 5));
    EXPECT_FALSE(is_healthy(GroupId(1), 2, 1));
    EXPECT_TRUE(is_healthy(metadata_group, 1, 5));
    EXPECT_TRUE(is_healthy(metadata_group, 2, 1));
    EXPECT_FALSE(is_healthy(metadata_group, 2, 5));
}

}  // namespace
}  // namespace quern::balancer
