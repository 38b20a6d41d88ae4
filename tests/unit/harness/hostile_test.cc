// Tests hostile clients: attacks as lines of a plan, and whole runs with them.
#include <gtest/gtest.h>

#include "harness/plan/concerns.h"
#include "harness/run/runner.h"
#include "tests/unit/harness/written_history.h"

namespace quern::harness {
namespace {

using hostile::Attack;
using hostile::Habit;
using hostile::Role;

std::string words(const RunResult& result) {
    std::string text;
    for (const Violation& v : result.violations) text += v.invariant + ": " + v.text + "\n";
    return text;
}

// Returns a plan with few honest clients, no faults, and one attack.
RunPlan quiet_plan(Habit habit) {
    RunPlan plan;
    plan.seed = 5;
    plan.clients = 3;
    plan.worker_clients = 0;
    plan.chaos_ms = 3'000;
    plan.weights[static_cast<size_t>(OpKind::send)] = 1;
    plan.weights[static_cast<size_t>(OpKind::receive)] = 1;
    plan.weights[static_cast<size_t>(OpKind::remove)] = 1;
    plan.attacks = {hostile::draw_attack(plan.seed, habit, plan.chaos_ms * 1'000'000)};
    return plan;
}

TEST(Hostile, an_attack_is_a_line) {
    const std::string line = "5 reuse_tokens as=receiver at=1.250000000 for=10.000000000 acts=200";
    const Result<Attack> attack = Attack::parse(line);
    ASSERT_TRUE(attack.has_value());
    EXPECT_EQ(*attack, (Attack{5, Habit::reuse_tokens, Role::receiver, 1'250'000'000, 10'000'000'000, 200}));
    EXPECT_EQ(attack->to_string(), line);
    for (const char* wrong : {"", "reuse_tokens", "5 kindness", "5 reuse_tokens as=friend", "5 reuse_tokens acts=0",
                              "5 reuse_tokens at=1.0000000001", "5 reuse_tokens at=-1", "5 reuse_tokens when=1"}) {
        EXPECT_FALSE(Attack::parse(wrong).has_value()) << wrong;
    }
}

TEST(Hostile, every_habit_is_drawn_and_can_be_read_again) {
    std::array<size_t, hostile::habit_count> drawn{};
    for (uint64_t seed = 1; seed <= 200; ++seed) {
        const RunPlan plan = swarm_plan(seed, {.hostile = 100});
        EXPECT_FALSE(plan.attacks.empty()) << seed;
        for (const Attack& attack : plan.attacks) ++drawn[static_cast<size_t>(attack.habit)];
        const Result<RunPlan> parsed = RunPlan::parse(plan.to_string());
        ASSERT_TRUE(parsed.has_value()) << parsed.error().to_string();
        EXPECT_EQ(parsed->attacks, plan.attacks);
    }
    for (size_t i = 0; i < drawn.size(); ++i) EXPECT_GT(drawn[i], 10u) << hostile::habit_name(static_cast<Habit>(i));
}

TEST(Hostile, a_run_beside_attacks_is_the_same_twice) {
    RunPlan plan = quiet_plan(Habit::odd_receipts);
    const RunResult first = run(plan);
    EXPECT_EQ(first.violation_count, 0u) << words(first);
    const auto& [acts, done] = first.attacks[static_cast<size_t>(Habit::odd_receipts)];
    EXPECT_EQ(acts, plan.attacks.front().acts);
    EXPECT_GT(done, 0u);
    EXPECT_EQ(run(plan).trace_hash, first.trace_hash);
    plan.attacks.clear();
    EXPECT_NE(run(plan).trace_hash, first.trace_hash);
}

}  // namespace
}  // namespace quern::harness
