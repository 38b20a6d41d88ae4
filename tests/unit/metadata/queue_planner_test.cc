// How many groups the planner wants, and which queues it moves.
#include "system/metadata/planner/queue_planner.h"

#include "tests/unit/metadata/planner_fixture.h"

namespace quern::metadata {
namespace {

struct QueuePlanner : Planner {
    PlannerInput with_queues() {
        for (auto& [id, load] : group_loads) load = {};
        for (const auto& [id, queue] : queue_loads) {
            GroupLoad& load = group_loads[state.find_queue(id)->group.value];
            load.work += queue.work;
            load.messages += queue.fits_a_move ? 0 : limits::moved_messages_max + 1;
            load.busiest.push_back(queue);
        }
        PlannerInput known = input();
        known.queues = state.names.size();
        return known;
    }
    QueuePicture picture() {
        QueuePicture picture;
        picture.next_group = state.groups.rbegin()->first.next();
        for (const auto& [id, count] : state.active_in_group) {
            picture.groups[id] = {count, state.named_in_records.contains(id), resting.contains(id)};
        }
        for (const auto& [id, queue] : state.queues) picture.queues[id] = {queue.name.name, queue.group, queue.version};
        return picture;
    }
    // Carries out one plan to its end.
    Plan plan_once() {
        Plan plan;
        plan_queue_moves(with_queues(), picture(), plan);
        plan_group_count(with_queues(), picture(), plan);
        for (const Plan::Step& step : plan.steps) {
            const Reply reply = std::visit([&](const auto& command) { return run(command); }, step.command);
            EXPECT_EQ(error_of(reply), ok) << step.text;
            if (const auto* queue = std::get_if<QueueRecord>(&reply.result)) finish_move(*queue);
        }
        return plan;
    }
    void finish_move(const QueueRecord& queue) {
        if (queue.move) run(ForgetCopy{queue.id, queue_of(run(DecideMove{queue.id, queue.move, true})).home});
    }
    size_t steps_to_rest() {
        size_t steps = 0;
        for (int round = 0; round < 200; ++round) {
            const size_t more = plan_once().steps.size();
            if (more == 0) return steps;
            steps += more;
        }
        ADD_FAILURE() << "the planner never rests";
        return steps;
    }
    QueueId add_queue(uint32_t group = 0, uint64_t work = 0, bool fits = true) {
        const QueueRecord queue = queue_of(run(make_queue("q" + std::to_string(state.queues.size()))));
        if (group != 0) finish_move(queue_of(run(MoveQueue{queue.id, GroupId(group), queue.version})));
        if (work != 0 || !fits) queue_loads[queue.id] = {queue.id, work, fits};
        return queue.id;
    }
    size_t groups() const { return state.groups_by_load.size(); }

    std::map<QueueId, QueueLoad> queue_loads;
};

TEST_F(QueuePlanner, groups_are_made_up_to_two_a_node_as_far_as_there_are_queues) {
    begin(6, 2);
    EXPECT_EQ(steps_to_rest(), 0u);
    for (int i = 0; i < 5; ++i) add_queue();
    steps_to_rest();
    EXPECT_EQ(groups(), 5u);
    for (int i = 0; i < 50; ++i) add_queue();
    steps_to_rest();
    EXPECT_EQ(groups(), 12u);
    for (uint32_t id = 1; id <= 6; ++id) EXPECT_EQ(load(id), 1 + 12 * 3 / 6u);
}

TEST_F(QueuePlanner, a_new_group_spans_zones_and_avoids_silent_nodes) {
    begin(6, 1);
    for (uint32_t id = 1; id <= 6; ++id) place(id, "host" + std::to_string(id), std::string(1, "abcaaa"[id - 1]));
    silence({5}, 1);
    add_queue();
    add_queue();
    steps_to_rest();
    EXPECT_EQ(group(2).replicas, node_ids({1, 2, 3}));
    silence({1, 2, 3}, 1);
    add_queue();
    EXPECT_EQ(plan_once().waits.size(), 1u);
    EXPECT_EQ(groups(), 2u);
}

TEST_F(QueuePlanner, groups_end_down_to_sixteen_a_node_or_to_two_if_queues_are_few) {
    begin(1, 20, 1);
    for (int i = 0; i < 40; ++i) add_queue();
    steps_to_rest();
    EXPECT_EQ(groups(), 16u);
    begin(1, 20, 1);
    add_queue(20, 0, false);
    steps_to_rest();
    EXPECT_EQ(groups(), 2u);
    EXPECT_EQ(group(20).state, GroupStateKind::active);
}

TEST_F(QueuePlanner, a_long_queue_in_a_group_that_ends_holds_up_no_other_group) {
    begin(1, 5, 1);
    add_queue(5, 0, false);
    ASSERT_EQ(code(EndGroup{GroupId(5)}), ok);
    steps_to_rest();
    EXPECT_EQ(groups(), 2u);
}

TEST_F(QueuePlanner, a_part_avoids_the_groups_of_the_other_parts) {
    begin(1, 3, 1);
    const QueueId part = add_queue(3);
    add_queue(2);
    ASSERT_EQ(code(EndGroup{GroupId(3)}), ok);
    QueuePicture known = picture();
    known.queues.at(part).of_its_parts = {GroupId(1), GroupId(3)};
    Plan plan;
    plan_queue_moves(with_queues(), known, plan);
    EXPECT_EQ(std::get<MoveQueue>(plan.steps.at(0).command).to, GroupId(2));
}

TEST_F(QueuePlanner, nothing_happens_unless_balancing_is_on) {
    begin(3, 1);
    for (int i = 0; i < 4; ++i) add_queue(1, 200);
    ASSERT_EQ(set(Setting::balance, static_cast<int64_t>(Balance::repair)), ok);
    EXPECT_EQ(steps_to_rest(), 0u);
}

TEST_F(QueuePlanner, the_neighbours_of_a_long_hot_queue_move_away) {
    begin(3, 6);
    const QueueId hot = add_queue(1, 600, false);
    const QueueId neighbour = add_queue(1, 100);
    resting = {GroupId(1)};
    EXPECT_EQ(steps_to_rest(), 0u);
    resting = {};
    const Plan plan = plan_once();
    EXPECT_EQ(state.find_queue(hot)->group, GroupId(1));
    EXPECT_NE(state.find_queue(neighbour)->group, GroupId(1));
    EXPECT_EQ(plan.waits,
              std::vector<std::string>{
                  "queue q0 holds more than 16384 messages or 4 MiB, too much to move; its neighbours move instead"});
    EXPECT_EQ(steps_to_rest(), 0u);
}

TEST_F(QueuePlanner, a_queue_that_is_alone_or_hardly_busy_stays) {
    begin(3, 6);
    add_queue(1, 700);
    add_queue(2, 40);
    add_queue(2, 40);
    EXPECT_EQ(steps_to_rest(), 0u);
}

TEST_F(QueuePlanner, no_queue_goes_to_a_group_whose_node_has_no_room) {
    begin(3, 2);
    add_queue(1, 300);
    add_queue(1, 300);
    reports[2].has_room = false;
    EXPECT_EQ(steps_to_rest(), 0u);
    reports[2].has_room = true;
    EXPECT_EQ(steps_to_rest(), 1u);
}

TEST_F(QueuePlanner, no_queue_goes_to_a_group_whose_majority_is_impaired) {
    begin(3, 2);
    add_queue(1, 300);
    add_queue(1, 300);
    reports[2].impairments = reports[3].impairments = impairment::disk_stuck;
    EXPECT_EQ(steps_to_rest(), 0u);
    reports[2].impairments = 0;
    EXPECT_EQ(steps_to_rest(), 1u);
}

TEST_F(QueuePlanner, a_moving_group_takes_queues_only_with_a_majority_of_its_old_and_new_voters) {
    begin(4, 2);
    add_queue(1, 300);
    add_queue(1, 300);
    const auto moves_without = [this](uint32_t first, uint32_t second) {
        reports.clear();
        reports[first].impairments = reports[second].impairments = impairment::disk_stuck;
        PlannerInput known = with_queues();
        known.groups.back().replicas = {NodeId(1), NodeId(2), NodeId(3)};
        known.groups.back().target = {NodeId(2), NodeId(3), NodeId(4)};
        Plan plan;
        plan_queue_moves(known, picture(), plan);
        return plan.steps.size();
    };
    EXPECT_EQ(moves_without(1, 2), 0u);
    EXPECT_EQ(moves_without(3, 4), 0u);
    EXPECT_EQ(moves_without(1, 4), 1u);
}

TEST_F(QueuePlanner, a_new_group_avoids_an_impaired_node) {
    for (uint32_t impaired = 1; impaired <= 4; ++impaired) {
        begin(4, 1);
        queue_loads.clear();
        reports.clear();
        reports[impaired].impairments = impairment::clock_off;
        add_queue();
        add_queue();
        steps_to_rest();
        EXPECT_EQ(std::ranges::count(group(2).replicas, NodeId(impaired)), 0) << impaired;
    }
}

TEST_F(QueuePlanner, it_rests_under_any_constant_load) {
    for (uint64_t seed = 0; seed < 100; ++seed) {
        Prng random(seed);
        begin(3 + static_cast<uint32_t>(random.below(3)), 2);
        queue_loads.clear();
        for (int i = 0; i < 8; ++i) add_queue(1, 1 + random.below(120));
        EXPECT_GT(steps_to_rest(), 0u) << seed;
    }
}

}  // namespace
}  // namespace quern::metadata
