#include "system/os/tls/address_turns.h"

#include <gtest/gtest.h>

#include "system/os/tls/known_addresses.h"

namespace quern::os {
namespace {

class AddressOrder : public testing::Test {
protected:
    void push(const std::string& address, int number) {
        turns_.push(address, now_, [this, number] { ran_ = number; });
    }
    int pop() {
        turns_.pop(now_)();
        return ran_;
    }

    AddressTurns turns_;
    Instant now_{1'000'000'000'000};
    int ran_ = 0;
};

TEST_F(AddressOrder, the_newest_of_equals_comes_first) {
    for (int i = 1; i <= 3; ++i) push(std::to_string(i), i);
    EXPECT_EQ(pop(), 3);
    push("4", 4);
    EXPECT_EQ(pop(), 4);
    EXPECT_EQ(pop(), 2);
}

TEST_F(AddressOrder, who_had_fewest_lately_comes_first) {
    push("busy", 1);
    EXPECT_EQ(pop(), 1);
    push("quiet", 2);
    push("busy", 3);
    EXPECT_EQ(pop(), 2);
    EXPECT_EQ(pop(), 3);
    now_ = now_ + Duration::seconds(10);
    push("quiet", 4);
    push("busy", 5);
    EXPECT_EQ(pop(), 5) << "what was long ago counts no more";
}

// Each handshake takes half a second, so more come than can be served.
TEST_F(AddressOrder, an_address_that_waits_for_long_has_its_newest_served) {
    for (int i = 1; i <= 5; ++i) push("many", i);
    EXPECT_EQ(pop(), 1);
    now_ = now_ + Duration::seconds(2);
    EXPECT_EQ(pop(), 5);
}

TEST_F(AddressOrder, beyond_the_bound_the_last_in_order_is_dropped) {
    const int all = static_cast<int>(AddressTurns::waiting_max) + 100;
    for (int i = 1; i <= all; ++i) push(std::to_string(i), i);
    int served = 0;
    for (; !turns_.empty(); ++served) EXPECT_EQ(pop(), all - served);
    EXPECT_EQ(served, static_cast<int>(AddressTurns::waiting_max));
}

TEST(KnownAddresses, who_was_here_longest_ago_is_forgotten) {
    KnownAddresses known;
    const auto name = [](size_t number) { return std::to_string(number); };
    for (size_t i = 0; i < KnownAddresses::addresses_max; ++i) known.add(name(i));
    known.add(name(0));
    known.add("new");
    EXPECT_TRUE(known.contains(name(0)));
    EXPECT_FALSE(known.contains(name(1)));
    EXPECT_TRUE(known.contains("new"));
}

}  // namespace
}  // namespace quern::os
