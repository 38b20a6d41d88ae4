// Queues move between groups, and groups are made and ended.
#include "tests/unit/metadata/placement_fixture.h"

namespace quern::metadata {
namespace {

struct QueueMoves : PlacementTest {
    static constexpr ErrorCode stale = ErrorCode::stale_catalogue;
    void SetUp() override {
        begin(3, 2);
        id = queue_of(run(make_queue("orders"))).id;
    }
    void TearDown() override {
        CatalogueState restored;
        ASSERT_TRUE(restored.restore(state.freeze(100).chunks()));
        EXPECT_EQ(restored.groups, state.groups);
        EXPECT_EQ(restored.groups_by_load, state.groups_by_load);
        for (const auto& [queue, record] : state.queues) EXPECT_EQ(*restored.find_queue(queue), record);
    }
    QueueRecord queue() const { return *state.find_queue(id); }
    ErrorCode move(uint32_t to) { return error_of(run(MoveQueue{id, GroupId(to), queue().version})); }
    ErrorCode decide(bool moved) { return error_of(run(DecideMove{id, queue().move, moved})); }
    ErrorCode forget_copy() { return error_of(run(ForgetCopy{id, queue().home})); }
    QueueId id;
};

TEST_F(QueueMoves, of_two_decisions_the_first_one_wins) {
    const CatalogueVersion before = queue().version;
    ASSERT_EQ(move(2), ok);
    EXPECT_EQ(queue().version, before);
    const CatalogueVersion begun = queue().move;
    EXPECT_EQ(decide(true), ok);
    EXPECT_EQ(error_of(run(DecideMove{id, begun, false})), stale);
    EXPECT_EQ(error_of(run(DecideMove{id, {}, true})), stale);
    EXPECT_EQ(std::tuple(queue().group, queue().other, queue().home),
              std::tuple(GroupId(2), GroupId(1), state.version));
    EXPECT_EQ(queue_of(run(make_queue("next"))).group, GroupId(1));
}

TEST_F(QueueMoves, no_move_begins_while_a_copy_may_be_left) {
    const MoveQueue first{id, GroupId(2), queue().version};
    ASSERT_EQ(error_of(run(first)), ok);
    EXPECT_EQ(move(2), stale);
    ASSERT_EQ(decide(false), ok);
    EXPECT_EQ(move(2), stale);
    ASSERT_EQ(forget_copy(), ok);
    EXPECT_EQ(error_of(run(first)), stale);
    ASSERT_EQ(move(2), ok);
    EXPECT_EQ(forget_copy(), stale);
    EXPECT_EQ(queue().other, GroupId(2));
}

TEST_F(QueueMoves, a_late_forgetting_leaves_the_copy_of_the_next_move) {
    ASSERT_TRUE(move(2) == ok && decide(true) == ok);
    const ForgetCopy late{id, queue().home};
    ASSERT_TRUE(forget_copy() == ok && move(1) == ok && decide(true) == ok);
    EXPECT_EQ(error_of(run(late)), stale);
}

TEST_F(QueueMoves, a_queue_goes_only_to_a_data_group_that_takes_queues) {
    EXPECT_EQ(move(0), invalid);
    EXPECT_EQ(move(3), invalid);
    EXPECT_EQ(move(1), ok);
    EXPECT_FALSE(queue().move);
    ASSERT_EQ(code(EndGroup{GroupId(2)}), ok);
    EXPECT_EQ(move(2), invalid);
}

TEST_F(QueueMoves, a_deletion_lets_the_queue_stay_and_is_forgotten_after_the_copy) {
    ASSERT_EQ(move(2), ok);
    const CatalogueVersion begun = queue().move;
    ASSERT_EQ(error_of(run(DeleteQueue{queue_name("orders")})), ok);
    EXPECT_EQ(error_of(run(DecideMove{id, begun, true})), stale);
    EXPECT_GT(queue().home, begun);
    EXPECT_EQ(error_of(run(ForgetQueue{id})), stale);
    ASSERT_EQ(forget_copy(), ok);
    EXPECT_EQ(error_of(run(ForgetQueue{id})), ok);
}

TEST_F(QueueMoves, a_repeated_reply_says_that_the_queue_has_moved) {
    ASSERT_TRUE(move(2) == ok && decide(true) == ok);
    const Token token{SessionId(1), 1};
    const QueueRecord first = queue_of(run(make_queue("orders"), token));
    EXPECT_EQ(queue_of(run(make_queue("orders"), token)), first);
    EXPECT_TRUE(first.home);
}

TEST_F(QueueMoves, a_group_is_made_once_and_takes_the_next_queue) {
    ASSERT_EQ(error_of(run(make_queue("second"))), ok);
    EXPECT_EQ(code(CreateGroup{GroupId(3), node_ids({1, 2})}), invalid);
    ASSERT_EQ(code(CreateGroup{GroupId(3), node_ids({1, 2, 3})}), ok);
    EXPECT_EQ(code(CreateGroup{GroupId(3), node_ids({1, 2, 3})}), stale);
    EXPECT_EQ(group(3).founders, node_ids({1, 2, 3}));
    EXPECT_EQ(queue_of(run(make_queue("third"))).group, GroupId(3));
}

TEST_F(QueueMoves, groups_are_made_up_to_the_limit) {
    begin(3, limits::groups_max - 2);
    EXPECT_EQ(code(CreateGroup{GroupId(limits::groups_max - 1), node_ids({1, 2, 3})}), ok);
    EXPECT_EQ(code(CreateGroup{GroupId(limits::groups_max), node_ids({1, 2, 3})}), ErrorCode::over_limit);
}

TEST_F(QueueMoves, a_group_ends_only_when_no_record_names_it) {
    const EndGroup end{GroupId(1)};
    ASSERT_EQ(code(end), ok);
    EXPECT_EQ(code(EndGroup{GroupId(2)}), invalid);
    EXPECT_EQ(code(EndGroup{metadata_group}), ErrorCode::group_does_not_exist);
    for (const char* name : {"a", "b", "c"}) EXPECT_EQ(queue_of(run(make_queue(name))).group, GroupId(2));
    ASSERT_TRUE(move(2) == ok && decide(true) == ok && code(end) == ok);
    EXPECT_EQ(group(1).state, GroupStateKind::ending);
    ASSERT_TRUE(forget_copy() == ok && code(end) == ok);
    EXPECT_EQ(group(1).leaving, node_ids({1, 2, 3}));
    for (const uint32_t node : {1u, 2u, 3u}) EXPECT_EQ(forget(1, node), ok);
    EXPECT_EQ(aim(1, {1, 2, 3}), ErrorCode::group_does_not_exist);
    EXPECT_EQ(code(CreateGroup{GroupId(1), node_ids({1, 2, 3})}), stale);
}

}  // namespace
}  // namespace quern::metadata
