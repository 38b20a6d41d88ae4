#include "system/replica/service/large_commands.h"

#include <gtest/gtest.h>

#include "system/base/tuning.h"

namespace quern::replica {
namespace {

constexpr size_t mib = 1u << 20;
constexpr UserId sender(1);
constexpr UserId neighbour(2);
constexpr Instant start{1'000'000'000};

TEST(LargeCommands, wait_behind_six_megabytes) {
    LargeCommands large;
    EXPECT_FALSE(large.must_wait(4 * mib, 6 * mib - 1, start));
    EXPECT_TRUE(large.must_wait(4 * mib, 6 * mib, start));
    EXPECT_TRUE(large.must_wait(usual_tuning.large_command_bytes, 6 * mib, start));
    EXPECT_FALSE(large.must_wait(usual_tuning.large_command_bytes - 1, 6 * mib, start));
}

TEST(LargeCommands, leave_one_by_one_while_another_user_sends_small_ones) {
    LargeCommands large;
    large.came(sender, 4 * mib, start);
    large.came(neighbour, 100, start);
    EXPECT_FALSE(large.must_wait(4 * mib, 2 * mib - 1, start));
    EXPECT_TRUE(large.must_wait(4 * mib, 2 * mib, start));
    EXPECT_FALSE(large.must_wait(8 * mib, 0, start)) << "one must be able to leave, however large";
    EXPECT_FALSE(large.must_wait(4 * mib, 4 * mib, start + usual_tuning.shared_group_time)) << "the neighbour has left";
}

TEST(LargeCommands, do_not_wait_for_small_ones_of_the_same_user) {
    LargeCommands large;
    large.came(sender, 4 * mib, start);
    large.came(sender, 100, start);
    EXPECT_FALSE(large.must_wait(4 * mib, 4 * mib, start));
}

}  // namespace
}  // namespace quern::replica
