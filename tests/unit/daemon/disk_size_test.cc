#include "system/daemon/disk_size.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "system/cli/dev/dev_files.h"

namespace quern::daemon {
namespace {

TEST(DiskSize, the_documented_sizes_follow_from_the_defaults) {
    EXPECT_EQ(smallest_disk_bytes({}, 1), uint64_t{576} << 20);
    EXPECT_EQ(smallest_disk_bytes({}, 8), uint64_t{2368} << 20);
}

TEST(DiskSize, quern_dev_asks_for_what_its_nodes_need) {
    for (uint32_t nodes = 1; nodes <= cli::dev_nodes_max; ++nodes)
        EXPECT_EQ(cli::dev_disk_bytes(nodes), smallest_disk_bytes({}, nodes)) << nodes;
}

TEST(DiskSize, is_required_of_storage_nodes_before_their_directory_exists) {
    DaemonConfig config;
    config.data_directory = std::filesystem::temp_directory_path() / "quern-absent" / "data";
    config.node.storage.hard_free_bytes = config.node.storage.segment_bytes = 1;
    EXPECT_TRUE(check_disk_size(config, 1).has_value());
    EXPECT_FALSE(holds_node_data(config));
    config.node.storage.hard_free_bytes = uint64_t{1} << 60;
    const Result<void> refused = check_disk_size(config, 1);
    ASSERT_FALSE(refused.has_value());
    EXPECT_TRUE(refused.error().detail.starts_with("the disk is too small: a node needs 1.2 EiB in "));
    config.node.role = node::Role::balancer;
    EXPECT_TRUE(check_disk_size(config, 1).has_value());
}

}  // namespace
}  // namespace quern::daemon
