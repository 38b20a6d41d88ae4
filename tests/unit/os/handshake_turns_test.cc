#include "system/os/tls/handshake_turns.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "system/os/os_env.h"

namespace quern::os {
namespace {

using Line = HandshakeTurns::Line;

class Turns : public testing::Test {
protected:
    // Adds a step that records its name when it runs.
    void wait(Line line, const std::string& address, const std::string& name) {
        turns_.wait(line, address, [this, name] { order_.push_back(name); });
        ++waiting_;
    }
    void run() {
        EXPECT_TRUE(
            os_->run_until([this] { return order_.size() == waiting_; }, env_.clock.now() + Duration::seconds(20)));
    }
    size_t place(const std::string& name) const {
        return static_cast<size_t>(std::find(order_.begin(), order_.end(), name) - order_.begin());
    }

    std::unique_ptr<OsEnv> os_ = std::move(*OsEnv::open({}));
    Env env_ = os_->env();
    HandshakeTurns turns_{env_.loop, env_.clock, env_.timers};
    size_t waiting_ = 0;
    std::vector<std::string> order_;
};

// Whoever has one address of such a network has them all.
TEST_F(Turns, addresses_of_one_ipv6_network_are_one) {
    for (int i = 0; i < 100; ++i) wait(Line::others, "2001:db8::" + std::to_string(i), "flood");
    wait(Line::others, "2001:db8:1::1", "other");
    run();
    EXPECT_LE(place("other"), 2u);
}

TEST_F(Turns, leave_half_of_the_time_to_others) {
    constexpr int steps = 20;
    constexpr Duration cost = Duration::milliseconds(2);
    std::vector<int> order;
    const Instant begun = env_.clock.now();
    for (int step = 0; step < steps; ++step) {
        turns_.wait(Line::others, "a", [&, step] {
            order.push_back(step);
            for (const Instant start = env_.clock.now(); env_.clock.now() - start < cost;) {}
        });
    }
    EXPECT_TRUE(order.empty());
    EXPECT_TRUE(os_->run_until([&] { return order.size() == steps; }, begun + Duration::seconds(20)));
    EXPECT_GE(env_.clock.now() - begun, cost * (2 * steps - 1));
    EXPECT_TRUE(std::is_sorted(order.begin(), order.end()));
}

TEST_F(Turns, a_flood_from_one_address_holds_others_up_by_a_step) {
    for (const Line line : {Line::nodes, Line::others}) {
        order_.clear();
        waiting_ = 0;
        for (int i = 0; i < 100; ++i) wait(line, "flood", "x");
        wait(line, "honest", "first");
        wait(line, "honest", "second");
        run();
        EXPECT_LE(place("first"), 1u);
        EXPECT_LE(place("second"), 3u);
    }
}

// Both come from one address, so the address alone does not tell them apart.
TEST_F(Turns, nodes_go_before_all_others) {
    for (int i = 0; i < 100; ++i) wait(Line::others, "a", "x");
    for (const char* step : {"1", "2", "3"}) wait(Line::nodes, "a", step);
    run();
    EXPECT_EQ(place("3"), 2u);
}

TEST_F(Turns, a_flood_at_the_port_of_nodes_leaves_every_fourth_to_others) {
    for (int i = 0; i < 100; ++i) wait(Line::nodes, std::to_string(i), "x");
    for (const char* step : {"1", "2", "3"}) wait(Line::others, "client", step);
    run();
    EXPECT_EQ(place("1"), 3u);
    EXPECT_EQ(place("3"), 11u);
}

// --- floods from many addresses

class CrowdedTurns : public Turns {
protected:
    // Adds a step from each of a thousand addresses. `begun`: it is the second step of a handshake.
    void flood(Line line, bool begun = false) {
        for (int i = 0; i < 1000; ++i) {
            const std::string address = "10.0.0." + std::to_string(i);
            if (!begun) {
                wait(line, address, "x");
                continue;
            }
            turns_.go_on(line, address, [this] { order_.push_back("x"); });
            ++waiting_;
        }
    }
};

TEST_F(CrowdedTurns, let_a_stranger_in_who_comes_now) {
    for (const Line line : {Line::nodes, Line::others}) {
        order_.clear();
        waiting_ = 0;
        flood(line);
        wait(line, "honest", "honest");
        run();
        EXPECT_LE(place("honest"), 1u);
    }
}

TEST_F(CrowdedTurns, finish_what_was_begun) {
    turns_.go_on(Line::others, "honest", [this] { order_.push_back("honest"); });
    ++waiting_;
    flood(Line::others);
    run();
    EXPECT_LE(place("honest"), 1u);
}

TEST_F(CrowdedTurns, let_those_in_first_who_were_here_before) {
    turns_.know("2001:db8::1");
    wait(Line::others, "2001:db8::2", "honest");
    flood(Line::others, true);
    flood(Line::others);
    run();
    EXPECT_LE(place("honest"), 1u);
}

// Somebody may have proved who he is and still mean harm.
TEST_F(CrowdedTurns, leave_some_to_strangers) {
    for (int i = 0; i < 1000; ++i) turns_.know("10.0.0." + std::to_string(i));
    flood(Line::others);
    wait(Line::others, "honest", "honest");
    run();
    EXPECT_LE(place("honest"), 3u);
}

TEST(HandshakeTurns, may_end_while_some_wait) {
    auto os = std::move(*OsEnv::open({}));
    Env env = os->env();
    int ran = 0;
    {
        HandshakeTurns turns(env.loop, env.clock, env.timers);
        turns.wait(Line::others, "a", [&] { ++ran; });
    }
    os->run_until([] { return false; }, env.clock.now() + Duration::milliseconds(5));
    EXPECT_EQ(ran, 0);
}

}  // namespace
}  // namespace quern::os
