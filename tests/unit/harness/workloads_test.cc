// Each workload does its work in a short plan.
#include <gtest/gtest.h>

#include "harness/run/runner.h"
#include "harness/scenarios/unusual_records.h"
#include "system/metadata/validate.h"

namespace quern::harness {
namespace {

std::map<std::string, uint64_t> tallies_with(const std::string& lines) {
    const RunResult result =
        run(RunPlan::parse("chaos_ms 15s\nclients 2\nfault kill at=8s for=1s a=s2\n" + lines).value());
    for (const Violation& violation : result.violations) ADD_FAILURE() << violation.text;
    return result.tallies;
}

TEST(Workloads, other_accounts_are_served_and_refused_and_their_records_travel) {
    auto tallies = tallies_with("accounts on\nregions on\nbackups on\nqueue_moves 1\n");
    for (const char* name :
         {"accounts.ok", "accounts.access_denied", "accounts.unauthenticated", "unusual.snapshot.keys",
          "unusual.move.owner", "unusual.backup.grants", "unusual.salvage.share"})
        EXPECT_GT(tallies[name], 0U) << name;
}

TEST(Workloads, sqs_clients_use_one_name_in_several_regions) {
    auto tallies = tallies_with("regions on\nsqs_json on\n");
    EXPECT_GT(tallies["regions.present"], 0U);
    EXPECT_GT(tallies["regions.absent"], 0U);
}

TEST(Workloads, disks_fill_and_the_level_rises_during_the_faults) {
    EXPECT_GT(tallies_with("small_disks on\nsegment_kib 128\n")["disks.filled_during_faults"], 0U);
    EXPECT_EQ(tallies_with("rising_level on\n")["levels.raised"], 1U);
}

TEST(Workloads, published_messages_meet_every_fate) {
    auto tallies = tallies_with("topics on\nsqs_query on\nqueue_moves 1\n");
    for (const char* name : {"topics.delivered", "topics.diverted", "topics.discarded", "topics.received",
                             "topics.sdk_calls", "topics.moved"})
        EXPECT_GT(tallies[name], 0U) << name;
}

TEST(Workloads, calls_behind_the_barrier_are_strict) {
    EXPECT_EQ(tallies_with("barrier on\n")["calls.strict"], tallies_with("")["calls.strict"] + 3);
}

TEST(Workloads, unusual_queues_are_valid_and_cover_every_setting) {
    Prng random(1);
    std::set<std::string_view> fields;
    for (int i = 0; i < 200; ++i) {
        metadata::QueueRecord queue;
        queue.name = {metadata::default_account, i % 2 == 0 ? "q" : "q.fifo"};
        draw_unusual_settings(queue, true, true, random);
        EXPECT_TRUE(metadata::validate_creation({queue.name, queue.attributes, queue.tags, queue.policies}));
        for (const std::string_view field : differing_fields(queue, {})) fields.insert(field);
    }
    constexpr size_t tags_and_policies = 8;
    EXPECT_EQ(fields.size(), metadata::attribute_table().size() + tags_and_policies);
}

}  // namespace
}  // namespace quern::harness
