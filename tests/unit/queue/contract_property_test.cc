// One property over all queue attributes and operations together: every acknowledged message is live, or has left for a
// reason that the documentation allows (docs/testing/queue-contract.md).
#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/detail/TestListenerAdapter.h>

#include <cstdlib>
#include <set>

#include "tests/levels.h"
#include "tests/unit/queue/contract/run.h"

namespace quern::queue::contract {
namespace {

constexpr uint64_t default_seed = 1;
constexpr int plans_per_round = 500;
constexpr uint64_t rounds_min = 3;
constexpr uint64_t rounds_max = 20;

rc::Gen<Plan> any_plan() {
    return [](rc::Random random, int size) {
        return rc::shrinkable::shrinkRecur(generate_plan(random.next(), size), [](const Plan& plan) {
            return rc::seq::fromContainer(simpler_plans(plan));
        });
    };
}

struct Counterexample {
    Plan plan;
    Violation violation;
    std::string trace{};
};

// Returns the smallest failing plan that RapidCheck finds. With `only`, violations of other rules just end a run.
std::optional<Counterexample> find_counterexample(uint32_t level, const rc::detail::TestParams& parameters,
                                                  Coverage& coverage, std::optional<Rule> only = {}) {
    std::optional<Counterexample> found;
    const auto property = [&] {
        const Plan plan = *any_plan();
        const std::optional<Violation> violation = run_plan(plan, level, coverage);
        if (!violation || (only && violation->rule != *only)) return true;
        found = {plan, *violation};
        return false;
    };
    rc::detail::TestListenerAdapter silent;
    const rc::detail::TestResult result =
        rc::detail::checkTestable(property, rc::detail::TestMetadata{}, parameters, silent);
    if (found) {
        run_plan(found->plan, level, coverage, &found->trace);
    } else if (!result.is<rc::detail::SuccessResult>()) {
        rc::detail::printResultMessage(result, std::cerr);
        ADD_FAILURE() << "a run ended with an exception";
    }
    return found;
}

// The default run is fixed, and goes on while a pair of features has not met. RC_PARAMS="max_success=100000" explores
// with a random seed.
TEST(QueueContract, holds_for_all_features_together) {
    Coverage coverage;
    std::optional<Counterexample> found;
    if (std::getenv("RC_PARAMS") != nullptr) {
        found = find_counterexample(newest_level, rc::detail::configuration().testParams, coverage);
    }
    for (uint64_t round = 0; !found && round < (coverage.gaps().empty() ? rounds_min : rounds_max); ++round) {
        found = find_counterexample(newest_level, {default_seed + round, plans_per_round}, coverage);
    }
    ASSERT_FALSE(found) << found->trace << found->violation.text;
    std::cout << coverage.report();
    EXPECT_EQ(coverage.gaps(), std::vector<std::string>{});
}

// Groups below the lossless level keep their old rules, for old logs.
TEST(QueueContract, finds_each_fault_of_the_old_rules) {
    std::set<Rule> missing = {Rule::transfers_do_not_evict,       Rule::leaving_messages_do_not_expire,
                              Rule::accepted_messages_become_due, Rule::fifo_lease_outlasts_retention,
                              Rule::deleted_stays_deleted,        Rule::oldest_is_dropped,
                              Rule::fifo_batch_has_no_gaps};
    Coverage unused;
    for (uint64_t seed = 0; seed < 10'000 && !missing.empty(); ++seed) {
        if (const auto violation = run_plan(generate_plan(seed, 100), old_level, unused))
            missing.erase(violation->rule);
    }
    EXPECT_EQ(missing, std::set<Rule>{});
}

TEST(QueueContract, shrinks_a_fault_of_the_old_rules_to_a_few_steps) {
    Coverage unused;
    const std::optional<Counterexample> found =
        find_counterexample(old_level, {default_seed, 10'000}, unused, Rule::leaving_messages_do_not_expire);
    ASSERT_TRUE(found);
    EXPECT_LE(found->plan.steps.size(), 10u) << found->trace << found->violation.text;
}

}  // namespace
}  // namespace quern::queue::contract
