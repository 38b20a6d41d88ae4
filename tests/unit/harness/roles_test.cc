#include "harness/plan/roles.h"

#include <gtest/gtest.h>

#include <set>

#include "harness/run/runner.h"

namespace quern::harness {
namespace {

std::string placed(const std::string& sides, uint64_t seed = 1) {
    sim::Fault fault = *sim::Fault::parse("1 partition " + sides);
    place_roles(fault, {{"s3", "s1", "s4"}, {"s1", "s3"}, {"c1"}, {"s1", "s2", "s3", "s4"}}, seed);
    const std::string text = fault.to_string();
    return text.substr(text.find(" a=") + 1);
}

// Returns how many sends succeed that begin from 3 s after the start of the fault on, while it lasts.
size_t sends_during(const std::string& fault) {
    const RunPlan plan = *RunPlan::parse("data_groups 1\nplain_queues 1\nchaos_ms 7000\nweight_send 1\nfault 1 " +
                                         fault + " at=1 for=5");
    History history;
    RunOptions options;
    options.history = [&history](const History& whole, const CheckOptions&) { history = whole; };
    const RunResult result = run(plan, std::move(options));
    EXPECT_EQ(result.violation_count, 0u) << fault;
    return static_cast<size_t>(
        std::count_if(history.operations.begin(), history.operations.end(), [&](const Operation& op) {
            return op.ok() && op.invoked_ns > result.begun_ns + 4'000'000'000 &&
                   op.returned_ns < result.begun_ns + 6'000'000'000;
        }));
}

TEST(Roles, become_machines) {
    EXPECT_EQ(placed("a=@leader b=@followers"), "a=s3 b=s1,s4");
    EXPECT_EQ(placed("a=@leader,s2 b=@others"), "a=s3,s2 b=s1,s4");
    EXPECT_EQ(placed("a=@clients b=@balancers"), "a=c1 b=s1,s3");
    EXPECT_EQ(placed("a=@leader b=@balancers"), "a=s3 b=s1");
}

TEST(Roles, each_majority_is_drawn) {
    std::set<std::string> seen;
    for (uint64_t seed = 1; seed <= 30; ++seed) seen.insert(placed("a=@majority", seed));
    EXPECT_EQ(seen, (std::set<std::string>{"a=s1,s4", "a=s3,s1", "a=s3,s4"}));
}

TEST(Roles, a_plan_with_an_unknown_one_is_refused) {
    EXPECT_TRUE(RunPlan::parse("fault 1 kill a=@leader").has_value());
    EXPECT_FALSE(RunPlan::parse("fault 1 kill a=@chief").has_value());
}

TEST(Roles, faults_strike_those_that_have_them) {
    EXPECT_GT(sends_during("kill a=@leader group=1"), 0u);
    EXPECT_EQ(sends_during("kill a=@majority group=1"), 0u);
    EXPECT_EQ(sends_during("partition a=@clients b=@balancers"), 0u);
}

TEST(GroupCut, takes_away_one_group_alone) {
    EXPECT_EQ(sends_during("group_cut a=@majority group=1"), 0u);
    EXPECT_EQ(sends_during("group_cut a=@balancers group=1"), 0u);
    EXPECT_GT(sends_during("group_cut a=@others group=2"), 0u);
}

}  // namespace
}  // namespace quern::harness
