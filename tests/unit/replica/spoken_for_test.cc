// How long the answer to a question keeps messages from other polls.
#include "system/replica/service/spoken_for.h"

#include <gtest/gtest.h>

namespace quern::replica {
namespace {

TEST(SpokenFor, abandoned_questions_hold_messages_up_only_once) {
    const QueueId queue(7);
    const auto at = [](int64_t ms) { return Instant{} + Duration::milliseconds(ms); };
    const Duration distrust = Duration::seconds(2);
    SpokenFor spoken;
    spoken.expect(queue, 10, at(20));
    EXPECT_EQ(spoken.take_overdue(at(19), distrust), QueueId{});
    EXPECT_EQ(spoken.of(queue), 10u);
    EXPECT_EQ(spoken.take_overdue(at(20), distrust), queue);
    spoken.expect(queue, 10, at(40));
    EXPECT_EQ(spoken.of(queue), 0u);

    EXPECT_FALSE(spoken.followed_up(queue, 1));
    spoken.expect(queue, 10, at(60));
    EXPECT_EQ(spoken.of(queue), 10u);
    spoken.take_overdue(at(60), distrust);
    spoken.take_overdue(at(2060), distrust);
    EXPECT_EQ(spoken.size(), 0u);
}

}  // namespace
}  // namespace quern::replica
