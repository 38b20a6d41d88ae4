#include "harness/scenarios/state_trial.h"

#include <gtest/gtest.h>

namespace quern::harness {
namespace {

TEST(StateTrial, every_feature_of_queues_agrees_with_the_reference_model) {
    TrialCounts all;
    for (uint64_t seed = 1; seed <= 300; ++seed) {
        Verdict verdict;
        const TrialCounts counts = run_state_trial(seed, 1500, verdict);
        ASSERT_TRUE(verdict.good()) << "seed " << seed << ": " << verdict.violations().front().text;
        all.duplicates += counts.duplicates;
        all.dead_letters_moved += counts.dead_letters_moved;
        all.redriven += counts.redriven;
        all.late_steps += counts.late_steps;
    }
    for (const uint64_t count : {all.duplicates, all.dead_letters_moved, all.redriven, all.late_steps})
        EXPECT_GT(count, 1000u);
}

}  // namespace
}  // namespace quern::harness
