// Tests the commands by which nodes come and go and groups move, and what each of them refuses.
#include "tests/unit/metadata/placement_fixture.h"

namespace quern::metadata {
namespace {

// Group 0 is on all four nodes, group 1 on 2, 3 and 4.
class Placement : public PlacementTest {
protected:
    void SetUp() override { begin(4, 1); }
};

TEST_F(Placement, a_node_joins_under_the_next_id_however_often_it_asks) {
    NodeRecord asked = make_node(9);
    asked.zone = "a";
    asked.certificate = NodeId(2);
    asked.state = removed;
    asked.storage = false;
    const NodeRecord joined = node_of(run(Join{asked}));
    EXPECT_EQ(joined, node(5));
    EXPECT_TRUE(joined.state == active && joined.storage && joined.zone == "a" && joined.certificate == NodeId(2));
    EXPECT_EQ(node_of(run(Join{asked})), joined);
    EXPECT_EQ(state.version, joined.version);
    EXPECT_EQ(node_of(run(Join{make_node(2)})).id, NodeId(2));
}

TEST_F(Placement, a_join_is_validated) {
    const auto joined = [&](auto change) {
        NodeRecord asked = make_node(5);
        change(asked);
        return code(Join{asked});
    };
    EXPECT_EQ(joined([](NodeRecord& n) { n.uuid = {}; }), invalid);
    EXPECT_EQ(joined([](NodeRecord& n) { n.peer_port = 0; }), invalid);
    EXPECT_EQ(joined([](NodeRecord& n) { n.host = "a b"; }), invalid);
    EXPECT_EQ(joined([](NodeRecord& n) { n.zone = "a b"; }), invalid);
    EXPECT_EQ(joined([](NodeRecord& n) { n.zone.assign(limits::zone_bytes_max + 1, 'z'); }), invalid);
    EXPECT_EQ(joined([](NodeRecord& n) { n.zone.assign(limits::zone_bytes_max, 'z'); }), ok);
}

TEST_F(Placement, a_node_that_was_replaced_at_its_address_is_lost_for_good) {
    NodeRecord successor = make_node(3);
    successor.uuid = Uuid{9, 1};
    successor.peer_port = 7100;
    ASSERT_EQ(code(Join{successor}), ok);
    EXPECT_EQ(node(3).state, active);
    successor.uuid = Uuid{9, 2};
    successor.peer_port = node(3).peer_port;
    ASSERT_EQ(code(Join{successor}), ok);
    EXPECT_EQ(node(3).state, lost);
    EXPECT_EQ(make(3, active), invalid);
    EXPECT_EQ(make(3, draining), invalid);
    ASSERT_EQ(make(2, lost), ok);
    EXPECT_EQ(make(2, active), ok);
}

TEST_F(Placement, only_nodes_that_were_not_removed_count_for_the_limit) {
    for (uint32_t id = 5; id <= limits::nodes_max; ++id) ASSERT_EQ(join(id), ok);
    EXPECT_EQ(join(limits::nodes_max + 1), ErrorCode::over_limit);
    EXPECT_EQ(join(5), ok);
    ASSERT_EQ(make(5, lost), ok);
    EXPECT_EQ(join(limits::nodes_max + 1), ErrorCode::over_limit);
    ASSERT_EQ(make(5, removed), ok);
    EXPECT_EQ(join(limits::nodes_max + 1), ok);
}

TEST_F(Placement, records_of_nodes_and_their_ids_are_bounded) {
    for (uint32_t id = 5; id < limits::node_records_max; ++id) {
        state.apply({{}, UserId(1), Join{make_node(id)}});
        for (const NodeStateKind kind : {lost, removed}) state.apply({{}, UserId(1), SetNodeState{NodeId(id), kind}});
    }
    EXPECT_EQ(join(5000), ok);
    EXPECT_EQ(state.nodes.size(), limits::node_records_max);
    EXPECT_EQ(join(5001), ErrorCode::over_limit);
    EXPECT_TRUE(CatalogueState(CatalogueBounds{}).restore(state.freeze(4096).chunks()));

    state = CatalogueState(CatalogueBounds{});
    Bootstrap first = make_bootstrap();
    first.nodes[2].id = NodeId(INT32_MAX - 1);
    ASSERT_EQ(code(first), ok);
    EXPECT_EQ(join(4), ok);
    EXPECT_EQ(join(5), ErrorCode::over_limit);
}

TEST_F(Placement, a_drain_leaves_enough_active_nodes) {
    EXPECT_EQ(make(9, draining), ErrorCode::not_found);
    EXPECT_EQ(make(4, draining), ok);
    EXPECT_EQ(make(4, draining), ok);
    EXPECT_EQ(make(3, draining), invalid);
    EXPECT_EQ(make(4, active), ok);
    EXPECT_EQ(make(3, draining), ok);
    EXPECT_EQ(make(2, lost), ok);  // that is a fact, not a wish
}

TEST_F(Placement, removal_is_final_and_needs_an_empty_node) {
    ASSERT_EQ(join(5), ok);
    EXPECT_EQ(make(5, removed), invalid);  // it is active
    ASSERT_EQ(make(1, draining), ok);
    EXPECT_EQ(make(1, removed, true), invalid);
    ASSERT_EQ(aim(0, {2, 3, 4}), ok);
    EXPECT_EQ(make(1, removed, true), invalid);
    ASSERT_EQ(settle(0), ok);
    EXPECT_EQ(make(1, removed), invalid);  // it has yet to erase
    ASSERT_EQ(forget(0, 1), ok);
    EXPECT_EQ(make(1, removed), ok);
    EXPECT_EQ(make(1, removed), ok);
    for (const NodeStateKind kind : {active, draining, lost}) EXPECT_EQ(make(1, kind), invalid);
    EXPECT_EQ(join(1), invalid);
    const std::string said = std::get<Error>(run(Join{make_node(1)}).result).detail;
    EXPECT_TRUE(said.starts_with("node 1 was removed from the cluster")) << "quernd's exit status rests on these words";
    NodeRecord moved = make_node(1);
    moved.host = "elsewhere";
    EXPECT_EQ(code(UpdateNode{moved}), invalid);
    EXPECT_EQ(node_of(run(Join{make_node(9)})).id, NodeId(6));
}

TEST_F(Placement, a_node_that_is_gone_need_not_erase) {
    ASSERT_EQ(make(1, lost), ok);
    ASSERT_EQ(aim(0, {2, 3}), ok);
    ASSERT_EQ(settle(0), ok);
    EXPECT_EQ(make(1, removed, true), ok);
    EXPECT_EQ(group(0).held, node_ids({2, 3, 4}));
    EXPECT_EQ(group(0).leaving, node_ids({4}));
    EXPECT_EQ(group(0).version, state.version);
}

TEST_F(Placement, a_group_moves_and_remembers_all_who_may_hold_it) {
    ASSERT_EQ(join(5), ok);
    ASSERT_EQ(aim(1, {2, 3, 4}), ok);
    EXPECT_TRUE(group(1).target.empty());
    ASSERT_EQ(aim(1, {2, 3, 5}), ok);
    ASSERT_EQ(aim(1, {1, 2, 3}), ok);
    EXPECT_EQ(group(1).replicas, node_ids({2, 3, 4}));
    EXPECT_EQ(group(1).members(), node_ids({1, 2, 3, 4, 5}));
    ASSERT_EQ(settle(1), ok);
    EXPECT_TRUE(group(1).target.empty());
    EXPECT_EQ(group(1).replicas, node_ids({1, 2, 3}));
    EXPECT_EQ(group(1).settled_at, LogIndex(10));
    EXPECT_EQ(group(1).leaving, node_ids({4, 5}));
    EXPECT_EQ(forget(1, 3), invalid);
    EXPECT_EQ(aim(1, {2, 3, 4}), invalid);
    ASSERT_EQ(forget(1, 4), ok);
    EXPECT_EQ(group(1).held, node_ids({1, 2, 3, 5}));
    ASSERT_EQ(aim(1, {2, 3, 4}), ok);
    ASSERT_EQ(settle(1), ok);
    EXPECT_EQ(group(1).leaving, node_ids({1, 5}));
    EXPECT_EQ(group(1).first_voters, node_ids({2, 3, 4}));
    EXPECT_EQ(group(1).founders, node_ids({2, 3}));  // node 4 came back as a newcomer
}

TEST_F(Placement, a_move_that_is_taken_back_settles_too) {
    ASSERT_EQ(aim(1, {1, 2, 3}), ok);
    ASSERT_EQ(aim(1, {2, 3, 4}), ok);
    ASSERT_EQ(settle(1), ok);
    EXPECT_EQ(group(1).leaving, node_ids({1}));
}

TEST_F(Placement, a_target_names_the_right_number_of_active_storage_nodes) {
    state = CatalogueState(CatalogueBounds{});
    Bootstrap first = make_bootstrap(11, 1);
    first.nodes[10].storage = false;
    ASSERT_EQ(code(first), ok);
    ASSERT_EQ(make(9, draining), ok);
    ASSERT_EQ(make(10, lost), ok);
    for (const uint32_t third : {1u, 2u, 9u, 10u, 11u, 12u}) EXPECT_EQ(aim(1, {1, 2, third}), invalid) << third;
    EXPECT_EQ(aim(1, {1, 2}), invalid);
    EXPECT_EQ(aim(1, {1, 2, 3, 4}), invalid);
    EXPECT_EQ(aim(1, {1, 2, 8}), ok);
    static_assert(limits::replication_max == 7);
    EXPECT_EQ(aim(0, {}), invalid);
    EXPECT_EQ(aim(0, {1}), ok);
    EXPECT_EQ(aim(0, {1, 2, 3, 4, 5, 6, 7}), ok);
    EXPECT_EQ(aim(0, {1, 2, 3, 4, 5, 6, 7, 8}), invalid);
}

TEST_F(Placement, a_group_settles_only_at_its_target_and_never_earlier_than_before) {
    const auto settle_at = [&](std::initializer_list<uint32_t> nodes, uint64_t index) {
        return code(SettleGroup{GroupId(1), node_ids(nodes), LogIndex(index), group(1).version});
    };
    EXPECT_EQ(settle_at({}, 5), invalid);
    EXPECT_EQ(settle_at({2, 3, 4}, 5), invalid);
    ASSERT_EQ(aim(1, {1, 2, 3}), ok);
    EXPECT_EQ(settle_at({2, 3, 4}, 5), invalid);
    ASSERT_EQ(settle_at({1, 2, 3}, 5), ok);
    ASSERT_EQ(join(5), ok);
    ASSERT_EQ(aim(1, {1, 2, 5}), ok);
    ASSERT_EQ(aim(1, {1, 2, 3}), ok);
    EXPECT_EQ(settle_at({1, 2, 3}, 4), invalid);
    EXPECT_EQ(settle_at({1, 2, 3}, 5), ok);
}

TEST_F(Placement, what_was_decided_on_an_old_record_changes_nothing) {
    const SetTarget there{GroupId(1), node_ids({1, 2, 3}), group(1).version};
    ASSERT_EQ(code(there), ok);
    const SettleGroup settled{GroupId(1), there.nodes, LogIndex(100), group(1).version};
    ASSERT_EQ(code(settled), ok);
    const ForgetReplica erased{GroupId(1), NodeId(4), group(1).version};
    ASSERT_EQ(code(erased), ok);
    // The same move is made again, so each of them comes at a time when only its version is wrong.
    ASSERT_TRUE(aim(1, {2, 3, 4}) == ok &&
                code(SettleGroup{GroupId(1), group(1).target, LogIndex(100), group(1).version}) == ok);
    ASSERT_EQ(forget(1, 1), ok);
    EXPECT_EQ(code(there), ErrorCode::stale_catalogue);
    ASSERT_EQ(aim(1, {1, 2, 3}), ok);
    EXPECT_EQ(code(settled), ErrorCode::stale_catalogue);
    ASSERT_EQ(settle(1), ok);
    EXPECT_EQ(code(erased), ErrorCode::stale_catalogue);
    EXPECT_EQ(code(SetTarget{GroupId(2), there.nodes, {}}), ErrorCode::group_does_not_exist);
    EXPECT_EQ(code(SettleGroup{GroupId(2), there.nodes, {}, {}}), ErrorCode::group_does_not_exist);
    EXPECT_EQ(code(ForgetReplica{GroupId(2), NodeId(4), {}}), ErrorCode::group_does_not_exist);
}

TEST_F(Placement, each_setting_has_its_range) {
    begin(8, 1);
    const std::tuple<Setting, int64_t, int64_t> ranges[] = {{Setting::replication, 1, 7},
                                                            {Setting::metadata_replicas, 1, 7},
                                                            {Setting::replace_after_ms, 1000, 31'536'000'000},
                                                            {Setting::balance, 0, 2},
                                                            {Setting::level, newest_level, UINT16_MAX}};
    for (const auto& [setting, low, high] : ranges) {
        SCOPED_TRACE(static_cast<int>(setting));
        EXPECT_EQ(set(setting, low - 1), invalid);
        EXPECT_EQ(set(setting, low), ok);
        EXPECT_EQ(set(setting, high + 1), invalid);
        EXPECT_EQ(set(setting, high), ok);
    }
    EXPECT_EQ(state.settings, (ClusterRecord{UINT16_MAX, 7, 7, 31'536'000'000, Balance::on}));
}

TEST_F(Placement, more_replicas_need_as_many_active_nodes) {
    EXPECT_EQ(set(Setting::replication, 5), invalid);
    EXPECT_EQ(set(Setting::replication, 4), ok);
    ASSERT_TRUE(make(1, lost) == ok && make(2, lost) == ok);
    EXPECT_EQ(set(Setting::replication, 3), ok);  // fewer are always allowed
    EXPECT_EQ(set(Setting::replication, 4), invalid);
    begin(2, 1);
    EXPECT_EQ(state.settings.replication, 2u);
}

TEST_F(Placement, level_1_refuses_all_of_it_until_the_level_is_raised) {
    state = CatalogueState(CatalogueBounds{});
    Bootstrap first = make_bootstrap(4, 1);
    first.level = 0;
    EXPECT_EQ(code(first), invalid);
    first.level = fixed_level;
    ASSERT_EQ(code(first), ok);
    for (const ErrorCode refusal :
         {join(5), make(4, draining), aim(1, {1, 2, 3}), settle(1), forget(1, 4), set(Setting::replication, 1)}) {
        EXPECT_EQ(refusal, ErrorCode::unsupported_operation);
    }
    NodeRecord zoned = make_node(1);
    zoned.zone = "a";
    EXPECT_EQ(node_of(run(UpdateNode{zoned})).zone, "");
    EXPECT_EQ(set(Setting::level, elastic_level), ok);
    EXPECT_EQ(node_of(run(UpdateNode{zoned})).zone, "a");
    EXPECT_EQ(join(5), ok);
}

}  // namespace
}  // namespace quern::metadata
