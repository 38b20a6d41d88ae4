// Tests properties of whole clusters under any plan. RapidCheck shrinks counterexamples.
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <cstdlib>

#include "harness/plan/switch_table.h"
#include "harness/run/runner.h"
#include "tests/unit/harness/plan_gen.h"

namespace quern::harness {
namespace {

// Checks the property in `runs` fixed cases. With RC_PARAMS="max_success=1000" it checks that many, from a random seed
// unless one is given as well.
template <typename Property>
rc::detail::TestResult checked(int runs, Property property) {
    rc::detail::TestParams params = rc::detail::configuration().testParams;
    if (std::getenv("RC_PARAMS") == nullptr) params.seed = 1;
    if (params.maxSuccess == rc::detail::TestParams().maxSuccess) params.maxSuccess = runs;
    return rc::detail::checkTestable(std::move(property), rc::detail::TestMetadata(), params);
}

std::string words_of(const rc::detail::TestResult& result) {
    std::ostringstream out;
    rc::detail::printResultMessage(result, out);
    return out.str();
}

bool passed(const rc::detail::TestResult& result) { return result.is<rc::detail::SuccessResult>(); }

TEST(ClusterProperty, plans_hold_faults_of_every_kind) {
    std::array<size_t, sim::fault_kind_count> seen{};
    std::array<size_t, protocol_state_count> aimed{};
    for (uint64_t i = 0; i < 200; ++i) {
        const RunPlan plan = generated_plans()(rc::Random(i), 20).value().plan();
        for (const sim::Fault& fault : plan.faults.faults) ++seen[static_cast<size_t>(fault.kind)];
        for (const Aim& aim : plan.aims) ++aimed[static_cast<size_t>(aim.state)];
        const Result<RunPlan> parsed = RunPlan::parse(plan.to_string());
        ASSERT_TRUE(parsed.has_value()) << parsed.error().to_string();
        EXPECT_EQ(parsed->to_string(), plan.to_string());
    }
    for (size_t i = 0; i < sim::fault_kind_count; ++i) {
        const auto kind = static_cast<sim::FaultKind>(i);
        const bool later = kind == sim::FaultKind::disk_lost || kind == sim::FaultKind::disks_swapped;
        EXPECT_EQ(seen[i] == 0, later) << sim::fault_kind_name(kind);
    }
    for (size_t i = 0; i < protocol_state_count; ++i) {
        EXPECT_EQ(aimed[i] == 0, static_cast<ProtocolState>(i) == ProtocolState::quiet) << i;
    }
}

TEST(ClusterProperty, plans_hold_every_switch) {
    uint64_t on = 0;
    uint64_t off = 0;
    for (uint64_t i = 0; i < 200; ++i) {
        const GeneratedPlan generated = generated_plans()(rc::Random(i), 20).value();
        const uint64_t switches = switches_of(generated.plan());
        // The list of faults may be empty.
        EXPECT_EQ(switches | bit_of(Switch::faults), generated.switches | bit_of(Switch::faults)) << i;
        on |= switches;
        off |= ~switches;
    }
    EXPECT_EQ(switch_names(on & off), switch_names(all_switches));
}

TEST(ClusterProperty, a_counterexample_keeps_only_the_switches_that_matter) {
    constexpr uint64_t culprits = bits_of(Switch::redrives, Switch::sqs_query, Switch::queue_moves);
    RunPlan least;
    const auto result = checked(1'000, [&least] {
        const RunPlan plan = (*generated_plans()).plan();
        const bool meet = (switches_of(plan) & culprits) == culprits;
        if (meet) least = plan;
        RC_ASSERT(!meet);
    });
    EXPECT_FALSE(passed(result));
    EXPECT_EQ(switch_names(switches_of(least)), switch_names(culprits | bit_of(Switch::dead_letters)));
    EXPECT_EQ(least.clients, 1);
}

TEST(ClusterProperty, no_plan_breaks_a_promise) {
    const auto result = checked(10, [] {
        const GeneratedPlan generated = *generated_plans();
        const RunResult run = harness::run(generated.plan());
        for (const Violation& v : run.violations) RC_LOG() << v.invariant << ": " << v.text << "\n";
        RC_ASSERT(run.violation_count == 0u);
    });
    EXPECT_TRUE(passed(result)) << words_of(result);
}

TEST(ClusterProperty, a_plan_run_twice_is_the_same_run) {
    const auto result = checked(1, [] {
        const RunPlan plan = (*generated_plans()).plan();
        const RunResult first = harness::run(plan);
        RC_ASSERT(harness::run(plan).trace_hash == first.trace_hash);
        const Result<RunPlan> parsed = RunPlan::parse(plan.to_string());
        RC_ASSERT(parsed.has_value());
        RC_ASSERT(harness::run(*parsed).trace_hash == first.trace_hash);
    });
    EXPECT_TRUE(passed(result)) << words_of(result);
}

// Shows that shrinking works: the counterexample to a false claim is the single fault that refutes it, in the
// smallest cluster.
TEST(ClusterProperty, a_counterexample_is_small) {
    GeneratedPlan least;
    const auto result = checked(100, [&least] {
        const GeneratedPlan generated = *generated_plans();
        const bool clogged = std::any_of(generated.faults.begin(), generated.faults.end(),
                                         [](const auto& f) { return f.kind == sim::FaultKind::clog; });
        if (clogged) least = generated;
        RC_ASSERT(!clogged);
    });
    EXPECT_FALSE(passed(result));
    EXPECT_EQ(least.faults.size(), 1u);
    EXPECT_TRUE(least.aims.empty());
    EXPECT_EQ(least.storage_nodes, 3);
    EXPECT_EQ(least.clients, 1);
    EXPECT_EQ(least.faults.front().at_ms, 0);
}

}  // namespace
}  // namespace quern::harness
