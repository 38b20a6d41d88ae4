#include "system/replica/peers/answer_times.h"

#include <gtest/gtest.h>

#include <initializer_list>

namespace quern::replica {
namespace {

struct AnswerTimesTest : testing::Test {
    // Adds answers that took so long. Each ping leaves `apart_ms` after the answer before it came.
    void answers(int rounds, std::initializer_list<int64_t> took_ms, int64_t apart_ms = 500) {
        for (int i = 0; i < rounds; ++i) {
            for (const int64_t ms : took_ms) {
                now = now + Duration::milliseconds(apart_ms + ms);
                times.add(Duration::milliseconds(ms), now);
            }
        }
    }
    int64_t worst_ms() const { return times.usual_worst().to_milliseconds(); }
    AnswerTimes times{Duration::seconds(1), Duration::seconds(1)};
    Instant now;
};

TEST_F(AnswerTimesTest, the_shortest_outlasts_a_busy_time_but_not_the_peers_process) {
    answers(1, {5, 2});
    answers(100, {30});
    EXPECT_EQ(times.shortest(), Duration::milliseconds(2));
    times.clear();
    EXPECT_EQ(times.shortest(), Duration::zero());
    answers(1, {7});
    EXPECT_EQ(times.shortest(), Duration::milliseconds(7));
}

TEST_F(AnswerTimesTest, leave_out_the_three_longest_and_forget_after_32) {
    EXPECT_EQ(worst_ms(), 0);
    answers(28, {2});
    answers(3, {500});
    EXPECT_EQ(worst_ms(), 2);
    answers(1, {400});
    answers(28, {3});
    EXPECT_EQ(worst_ms(), 400);
    answers(1, {3});
    EXPECT_EQ(worst_ms(), 3);
}

TEST_F(AnswerTimesTest, count_late_ones_in_a_row_in_full) {
    answers(2, {1'001, 1'001, 2});
    EXPECT_EQ(worst_ms(), 1'001);
}

// A leader that had stood still four times was waited for as long as can be, and the next standstill took over a second.
TEST_F(AnswerTimesTest, leave_out_standstills_that_no_patience_would_cover) {
    for (int i = 0; i < 40; ++i) {
        answers(1, {2, 1'001});
        EXPECT_LE(worst_ms(), 2) << i;
    }
}

// A ping sees only the rest of a standstill, so a short one may be a part of a long one.
TEST_F(AnswerTimesTest, count_shorter_standstills_for_little) {
    answers(4, {100, 2});
    EXPECT_EQ(worst_ms(), 100);
    answers(4, {1'000, 2});
    EXPECT_EQ(worst_ms(), 125);
}

TEST_F(AnswerTimesTest, do_not_take_the_oldest_and_the_newest_for_neighbours) {
    answers(1, {2'000, 2, 500, 500, 500});
    answers(26, {2});
    answers(1, {2'000});
    EXPECT_EQ(worst_ms(), 2);
}

TEST_F(AnswerTimesTest, count_those_of_one_standstill_once_and_by_the_longest) {
    for (int i = 0; i < 4; ++i) {
        answers(1, {2, 2'900});
        for (const int64_t ms : {1'900, 900}) times.add(Duration::milliseconds(ms), now);
    }
    EXPECT_EQ(worst_ms(), 2);
}

TEST_F(AnswerTimesTest, keep_a_prompt_answer_that_comes_soon_after_a_late_one) {
    for (int i = 0; i < 4; ++i) {
        answers(1, {800}, 998);
        answers(1, {2}, 200);
    }
    EXPECT_EQ(worst_ms(), 125);
}

// Each link that comes up causes a round of pings.
TEST_F(AnswerTimesTest, are_not_pushed_out_by_a_link_that_comes_and_goes) {
    answers(4, {200});
    answers(200, {2}, 60);
    EXPECT_EQ(worst_ms(), 200);
}

TEST_F(AnswerTimesTest, age_although_answers_come_without_a_pause) {
    answers(4, {200});
    answers(1'000, {2}, 20);
    EXPECT_EQ(worst_ms(), 2);
}

}  // namespace
}  // namespace quern::replica
