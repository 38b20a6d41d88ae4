// What a campaign says about the results of its runs.
#include <gtest/gtest.h>

#include "harness/campaign/campaign.h"
#include "harness/plan/switch_table.h"

namespace quern::harness {
namespace {

TEST(CampaignVerdict, each_violation_stands_once_under_its_own_heading) {
    SeedReport report;
    report.result.violations = {{"R7", "<one>"}, {"R7", "<one>"}, {"R9", "<two> [q=3]"}, {"R7", "<three>"}};
    report.result.violation_count = 4;
    CampaignResult result;
    add_report(result, report, {});
    const std::string text = result.failures_text(1);
    EXPECT_EQ(text.find("<one>"), text.rfind("<one>")) << text;
    EXPECT_LT(text.find("<three>"), text.find("broken guarantee R9")) << text;
    EXPECT_NE(text.find("ix=: log index"), std::string::npos) << text;
}

TEST(CampaignVerdict, a_long_one_is_void_if_a_check_never_ran_or_no_fault_hit_a_short_state) {
    CampaignResult result;
    add_report(result, {}, {});
    result.total.coverage.cells[0].fill(1);
    result.seeds = 1000;
    for (const std::string name :
         {"barriers", "bare_quorums.changing", "bare_quorums.probed", "calls.rated", "levels.raised", "regions.present",
          "salvages.complete", "backups.restored", "backups.encrypted", "scrub.repairs"}) {
        EXPECT_EQ(result.why_it_is_void(), "a check never ran: the tally " + name + " is 0");
        result.total.tallies[name] = 1;
    }
    EXPECT_EQ(result.why_it_is_void(), "");
    result.seeds = 5000;
    EXPECT_EQ(result.why_it_is_void(), "some pairs of switches never occurred");
    result.pairs.add(all_switches);
    result.total.drills_judged.fill(1);
    result.total.drills_judged[1] = 0;
    EXPECT_EQ(result.why_it_is_void(), "the drill 'overload' never reached a verdict");
    result.total.drills_judged[1] = 1;
    EXPECT_EQ(result.why_it_is_void(), "");
    result.total.coverage.cells[0][static_cast<size_t>(ProtocolState::erasing)] = 0;
    EXPECT_EQ(result.why_it_is_void(), "no fault struck in the state erasing");
    result.seeds = 999;
    EXPECT_EQ(result.why_it_is_void(), "");
}

// Only the whole campaign is sure to meet every pair of switches.
TEST(CampaignVerdict, no_coverage_is_demanded_of_one_shard_or_of_steered_seeds) {
    const auto is_void = [](const CampaignOptions& options, const std::vector<std::string>& aims) {
        CampaignResult result;
        SeedReport report;
        for (int seed = 0; seed < 1'000; ++seed) {
            report.aims = seed == 500 ? aims : std::vector<std::string>{};
            add_report(result, report, options);
        }
        return !result.why_it_is_void().empty();
    };
    EXPECT_TRUE(is_void({}, {}));
    EXPECT_FALSE(is_void({.shards = 2}, {}));
    EXPECT_FALSE(is_void({}, {"kill@election"}));
}

TEST(CampaignVerdict, one_stall_passes_but_slow_calls_in_many_seeds_fail) {
    CampaignResult result;
    const auto add = [&result](uint64_t slow) {
        SeedReport report;
        report.result.seed = result.seeds + 1;
        report.result.tallies = {{"calls.rated", 500}, {"calls.slow", slow}};
        add_report(result, report, {});
    };
    add(400);
    EXPECT_TRUE(result.good());
    for (int seed = 0; seed < 20; ++seed) add(3);
    EXPECT_FALSE(result.good());
    EXPECT_NE(result.summary_text().find("most in seed 1 (400)"), std::string::npos);
    EXPECT_EQ(result.summary_text().find("PASSED"), std::string::npos);
    EXPECT_NE(result.to_junit().find("<failure"), std::string::npos);
    for (int seed = 0; seed < 500; ++seed) add(0);
    EXPECT_TRUE(result.good());
}

TEST(CampaignVerdict, late_recoveries_fail_a_campaign_only_by_their_rate) {
    CampaignResult result;
    const auto add = [&result](int seeds, bool late) {
        for (; seeds > 0; --seeds) {
            SeedReport report;
            report.result.seed = result.seeds + 1;
            if (late) report.result.tallies = {{"recoveries.late", 9}};
            add_report(result, report, {});
        }
    };
    add(2, true);
    EXPECT_TRUE(result.good());
    EXPECT_NE(result.summary_text().find("late in seed 1"), std::string::npos);
    add(1, true);
    EXPECT_TRUE(result.has_failed());
    add(200, false);
    EXPECT_TRUE(result.good());
}

}  // namespace
}  // namespace quern::harness
