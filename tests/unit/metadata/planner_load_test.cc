// The planner goes by what nodes report: loads, disks, memory and leaders.
#include "system/metadata/planner/demand.h"
#include "tests/unit/metadata/planner_fixture.h"

namespace quern::metadata {
namespace {

class PlannerLoad : public Planner {
protected:
    // Begins with groups of one replica, on these nodes.
    void begin_on(uint32_t nodes, const std::vector<uint32_t>& homes) {
        begin(nodes, static_cast<uint32_t>(homes.size()), 1);
        ASSERT_EQ(set(Setting::metadata_replicas, nodes), ok);
        ASSERT_EQ(set(Setting::balance, static_cast<int64_t>(Balance::repair)), ok);
        run_to_rest();
        for (uint32_t id = 1; id <= homes.size(); ++id) {
            if (home(id) != homes[id - 1]) {
                ASSERT_EQ(aim(id, {homes[id - 1]}), ok);
            }
            carry_out(id);
        }
        ASSERT_EQ(set(Setting::balance, static_cast<int64_t>(Balance::on)), ok);
    }
    uint32_t home(uint32_t id) const { return group(id).wanted().front().value; }
    // Carries out hand-overs until there are none, and returns their number.
    size_t hand_over() {
        size_t steps = 0;
        for (std::vector<HandOver> round; steps < 1000 && !(round = plan_leaders(input())).empty();) {
            std::set<NodeId> givers;
            for (const HandOver& step : round) {
                EXPECT_EQ(std::exchange(leaders[step.group.value], step.to), step.from);
                EXPECT_TRUE(givers.insert(step.from).second);
            }
            steps += round.size();
        }
        return steps;
    }
    size_t led_by(uint32_t node) {
        return std::ranges::count_if(leaders,
                                     [&](const auto& led) { return led.first != 0 && led.second.value == node; });
    }
};

TEST_F(PlannerLoad, two_busy_groups_part_and_the_numbers_stay_even) {
    begin_on(2, {1, 1, 2, 2});
    EXPECT_TRUE(rests());
    group_loads[1].work = group_loads[2].work = 300;
    EXPECT_EQ(run_to_rest(), 2u);
    EXPECT_NE(home(1), home(2));
    EXPECT_EQ(load(1), load(2));
}

TEST_F(PlannerLoad, a_group_moves_for_its_load_only_if_the_giver_keeps_five_per_cent_more) {
    begin_on(2, {1, 1, 2, 2});
    group_loads[1].work = group_loads[2].work = 149;
    group_loads[3].work = 100;
    EXPECT_TRUE(rests());
    group_loads[2].work = 150;
    EXPECT_FALSE(rests());
    resting = {GroupId(1)};
    EXPECT_TRUE(rests());
}

TEST_F(PlannerLoad, noise_moves_nothing_to_and_fro) {
    begin(6, 12);
    Prng random(1);
    const auto measure = [&] {
        for (uint32_t id = 1; id <= 12; ++id) group_loads[id].work = 10 * id + random.below(4);
    };
    // Noise may still show a move that is barely worth it. But such moves run out.
    size_t moves = 0;
    for (int round = 0; round < 200; ++round) {
        measure();
        moves += run_to_rest();
    }
    EXPECT_LE(moves, 12u);
    for (int round = 0; round < 1000; ++round) {
        measure();
        ASSERT_EQ(run_to_rest(), 0u) << round;
    }
}

TEST_F(PlannerLoad, nothing_is_spread_without_reports) {
    begin_on(2, {1, 1});
    for (const uint32_t missing : {1u, 2u}) {
        unreported = {missing};
        EXPECT_TRUE(rests());
    }
    unreported.clear();
    PlannerInput leaderless = input();
    leaderless.loads.groups.clear();
    EXPECT_TRUE(make_plan(leaderless).steps.empty());
    EXPECT_FALSE(rests());
}

TEST_F(PlannerLoad, a_node_above_eighty_per_cent_gives_a_group_to_one_that_stays_below_seventy) {
    for (uint64_t GroupLoad::*size : {&GroupLoad::bytes, &GroupLoad::messages}) {
        group_loads.clear();
        begin_on(2, {1, 1, 2, 2});
        sizes = {{1, 1000}, {2, 1000}};
        group_loads[1].*size = group_loads[2].*size = 400;
        group_loads[3].*size = 300;
        EXPECT_TRUE(rests());
        group_loads[2].*size = 401;
        group_loads[3].*size = 301;
        EXPECT_TRUE(rests());
        group_loads[3].*size = 300;
        run_to_rest();
        EXPECT_EQ(home(1), 2u);
        EXPECT_EQ(home(2), 1u);
    }
}

TEST_F(PlannerLoad, a_node_that_would_be_more_than_eighty_per_cent_full_is_no_target) {
    begin_on(2, {1});
    ASSERT_EQ(make(1, draining), ok);
    sizes[2] = 1000;
    group_loads[1].bytes = 801;
    run_to_rest();
    EXPECT_TRUE(waits_for("node 2 has no room: free some disk space or memory, or add a node")) << waits();
    group_loads[1].bytes = 800;
    run_to_rest();
    EXPECT_EQ(home(1), 2u);
}

TEST_F(PlannerLoad, a_group_that_is_half_copied_does_not_push_another_one_out) {
    begin_on(2, {1, 1, 2, 2, 2, 2});
    sizes[1] = 100;
    for (uint32_t id = 1; id <= 6; ++id) group_loads[id].bytes = 22;
    ASSERT_EQ(plan(), 1u);
    sizes[1] -= 20;
    EXPECT_TRUE(rests());
}

TEST_F(PlannerLoad, a_lost_replica_may_fill_a_node_further) {
    begin(3, 1);
    ASSERT_TRUE(join(4) == ok && make(3, lost) == ok);
    silence({3}, 1);
    sizes[4] = 1000;
    group_loads[1].bytes = 971;
    leaders[1] = NodeId(1);
    run_to_rest();
    EXPECT_TRUE(waits_for("node 4 has no room")) << waits();
    group_loads[1].bytes = 970;
    run_to_rest();
    EXPECT_EQ(group(1).replicas, node_ids({1, 2, 4}));
}

TEST_F(PlannerLoad, nodes_of_one_host_do_not_each_fill_its_disk) {
    begin_on(3, {1, 1});
    place(3, node(2).host, "");
    sizes[2] = sizes[3] = 100;
    group_loads[1].bytes = group_loads[2].bytes = 50;
    ASSERT_EQ(make(1, draining), ok);
    plan();
    EXPECT_NE(home(1), 1u);
    EXPECT_EQ(home(2), 1u);
}

TEST_F(PlannerLoad, an_idle_group_does_not_go_to_a_much_busier_node) {
    begin_on(2, {1, 2, 2, 2});
    group_loads[1].work = 50;
    EXPECT_TRUE(rests());
    group_loads[1].work = 49;
    EXPECT_FALSE(rests());
}

TEST_F(PlannerLoad, leaders_even_out_by_number_and_by_load) {
    begin(3, 6);
    for (uint32_t id = 1; id <= 6; ++id) leaders[id] = NodeId(1);
    EXPECT_EQ(hand_over(), 4u);
    for (const uint32_t id : {1u, 2u, 3u}) EXPECT_EQ(led_by(id), 2u);
    group_loads[5].work = group_loads[6].work = 200;
    ASSERT_EQ(leaders[5], leaders[6]);
    EXPECT_EQ(hand_over(), 2u);
    EXPECT_NE(leaders[5], leaders[6]);
}

TEST_F(PlannerLoad, leadership_goes_only_to_active_nodes_that_are_fit_and_not_too_often) {
    begin(3, 2);
    ASSERT_EQ(join(4), ok);
    leaders = {{1, NodeId(1)}, {2, NodeId(1)}};
    unfit = {2};
    ASSERT_EQ(make(3, draining), ok);
    EXPECT_EQ(hand_over(), 0u);
    ASSERT_EQ(make(3, active), ok);
    resting = {GroupId(1), GroupId(2)};
    EXPECT_EQ(hand_over(), 0u);
    resting.clear();
    ASSERT_EQ(set(Setting::balance, static_cast<int64_t>(Balance::repair)), ok);
    EXPECT_EQ(hand_over(), 0u);
    ASSERT_EQ(set(Setting::balance, static_cast<int64_t>(Balance::on)), ok);
    EXPECT_EQ(hand_over(), 1u);
    EXPECT_EQ(led_by(3), 1u);
}

TEST_F(PlannerLoad, leadership_does_not_go_to_an_impaired_node) {
    begin(3, 6);
    for (uint32_t id = 1; id <= 6; ++id) leaders[id] = NodeId(1);
    reports[2].impairments = impairment::certificate_expired;
    EXPECT_EQ(hand_over(), 3u);
    EXPECT_EQ(led_by(2), 0u);
}

TEST_F(PlannerLoad, absurd_reports_do_no_harm) {
    begin(4, 4);
    PlannerInput absurd = input();
    std::map<NodeId, NodeLoad> loads;
    for (const uint32_t id : {1u, 2u, 3u, 4u, 9u}) {
        const GroupLoad group{GroupId(id), UINT64_MAX, UINT64_MAX, UINT64_MAX, node_ids({0, id, 9})};
        loads[NodeId(id)] = {UINT32_MAX, UINT64_MAX, UINT64_MAX, {group}};
    }
    absurd.loads.take(loads);
    EXPECT_TRUE(plan_leaders(absurd).empty());
    EXPECT_EQ(Demand().take(absurd, 0, 1).nodes_wanted, 7u);
}

class DemandTest : public Planner {
protected:
    static constexpr int64_t patience_ms = 1'800'000;
    uint32_t wanted(uint32_t busy, int64_t after_ms = 0) {
        PlannerInput known = input();
        for (auto& [id, node] : known.loads.nodes) node.busy = busy;
        return demand.take(known, now_ms += after_ms, patience_ms).nodes_wanted;
    }
    Demand demand;
    int64_t now_ms = 0;
};

TEST_F(DemandTest, more_nodes_are_wanted_at_once_as_far_as_they_would_get_groups) {
    begin(4, 2);
    EXPECT_EQ(wanted(600), 4u);
    EXPECT_EQ(wanted(601), 5u);
    EXPECT_EQ(wanted(1000), 6u);
}

TEST_F(DemandTest, full_disks_want_more_nodes) {
    begin(3, 2);
    for (const uint32_t id : {1u, 2u, 3u}) sizes[id] = 1'000'000'000;
    group_loads[1].bytes = 699'000'000;
    EXPECT_EQ(wanted(0), 3u);
    group_loads[1].bytes = 702'000'000;
    EXPECT_EQ(wanted(0), 4u);
}

TEST_F(DemandTest, fewer_are_wanted_only_when_they_would_have_been_enough_all_along) {
    begin(7, 8);
    EXPECT_EQ(wanted(100), 7u);
    EXPECT_EQ(wanted(310, 1000), 7u);  // five would be 43 % busy
    EXPECT_EQ(wanted(100, patience_ms - 1001), 7u);
    EXPECT_EQ(wanted(100, 1), 5u);
    EXPECT_EQ(wanted(100, patience_ms), 3u);
    silence({7}, 1);
    EXPECT_EQ(wanted(100, 1), 7u);
    silence({7}, 0);
    EXPECT_EQ(wanted(100, 1), 7u);
}

TEST_F(DemandTest, each_zone_keeps_a_node) {
    begin(6, 8);
    for (uint32_t id = 1; id <= 6; ++id) place(id, "h" + std::to_string(id), std::string(id % 4 + 1, 'z'));
    EXPECT_EQ(wanted(0), 6u);
    EXPECT_EQ(wanted(0, patience_ms), 4u);
}

}  // namespace
}  // namespace quern::metadata
