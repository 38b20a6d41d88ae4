#include <gtest/gtest.h>

#include "system/base/tuning.h"
#include "system/replica/service/pending_commands.h"

namespace quern::replica {
namespace {

constexpr UserId alice{1};
constexpr UserId bob{2};

PendingCommand of(UserId user, uint64_t number = 0, size_t bytes = 100) {
    PendingCommand command;
    command.command.principal = user;
    command.command.queue = QueueId(number);
    command.bytes = bytes;
    return command;
}

TEST(PendingCommands, leave_in_their_order_while_they_fit_into_one_entry) {
    PendingCommands pending;
    for (uint64_t i = 0; i < usual_tuning.entry_commands_target; ++i) {
        EXPECT_TRUE(pending.add(of(UserId(i % 3), i)).empty());
    }
    for (uint64_t i = 0; i < usual_tuning.entry_commands_target; ++i) {
        EXPECT_EQ(pending.take().command.queue, QueueId(i));
    }
    EXPECT_TRUE(pending.empty());
}

TEST(PendingCommands, of_little_pass_those_of_others_and_never_their_own_users) {
    PendingCommands pending;
    pending.add(of(alice, 1));
    pending.add(of(alice, 2, 50'000));
    pending.add(of(bob, 3));
    pending.add(of(alice, 4));
    pending.add(of(bob, 5));
    std::vector<QueueId> taken;
    for (const PendingCommand& next : pending.take_if([](const PendingCommand& one) { return one.bytes <= 100; })) {
        taken.push_back(next.command.queue);
    }
    EXPECT_EQ(taken, (std::vector{QueueId(1), QueueId(3), QueueId(5)}));
    EXPECT_EQ(pending.size(), 2u);
    EXPECT_EQ(pending.take().command.queue, QueueId(2));
    EXPECT_EQ(pending.take().command.queue, QueueId(4));
    EXPECT_TRUE(pending.empty());
}

TEST(PendingCommands, of_a_flood_delay_the_others_by_one_each) {
    PendingCommands pending;
    for (uint64_t i = 0; i < 10'000; ++i) EXPECT_TRUE(pending.add(of(alice, i)).empty());
    for (uint64_t i = 0; i < 100; ++i) EXPECT_TRUE(pending.add(of(bob, i)).empty());
    for (uint64_t i = 0; i < usual_tuning.entry_commands_target; ++i) pending.take();  // these were there before
    for (uint64_t i = 0; i < 100; ++i) {
        const PendingCommand first = pending.take();
        const PendingCommand second = pending.take();
        EXPECT_NE(first.command.principal, second.command.principal);
        const PendingCommand& bobs = first.command.principal == bob ? first : second;
        EXPECT_EQ(bobs.command.queue, QueueId(i));
    }
}

// Each large command has four megabytes of messages. Once the other user had to wait for one of them with each
// command.
TEST(PendingCommands, of_little_go_before_large_ones) {
    PendingCommands pending;
    for (uint64_t i = 0; i < 10; ++i) EXPECT_TRUE(pending.add(of(alice, i, 4'000'000)).empty());
    for (uint64_t i = 0; i < 100; ++i) EXPECT_TRUE(pending.add(of(bob, i)).empty());
    size_t large = 0;
    for (size_t small = 0; small < 100;) ++(pending.take().command.principal == bob ? small : large);
    EXPECT_LE(large, 2u);
}

TEST(PendingCommands, that_are_too_many_are_refused_to_whoever_sent_most) {
    PendingCommands pending;
    size_t refused = 0;
    const size_t room = usual_tuning.entry_commands_target + limits::proposals_pending_max;
    for (uint64_t i = 0; i < room + 50; ++i) refused += pending.add(of(alice, i)).size();
    EXPECT_EQ(refused, 50u);
    EXPECT_EQ(pending.size(), room);
    // Other users still find room, in place of the flood's newest commands.
    for (uint64_t i = 0; i < 1000; ++i) {
        const std::vector<PendingCommand> displaced = pending.add(of(bob, i));
        ASSERT_EQ(displaced.size(), 1u);
        EXPECT_EQ(displaced[0].command.principal, alice);
        EXPECT_EQ(displaced[0].command.queue, QueueId(room - 1 - i));
    }
    EXPECT_EQ(pending.size(), room);
}

TEST(PendingCommands, are_bounded_in_bytes) {
    PendingCommands pending;
    constexpr size_t large = 4u << 20;
    for (int i = 0; i < 100; ++i) pending.add(of(alice, 0, large));
    EXPECT_EQ(pending.size(), 1 + usual_tuning.pending_command_bytes_max / large);
    EXPECT_TRUE(pending.add(of(bob, 0, large)).at(0).command.principal == alice);
}

// Deletions once waited for seconds behind sends of the same user.
TEST(PendingCommands, with_a_place_reserved_do_not_wait_behind_large_ones_of_their_user) {
    PendingCommands pending;
    for (uint64_t i = 0; i < 30; ++i) EXPECT_TRUE(pending.add(of(alice, 0, 1'000'000)).empty());
    for (uint64_t i = 0; i < usual_tuning.entry_commands_target + 100; ++i) pending.add_reserved(of(alice, 1));
    size_t large = 0;
    for (size_t small = 0; small < 100;) ++(pending.take().command.queue == QueueId(1) ? small : large);
    EXPECT_LE(large, 10u);
    EXPECT_FALSE(pending.users_wait());  // a user with both kinds counts once
    pending.add(of(bob));
    EXPECT_TRUE(pending.users_wait());
}

TEST(PendingCommands, with_a_place_reserved_are_never_refused) {
    PendingCommands pending;
    for (uint64_t i = 0; i < 20'000; ++i) pending.add(of(alice, i));
    const size_t before = pending.size();
    for (uint64_t i = 0; i < 10; ++i) pending.add_reserved(of(alice, 1'000'000 + i));
    EXPECT_EQ(pending.size(), before + 10);
    for (uint64_t i = 0; i < 18'000; ++i) {
        for (const PendingCommand& refused : pending.add(of(bob, i))) {
            EXPECT_LT(refused.command.queue, QueueId(1'000'000));
        }
    }
    size_t reserved = 0;
    while (!pending.empty()) reserved += pending.take().command.queue >= QueueId(1'000'000) ? 1 : 0;
    EXPECT_EQ(reserved, 10u);
}

}  // namespace
}  // namespace quern::replica
