#include "system/replica/peers/leader_moves.h"

#include <gtest/gtest.h>

#include "system/base/tuning.h"

namespace quern::replica {
namespace {

constexpr GroupId group{4};
constexpr Duration interval = Duration::seconds(1);
constexpr Duration patience = Duration::seconds(3);

struct Moves : testing::Test {
    // Counts pings until the node has been the better leader for long enough, and returns the time.
    Duration wait_for(NodeId better) {
        const Instant began = now;
        while (!moves.track_better_leader(group, better, now)) now = now + interval;
        return now - began;
    }
    Instant now{1'000'000'000'000};
    LeaderMoves moves{interval, patience, usual_tuning};
};

TEST_F(Moves, wait_until_a_node_has_been_the_better_one_for_a_while) {
    EXPECT_GT(wait_for(NodeId(2)), patience);
    EXPECT_FALSE(moves.track_better_leader(group, NodeId(3), now)) << "another one begins anew";
    now = now + patience * 2;
    EXPECT_FALSE(moves.track_better_leader(group, NodeId(3), now)) << "it was not seen for too long";
}

TEST_F(Moves, become_seldom_while_they_go_on_and_are_forgotten_later) {
    Duration before{};
    for (int i = 0; i < 5; ++i) {
        const Duration waited = wait_for(NodeId(2));
        EXPECT_GT(waited, before);
        before = waited;
        moves.record(group, now);
        EXPECT_TRUE(moves.moved_lately(group, now));
        now = now + patience + interval;
    }
    const Duration backoff = moves.backoff(group, now);
    now = now + backoff * 17;
    EXPECT_FALSE(moves.moved_lately(group, now));
    moves.record(group, now);
    EXPECT_LT(moves.backoff(group, now), backoff);
    EXPECT_FALSE(moves.moved_lately(GroupId(5), now));
}

TEST_F(Moves, that_are_long_past_do_not_delay_the_next) {
    const Duration first = wait_for(NodeId(2));
    moves.record(group, now);
    const Duration backoff = moves.backoff(group, now);
    EXPECT_EQ(moves.backoff(group, now + backoff * 16), backoff);
    now = now + backoff * 16 + interval;
    EXPECT_EQ(wait_for(NodeId(2)), first);
}

TEST_F(Moves, that_are_still_under_way_count_once) {
    moves.record(group, now);
    const Duration backoff = moves.backoff(group, now);
    moves.record(group, now + interval);
    EXPECT_EQ(moves.backoff(group, now), backoff);
}

}  // namespace
}  // namespace quern::replica
