#include "system/io/user_turns.h"

#include <gtest/gtest.h>

#include "sim/world/world.h"
#include "system/base/tuning.h"
#include "tests/turn_meter.h"

namespace quern {
namespace {

constexpr UserId alice{1};
constexpr UserId bob{2};

struct Turns : testing::Test {
    sim::World world{{.seed = 1}};
    Env& env = world.add_machine({.name = "n"}).env();
    RecentUsers users;
    UserTurns turns{env, users, usual_tuning.frames_after_wait};
    std::vector<UserId> order;

    void wait(UserId user, size_t times) {
        for (size_t i = 0; i < times; ++i) turns.wait(user, [this, user] { order.push_back(user); });
    }
    void run() { world.run_for(Duration::milliseconds(1)); }

    // Returns how many steps one turn of the loop has time for.
    size_t steps(UserId user) {
        size_t count = 0;
        while (turns.step(user)) ++count;
        run();
        return count;
    }
};

TEST_F(Turns, have_time_for_so_many_steps) {
    for (int turn = 0; turn < 3; ++turn) EXPECT_EQ(steps(alice), usual_tuning.turn_steps_of_one_user);
}

TEST_F(Turns, are_short_while_there_are_others) {
    steps(alice);
    EXPECT_TRUE(turns.step(bob));
    run();
    EXPECT_EQ(steps(alice), usual_tuning.turn_steps_of_several);
    world.run_for(usual_tuning.one_user_after);
    EXPECT_EQ(steps(alice), usual_tuning.turn_steps_of_one_user);
}

TEST_F(Turns, are_taken_by_users_whoever_has_more_waiting) {
    wait(alice, 10'000);
    wait(bob, 2);
    EXPECT_TRUE(order.empty());
    run();
    ASSERT_EQ(order.size(), 10'002u);
    EXPECT_EQ(std::count(order.begin(), order.begin() + 4, bob), 2);
}

TEST_F(Turns, are_short_however_many_wait) {
    TurnMeter meter(env);
    for (size_t i = 0; i < 1'000; ++i) turns.wait(alice, [&meter] { meter.count(); });
    run();
    EXPECT_EQ(meter.most(), usual_tuning.turn_steps_of_one_user / usual_tuning.frames_after_wait);
}

TEST_F(Turns, nobody_overtakes_those_who_wait) {
    wait(alice, 1'000);
    EXPECT_FALSE(turns.step(bob));
    run();
    EXPECT_TRUE(turns.step(bob));
}

TEST_F(Turns, who_leaves_is_not_called) {
    const uint64_t number = turns.wait(alice, [this] { order.push_back(alice); });
    wait(bob, 1);
    turns.leave(alice, number);
    run();
    EXPECT_EQ(order, std::vector{bob});
}

// A clock whose time passes only when the test says so.
struct SlowClock final : Clock {
    explicit SlowClock(Clock& real) : base(real) {}
    Instant now() const override { return base.now() + spent; }
    WallReading wall() const override { return base.wall(); }
    Clock& base;
    Duration spent;
};

struct Rests : Turns {
    SlowClock clock{env.clock};
    Env slow_env{clock, env.timers, env.network, env.disk, env.entropy, env.loop, env.log, env.metrics, env.faults};
    UserTurns slow{slow_env, users, usual_tuning.frames_after_wait};

    void wait_slowly(UserId user) {
        slow.wait(user, [this, user] {
            order.push_back(user);
            clock.spent = clock.spent + Duration::milliseconds(1);
        });
    }
};

TEST_F(Rests, come_after_a_turn_while_others_are_there) {
    users.came(bob, clock.now());
    for (int i = 0; i < 2; ++i) wait_slowly(alice);
    world.run_for(Duration::microseconds(100));
    EXPECT_EQ(order, std::vector{alice});
    EXPECT_FALSE(slow.step(alice));
    EXPECT_TRUE(slow.step(bob));
    wait_slowly(bob);
    run();
    EXPECT_EQ(order, (std::vector{alice, bob, alice}));
}

// For example, one read of the catalogue may bring thousands of refusals.
TEST_F(Rests, come_after_what_went_to_a_user_outside_of_his_turns) {
    users.came(bob, clock.now());
    slow.spent(alice, Duration::milliseconds(2));
    slow.spent(alice, Duration::milliseconds(1));
    EXPECT_TRUE(slow.step(bob));
    for (int ms = 0; ms < 3; ++ms) {
        EXPECT_FALSE(slow.step(alice)) << ms;
        run();
    }
    EXPECT_TRUE(slow.step(alice));
}

TEST_F(Rests, are_not_for_who_is_alone) {
    users.came(bob, clock.now());
    world.run_for(usual_tuning.other_user_lately);
    slow.spent(alice, Duration::milliseconds(1));
    EXPECT_TRUE(slow.step(alice));
    for (int i = 0; i < 5; ++i) wait_slowly(alice);
    run();
    EXPECT_EQ(order.size(), 5u);
}

}  // namespace
}  // namespace quern
