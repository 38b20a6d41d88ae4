#include "system/cli/queue/queue_owners.h"

#include <gtest/gtest.h>

namespace quern::cli {
namespace {

using Names = std::vector<std::string>;

TEST(QueueOwners, queues_are_told_apart_by_their_owners) {
    const std::vector<ListedQueue> queues = {{"a", UserId(1)}, {"b", UserId(2)}, {"c", UserId(1)}};
    const std::set<UserId> users = {UserId(2)};
    EXPECT_EQ(*names_of_owned(queues, UserId(1), users), (Names{"a", "c"}));
    EXPECT_EQ(*names_of_owned(queues, UserId(), users), (Names{"a", "c"}));
    EXPECT_EQ(*names_of_owned(queues, UserId(), {UserId(1), UserId(2)}), Names());
}

// Otherwise somebody might delete a queue that only seems to have no owner.
TEST(QueueOwners, a_queue_whose_owner_is_not_known_is_not_called_ownerless) {
    const std::vector<ListedQueue> queues = {{"a", UserId(1)}, {"old", UserId()}};
    for (const UserId owner : {UserId(), UserId(1)}) {
        const auto names = names_of_owned(queues, owner, {});
        ASSERT_FALSE(names.has_value());
        EXPECT_EQ(names.error().code, ErrorCode::not_supported);
        EXPECT_NE(names.error().detail.find("queue old"), std::string::npos);
    }
}

}  // namespace
}  // namespace quern::cli
