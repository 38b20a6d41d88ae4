#include "harness/scenarios/access_trial.h"

#include <gtest/gtest.h>

namespace quern::harness {
namespace {

TEST(AccessTrial, the_evaluator_of_policies_agrees_with_the_model) {
    Verdict verdict;
    run_access_trial(1, 2000, verdict);
    EXPECT_TRUE(verdict.good()) << verdict.violations().front().text;
}

}  // namespace
}  // namespace quern::harness
