#include "system/replica/peers/reachability.h"

#include <gtest/gtest.h>

namespace quern::replica {
namespace {

constexpr NodeId self{1};
constexpr NodeId two{2};
constexpr NodeId three{3};
constexpr Instant start{1'000'000'000};
constexpr Duration patience = Duration::seconds(3);

struct ReachabilityOfThree : testing::Test {
    void SetUp() override {
        for (const NodeId peer : {two, three}) reach.link_up(peer);
    }
    const std::vector<NodeId> voters{self, two, three};
    Reachability reach{self, patience};
};

struct SlowLinks : ReachabilityOfThree {
    static constexpr Duration fast = Reachability::slow_round_trip;
    static constexpr Duration slow = fast + Duration::milliseconds(1);
    void pong(NodeId peer, Duration took, std::vector<NodeId> slow_peers = {}, uint64_t bytes_sent = 0) {
        reach.on_pong(peer, {self, peer == two ? three : two}, start);
        reach.on_round_trip(peer, took, bytes_sent, std::move(slow_peers));
    }
};

TEST_F(SlowLinks, a_link_is_slow_from_the_second_slow_ping_in_a_row_until_a_fast_one) {
    for (const Duration took : {slow, fast, slow}) pong(two, took);
    EXPECT_TRUE(reach.slow_peers().empty());
    pong(two, slow);
    EXPECT_EQ(reach.slow_peers(), std::vector{two});
    pong(two, fast);
    EXPECT_TRUE(reach.slow_peers().empty());
}

TEST_F(SlowLinks, a_busy_node_keeps_its_fast_majority_whatever_its_peers_measure) {
    for (const NodeId peer : {two, three, two, three}) pong(peer, slow, {self}, Reachability::busy_link_bytes + 1);
    EXPECT_TRUE(reach.has_fast_majority(voters, self, start));
    for (const NodeId peer : {two, three, two, three}) pong(peer, slow, {self}, Reachability::busy_link_bytes);
    EXPECT_FALSE(reach.has_fast_majority(voters, self, start));
}

TEST_F(SlowLinks, a_slow_link_stays_slow_while_it_is_busy_until_a_ping_is_fast) {
    for (int i = 0; i < 2; ++i) pong(two, slow);
    pong(two, slow, {}, Reachability::busy_link_bytes + 1);
    EXPECT_EQ(reach.slow_peers(), std::vector{two});
    pong(two, fast, {}, Reachability::busy_link_bytes + 1);
    EXPECT_TRUE(reach.slow_peers().empty());
}

TEST_F(SlowLinks, a_node_with_only_slow_links_has_no_fast_majority) {
    for (const NodeId peer : {two, three, two}) pong(peer, slow);
    EXPECT_TRUE(reach.has_fast_majority(voters, self, start));
    pong(three, slow);
    EXPECT_FALSE(reach.has_fast_majority(voters, self, start));
    EXPECT_TRUE(reach.has_fast_majority(voters, two, start));
    EXPECT_FALSE(reach.has_fast_majority({self, two}, two, start)) << "although node 2 does not find the link slow";
}

TEST_F(SlowLinks, a_peer_is_a_slower_leader_only_if_this_node_has_a_fast_majority) {
    pong(two, fast, {three});
    pong(three, fast, {self});
    EXPECT_TRUE(reach.is_slower_leader(voters, three, start));
    EXPECT_FALSE(reach.is_slower_leader(voters, two, start));
    for (int i = 0; i < 2; ++i) {
        pong(two, slow, {three});
        pong(three, slow);
    }
    EXPECT_FALSE(reach.is_slower_leader(voters, three, start));
}

TEST_F(ReachabilityOfThree, a_peer_is_reached_from_its_answer_until_it_is_silent_or_its_link_ends) {
    EXPECT_FALSE(reach.reaches(two, start));
    reach.on_pong(two, {}, start);
    EXPECT_TRUE(reach.reaches(two, start + patience));
    EXPECT_FALSE(reach.reaches(two, start + patience + Duration::nanoseconds(1)));
    EXPECT_EQ(reach.reached(start), std::vector<NodeId>{two});
    reach.link_down(two);
    reach.link_up(two);
    EXPECT_FALSE(reach.reaches(two, start));
}

// Nodes 2 and 3 do not reach each other.
TEST_F(ReachabilityOfThree, both_ways_count_and_only_known_words) {
    reach.on_pong(two, {self}, start);
    reach.on_pong(three, {self, two}, start);
    EXPECT_EQ(reach.voters_in_reach(voters, self, start), 3u);
    EXPECT_EQ(reach.voters_in_reach(voters, two, start), 2u);
    EXPECT_EQ(reach.voters_in_reach(voters, three, start), 2u) << "3 dials 2, which cannot answer";
}

TEST_F(ReachabilityOfThree, a_relay_reaches_whom_this_node_does_not) {
    EXPECT_EQ(reach.relay_to(three, start), NodeId{});
    reach.on_pong(two, {self, three}, start);
    reach.link_down(three);
    EXPECT_EQ(reach.relay_to(three, start), two);
    EXPECT_EQ(reach.relay_to(two, start), NodeId{});
    reach.link_down(two);
    EXPECT_EQ(reach.relay_to(three, start), NodeId{});
}

}  // namespace
}  // namespace quern::replica
