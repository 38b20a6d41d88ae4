#include <gtest/gtest.h>

#include <algorithm>
#include <utility>

#include "harness/chaos/round_plan.h"
#include "harness/chaos/schedule.h"

namespace quern::harness::chaos {
namespace {

std::set<FaultClass> all_troubles() { return usual_fault_classes(); }

ScheduleOptions options_of(uint64_t seed) {
    ScheduleOptions options;
    options.seed = seed;
    options.classes = all_troubles();
    return options;
}

sim::FaultPlan of_trouble(const sim::FaultPlan& plan, FaultClass fault_class) {
    sim::FaultPlan part;
    for (const sim::Fault& fault : plan.faults) {
        if (fault_class_of(fault) == fault_class) part.faults.push_back(fault);
    }
    return part;
}

TEST(Schedule, is_the_same_for_a_seed_and_another_for_the_next) {
    EXPECT_EQ(make_schedule(options_of(5)), make_schedule(options_of(5)));
    EXPECT_NE(make_schedule(options_of(5)), make_schedule(options_of(6)));
}

TEST(Schedule, lies_within_its_length_and_can_be_read_by_the_simulator) {
    for (uint64_t seed = 1; seed <= 200; ++seed) {
        const ScheduleOptions options = options_of(seed);
        const sim::FaultPlan plan = make_schedule(options);
        ASSERT_FALSE(plan.faults.empty());
        for (const sim::Fault& fault : plan.faults) {
            EXPECT_GE(fault.at.ns, 0);
            EXPECT_LE(fault.end().ns, options.length_ms * 1'000'000);
            EXPECT_FALSE(fault.a.empty());
        }
        const auto read = sim::FaultPlan::parse(plan.to_string());
        ASSERT_TRUE(read) << read.error().detail;
        EXPECT_EQ(*read, plan);
    }
}

TEST(Schedule, each_trouble_comes_up_and_without_it_the_others_stay_as_they_were) {
    std::set<FaultClass> seen;
    for (uint64_t seed = 1; seed <= 50; ++seed) {
        const sim::FaultPlan plan = make_schedule(options_of(seed));
        for (const sim::Fault& fault : plan.faults) seen.insert(fault_class_of(fault));
        ScheduleOptions less = options_of(seed);
        less.classes.erase(FaultClass::kill);
        const sim::FaultPlan rest = make_schedule(less);
        const sim::FaultPlan pauses = of_trouble(plan, FaultClass::pause);
        if (pauses.faults.size() < plan.faults.size()) {
            EXPECT_EQ(of_trouble(rest, FaultClass::pause), pauses) << seed;
        }
    }
    EXPECT_EQ(seen, all_troubles());
}

TEST(Schedule, power_fails_on_no_disk_that_can_be_full) {
    for (uint64_t seed = 1; seed <= 200; ++seed) {
        const ScheduleOptions options = options_of(seed);
        const std::string small = "s" + std::to_string(small_disk_node(options));
        for (const sim::Fault& fault : make_schedule(options).faults) {
            const bool there = std::find(fault.a.begin(), fault.a.end(), small) != fault.a.end();
            EXPECT_FALSE(fault.kind == sim::FaultKind::disk_full && !there);
            EXPECT_FALSE(fault.kind == sim::FaultKind::power_loss && there);
        }
    }
}

TEST(Schedule, no_trouble_is_no_fault) {
    ScheduleOptions options;
    EXPECT_TRUE(make_schedule(options).faults.empty());
}

TEST(Schedule, knows_when_two_clocks_are_off_at_once) {
    const auto right = [](const char* lines) { return clocks_have_a_majority(*sim::FaultPlan::parse(lines)); };
    EXPECT_TRUE(right("1 clock_jump at=1 for=2 a=s1 ms=5\n2 clock_jump at=2 for=2 a=s1 ms=5\n"));
    EXPECT_TRUE(right("1 clock_jump at=1 for=2 a=s1 ms=5\n2 clock_jump at=4 for=2 a=s2 ms=5\n"));
    EXPECT_FALSE(right("1 clock_jump at=1 for=2 a=s1 ms=5\n2 clock_jump at=2 for=2 a=s2 ms=5\n"));
    EXPECT_TRUE(right("1 clock_jump at=1 for=2 a=s1 ms=5\n2 kill at=2 for=2 a=s2\n"));
}

TEST(MemberSchedule, is_empty_unless_asked_for_and_leaves_the_other_faults_alone) {
    ScheduleOptions options = options_of(5);
    EXPECT_TRUE(make_member_schedule(options).empty());
    options.classes.insert({FaultClass::join, FaultClass::drain, FaultClass::wipe});
    EXPECT_EQ(make_member_schedule(options).size(), 6u);
    EXPECT_EQ(make_schedule(options), make_schedule(options_of(5)));
}

TEST(MemberSchedule, strikes_only_members_and_keeps_three_of_them) {
    for (uint64_t seed = 1; seed <= 200; ++seed) {
        ScheduleOptions options{.seed = seed, .nodes = 4, .classes = {FaultClass::drain, FaultClass::wipe}};
        if (seed % 2 == 0) options.classes.insert(FaultClass::join);
        std::set<uint32_t> members = {1, 2, 3, 4};
        int64_t last_ms = 0;
        for (const MemberChange& change : make_member_schedule(options)) {
            EXPECT_LE(std::exchange(last_ms, change.at_ms), change.at_ms);
            EXPECT_EQ(members.insert(change.node).second, change.kind == FaultClass::join);
            if (change.kind == FaultClass::drain) members.erase(change.node);
            EXPECT_GE(members.size(), 3u);
        }
        EXPECT_LT(last_ms, options.length_ms);
    }
}

TEST(Troubles, have_names) {
    for (const FaultClass fault_class : all_troubles())
        EXPECT_EQ(fault_class_from(fault_class_name(fault_class)), fault_class);
    EXPECT_FALSE(fault_class_from("flood"));
}

TEST(RoundPlan, fits_into_real_time_and_keeps_the_faults) {
    RoundPlanOptions options;
    options.nodes = 5;
    options.length_ms = 8'000;
    options.classes = all_troubles();
    for (uint64_t seed = 1; seed <= 50; ++seed) {
        options.seed = seed;
        const RunPlan plan = make_round_plan(options);
        EXPECT_EQ(plan.storage_nodes, 5);
        EXPECT_EQ(plan.chaos_ms, 8'000);
        EXPECT_LE(plan.request_timeout_ms, 5'000);
        EXPECT_FALSE(plan.faults.faults.empty());
        const auto read = RunPlan::parse(plan.to_string());
        ASSERT_TRUE(read) << read.error().detail;
        EXPECT_EQ(read->faults, plan.faults);
    }
}

}  // namespace
}  // namespace quern::harness::chaos
