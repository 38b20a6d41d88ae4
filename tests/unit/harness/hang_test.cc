// Tests that a run which makes no progress fails.
#include <gtest/gtest.h>

#include "harness/campaign/trial_process.h"
#include "harness/campaign/watchdog.h"
#include "harness/testbed/run_clock.h"

namespace quern::harness {
namespace {

// A world in which one event follows another without end, `step` apart.
struct EndlessWorld {
    explicit EndlessWorld(Duration between) : step(between) {
        clock.bound_events({.at_one_instant = 50'000, .in_all = 200'000});
        schedule();
    }
    void schedule() {
        world.scheduler().after(step, sim::world_owner, sim::EventKind::user, 0, [this] { schedule(); });
    }

    Duration step;
    sim::World world;
    Verdict verdict;
    RunOptions options;
    RunClock clock{world, verdict, options};
};

TEST(Hang, is_found_when_time_stands_still) {
    EndlessWorld endless(Duration::zero());
    endless.clock.run_for(Duration::seconds(1));
    ASSERT_EQ(endless.verdict.count(), 1u);
    EXPECT_EQ(endless.verdict.violations()[0].invariant, "hang");
    EXPECT_EQ(endless.world.scheduler().executed(), 65'536u);
    EXPECT_FALSE(endless.clock.time_left());
    EXPECT_FALSE(endless.clock.run_until([] { return true; }, Duration::seconds(1)));
    EXPECT_EQ(endless.verdict.count(), 1u);
}

TEST(Hang, is_found_when_a_run_never_ends) {
    EndlessWorld endless(Duration::milliseconds(1));
    endless.clock.run_for(Duration::seconds(150));
    EXPECT_TRUE(endless.verdict.good());
    while (endless.clock.time_left() && endless.world.now().ns < Duration::seconds(300).ns)
        endless.clock.run_for(Duration::seconds(1));
    ASSERT_EQ(endless.verdict.count(), 1u);
    EXPECT_EQ(endless.verdict.violations()[0].text, "the run has not ended after 200000 events");
}

TEST(Hang, inside_one_event_is_reported_even_after_the_deadline) {
    TrialProcess trial([] {
        RunOptions options;
        int events = 0;
        options.event = [&events](const sim::EventRecord&) {
            if (++events < 100) return;
            start_watchdog({.event_ms_max = 300, .deadline_ns = 0});
            for (volatile bool forever = true; forever;) {}
        };
        return run(RunPlan{}, std::move(options));
    });
    while (!trial.read()) {}
    const std::vector<Violation> violations = trial.report().result.violations;
    ASSERT_EQ(violations.size(), 1u);
    EXPECT_EQ(violations[0].invariant, "hang");
    EXPECT_EQ(violations[0].text, "event #100 has not returned after 300 ms of CPU time");
}

}  // namespace
}  // namespace quern::harness
