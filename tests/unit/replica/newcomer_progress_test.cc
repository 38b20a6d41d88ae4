#include "system/replica/host/membership/newcomer_progress.h"

#include <gtest/gtest.h>

namespace quern::replica {
namespace {

struct Newcomer : testing::Test {
    // Looks a second later, and returns for how many the copy has stood still.
    int64_t look(const CopyState& copy, uint64_t match = 0) {
        now = now + Duration::seconds(1);
        progress.look(now, LogIndex(match), LogIndex(100), copy);
        return progress.stood_still().to_milliseconds() / 1000;
    }
    NewcomerProgress progress;
    Instant now;
};

TEST_F(Newcomer, attempts_that_fail_at_the_same_place_stand_still) {
    EXPECT_EQ(look({3, 0}), 0);
    EXPECT_EQ(look({}), 1);
    EXPECT_EQ(look({2, 0}), 1);  // this attempt may get further
    EXPECT_EQ(look({3, 0}), 1);
    EXPECT_EQ(look({}), 4);
    EXPECT_EQ(look({4, 0}), 0);
}

TEST_F(Newcomer, a_further_attempt_gets_on_by_its_bodies) {
    EXPECT_EQ(look({50, 500}), 0);
    EXPECT_EQ(look({}), 1);
    EXPECT_EQ(look({5, 10}), 0);
    look({5, 10});
    EXPECT_EQ(look({}), 2);
}

TEST_F(Newcomer, waiting_for_its_turn_counts_for_nothing) {
    look({});
    EXPECT_EQ(look({}), 1);
    EXPECT_EQ(look({.waits_for_turn = true}), 1);
    EXPECT_EQ(look({}), 2);
}

TEST_F(Newcomer, gets_on_by_entries_and_may_rest_once_it_has_all) {
    EXPECT_EQ(look({}, 40), 0);
    EXPECT_EQ(look({}, 40), 1);
    EXPECT_EQ(look({}, 41), 0);
    look({}, 100);
    EXPECT_EQ(look({}, 100), 0);
}

}  // namespace
}  // namespace quern::replica
