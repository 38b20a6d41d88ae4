#include "harness/plan/small_limits.h"

#include <gtest/gtest.h>

#include <bit>

#include "harness/plan/node_limits.h"
#include "harness/plan/run_plan.h"

namespace quern::harness {
namespace {

auto members_of(const NodeLimits& limits) {
    return std::bit_cast<std::array<int64_t, sizeof(NodeLimits) / sizeof(int64_t)>>(limits);
}

NodeLimits limits_of(const LimitValues& values) {
    NodeLimits limits;
    set_limits(values, limits);
    return limits;
}

TEST(SmallLimits, each_is_drawn_small_by_some_seed_and_large_by_none) {
    const auto usual = members_of({});
    auto least = usual;
    for (uint64_t seed = 1; seed <= 50; ++seed) {
        const auto drawn = members_of(limits_of(draw_small_limits(seed)));
        for (size_t i = 0; i < usual.size(); ++i) {
            EXPECT_LE(drawn[i], usual[i]) << "member " << i;
            least[i] = std::min(least[i], drawn[i]);
        }
    }
    for (size_t i = 0; i < usual.size(); ++i) EXPECT_LT(least[i], usual[i]) << "member " << i;
}

TEST(SmallLimits, are_lines_of_a_plan) {
    const std::string text = "seed 1\nweight_send 1\nlimit_applied_per_turn 2\nlimit_linger 30\nlimit_polls_max 5\n";
    const RunPlan plan = *RunPlan::parse(text);
    EXPECT_EQ(plan.to_short_string(), text);
    EXPECT_EQ(members_of(limits_of(plan.limits)),
              members_of({{.applied_per_turn = 2, .linger = Duration::milliseconds(30)}, {.polls_max = 5}}));
}

TEST(Extras, are_read_back_as_they_were_printed) {
    for (uint64_t seed = 1; seed <= 100; ++seed) {
        const RunPlan plan = swarm_plan(seed);
        const Result<RunPlan> read = RunPlan::parse(plan.to_string());
        ASSERT_TRUE(read.has_value()) << read.error().to_string();
        EXPECT_EQ(read->to_string(), plan.to_string());
    }
}

}  // namespace
}  // namespace quern::harness
