// The hunt for drawn bugs, against a world whose runs are made up.
#include <gtest/gtest.h>

#include <algorithm>
#include <numeric>

#include "harness/drawn/drawn_report.h"

namespace quern::harness {
namespace {

constexpr size_t bug_count = 64;
constexpr uint64_t seed_count = 100;

bool has(const DrawnRun& run, size_t bug) { return std::count(run.bugs.begin(), run.bugs.end(), bug) > 0; }

// No seed meets bug 0. `bend` says what else happens.
DrawnHunt hunt_with(void (*bend)(const DrawnRun&, DrawnOutcome&), size_t company_max = 32) {
    std::vector<size_t> all(bug_count);
    std::iota(all.begin(), all.end(), 0);
    DrawnHunt hunt(bug_count, all, company_max, [bend, all](const std::vector<DrawnRun>& runs) {
        std::vector<DrawnOutcome> outcomes;
        for (const DrawnRun& run : runs) {
            EXPECT_FALSE(has(run, 0));
            bend(run, outcomes.emplace_back(DrawnOutcome{{}, run.seed, {all.begin() + 1, all.end()}, 1}));
        }
        return outcomes;
    });
    for (uint64_t seed = 1; seed <= seed_count; ++seed) hunt.try_seeds({seed});
    return hunt;
}

TEST(DrawnHunt, finds_late_culprits_in_a_tenth_of_the_runs) {
    const DrawnHunt hunt = hunt_with([](const DrawnRun& run, DrawnOutcome& outcome) {
        if (run.seed >= 50 && has(run, 9)) outcome.trace_hash = 0;
        if (run.seed == 80 && has(run, 9)) outcome.checker = "Q1";
        if (run.seed == 70 && (has(run, 5) || has(run, 6))) outcome.checker = "R7";
        if (run.seed == 60 && has(run, 7)) outcome.trace_hash = 0;
    });
    for (size_t bug = 0; bug < bug_count; ++bug) {
        const DrawnFate& fate = hunt.fates()[bug];
        EXPECT_EQ(fate.checker, bug == 9 ? "Q1" : bug == 5 || bug == 6 ? "R7" : "") << bug;
        EXPECT_EQ(fate.changes_runs, fate.caught() || bug == 7) << bug;
    }
    EXPECT_EQ(hunt.fates()[9].failing_seed, 80u);
    EXPECT_EQ(hunt.fates()[9].seeds_met, 80u);
    EXPECT_EQ(hunt.fates()[0].seeds_met, 0u);
    EXPECT_LT(hunt.runs(), bug_count * seed_count / 10);
}

TEST(DrawnHunt, blames_no_bug_for_what_only_two_do_together) {
    const auto together = [](const DrawnRun& run, DrawnOutcome& outcome) {
        if (has(run, 3) && has(run, 4)) outcome.checker = "Q1";
    };
    const DrawnHunt hunt = hunt_with(together);
    EXPECT_EQ(hunt.left(), bug_count);
    EXPECT_GT(hunt.fates()[3].failures_in_company, 0u);
    EXPECT_EQ(hunt_with(together, 1).fates()[3].failures_in_company, 0u);
}

TEST(DrawnHunt, finds_a_bug_that_fails_in_some_companies_only) {
    const DrawnHunt hunt = hunt_with([](const DrawnRun& run, DrawnOutcome& outcome) {
        const bool right_timing = run.bugs.size() == 1 || run.bugs.size() > 16;
        if (run.seed == 50 && has(run, 9) && right_timing) outcome.checker = "Q25";
    });
    EXPECT_EQ(hunt.fates()[9].checker, "Q25");
    EXPECT_EQ(hunt.left(), bug_count - 1);
}

TEST(DrawnHunt, leaves_out_seeds_that_fail_anyway) {
    const DrawnHunt hunt = hunt_with([](const DrawnRun& run, DrawnOutcome& outcome) {
        if (run.seed == 4) outcome.checker = "L3";
    });
    EXPECT_EQ(hunt.left(), bug_count);
    EXPECT_EQ(hunt.failing_anyway(), std::vector<uint64_t>{4});
}

TEST(DrawnReport, counts_what_changes_runs_and_is_not_harmless) {
    const HarmlessBugs harmless = parse_harmless("# a comment\n0000000a it only costs time\n\n");
    ASSERT_EQ(harmless, (HarmlessBugs{{"0000000a", "it only costs time"}}));
    const DrawnFate changing{9, true, "", 0, 0};
    const DrawnFate caught{1, true, "Q1", 1, 0};
    DrawnBug escaping;
    escaping.name = "0000000b";
    const std::vector<HuntedBug> bugs = {{{}, {}, ""},          {{}, {9, false, "", 0, 0}, ""},
                                         {{}, changing, "why"}, {escaping, changing, ""},
                                         {{}, caught, ""},      {{}, caught, "wrongly"}};
    EXPECT_EQ(caught_per_cent(bugs), 66u);
    EXPECT_EQ(mutation_scores(bugs), "Caught 2 of 6 mutants (33 %).\nCaught 2 of 4 that change behaviour (50 %).\n");
    const std::string escapes = drawn_escapes(bugs);
    EXPECT_TRUE(escapes.starts_with("0000000b"));
    EXPECT_EQ(std::count(escapes.begin(), escapes.end(), '\n'), 1);
}

}  // namespace
}  // namespace quern::harness
