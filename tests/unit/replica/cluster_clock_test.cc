#include "system/replica/peers/cluster_clock.h"

#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <cstdlib>

namespace quern::replica {
namespace {

constexpr Instant now{5'000'000'000'000};
constexpr WallTime truth{1'700'000'000'000'000'000};
constexpr Duration uncertainty = Duration::milliseconds(10);

// Returns the reading of a clock that is wrong by so much, but claims its usual uncertainty.
WallReading reading(Duration wrong_by) { return {truth + wrong_by - uncertainty, truth + wrong_by + uncertainty}; }
int64_t error_ms(const std::optional<ClusterTime>& time) { return time->ms - truth.ns / 1'000'000; }
std::vector<NodeId> first(size_t count) {
    std::vector<NodeId> nodes;
    for (uint32_t id = 1; id <= count; ++id) nodes.push_back(NodeId(id));
    return nodes;
}

// A minority of the clocks is wrong, and these clocks may agree with each other.
RC_GTEST_PROP(ClusterClock, bad_clocks_of_a_minority_move_nothing, ()) {
    const size_t nodes = *rc::gen::element<size_t>(3, 5, 7);
    ClusterClock clock(ClusterClock::Options{}, NodeId(1), first(nodes));
    const Duration wrong_by = Duration::milliseconds(*rc::gen::inRange<int64_t>(-1'000'000, 1'000'000));
    const size_t bad = *rc::gen::inRange<size_t>(0, nodes / 2 + 1);
    for (size_t i = 0; i < nodes; ++i) {
        const Duration round_trip = Duration::milliseconds(*rc::gen::inRange<int64_t>(0, 5));
        clock.sample(NodeId(static_cast<uint32_t>(i + 1)), now - round_trip, now,
                     reading(i < bad ? wrong_by : Duration::zero()));
    }
    const std::optional<ClusterTime> time = clock.time(now);
    RC_ASSERT(time.has_value());
    RC_ASSERT(std::abs(error_ms(time)) <= 16);  // the uncertainty, a round trip and a rounded millisecond
}

TEST(ClusterClock, needs_a_majority) {
    ClusterClock clock(ClusterClock::Options{}, NodeId(1), first(3));
    clock.own(now, reading(Duration::zero()));
    EXPECT_FALSE(clock.time(now).has_value());
    clock.sample(NodeId(2), now, now, reading(Duration::seconds(1)));
    EXPECT_FALSE(clock.time(now).has_value()) << "they do not agree";
    clock.sample(NodeId(3), now, now, reading(Duration::milliseconds(5)));
    EXPECT_TRUE(clock.time(now).has_value());
}

TEST(ClusterClock, runs_on_for_a_while_without_agreement) {
    const ClusterClock::Options options;
    ClusterClock clock(options, NodeId(1), first(1));
    clock.own(now, reading(Duration::zero()));
    ASSERT_TRUE(clock.time(now + options.sample_age_max).has_value());
    const Instant last = now + options.sample_age_max + options.holdover_max;
    const std::optional<ClusterTime> time = clock.time(last);
    ASSERT_TRUE(time.has_value());
    EXPECT_LE(std::abs(error_ms(time) - (last - now).to_milliseconds()), 20);
    EXPECT_FALSE(clock.time(last + Duration::nanoseconds(1)).has_value());
}

TEST(ClusterClock, tells_when_a_time_will_have_been_reached) {
    ClusterClock clock(ClusterClock::Options{}, NodeId(1), first(1));
    clock.own(now, reading(Duration::zero()));
    const ClusterTime soon{clock.time(now)->ms + 250};
    const Instant then = clock.instant_of(soon, now);
    EXPECT_GE(*clock.time(then), soon);
    EXPECT_LE(std::abs((then - now).to_milliseconds() - 250), 2);
    EXPECT_EQ(clock.instant_of(ClusterTime::never(), now), Instant::never());
    EXPECT_EQ(clock.instant_of(ClusterTime{1}, now), now);
}

TEST(ClusterClock, counts_only_voters_and_either_list_while_they_change) {
    const std::vector<NodeId> next{NodeId(4), NodeId(5), NodeId(6)};
    ClusterClock clock(ClusterClock::Options{}, NodeId(4), first(3));
    clock.own(now, reading(Duration::zero()));
    for (const uint32_t id : {1u, 5u}) clock.sample(NodeId(id), now, now, reading(Duration::zero()));
    EXPECT_FALSE(clock.knows_time(now)) << "only one of the three is a voter";
    clock.set_voters({first(3), next});
    EXPECT_TRUE(clock.knows_time(now));
    clock.forget(NodeId(5));
    EXPECT_FALSE(clock.knows_time(now)) << "one of each list is no majority";
    clock.sample(NodeId(2), now, now, reading(Duration::zero()));
    EXPECT_TRUE(clock.knows_time(now));
    clock.set_voters({next, {}});
    EXPECT_FALSE(clock.knows_time(now));
}

TEST(ClusterClock, a_jump_of_one_monotonic_clock_does_not_move_the_time) {
    ClusterClock clock(ClusterClock::Options{}, NodeId(1), first(3));
    for (const Instant at : {now, now + Duration::seconds(3600)}) {
        clock.own(at, reading(Duration::zero()));
        clock.sample(NodeId(2), at, at, reading(Duration::zero()), {{truth.ns / 1'000'000}});
        EXPECT_EQ(error_ms(clock.time(at)), 0);
    }
}

TEST(ClusterClock, takes_the_lead_only_of_a_peer_with_the_same_time_of_day) {
    ClusterClock clock(ClusterClock::Options{}, NodeId(1), first(1));
    clock.own(now, reading(Duration::zero()));
    clock.sample(NodeId(2), now, now, reading(Duration::zero()), {{truth.ns / 1'000'000 - 90'000}, 90'000});
    EXPECT_EQ(error_ms(clock.time(now)), 0);
    clock.sample(NodeId(2), now, now, reading(Duration::zero()), {{truth.ns / 1'000'000}, 90'000});
    EXPECT_EQ(error_ms(clock.time(now)), 90'000);
}

}  // namespace
}  // namespace quern::replica
