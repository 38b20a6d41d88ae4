#include "system/replica/host/registry/cluster_view.h"

#include <gtest/gtest.h>

#include "tests/unit/metadata/catalogue_fixture.h"

namespace quern::replica {
namespace {

std::vector<metadata::NodeRecord> node_at(uint32_t id, uint64_t version) {
    metadata::NodeRecord record = metadata::make_node(id);
    record.version = CatalogueVersion(version);
    return {record};
}

TEST(ClusterView, keeps_the_newer_record_of_a_node) {
    ClusterView view;
    EXPECT_TRUE(view.take(node_at(2, 5)));
    EXPECT_FALSE(view.take(node_at(2, 5)));
    EXPECT_FALSE(view.take(node_at(2, 4)));
    EXPECT_FALSE(view.take(node_at(0, 9)));
    EXPECT_EQ(view.node_list(), node_at(2, 5));
    EXPECT_TRUE(view.take(node_at(2, 6)));
    EXPECT_FALSE(view.version()) << "what a peer knows of nodes says nothing of groups";
}

TEST(ClusterView, takes_no_more_nodes_than_a_cluster_can_have) {
    ClusterView view;
    for (uint32_t id = 1; id <= limits::node_records_max + 1; ++id) view.take(node_at(id, 1));
    EXPECT_EQ(view.nodes().size(), limits::node_records_max);
    EXPECT_TRUE(view.take(node_at(1, 2)));
}

// A node that starts applies old entries again, while the leader has told it of later ones.
TEST(ClusterView, does_not_go_back_to_a_catalogue_that_lags) {
    metadata::Catalogue catalogue;
    catalogue.begin_entry(LogIndex(1), ClusterTime{1});
    catalogue.apply(metadata::Command{{}, UserId(1), metadata::make_bootstrap(3)});
    ClusterView view;
    EXPECT_TRUE(view.take(catalogue));
    EXPECT_EQ(view.node_list(), catalogue.nodes());
    EXPECT_EQ(view.level(), newest_level);
    metadata::GroupRecord moved = catalogue.groups().at(1);
    moved.target = {NodeId(1)};
    moved.version = CatalogueVersion(9);
    wire::QueryReply reply;
    reply.version = moved.version;
    wire::WatchAnswer answer;
    answer.changes.emplace_back().record = moved;
    EXPECT_TRUE(view.take(reply, answer));
    EXPECT_FALSE(view.take(catalogue));
    answer.changes.clear();
    answer.groups = catalogue.groups();
    EXPECT_FALSE(view.take(wire::QueryReply{}, answer));
    EXPECT_EQ(*view.group(moved.id), moved);
    EXPECT_EQ(view.version(), moved.version);
    EXPECT_EQ(view.level(), newest_level);
}

TEST(ClusterView, a_level_beyond_this_version_is_an_error) {
    EXPECT_TRUE(check_level(3, 3).has_value());
    EXPECT_FALSE(check_level(4, 3).has_value());
}

}  // namespace
}  // namespace quern::replica
