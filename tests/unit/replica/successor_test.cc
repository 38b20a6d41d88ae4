#include "system/replica/peers/successor.h"

#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <algorithm>

namespace quern::replica {
namespace {

constexpr size_t voters = 5;

std::vector<Successor> draw_successors() {
    std::vector<Successor> successors(*rc::gen::inRange<size_t>(0, voters));
    for (size_t i = 0; i < successors.size(); ++i) {
        Successor& one = successors[i];
        one.node = NodeId(static_cast<uint32_t>(i + 2));
        one.match = LogIndex(*rc::gen::inRange<uint64_t>(1, 5));
        one.caught_up = *rc::gen::arbitrary<bool>();
        one.recovering = *rc::gen::arbitrary<bool>();
        one.answers = *rc::gen::arbitrary<bool>();
        one.disk_full = *rc::gen::arbitrary<bool>();
        one.lacks_time = *rc::gen::inRange(0, 4) == 0;
        one.voters_in_reach = *rc::gen::inRange<size_t>(1, voters + 1);
        one.has_fast_majority = one.voters_in_reach > voters / 2;
    }
    return successors;
}

const Successor& found(const std::vector<Successor>& successors, NodeId node) {
    const auto one =
        std::find_if(successors.begin(), successors.end(), [node](const auto& s) { return s.node == node; });
    RC_ASSERT(one != successors.end());
    return *one;
}

// So leadership never moves in circles.
RC_GTEST_PROP(Successor, the_best_connected_reaches_more_than_the_leader, ()) {
    const std::vector<Successor> successors = draw_successors();
    const size_t own = *rc::gen::inRange<size_t>(1, voters + 1);
    const NodeId best = best_connected(successors, own, own > voters / 2);
    for (const Successor& one : successors) {
        const bool fit =
            one.answers && !one.recovering && !one.disk_full && !one.lacks_time && one.voters_in_reach > own;
        if (fit) RC_ASSERT(best != NodeId{} && one.voters_in_reach <= found(successors, best).voters_in_reach);
    }
    if (!best) return;
    const Successor& chosen = found(successors, best);
    RC_ASSERT(chosen.answers && !chosen.recovering && !chosen.disk_full && chosen.voters_in_reach > own);
}

TEST(Successor, a_fast_majority_counts_for_more_than_reach) {
    const Successor slow{.node = NodeId(2), .match = {}, .answers = true, .voters_in_reach = 5};
    const Successor fast{
        .node = NodeId(3), .match = {}, .answers = true, .voters_in_reach = 3, .has_fast_majority = true};
    EXPECT_EQ(best_connected({slow, fast}, 5, false), fast.node);
    EXPECT_EQ(best_connected({slow, fast}, 3, true), NodeId{});
    EXPECT_EQ(best_connected({slow}, 5, false), NodeId{});
}

RC_GTEST_PROP(Successor, one_with_room_can_lead_at_once, ()) {
    const std::vector<Successor> successors = draw_successors();
    const NodeId best = with_room(successors, voters);
    if (!best) return;
    const Successor& one = found(successors, best);
    RC_ASSERT(one.answers && !one.recovering && !one.disk_full && one.caught_up && one.voters_in_reach > voters / 2 &&
              !one.lacks_time);
}

// Returns nodes 2 to 5. All can lead, and node 3 has the longest log.
std::vector<Successor> all_fit() {
    std::vector<Successor> successors;
    for (uint32_t node = 2; node <= voters; ++node) {
        successors.push_back({.node = NodeId(node),
                              .match = LogIndex(node == 3 ? 9 : 8),
                              .caught_up = true,
                              .answers = true,
                              .voters_in_reach = voters});
    }
    return successors;
}

TEST(Successor, for_want_of_a_time_the_best_is_asked_first_and_then_all_in_turn) {
    std::vector<Successor> successors = all_fit();
    successors[2].disk_full = true;
    NodeId tried;
    for (const uint32_t next : {3u, 4u, 5u, 2u, 3u}) {
        tried = with_time(successors, voters, tried);
        EXPECT_EQ(tried, NodeId(next));
    }
}

TEST(Successor, one_without_a_time_is_better_than_one_that_is_behind) {
    const Successor behind{.node = NodeId(2), .match = LogIndex(1)};
    const Successor timeless{.node = NodeId(3), .match = LogIndex(9), .caught_up = true, .lacks_time = true};
    EXPECT_EQ(most_complete({behind, timeless}), timeless.node);
}

RC_GTEST_PROP(Successor, whoever_has_to_go_finds_one_if_there_is_any, ()) {
    const std::vector<Successor> successors = draw_successors();
    const NodeId best = most_complete(successors);
    RC_ASSERT(static_cast<bool>(best) == !successors.empty());
    for (const Successor& one : successors) {
        const Successor& chosen = found(successors, best);
        if (!one.caught_up || one.disk_full) continue;
        RC_ASSERT(chosen.caught_up && !chosen.disk_full);
        RC_ASSERT((chosen.lacks_time == one.lacks_time ? chosen.match >= one.match : one.lacks_time));
    }
}

}  // namespace
}  // namespace quern::replica
