#include "system/replica/service/ticks.h"

#include "tests/unit/replica/serving.h"

namespace quern::replica {
namespace {

constexpr QueueId orders{7};

struct TicksTest : CommandLog {
    void SetUp() override {
        CommandLog::SetUp();
        group.applied = [this](bool ticked) {
            if (ticked) ticks.applied();
            ticks.schedule();
        };
        agree_on_time();
        lease_a_message(orders, 2'000);
    }
    bool ready() const { return group.state.has_ready(orders); }
    Ticks ticks{env, clock, group.state, group.proposals};
};

TEST_F(TicksTest, one_tick_ends_a_lease_when_its_time_has_come) {
    size_t events = 0;
    const sim::SimTime until = world.now() + Duration::milliseconds(1'950);
    while (world.scheduler().step_until(until)) ++events;
    world.run_until(until);
    EXPECT_LT(events, 100u) << "the loop sleeps until then";
    EXPECT_EQ(group.ticks, 0u);
    EXPECT_FALSE(ready());
    world.run_for(Duration::milliseconds(60));
    EXPECT_TRUE(ready());
    world.run_for(Duration::seconds(5));
    EXPECT_EQ(group.ticks, 1u);
}

TEST_F(TicksTest, none_comes_from_whoever_lost_its_office) {
    ticks.stop();
    world.run_for(Duration::seconds(5));
    EXPECT_EQ(group.ticks, 0u);
    ticks.schedule();  // the node leads again
    world.run_for(Duration::milliseconds(10));
    EXPECT_TRUE(ready());
}

// The log accepts no tick for some seconds, for example while leadership is transferred.
TEST_F(TicksTest, a_tick_that_was_refused_is_tried_again) {
    world.run_for(Duration::milliseconds(1'900));
    group.hears_of_leaders = false;
    life->group->step_down();
    world.run_for(Duration::milliseconds(500));
    EXPECT_EQ(group.ticks, 0u);
    ASSERT_TRUE(world.run_until([&] { return life->group->status().leader_ready; }, Duration::seconds(20)));
    world.run_for(Duration::milliseconds(30));
    EXPECT_EQ(group.ticks, 1u);
    EXPECT_TRUE(ready());
}

// For example, a new leader may not have heard of any time yet.
TEST_F(TicksTest, a_tick_waits_until_there_is_a_time) {
    world.run_for(Duration::milliseconds(1'900));
    clock = ClusterClock(ClusterClock::Options{}, NodeId(1), {NodeId(1)});
    ticks.schedule();
    world.run_for(Duration::seconds(1));
    EXPECT_EQ(group.ticks, 0u);
    agree_on_time();
    world.run_for(Duration::milliseconds(10));
    EXPECT_EQ(group.ticks, 1u);
}

}  // namespace
}  // namespace quern::replica
