// Tests the switches of swarm testing on plans alone; nothing is simulated.
#include "harness/plan/switches.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "harness/plan/drill.h"
#include "harness/plan/plan_load.h"
#include "harness/plan/switch_table.h"

namespace quern::harness {
namespace {

using SwitchNames = std::vector<std::string>;

const std::vector<RunPlan>& default_swarm_plans() {
    static const std::vector<RunPlan> plans = [] {
        std::vector<RunPlan> all;
        for (uint64_t seed = 1; seed <= 1'000; ++seed) all.push_back(swarm_plan(seed));
        return all;
    }();
    return plans;
}

template <typename Predicate>
int64_t per_mille_of_plans(Predicate holds) {
    return std::ranges::count_if(default_swarm_plans(), holds);
}

int64_t per_mille_with(uint64_t all_of, uint64_t none_of = 0) {
    return per_mille_of_plans([=](const RunPlan& plan) { return (switches_of(plan) & (all_of | none_of)) == all_of; });
}

TEST(Switches, the_table_is_in_the_order_of_the_names) {
    EXPECT_EQ(switch_names(bits_of(Switch::fifo, Switch::listings, Switch::native, Switch::attacks, Switch::faults,
                                   Switch::notes_key_uses)),
              (SwitchNames{"fifo", "listings", "native", "attacks", "faults", "notes_key_uses"}));
    EXPECT_EQ(switch_names(switches_of(RunPlan{})), SwitchNames{"native"});
}

TEST(Switches, any_600_consecutive_seeds_meet_every_legal_pair) {
    for (const uint64_t first : {1U, 77U, 123'456U, 7'500'001U}) {
        PairCoverage pairs;
        for (uint64_t seed = first; seed < first + 600; ++seed) pairs.add(switches_of(swarm_plan(seed)));
        EXPECT_EQ(pairs.missing(), SwitchNames{}) << "from seed " << first;
    }
    PairCoverage by_design;
    for (const uint64_t set : covering_sets()) by_design.add(set);
    EXPECT_EQ(by_design.missing(), SwitchNames{});
    EXPECT_LE(covering_sets().size(), 60U) << "or more than a tenth of the seeds is not drawn freely";
}

TEST(Switches, only_one_covering_set_has_both_the_longest_runs_and_most_switches) {
    const auto is_huge = [](uint64_t set) {
        return is_on(set, Switch::short_retention) && switches_in(set).size() > 20;
    };
    EXPECT_EQ(std::ranges::count_if(covering_sets(), is_huge), 1);
}

TEST(Switches, the_report_names_the_pairs_that_did_not_occur) {
    PairCoverage pairs;
    EXPECT_EQ(pairs.legal(), switch_count * (switch_count - 1) / 2 - illegal_pairs().size());
    pairs.add(all_switches & ~bit_of(Switch::fifo));
    pairs.add(all_switches & ~bit_of(Switch::backups));
    EXPECT_EQ(pairs.missing(), SwitchNames{"fifo + backups"});
    EXPECT_EQ(pairs.met(), pairs.legal() - 1);
    EXPECT_NE(pairs.table().find("\n 3 priorities               2   1   2\n"), std::string::npos) << pairs.table();
}

TEST(Switches, no_plan_has_an_illegal_pair_or_an_unmet_need) {
    for (const RunPlan& plan : default_swarm_plans()) {
        const uint64_t on = switches_of(plan);
        EXPECT_NE(on & protocol_switches, 0U) << plan.seed;
        for (const Switch which : switches_in(on)) {
            const SwitchInfo& info = info_of(which);
            EXPECT_TRUE(is_legal_with(which, on)) << plan.seed << " " << info.name;
            EXPECT_TRUE(info.needs == 0 || (on & info.needs) != 0) << plan.seed << " " << info.name;
        }
    }
}

TEST(Switches, features_and_sqs_are_common) {
    for (const Switch which : switches_in((feature_switches & ~bit_of(Switch::short_retention)) | sqs_switches)) {
        EXPECT_GT(per_mille_with(bit_of(which)), 290) << info_of(which).name;
        EXPECT_LT(per_mille_with(bit_of(which)), 560) << info_of(which).name;
    }
    EXPECT_NEAR(static_cast<double>(per_mille_with(0, sqs_switches)), 330, 60);
    EXPECT_GT(per_mille_with(bits_of(Switch::announce, Switch::names_askers, Switch::notes_key_uses)), 500);
}

TEST(Switches, a_quarter_of_the_plans_have_topics) {
    EXPECT_NEAR(static_cast<double>(per_mille_with(bit_of(Switch::topics))), 270, 50);
}

// The combinations in which bugs of the queue were found on real nodes.
TEST(Switches, triples_that_once_hid_bugs_are_not_rare) {
    using enum Switch;
    for (const uint64_t triple :
         {bits_of(dead_letters, redrives, size_limits), bits_of(fifo, backups, size_limits),
          bits_of(dead_letters, pauses, short_retention), bits_of(fifo, short_retention, native),
          bits_of(sqs_json, partitions, faults), bits_of(sqs_json, queue_moves, faults)}) {
        EXPECT_GE(per_mille_with(triple), 12) << testing::PrintToString(switch_names(triple));
    }
    EXPECT_GE(per_mille_of_plans([](const RunPlan& plan) {
                  return plan.uses_sqs() && plan.queue_moves > 0 && plan.chaos_ms >= 40'000 &&
                         plan.weights[static_cast<size_t>(OpKind::delete_queue)] == 0;
              }),
              25);
}

TEST(Switches, many_calls_meet_no_fault) {
    EXPECT_NEAR(static_cast<double>(per_mille_with(bit_of(Switch::faults))), 770, 50);
    EXPECT_GT(per_mille_with(bit_of(Switch::sqs_json), bit_of(Switch::faults)), 60);
    const int64_t with_a_quiet_start = per_mille_of_plans([](const RunPlan& plan) {
        const int64_t quiet_ms = plan.chaos_ms / 4;
        const bool points_wait =
            (plan.fault_points == 0 && plan.late_answers == 0) || plan.fault_points_from_ms >= quiet_ms;
        return !plan.faults.faults.empty() && plan.faults.faults.front().at.ns >= quiet_ms * 1'000'000 && points_wait;
    });
    EXPECT_GT(with_a_quiet_start, 400);
}

TEST(Switches, every_drill_is_drawn) {
    std::set<int64_t> drills;
    for (uint64_t seed = 1; seed <= 3'000; ++seed) drills.insert(swarm_plan(seed).drill);
    EXPECT_EQ(drills.size(), drill_count);
}

TEST(Switches, drills_that_allow_twice_the_latency_get_fast_disks) {
    for (const Drill drill : {Drill::slow_node, Drill::hostile, Drill::grow_and_shrink}) {
        int64_t slowest_sync_us = 0;
        for (uint64_t seed = 1; seed <= 3'000; ++seed) {
            const RunPlan plan = swarm_plan(seed);
            if (plan.drill == static_cast<int64_t>(drill)) slowest_sync_us = std::max(slowest_sync_us, plan.sync_us);
        }
        EXPECT_EQ(slowest_sync_us, 1'000) << drill_name(drill);
    }
}

TEST(Switches, the_load_is_neither_tiny_nor_huge) {
    for (const RunPlan& plan : default_swarm_plans()) {
        EXPECT_LT(expected_calls(plan), 11'000) << plan.seed;
        EXPECT_GE(plan.calls_max, 70) << plan.seed;
        EXPECT_TRUE(plan.hot_queue != 0 || expected_calls(plan) >= 100) << plan.seed;
        EXPECT_TRUE(plan.short_retention == 0 || (plan.chaos_ms >= 80'000 && expected_calls(plan) < 1'000))
            << plan.seed;
    }
}

TEST(Switches, options_force_and_forbid_them) {
    for (uint64_t seed = 1; seed <= 100; ++seed) {
        const auto on = [seed](const SwarmOptions& options) { return switches_of(swarm_plan(seed, options)); };
        const uint64_t everything = feature_switches | protocol_switches;
        EXPECT_EQ(on({.kind = PlanKind::features}) & everything, everything) << seed;
        EXPECT_EQ(on({.kind = PlanKind::sqs}) & sqs_switches, sqs_switches) << seed;
        EXPECT_TRUE(is_on(on({.kind = PlanKind::backups}), Switch::backups)) << seed;
        EXPECT_TRUE(is_on(on({.kind = PlanKind::parts}), Switch::hot_queue)) << seed;
        EXPECT_EQ(on({.faults = false, .hostile = 0}) & bits_of(Switch::faults, Switch::attacks), 0U) << seed;
        EXPECT_TRUE(is_on(on({.weights = *SwarmWeights::parse("redrive=300")}), Switch::dead_letters)) << seed;
        EXPECT_EQ(on({.kind = PlanKind::small}), bits_of(Switch::native, Switch::faults)) << seed;
    }
}

TEST(Switches, each_can_be_turned_off_with_only_those_that_need_it) {
    for (size_t at = 0; at < 100; ++at) {
        const uint64_t before = switches_of(default_swarm_plans()[at]);
        for (const Switch which : switches_in(before)) {
            RunPlan plan = default_swarm_plans()[at];
            turn_off(plan, which);
            EXPECT_EQ(switch_names(switches_of(plan)), switch_names(legal_switches(0, before & ~bit_of(which), 0)));
        }
    }
}

TEST(Switches, turning_one_off_rewrites_listed_operations) {
    RunPlan plan;
    plan.native = 0;
    plan.sqs_json = plan.sqs_query = plan.scripted = 1;
    plan.operations.resize(2);
    plan.operations[1].kind = OpKind::bad_request;
    for (PlannedOperation& op : plan.operations) op.protocol = Protocol::sqs_json;
    turn_off(plan, Switch::sqs_json);
    ASSERT_EQ(plan.operations.size(), 2U);
    EXPECT_EQ(plan.operations[0].protocol, Protocol::sqs_query);
    turn_off(plan, Switch::sqs_query);
    ASSERT_EQ(plan.operations.size(), 1U);
    EXPECT_EQ(plan.operations[0].protocol, Protocol::native);
    EXPECT_EQ(plan.native, 1);
}

TEST(Switches, features_stands_for_several) {
    RunPlan plan;
    plan.features = 1;
    expand_features(plan);
    EXPECT_EQ(switch_names(switches_of(plan)),
              (SwitchNames{"fifo", "tenants", "priorities", "dead_letters", "redrives", "pauses", "subscriptions",
                           "native", "sqs_json", "sqs_query"}));
}

TEST(Switches, the_default_workload_has_the_operations_that_can_work) {
    RunPlan plan;
    use_default_workload(plan);
    EXPECT_GT(weight_in(plan, OpKind::send), 0);
    EXPECT_EQ(switch_names(switches_of(plan)), (SwitchNames{"tags", "listings", "native"}));
    plan.dead_letters = plan.sqs_query = 1;
    use_default_workload(plan);
    for (const OpKind kind : {OpKind::redrive, OpKind::add_permission, OpKind::bad_request}) {
        EXPECT_GT(weight_in(plan, kind), 0) << op_kind_name(kind);
    }
}

}  // namespace
}  // namespace quern::harness
