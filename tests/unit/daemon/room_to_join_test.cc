#include "system/daemon/room_to_join.h"

#include <gtest/gtest.h>

namespace quern::daemon {
namespace {

TEST(RoomToJoin, is_asked_only_of_a_storage_node_that_joins) {
    DaemonConfig config;
    config.data_directory = std::filesystem::temp_directory_path();
    config.node.storage.hard_free_bytes = config.node.storage.segment_bytes = 1;
    EXPECT_TRUE(check_room_to_join(config).has_value());
    config.node.storage.hard_free_bytes = uint64_t{1} << 60;
    const Result<void> refused = check_room_to_join(config);
    ASSERT_FALSE(refused.has_value());
    EXPECT_TRUE(refused.error().detail.starts_with("this node cannot join: it needs 1.0 EiB in "));
    config.node.role = node::Role::balancer;
    EXPECT_TRUE(check_room_to_join(config).has_value());
}

}  // namespace
}  // namespace quern::daemon
