// Tests when a storage node should be tried last. routing_test.cc shows what clients notice of it.
#include "system/balancer/routing/node_health.h"

#include <gtest/gtest.h>

namespace quern::balancer {
namespace {

using Finding = NodeHealth::Finding;

Instant at(int64_t ms) { return Instant{} + Duration::milliseconds(1'000'000 + ms); }

TEST(NodeHealth, suspects_a_node_that_answers_no_client_for_long) {
    NodeHealth node;
    EXPECT_EQ(node.timed_out(at(0), at(499), at(500)), Finding::nothing);
    EXPECT_EQ(node.timed_out(at(500), at(999), at(1'000)), Finding::nothing);
    EXPECT_EQ(node.timed_out(at(1'000), at(1'499), at(1'500)), Finding::suspect);
    EXPECT_TRUE(node.suspect(at(1'500)));
    EXPECT_TRUE(node.suspect(at(6'499)));
    EXPECT_FALSE(node.suspect(at(6'500)));
}

TEST(NodeHealth, one_answer_clears_a_node) {
    NodeHealth node;
    for (int i = 0; i < 3; ++i) node.timed_out(at(i * 500), at(i * 500 + 499), at(i * 500 + 500));
    ASSERT_TRUE(node.suspect(at(1'500)));
    node.on_answer(true, at(1'600));
    EXPECT_FALSE(node.suspect(at(1'600)));
}

TEST(NodeHealth, short_attempts_say_nothing_about_a_node_that_speaks) {
    NodeHealth node;
    for (int i = 0; i < 100; ++i) {
        EXPECT_EQ(node.timed_out(at(i * 499), at(i * 499 + 498), at(i * 499 + 499)), Finding::nothing);
    }
}

TEST(NodeHealth, finds_a_node_silent_however_short_the_attempts_are) {
    NodeHealth node;
    Finding finding = Finding::nothing;
    int64_t now = 0;
    for (; finding == Finding::nothing && now < 10'000; now += 100)
        finding = node.timed_out(at(now), at(0), at(now + 100));
    EXPECT_EQ(finding, Finding::silent);
    EXPECT_EQ(now, 1'600);  // requests sent from 100 ms on have no answer
}

TEST(NodeHealth, an_unanswered_ping_makes_a_node_quiet_unless_it_spoke_meanwhile) {
    NodeHealth node;
    EXPECT_FALSE(node.pinged(false, at(0), at(1), at(1'000)));
    EXPECT_FALSE(node.suspect(at(1'000)));
    EXPECT_TRUE(node.pinged(false, at(500), at(499), at(1'500)));
    EXPECT_FALSE(node.pinged(false, at(1'000), at(499), at(2'000)));  // nothing new
    EXPECT_TRUE(node.suspect(at(2'000)));
    node.pinged(true, at(1'500), at(2'100), at(2'100));
    EXPECT_FALSE(node.suspect(at(2'100)));
}

TEST(NodeHealth, pings_show_how_long_an_answer_takes_at_least) {
    NodeHealth node;
    node.pinged(true, at(0), at(400), at(400));
    EXPECT_TRUE(node.answers_within(Duration::milliseconds(400)));  // one alone may have met a busy moment
    node.pinged(true, at(500), at(900), at(900));
    EXPECT_FALSE(node.answers_within(Duration::milliseconds(400)));
    EXPECT_TRUE(node.answers_within(Duration::milliseconds(401)));
    EXPECT_FALSE(node.suspect(at(900)));  // it is only far away
    node.connected();
    EXPECT_TRUE(node.answers_within(Duration::milliseconds(1)));
}

TEST(NodeHealth, a_long_silence_means_that_the_stream_may_be_half_open) {
    const Instant heard{1};
    EXPECT_FALSE(NodeHealth().may_be_half_open(heard, heard + usual_tuning.telling_silence - Duration::nanoseconds(1)));
    EXPECT_TRUE(NodeHealth().may_be_half_open(heard, heard + usual_tuning.telling_silence));
}

TEST(NodeHealth, a_new_connection_clears_a_quiet_node) {
    NodeHealth node;
    node.pinged(false, at(500), at(499), at(1'500));
    ASSERT_TRUE(node.suspect(at(1'500)));
    EXPECT_FALSE(node.answers_within(Duration::seconds(100)));
    node.connected();
    EXPECT_FALSE(node.suspect(at(1'500)));
}

}  // namespace
}  // namespace quern::balancer
