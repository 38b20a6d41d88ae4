// Backups and scrubs as parts of a run. tests/seeds/planted_bugs.table shows that their checks can fail.
#include <gtest/gtest.h>

#include "harness/run/runner.h"

namespace quern::harness {
namespace {

RunPlan short_plan_with(const std::string& lines) {
    return RunPlan::parse("chaos_ms 5000\nclients 3\nweight_send 3\nweight_receive 1\nweight_delete 1\n" + lines)
        .value();
}

TEST(BackupRun, a_backup_is_taken_beside_faults_and_restored) {
    RunResult result = run(short_plan_with("backups 1\nfault 1 kill at=1 for=0.5 a=s2\n"));
    EXPECT_EQ(result.violation_count, 0u);
    EXPECT_GE(result.tallies["backups.taken"], 1u);
    EXPECT_GT(result.tallies["backups.messages"], 16u);  // the operator's own
    EXPECT_EQ(result.tallies["backups.restored"], 1u);
}

TEST(BackupRun, some_seeds_encrypt_and_a_restore_without_the_declared_disks_is_refused) {
    uint64_t encrypted = 0;
    uint64_t refused = 0;
    for (int seed = 1; seed <= 4; ++seed) {
        RunResult result = run(short_plan_with("backups 1\nencrypted_disks 1\nseed " + std::to_string(seed) + "\n"));
        EXPECT_EQ(result.violation_count, 0u) << seed;
        EXPECT_EQ(result.tallies["backups.restored"], 1u) << seed;
        encrypted += result.tallies["backups.encrypted"] > 0 ? 1 : 0;
        refused += result.tallies["backups.restores_refused"];
    }
    EXPECT_GT(encrypted, 0u);
    EXPECT_LT(encrypted, 4u);
    EXPECT_GT(refused, 0u);
}

TEST(BackupRun, the_new_cluster_is_part_of_the_story_and_stops_with_the_run) {
    const RunPlan plan = short_plan_with("backups 1\n");
    RunOptions options;
    options.until_word = " rs1 ";
    RunResult stopped = run(plan, std::move(options));
    const RunResult whole = run(plan);
    EXPECT_EQ(stopped.violation_count, 0u);
    EXPECT_GE(stopped.tallies["backups.taken"], 1u);
    EXPECT_EQ(stopped.tallies["backups.restored"], 0u);
    EXPECT_LT(stopped.events, whole.events);
    EXPECT_NE(stopped.trace_hash, whole.trace_hash);
}

TEST(ScrubCheck, damage_that_no_client_reads_is_repaired) {
    for (int seed = 1; seed <= 4; ++seed) {
        RunResult result = run(short_plan_with("scrub_ms 2000\nseed " + std::to_string(seed) + "\n"));
        EXPECT_EQ(result.violation_count, 0u) << seed;
        EXPECT_EQ(result.tallies["scrub.repairs"], 1u) << seed;
    }
}

}  // namespace
}  // namespace quern::harness
