#include "system/replica/host/membership/balancer_roster.h"

#include <gtest/gtest.h>

#include "system/wire/handshake.h"

namespace quern::replica {
namespace {

struct BalancerRosterTest : testing::Test {
    using Addresses = std::vector<std::string>;
    using Shares = std::vector<uint32_t>;

    wire::WatchAnswer say(const wire::Announcement& balancer) {
        wire::WatchAnswer answer;
        roster.take(balancer, now, answer);
        return answer;
    }
    // Returns what a balancer is told that does not enter the roster itself.
    Addresses named() { return say({.node = NodeId(9999), .leaving = true}).balancers; }
    static std::string address(uint32_t number) { return "b" + std::to_string(10'000 + number) + ":1"; }

    BalancerRoster roster;
    Instant now;
    const Duration instant{1};
};

TEST_F(BalancerRosterTest, names_each_other_address_once) {
    say({NodeId(1), "a:1"});
    say({NodeId(2), "a:1"});
    say({NodeId(3), "c:1"});
    say({NodeId(4), ""});
    EXPECT_EQ(say({NodeId(5), "b:1"}).balancers, (Addresses{"c:1", "a:1"}));
    EXPECT_EQ(say({NodeId(4), ""}).balancers, (Addresses{"a:1", "b:1", "c:1"}));
}

TEST_F(BalancerRosterTest, one_that_leaves_is_taken_out_at_once) {
    EXPECT_TRUE(say({NodeId(1), "a:1"}).balancers.empty());
    EXPECT_EQ(named(), Addresses{"a:1"});
    say({.node = NodeId(1), .address = "a:1", .leaving = true});
    EXPECT_TRUE(named().empty());
}

TEST_F(BalancerRosterTest, one_that_is_silent_is_taken_out_after_a_while) {
    say({NodeId(1), "a:1"});
    say({NodeId(2), "b:1"});
    now = now + BalancerRoster::silence_max - instant;
    EXPECT_EQ(say({NodeId(2), "b:1"}).balancers, Addresses{"a:1"});
    now = now + instant;
    EXPECT_EQ(named(), Addresses{"b:1"});
}

TEST_F(BalancerRosterTest, is_complete_only_when_all_have_had_time_to_speak) {
    say({NodeId(1), "a:1"});
    now = now + BalancerRoster::silence_max - instant;
    EXPECT_FALSE(say({NodeId(1), "a:1", 300}).balancers_complete);
    EXPECT_FALSE(roster.pure_loads(now).has_value());
    now = now + instant;
    EXPECT_TRUE(say({.node = NodeId(2), .address = "b:1", .busy = 900, .stores = true}).balancers_complete);
    EXPECT_EQ(roster.pure_loads(now).value(), Shares{300});
}

TEST_F(BalancerRosterTest, names_a_bounded_number) {
    uint32_t number = 1;
    for (; number <= wire::balancers_named_max; ++number) say({NodeId(number), address(number)});
    EXPECT_EQ(named().size(), wire::balancers_named_max);
    say({NodeId(number), address(number)});
    EXPECT_EQ(named().size(), wire::balancers_named_max);
    EXPECT_EQ(say({NodeId(1), address(1)}).balancers.back(), address(number));
}

TEST_F(BalancerRosterTest, holds_a_bounded_number) {
    named();
    now = now + BalancerRoster::silence_max;
    uint32_t number = 1;
    for (; number <= BalancerRoster::balancers_max; ++number) say({NodeId(number), address(number)});
    EXPECT_EQ(roster.pure_loads(now).value().size(), BalancerRoster::balancers_max);
    EXPECT_FALSE(say({NodeId(number), address(number)}).balancers.empty());
    say({NodeId(1), address(1), 700});
    EXPECT_EQ(roster.pure_loads(now).value().size(), BalancerRoster::balancers_max);
    EXPECT_EQ(roster.pure_loads(now).value().front(), 700u);
}

TEST_F(BalancerRosterTest, an_address_that_is_too_long_is_not_named) {
    const std::string longest(wire::address_bytes_max, 'a');
    say({NodeId(1), longest});
    say({NodeId(2), longest + "a"});
    EXPECT_EQ(named(), Addresses{longest});
}

}  // namespace
}  // namespace quern::replica
