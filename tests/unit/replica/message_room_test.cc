#include "system/replica/service/message_room.h"

#include <gtest/gtest.h>

namespace quern::replica {
namespace {

TEST(ShareTaken, of_a_user_is_so_many_times_what_is_left) {
    EXPECT_FALSE(share_taken(100, 8, 799, 0));
    const auto taken = share_taken(100, 8, 800, 1);
    ASSERT_TRUE(taken);
    EXPECT_TRUE(taken->by_user);
    EXPECT_EQ(taken->limit, 800u);
    EXPECT_EQ(taken->held, 800u);
    EXPECT_TRUE(share_taken(0, 8, 0, 0));
    EXPECT_FALSE(share_taken(100, 64, 6399, 0));
    EXPECT_TRUE(share_taken(100, 64, 6400, 0));
}

TEST(ShareTaken, of_a_queue_is_what_its_user_may_add_and_eight_times_what_is_left) {
    EXPECT_FALSE(share_taken(100, 8, 720, 79));
    const auto by_user = share_taken(100, 8, 720, 80);
    ASSERT_TRUE(by_user);
    EXPECT_FALSE(by_user->by_user);
    EXPECT_EQ(by_user->limit, 80u);
    EXPECT_FALSE(share_taken(100, 64, 799, 799));
    EXPECT_TRUE(share_taken(100, 64, 800, 800));
}

TEST(ShareTaken, has_no_bound_where_there_is_endless_room) {
    EXPECT_FALSE(share_taken(UINT64_MAX, 8, 1u << 30, 1u << 30));
    EXPECT_FALSE(share_taken(UINT64_MAX, 64, 1u << 30, 1u << 30));
}

TEST(MessageRoom, adds_up_what_a_user_holds_in_all_groups) {
    MessageRoom room(900 * MessageRoom::message_bytes);
    EXPECT_EQ(room.left(), 900u);
    room.change(0, 799);
    EXPECT_EQ(room.left(), 101u);
    room.change(799, 1000);
    EXPECT_EQ(room.left(), 0u);
    room.change(1000, 0);

    constexpr UserId ann{7};
    const std::string bytes = "abc";
    std::vector<queue::GroupState> groups(2);
    for (queue::GroupState& group : groups) {
        room.join(group);
        group.begin_entry(LogIndex{1}, ClusterTime{1000}, newest_level);
        queue::Command command;
        command.queue = QueueId{5};
        command.record_version = CatalogueVersion{1};
        command.operation = queue::EnsureQueue{{}, {}, ann};
        group.apply(command, nullptr);
        command.operation = queue::Send{{{as_bytes(bytes), 3, -1}}};
        group.apply(command, as_bytes(bytes).data());
    }
    EXPECT_EQ(room.usage(ann), (queue::Usage{2, 6}));
    EXPECT_EQ(room.usage(UserId{8}), queue::Usage{});
    room.leave(groups[0]);
    EXPECT_EQ(room.usage(ann), (queue::Usage{1, 3}));
}

}  // namespace
}  // namespace quern::replica
