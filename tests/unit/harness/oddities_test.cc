// Tests what a plan that was written by hand is warned of, and when it tests nothing.
#include "harness/plan/oddities.h"

#include <gtest/gtest.h>

namespace quern::harness {
namespace {

size_t count_in(const std::string& text) { return oddities(RunPlan::parse(text).value()).size(); }

TEST(Oddities, are_lines_without_effect_and_hopeless_settings) {
    for (const char* odd : {"fault pause at=1 for=1 a=c9",
                            "fault kill at=1 for=1 a=@leader group=3",
                            "fault kill at=1 for=1 a=@leader",
                            "fault partition at=1 for=1 a=s1",
                            "fault kill at=25 for=1 a=s1",
                            "fault kill at=1 a=s1 b=s2",
                            "fault pause at=1 a=s1",
                            "member_changes 3",
                            "fault disk_full for=1 a=b1",
                            "visibility_ms_max 1h",
                            "latency_us 30ms",
                            "latency_us 20ms\nsync_us 20ms\nelection_ms 150",
                            "attempt_timeout_ms 60\nlatency_us 5ms\nsync_us 8ms",
                            "disk_mib 4",
                            "drill overload\nstop_ms 1s",
                            "drill sleep\nfault kill a=s1",
                            "scripted on\nop c9#1 at=0 purge",
                            "scripted on\nop c1#1 at=100 purge",
                            "scripted on\nop c1#1 at=0 purge protocol=sqs_json",
                            "scripted on\nop c1#1 at=0 send queue=q7 body=40",
                            "scripted on\nop c1#1 at=0 send queue=q-a.fifo body=40",
                            "queue_moves 1\ndata_groups 1"}) {
        EXPECT_EQ(count_in(odd), 1u) << odd;
    }
    EXPECT_EQ(count_in("fault 1 partition at=20 for=1 a=@leader b=s3,b2,c1 group=2\nlimit_users_max 6"), 0u);
}

TEST(Oddities, include_a_jump_of_a_majority_of_clocks) {
    const std::string first = "fault clock_jump at=1 for=2 a=s1 ms=1h\n";
    EXPECT_EQ(count_in("fault clock_jump at=1 for=2 a=s1,s2 ms=-20s"), 1u);
    EXPECT_EQ(count_in("fault clock_jump at=1 for=2 a=@majority group=0 ms=1h"), 1u);
    EXPECT_EQ(count_in(first + "fault clock_jump at=2 for=2 a=s2 ms=1h"), 1u);

    EXPECT_EQ(count_in(first + "fault clock_jump at=4 for=2 a=s2 ms=1h"), 0u);
    EXPECT_EQ(count_in(first + "fault clock_jump at=2 for=2 a=s2 ms=50m"), 0u);
    EXPECT_EQ(count_in("fault clock_jump at=1 for=2 a=s1,b1 ms=1h"), 0u);
    EXPECT_EQ(count_in("fault clock_jump at=1 for=2 a=s1,s2,s3 ms=3s"), 0u);
    EXPECT_EQ(count_in("storage_nodes 5\nfault clock_jump at=1 for=2 a=s1,s2 ms=1h"), 0u);
}

TEST(Oddities, a_plan_without_messages_tests_nothing) {
    const auto why = [](const char* text, uint64_t sends) {
        return why_nothing_was_tested(RunPlan::parse(text).value(), sends);
    };
    for (const char* idle :
         {"weight_send 0", "weight_receive 5", "chaos_ms 0", "scripted on", "tours on\nchaos_ms 0"}) {
        EXPECT_NE(why(idle, 1), "") << idle;
    }
    EXPECT_EQ(why("seed 1", 1), "");
    EXPECT_NE(why("seed 1", 0), "");
    for (const char* busy :
         {"stop_ms 1", "drill overload\nchaos_ms 0", "attack half_frames", "scripted on\nfault kill a=s1"}) {
        EXPECT_EQ(why(busy, 0), "") << busy;
    }
}

}  // namespace
}  // namespace quern::harness
