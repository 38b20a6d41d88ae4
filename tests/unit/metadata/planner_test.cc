// The planner repairs groups, and spreads them over hosts, zones and nodes.
#include "tests/unit/metadata/planner_fixture.h"

namespace quern::metadata {

// What an administrator asks for may be refused.
void Planner::disturb(Prng& random) {
    const auto id = static_cast<uint32_t>(1 + random.below(state.nodes.size()));
    switch (random.below(8)) {
        case 0: {
            NodeRecord joining =
                random.chance(1, 3) ? node(id) : make_node(100 + static_cast<uint32_t>(random.below(4)));
            joining.uuid = Uuid{78, state.nodes.size()};
            if (random.chance(2, 3)) joining.peer_port = static_cast<uint16_t>(state.nodes.size());
            joining.zone = std::string(random.below(3), 'z');
            EXPECT_EQ(code(Join{joining}), ok);
            break;
        }
        case 1: make(id, static_cast<NodeStateKind>(random.below(4)), random.chance(1, 2)); break;
        case 2: silence({id}, random.chance(1, 2) ? 1 : long_ms); break;
        case 3: reports[id].has_room = false; break;
        case 4:
            set(random.chance(1, 2) ? Setting::replication : Setting::metadata_replicas,
                1 + static_cast<int64_t>(random.below(5)));
            break;
        case 5: group_loads[static_cast<uint32_t>(random.below(state.groups.size()))].work = random.below(80); break;
        default: reports[id] = {}; break;
    }
}

namespace {

TEST_F(Planner, a_drained_node_ends_empty_even_if_balancing_is_off) {
    begin(4, 6);
    EXPECT_TRUE(rests());
    ASSERT_EQ(set(Setting::balance, 0), ok);
    ASSERT_EQ(make(4, draining), ok);
    const size_t held = load(4);
    EXPECT_EQ(run_to_rest(), held);
    EXPECT_EQ(group(0).replicas, node_ids({1, 2, 3}));
    EXPECT_EQ(make(4, removed), ok);
}

TEST_F(Planner, a_silent_node_is_lost_and_replaced_and_may_come_back) {
    begin(4, 4);
    silence({4}, long_ms - 1);
    EXPECT_TRUE(rests());
    silence({4}, long_ms);
    ASSERT_EQ(set(Setting::balance, 0), ok);
    EXPECT_TRUE(rests());
    ASSERT_EQ(set(Setting::balance, 2), ok);
    run_to_rest();
    EXPECT_EQ(node(4).state, lost);
    EXPECT_EQ(load(4), 0u);
    silence({4}, 0);
    run_to_rest();
    EXPECT_EQ(node(4).state, active);
    EXPECT_EQ(load(4), 4u);
}

TEST_F(Planner, an_impaired_node_gets_replicas_only_if_a_group_has_no_other_place) {
    begin(3, 4);
    ASSERT_EQ(set(Setting::metadata_replicas, 3), ok);
    for (const uint32_t id : {4u, 5u}) {
        NodeRecord joining = make_node(id);
        joining.uuid = Uuid{9, id};
        ASSERT_EQ(code(Join{joining}), ok);
    }
    reports[4].impairments = impairment::certificate_expired;
    ASSERT_EQ(make(3, draining), ok);
    run_to_rest();
    EXPECT_EQ(load(3), 0u);
    EXPECT_EQ(load(4), 0u);
    reports[4].impairments = impairment::disk_stuck;
    ASSERT_EQ(make(2, draining), ok);
    run_to_rest();
    EXPECT_TRUE(waits_for("the disk of node 4 hangs")) << waits();
    reports[4].impairments = impairment::clock_off;
    run_to_rest();
    EXPECT_EQ(load(2), 0u);
}

TEST_F(Planner, a_node_that_was_replaced_at_its_address_is_removed) {
    begin(3, 4);
    NodeRecord successor = make_node(3);
    successor.uuid = Uuid{9, 9};
    ASSERT_EQ(code(Join{successor}), ok);
    silence({3}, 1);
    run_to_rest();
    EXPECT_EQ(node(3).state, removed);
    for (const auto& [id, record] : state.groups) EXPECT_EQ(record.held, node_ids({1, 2, 4}));
}

TEST_F(Planner, nobody_is_lost_while_more_than_a_third_is_silent) {
    begin(6, 6);
    ASSERT_EQ(set(Setting::metadata_replicas, 6), ok);
    silence({1, 2}, long_ms);
    silence({3}, 1);
    EXPECT_TRUE(rests());
    EXPECT_TRUE(waits_for("node 1 is not being replaced because 3 of 6 nodes are silent")) << waits();
    silence({3}, 0);
    EXPECT_EQ(plan(), 2u);
    EXPECT_EQ(state.count_nodes(lost), 2u);
}

TEST_F(Planner, nobody_is_lost_while_a_zone_of_several_nodes_is_silent) {
    begin(6, 6);
    ASSERT_EQ(set(Setting::metadata_replicas, 6), ok);
    ASSERT_EQ(set(Setting::balance, 1), ok);
    for (const uint32_t id : {1u, 2u}) place(id, node(id).host, "a");
    silence({1, 2}, long_ms);
    EXPECT_TRUE(rests());
    EXPECT_TRUE(waits_for("all of zone a is silent")) << waits();
    place(2, node(2).host, "b");
    EXPECT_EQ(plan(), 2u);
}

TEST_F(Planner, replicas_spread_over_zones_and_over_hosts) {
    for (const bool zones : {true, false}) {
        begin(6, 12);
        for (uint32_t id = 1; id <= 6; ++id) {
            const std::string pair = "p" + std::to_string((id - 1) / 2);
            place(id, zones ? node(id).host : pair, zones ? pair : "");
        }
        run_to_rest();
        for (uint32_t id = 0; id <= 12; ++id) {
            std::set<uint32_t> pairs;
            const Nodes replicas = group(id).replicas;
            for (const NodeId replica : replicas) pairs.insert((replica.value - 1) / 2);
            EXPECT_EQ(pairs.size(), 3u) << "group " << id;
        }
    }
}

// A fourth node once gave one zone two of four voters, so that the cluster stopped without that zone.
TEST_F(Planner, group_0_has_only_so_many_voters_that_it_can_spare_each_zone) {
    const std::pair<std::string, size_t> cases[] = {{"abbc", 3},  {"abcd", 4},    {"aaabc", 3}, {"aabbc", 5},
                                                    {"aabcd", 5}, {"aaaabcd", 5}, {"aabb", 4}};
    for (const auto& [zones, voters] : cases) {
        begin(static_cast<uint32_t>(zones.size()), 1);
        for (uint32_t id = 1; id <= zones.size(); ++id) place(id, node(id).host, zones.substr(id - 1, 1));
        run_to_rest();
        const Nodes replicas = group(0).replicas;
        EXPECT_EQ(replicas.size(), voters) << zones;
        std::map<char, size_t> in_zone;
        for (const NodeId id : replicas) ++in_zone[zones[id.value - 1]];
        for (const auto& [zone, count] : in_zone) EXPECT_TRUE(count * 2 < voters || zones == "aabb") << zones;
    }
}

TEST_F(Planner, group_0_keeps_its_voters_until_fewer_can_spare_each_zone) {
    begin(5, 1);
    ASSERT_TRUE(set(Setting::balance, 1) == ok && join(6) == ok && join(7) == ok);
    for (uint32_t id = 1; id <= 7; ++id) place(id, node(id).host, id == 6 ? "b" : id == 7 ? "c" : "a");
    run_to_rest();
    EXPECT_EQ(group(0).replicas, node_ids({1, 2, 3, 4, 5}));
    ASSERT_EQ(set(Setting::balance, 2), ok);
    run_to_rest();
    const Nodes replicas = group(0).replicas;
    EXPECT_TRUE(replicas.size() == 3 && replicas[1] == NodeId(6)) << nodes_text(replicas);
}

TEST_F(Planner, sharing_a_zone_is_better_than_sharing_a_host) {
    begin(4, 1);
    place(1, "x", "c");
    place(2, "y", "a");
    place(3, "y", "b");
    place(4, "z", "c");
    run_to_rest();
    EXPECT_TRUE(group(1).replicas == node_ids({1, 2, 4}) || group(1).replicas == node_ids({1, 3, 4}));
}

TEST_F(Planner, a_host_with_many_nodes_gets_one_vote_in_group_0) {
    begin(3, 1);
    for (const uint32_t id : {4u, 5u}) {
        ASSERT_EQ(join(id), ok);
        place(id, node(1).host, "");
    }
    run_to_rest();
    EXPECT_EQ(group(0).replicas.size(), 3u);
    EXPECT_TRUE(has(group(0).replicas, NodeId(2)) && has(group(0).replicas, NodeId(3)));
}

TEST_F(Planner, growth_evens_out_with_few_moves_and_then_rests) {
    begin(3, 12);
    ASSERT_EQ(set(Setting::balance, 1), ok);
    for (const uint32_t id : {4u, 5u, 6u}) ASSERT_EQ(join(id), ok);
    EXPECT_EQ(run_to_rest(), 1u);
    EXPECT_EQ(group(0).replicas.size(), 5u);
    ASSERT_EQ(set(Setting::balance, 2), ok);
    EXPECT_EQ(run_to_rest(), 18u);  // each old node gives up 6 of its 13
    for (uint32_t id = 1; id <= 6; ++id) EXPECT_TRUE(load(id) == 6 || load(id) == 7) << id;
    EXPECT_EQ(waits(), "");
}

TEST_F(Planner, a_move_under_way_counts_as_made) {
    begin(3, 12);
    at_once = 100;
    ASSERT_EQ(join(4), ok);
    EXPECT_EQ(plan(), 1u);  // group 0 grows
    EXPECT_EQ(plan(), 9u);
    EXPECT_TRUE(rests());
    for (uint32_t id = 1; id <= 4; ++id) EXPECT_EQ(load(id), 10u);
}

TEST_F(Planner, silent_voters_leave_first) {
    begin(5, 2, 5);
    silence({1, 3}, 1);
    ASSERT_EQ(set(Setting::replication, 3), ok);
    EXPECT_EQ(plan(), 2u);
    for (const uint32_t id : {1u, 2u}) EXPECT_EQ(group(id).target, node_ids({2, 4, 5}));
}

TEST_F(Planner, the_number_of_voters_does_not_depend_on_who_answers) {
    begin(5, 5);
    silence({1, 2, 3}, long_ms);
    EXPECT_EQ(voters_wanted(input(), metadata_group), 5u);
    EXPECT_EQ(voters_wanted(input(), GroupId(1)), 3u);
    EXPECT_TRUE(rests());
    for (const uint32_t id : {1u, 2u, 3u}) ASSERT_EQ(make(id, lost), ok);
    EXPECT_EQ(voters_wanted(input(), metadata_group), 3u);
    EXPECT_TRUE(rests());
    EXPECT_TRUE(waits_for("no other node is active: add one")) << waits();
}

TEST_F(Planner, a_node_receives_only_so_many_groups_at_once) {
    begin(4, 12);
    ASSERT_EQ(make(4, draining), ok);
    EXPECT_EQ(plan(), 1 + 3 * at_once);  // group 0 only shrinks
    EXPECT_TRUE(rests());
    EXPECT_TRUE(waits_for("it is waiting for its turn")) << waits();
    EXPECT_EQ(run_to_rest(), 3u);
}

TEST_F(Planner, group_0_does_not_wait_behind_moves_that_lack_a_node) {
    begin(3, 3);
    ASSERT_TRUE(join(4) == ok && set(Setting::replication, 4) == ok && set(Setting::metadata_replicas, 3) == ok);
    ASSERT_TRUE(aim(1, {1, 2, 3, 4}) == ok && aim(2, {1, 2, 3, 4}) == ok && make(3, lost) == ok);
    silence({3}, long_ms);
    EXPECT_EQ(plan(), 1u) << waits();
    EXPECT_EQ(group(0).target, node_ids({1, 2, 4}));
}

TEST_F(Planner, what_cannot_move_says_why) {
    begin(4, 1);
    ASSERT_TRUE(aim(1, {1, 2, 3}) == ok && settle(1) == ok && make(3, draining) == ok);
    EXPECT_EQ(waits(), "group 1 has to move (node 3 is draining), but node 4 is still erasing its earlier replica\n");
    ASSERT_EQ(forget(1, 4), ok);
    reports[4] = {5'999, true};  // it may have just joined
    EXPECT_TRUE(waits_for("node 4 has not answered yet")) << waits();
    reports[4] = {6'000, true};
    EXPECT_TRUE(waits_for("node 4 does not answer")) << waits();
    reports[4] = {0, false};
    EXPECT_TRUE(waits_for("node 4 has no room")) << waits();
    reports[4] = {};
    EXPECT_EQ(waits(), "");
}

TEST_F(Planner, a_silent_node_that_group_0_would_like_holds_up_no_drain) {
    begin(4, 1);
    ASSERT_EQ(join(5), ok);
    reports[5] = {6'000, true};
    run_to_rest();
    ASSERT_EQ(group(0).replicas, node_ids({1, 2, 3, 4}));
    ASSERT_EQ(make(2, draining), ok);
    run_to_rest();
    EXPECT_EQ(group(0).replicas, node_ids({1, 3, 4}));
    // Two voters could spare none.
    ASSERT_EQ(make(3, draining), ok);
    run_to_rest();
    EXPECT_EQ(group(0).replicas, node_ids({1, 3, 4}));
    EXPECT_TRUE(waits_for("`quern cluster remove 5 --lost`")) << waits();
}

TEST_F(Planner, a_stalled_newcomer_of_group_0_holds_up_no_drain) {
    begin(4, 1);
    ASSERT_TRUE(join(5) == ok && aim(0, {1, 2, 3, 4, 5}) == ok && make(4, draining) == ok);
    group_loads[0].stalled = node_ids({5});
    plan();
    EXPECT_EQ(group(0).target, node_ids({1, 2, 3}));
}

TEST_F(Planner, a_group_waits_for_its_turn_at_a_sound_node_rather_than_go_to_one_that_stalls) {
    begin(3, 3);
    ASSERT_TRUE(set(Setting::metadata_replicas, 3) == ok && join(4) == ok && join(5) == ok && make(1, draining) == ok);
    PlannerInput known = input();
    known.stalled_lately = {NodeId(4)};
    const Plan made = make_plan(known);
    ASSERT_FALSE(made.steps.empty());
    for (const Plan::Step& step : made.steps) {
        EXPECT_FALSE(has(std::get<SetTarget>(step.command).nodes, NodeId(4))) << step.text;
    }
}

TEST_F(Planner, a_newcomer_that_stays_silent_or_has_no_room_is_given_up) {
    const int64_t patience_ms = PlannerInput{}.newcomer_patience_ms;
    for (const NodeReport& report : {NodeReport{patience_ms, true}, NodeReport{0, false}}) {
        begin(5, 1);
        ASSERT_EQ(aim(1, {1, 2, 3}), ok);
        reports[1] = {patience_ms - 1, true};
        EXPECT_TRUE(rests());
        reports[1] = report;
        EXPECT_EQ(plan(), 1u);
        EXPECT_EQ(group(1).target, node_ids({2, 3, 4}));  // node 4 has the data, and node 5 does not
    }
}

TEST_F(Planner, a_node_that_joins_one_zone_takes_over_half_of_that_zone) {
    begin(3, 11);
    ASSERT_EQ(set(Setting::metadata_replicas, 3), ok);
    ASSERT_EQ(join(4), ok);
    for (const uint32_t id : {1u, 2u, 3u, 4u}) place(id, node(id).host, "z" + std::to_string(id % 3));
    EXPECT_EQ(run_to_rest(), 6u);
    EXPECT_EQ(load(1), 6u);
    EXPECT_EQ(load(4), 6u);
}

// Such a group cannot change its voters, so its newcomers would wait for ever and receive nothing else.
TEST_F(Planner, groups_without_a_majority_do_not_hold_up_the_others) {
    begin(6, 24);
    at_once = 1;
    for (const uint32_t id : {5u, 6u}) ASSERT_EQ(make(id, lost), ok);
    silence({5, 6}, long_ms);
    const auto is_stuck = [&](uint32_t id) {
        return id != 0 && has(group(id).replicas, NodeId(5)) && has(group(id).replicas, NodeId(6));
    };
    for (int round = 0; round < 30; ++round) {
        plan();
        for (uint32_t id = 0; id <= 24; ++id) {
            if (!is_stuck(id)) carry_out(id);
        }
    }
    for (uint32_t id = 1; id <= 24; ++id) EXPECT_TRUE(is_stuck(id) || group(id).replicas.back().value < 5) << id;
    EXPECT_TRUE(waits_for("has no majority: start node 5")) << waits();
}

// The catalogue refuses a target whose node was removed meanwhile, and may still take the steps after it.
TEST_F(Planner, no_step_counts_on_a_place_that_an_earlier_one_frees) {
    begin(3, 2);
    at_once = 1;
    ASSERT_EQ(set(Setting::metadata_replicas, 3), ok);
    for (const uint32_t id : {4u, 5u, 6u}) ASSERT_EQ(join(id), ok);
    ASSERT_EQ(code(SetTarget{GroupId(0), node_ids({2, 3, 6}), group(0).version}), ok);
    ASSERT_EQ(code(SetTarget{GroupId(1), node_ids({2, 3, 4}), group(1).version}), ok);
    ASSERT_EQ(make(1, draining), ok);
    group_loads[1].stalled = {NodeId(4)};
    EXPECT_EQ(plan(), 1u);
    EXPECT_EQ(group(1).target, node_ids({2, 3, 5}));
    EXPECT_EQ(plan(), 1u);
    EXPECT_EQ(group(2).target, node_ids({2, 3, 4}));
}

TEST_F(Planner, a_removed_node_has_not_replaced_anybody) {
    begin(4, 4);
    NodeRecord mistake = make_node(4);
    mistake.uuid = Uuid{9, 9};
    ASSERT_EQ(code(Join{mistake}), ok);
    ASSERT_TRUE(make(5, draining) == ok && make(5, removed) == ok);
    run_to_rest();
    EXPECT_EQ(node(4).state, active);
    silence({4}, long_ms);
    run_to_rest();
    EXPECT_EQ(node(4).state, lost);
}

TEST_F(Planner, a_replaced_node_is_removed_even_after_its_successor) {
    begin(4, 4);
    NodeRecord successor = make_node(4);
    successor.uuid = Uuid{9, 9};
    ASSERT_EQ(code(Join{successor}), ok);
    ASSERT_TRUE(make(5, draining) == ok && make(5, removed) == ok);
    silence({4}, 1);
    run_to_rest();
    EXPECT_EQ(node(4).state, lost) << "it may be about to answer";
    silence({4}, 10'000);
    run_to_rest();
    EXPECT_EQ(node(4).state, removed);
}

TEST_F(Planner, plans_nothing_at_level_1) {
    begin(4, 4);
    silence({4}, long_ms);
    PlannerInput fixed = input();
    fixed.settings.level = fixed_level;
    EXPECT_TRUE(make_plan(fixed).steps.empty());
    EXPECT_FALSE(rests());
}

TEST_F(Planner, a_node_that_was_started_once_without_its_disk_can_come_back) {
    begin(3, 1);
    NodeRecord stranger = node(3);
    stranger.uuid = Uuid{78, 4};
    ASSERT_EQ(code(Join{stranger}), ok);
    silence({4}, 1);
    run_to_rest();
    EXPECT_TRUE(waits_for("`quern cluster remove 4 --lost` makes node 3 active again")) << waits();
    ASSERT_TRUE(make(4, lost) == ok && make(4, removed, true) == ok);
    run_to_rest();
    EXPECT_EQ(node(3).state, active);
}

TEST_F(Planner, whatever_happens_its_steps_are_accepted_and_it_comes_to_rest) {
    for (uint64_t seed = 1; seed <= 60 && !HasFailure(); ++seed) {
        SCOPED_TRACE(seed);
        Prng random(seed);
        reports.clear();
        at_once = 1 + random.below(3);
        begin(static_cast<uint32_t>(1 + random.below(7)), static_cast<uint32_t>(1 + random.below(12)));
        for (int round = 0; round < 50; ++round) {
            disturb(random);
            plan();
            for (uint32_t id = 0; id < state.groups.size(); ++id) {
                if (random.chance(1, 4)) carry_out(id);
            }
        }
        run_to_rest();  // also while nodes are silent or full
        reports.clear();
        for (uint32_t n = 200; state.count_nodes(active) < state.settings.replication; ++n) ASSERT_EQ(join(n), ok);
        run_to_rest();
        EXPECT_EQ(waits(), "");
        EXPECT_EQ(state.count_nodes(lost), 0u);
        for (const auto& [id, record] : state.groups) {
            EXPECT_EQ(record.held, record.replicas);
            EXPECT_EQ(record.replicas.size(), voters_wanted(input(), id));
            for (const NodeId replica : record.replicas) EXPECT_EQ(node(replica.value).state, active);
        }
    }
}

}  // namespace
}  // namespace quern::metadata
