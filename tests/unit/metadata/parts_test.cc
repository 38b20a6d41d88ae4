// A queue gets parts and loses them: the catalogue's commands, and when the planner gives them.
#include "system/metadata/planner/part_planner.h"
#include "system/metadata/validate.h"
#include "tests/unit/metadata/planner_fixture.h"

namespace quern::metadata {
namespace {

struct QueueParts : Planner {
    static constexpr ErrorCode stale = ErrorCode::stale_catalogue;
    void SetUp() override {
        begin(3, 4);
        CreateQueue creation = make_queue("hot");
        creation.attributes.partitions = 3;
        creation.attributes.leased_messages_max = 100;
        id = queue_of(run(creation)).id;
    }
    void TearDown() override {
        CatalogueState restored;
        ASSERT_TRUE(restored.restore(state.freeze(100).chunks()));
        EXPECT_EQ(restored.with_parts, state.with_parts);
        for (const auto& [queue, record] : state.queues) EXPECT_EQ(*restored.find_queue(queue), record);
    }
    ErrorCode code(const decltype(Command::operation)& operation) { return error_of(run(operation)); }
    QueueRecord queue() const { return *state.find_queue(id); }
    QueueRecord part(size_t number) const { return *state.find_queue(queue().parts.all.at(number).id); }
    CatalogueVersion version() const { return queue().parts.version; }
    ErrorCode add(uint32_t to) { return code(AddPart{id, GroupId(to), version()}); }
    ErrorCode set_attributes(uint64_t partitions, uint64_t messages_max = 0) {
        SetQueueAttributes change;
        change.name = queue().name;
        change.attributes.partitions = partitions;
        change.attributes.queue_messages_max = messages_max;
        change.mask = attribute_mask_all();
        return code(change);
    }
    ErrorCode set_minimum(uint8_t count) {
        SetQueueAttributes change;
        change.name = queue().name;
        change.policies = QueuePolicies{.min_partitions = count};
        change.mask = min_partitions_bit;
        return code(change);
    }
    // Shares the work out among the open parts, and carries out one plan. A part is full at 1,000.
    size_t plan_for(uint64_t work, bool may_shrink = true) {
        PartedQueue known{"hot",      queue().attributes.partitions,   version(), {}, true,
                          may_shrink, queue().policies->min_partitions};
        const auto open = static_cast<uint64_t>(std::ranges::count(queue().parts.all, false, &Parts::Part::closing));
        for (const Parts::Part& one : queue().parts.all) {
            const GroupId at = state.find_queue(one.id)->group;
            known.parts.push_back({one.id, at, one.closing, false, false});
            group_loads[at.value].work = one.closing ? 0 : work / open;
            group_loads[at.value].busiest = {{one.id, group_loads[at.value].work, true}};
        }
        Plan plan;
        plan_parts(input(), {known}, {UINT32_MAX, 1000}, plan);
        for (const Plan::Step& step : plan.steps) {
            EXPECT_EQ(std::visit([&](const auto& command) { return code(command); }, step.command), ok) << step.text;
        }
        reasons = plan.waits;
        return plan.steps.size();
    }
    QueueId id;
    std::vector<std::string> reasons;
};

TEST_F(QueueParts, as_many_as_the_attribute_allows_share_the_leases_and_have_no_name) {
    const AddPart first{id, GroupId(2), version()};
    EXPECT_EQ(add(0), ErrorCode::invalid_argument);
    ASSERT_EQ(code(first), ok);
    EXPECT_EQ(code(first), stale);
    ASSERT_EQ(add(3), ok);
    EXPECT_EQ(add(4), ErrorCode::over_limit);
    EXPECT_EQ(part(2).parts, queue().parts);
    EXPECT_EQ(part(2).whole_name(), "hot");
    EXPECT_EQ(part(2).attributes_in_group().leased_messages_max, 33u);
    EXPECT_EQ(state.names.size(), 1u);
}

TEST_F(QueueParts, only_one_that_closes_ends_and_only_when_that_is_decided) {
    ASSERT_EQ(add(2), ok);
    const QueueId second = part(1).id;
    EXPECT_EQ(code(ClosePart{id, true, version()}), stale);
    EXPECT_EQ(code(EndPart{second, version()}), stale);
    ASSERT_EQ(code(ClosePart{second, true, version()}), ok);
    ASSERT_EQ(code(EndPart{second, version()}), ok);
    EXPECT_EQ(code(ClosePart{second, false, version()}), stale);
    ASSERT_EQ(code(DecideMove{second, part(1).move, false}), ok);
    run(ForgetCopy{second, part(1).home});
    ASSERT_EQ(code(EndPart{second, version()}), ok);
    ASSERT_EQ(code(DecideMove{second, part(1).move, true}), ok);
    EXPECT_EQ(queue().parts.all.size(), 1u);
    EXPECT_EQ(state.find_queue(second)->state, QueueStateKind::deleting);
}

TEST_F(QueueParts, keep_their_totals_and_their_version_only_from_level_8) {
    for (const uint32_t level : {lossless_level, evidence_level, evidence_level}) {
        state.settings.level = level;
        ASSERT_EQ(add(2), ok);
        const CatalogueVersion before = version();
        ASSERT_EQ(code(TagQueue{queue().name, {{"at", std::to_string(before.value)}}, {}}), ok);
        EXPECT_EQ(version() == before, level == evidence_level);
        ASSERT_EQ(code(ClosePart{part(1).id, true, version()}), ok);
        ASSERT_EQ(code(EndPart{part(1).id, version()}), ok);
        ASSERT_EQ(code(DecideMove{part(1).id, part(1).move, true, {1, 0, 7}}), ok);
    }
    EXPECT_EQ(*queue().removed_totals, (PartTotals{2, 0, 14}));

    FrozenCatalogue for_backup = state.freeze(100);
    for_backup.leave_out_totals();
    CatalogueState restored;
    ASSERT_TRUE(restored.restore(for_backup.chunks()));
    EXPECT_FALSE(restored.uses_totals) << "release 0.2.0 could not read it";
    EXPECT_EQ(restored.find_queue(id)->parts, queue().parts);
}

TEST_F(QueueParts, a_deleted_queue_is_forgotten_after_its_parts) {
    ASSERT_EQ(add(2), ok);
    DeleteQueue deletion;
    deletion.name = queue().name;
    ASSERT_EQ(code(deletion), ok);
    EXPECT_EQ(part(1).state, QueueStateKind::deleting);
    EXPECT_EQ(code(ForgetQueue{id}), stale);
    EXPECT_EQ(code(ForgetQueue{part(1).id}), ok);
    EXPECT_EQ(code(ForgetQueue{id}), ok);
}

TEST_F(QueueParts, do_not_go_with_a_size_limit_nor_beyond_their_own_limit) {
    EXPECT_EQ(set_attributes(limits::parts_max), ok);
    EXPECT_EQ(set_attributes(limits::parts_max + 1), ErrorCode::invalid_attribute);
    EXPECT_EQ(set_attributes(2, 10), ErrorCode::invalid_attribute);
    EXPECT_TRUE(validate_attributes({.leased_messages_max = 2, .partitions = 2}).has_value());
    EXPECT_FALSE(validate_attributes({.leased_messages_max = 2, .partitions = 3}).has_value());
    ASSERT_EQ(add(2), ok);
    EXPECT_EQ(set_attributes(1, 10), ErrorCode::invalid_attribute);
    ASSERT_EQ(set_attributes(1), ok);
    EXPECT_EQ(plan_for(5000), 1u);
    EXPECT_TRUE(queue().parts.all[1].closing);
}

TEST_F(QueueParts, follow_the_load_and_rest_in_between) {
    EXPECT_EQ(plan_for(999), 0u);
    EXPECT_EQ(plan_for(1000), 1u);
    EXPECT_NE(part(1).group, queue().group);
    EXPECT_EQ(plan_for(1998), 0u);
    EXPECT_EQ(plan_for(500), 0u);
    EXPECT_EQ(plan_for(498, false), 0u);
    EXPECT_EQ(plan_for(498), 1u);
    EXPECT_TRUE(queue().parts.all[1].closing);
    EXPECT_EQ(plan_for(1000), 1u);
    EXPECT_FALSE(queue().parts.all[1].closing);
    EXPECT_EQ(plan_for(9000), 1u);
    EXPECT_EQ(plan_for(9000), 0u);
    EXPECT_EQ(queue().parts.all.size(), 3u);
}

struct MinimumOfParts : QueueParts {
    void SetUp() override {
        QueueParts::SetUp();
        ASSERT_EQ(code(SetCluster{Setting::level, newest_level}), ok);
    }
};

TEST_F(MinimumOfParts, lies_between_one_and_the_maximum) {
    for (const int wrong : {0, 4, 255})
        EXPECT_EQ(set_minimum(static_cast<uint8_t>(wrong)), ErrorCode::invalid_attribute);
    ASSERT_EQ(set_minimum(3), ok);
    EXPECT_EQ(set_attributes(2), ErrorCode::invalid_attribute);
    EXPECT_EQ(state.with_parts, std::set{id});
}

TEST_F(MinimumOfParts, must_fit_into_the_owners_share_of_queues) {
    state.bounds.queues_max = 4;
    EXPECT_EQ(set_minimum(3), ErrorCode::over_limit);
    EXPECT_EQ(set_minimum(2), ok);
    CreateQueue creation = make_queue("other");
    creation.attributes.partitions = 2;
    creation.policies = QueuePolicies{.min_partitions = 2};
    EXPECT_EQ(code(creation), ErrorCode::over_limit);
}

TEST_F(MinimumOfParts, is_reached_and_kept_without_load) {
    ASSERT_EQ(set_minimum(3), ok);
    for (const size_t steps : {1u, 1u, 0u}) EXPECT_EQ(plan_for(0), steps);
    EXPECT_EQ(std::set({part(0).group, part(1).group, part(2).group}).size(), 3u);
    ASSERT_EQ(set_minimum(2), ok);
    for (const size_t steps : {1u, 0u}) EXPECT_EQ(plan_for(0), steps);
    EXPECT_TRUE(queue().parts.all[2].closing);
    ASSERT_EQ(set_minimum(3), ok);
    EXPECT_EQ(plan_for(0), 1u);
    EXPECT_EQ(queue().parts.open_count(), 3u);
}

TEST_F(MinimumOfParts, waits_for_groups_with_free_space) {
    ASSERT_EQ(set_minimum(2), ok);
    reports[1].has_room = false;
    EXPECT_EQ(plan_for(0), 0u);
    EXPECT_TRUE(reasons.at(0).starts_with("queue hot has 1 of at least 2 partitions"));
}

TEST_F(MinimumOfParts, waits_for_a_group_that_can_commit) {
    ASSERT_EQ(set_minimum(2), ok);
    for (const uint32_t id : {1u, 2u, 3u}) reports[id].impairments = impairment::disk_stuck;
    EXPECT_EQ(plan_for(1000), 0u);
    reports.clear();
    EXPECT_EQ(plan_for(0), 1u);
}

TEST_F(QueueParts, are_not_put_into_busy_groups) {
    for (const uint32_t number : {2u, 3u, 4u}) group_loads[number].work = 500;
    EXPECT_EQ(plan_for(1000), 0u);
    EXPECT_TRUE(reasons.at(0).ends_with("add nodes"));
    group_loads[3].work = 499;
    EXPECT_EQ(plan_for(1000), 1u);
    EXPECT_EQ(part(1).group, GroupId(3));
}

}  // namespace
}  // namespace quern::metadata
