#include <gtest/gtest.h>

#include "system/replica/peers/answer_times.h"

namespace quern::replica {
namespace {

struct AnswerTimesTest : testing::Test {
    // Adds an answer that took so long, a second after the one before.
    void answer(int64_t took_ms) { times.add(Duration::milliseconds(took_ms), now = now + Duration::seconds(1)); }
    void expect(int64_t ms) const { EXPECT_EQ(times.usual_worst(Duration::seconds(1)).to_milliseconds(), ms); }
    AnswerTimes times;
    Instant now;
};

TEST_F(AnswerTimesTest, leave_out_what_came_late_now_and_then) {
    expect(0);
    for (int i = 0; i < 28; ++i) answer(2);
    for (int i = 0; i < 3; ++i) answer(2'000);
    expect(2);
    answer(500);
    expect(500);  // a node that is late again and again is slow
    for (int i = 0; i < 32; ++i) answer(3);
    expect(3);
}

// A leader that had stood still four times was waited for as long as can be, and the next standstill took over a second.
TEST_F(AnswerTimesTest, leave_out_standstills_that_no_patience_would_cover) {
    for (int i = 0; i < 8; ++i) {
        answer(1'001);
        answer(2);
    }
    expect(2);
    for (int i = 0; i < 4; ++i) {
        answer(1'000);
        answer(2);
    }
    expect(1'000);
}

TEST_F(AnswerTimesTest, count_those_of_one_standstill_once) {
    for (int i = 0; i < 10; ++i) answer(2);
    for (int64_t late_ms = 9'000; late_ms > 0; late_ms -= 1'000) times.add(Duration::milliseconds(late_ms), now);
    expect(2);
}

}  // namespace
}  // namespace quern::replica
