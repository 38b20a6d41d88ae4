// Tests whole runs: a small campaign, and one seed twice.
#include <gtest/gtest.h>

#include <algorithm>

#include "harness/run/runner.h"

namespace quern::harness {
namespace {

std::string words(const RunResult& result) {
    std::string text;
    for (const Violation& v : result.violations) text += v.invariant + ": " + v.text + "\n";
    return text;
}

TEST(Run, without_faults_everything_is_answered) {
    RunPlan plan = make_plan(1, false);
    plan.chaos_ms = 5'000;
    const RunResult result = run(plan);
    EXPECT_EQ(result.violation_count, 0u) << words(result);
    const auto& sends = result.operations[static_cast<size_t>(OpKind::send)];
    EXPECT_GT(sends[static_cast<size_t>(OpOutcome::ok)], 0u);
    EXPECT_EQ(sends[static_cast<size_t>(OpOutcome::info)], 0u);
    EXPECT_GT(result.promises_checked, 0u);
    EXPECT_GT(result.commands_judged, 0u);
}

TEST(Run, the_same_seed_gives_the_same_run) {
    uint64_t seed = 1;
    while (make_plan(seed, true).faults.faults.empty()) ++seed;
    RunPlan plan = make_plan(seed, true);
    plan.chaos_ms = std::min<int64_t>(plan.chaos_ms, 10'000);
    const RunResult first = run(plan);
    const RunResult second = run(plan);
    EXPECT_EQ(first.trace_hash, second.trace_hash);
    EXPECT_EQ(first.events, second.events);
    // Telling the story of a run must not change it.
    RunOptions options;
    options.verbose = true;
    size_t lines = 0;
    options.story = [&lines](const std::string&) { ++lines; };
    EXPECT_EQ(run(plan, std::move(options)).trace_hash, first.trace_hash);
    EXPECT_GT(lines, 0u);
}

TEST(Probes, fail_where_the_heal_leaves_no_majority) {
    const std::string plan =
        "weight_send 0\nprobes 1\nchaos_ms 1000\nsettle_ms 5000\nfault 1 kill at=0.5 for=9 a=s1,s2,s3\ncore_size ";
    EXPECT_EQ(words(run(*RunPlan::parse(plan + "2"))), "");
    EXPECT_NE(words(run(*RunPlan::parse(plan + "1"))).find("L15"), std::string::npos);
}

// All kinds of operations happen, with and without faults, and nothing is violated.
TEST(Run, a_small_campaign_finds_nothing) {
    uint64_t ok = 0;
    for (uint64_t seed = 1; seed <= 30; ++seed) {
        const RunResult result = run(make_plan(seed, seed % 5 != 0));
        EXPECT_EQ(result.violation_count, 0u) << "seed " << seed << "\n" << words(result);
        for (const auto& of_kind : result.operations) ok += of_kind[0];
    }
    EXPECT_GT(ok, 1'000u);
}

}  // namespace
}  // namespace quern::harness
