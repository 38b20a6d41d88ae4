// The commands for the shares of a redrive may come twice, or late.
#include "tests/unit/queue/group_fixture.h"

namespace quern::queue::test {
namespace {

struct RedriveShares : testing::Test, GroupFixture {
    static constexpr QueueId second{8};
    static constexpr QueueId third{9};
    RedriveShares() : GroupFixture(newest_level) {}

    // The queue itself is empty, so it is the second partition's turn afterwards.
    void start() {
        apply(orders, StartRedrive{"target", 0, {}, {{second, MessageSeq(5), 4}, {third, MessageSeq(3), 2}}});
        EXPECT_FALSE(turn());
        apply(orders, BeginTransfer{{}, last().id});
        EXPECT_EQ(turn(), second);
    }
    QueueId turn() const { return group.transfer_work(orders).share.partition; }
    Redrive last() const { return group.transfers(orders).redrives.back(); }
    void note(QueueId partition, RedriveState state, uint64_t moved, uint64_t redrive = 1) {
        apply(orders, NoteShare{redrive, partition, state, moved});
    }
};

TEST_F(RedriveShares, count_each_message_once_and_complete_the_redrive_after_the_last) {
    start();
    for (const uint64_t moved : {3U, 3U, 1U}) note(second, RedriveState::running, moved);
    note(third, RedriveState::completed, 2);
    note(second, RedriveState::completed, 4, 2);
    apply(orders, EndTransfer{.obstacle = ErrorCode::not_found, .redrive = 1, .fails = true});
    EXPECT_EQ(last().moved, 3U);
    for (int i = 0; i < 2; ++i) note(second, RedriveState::completed, 4);
    EXPECT_EQ(last().state, RedriveState::running);
    note(third, RedriveState::completed, 2);
    EXPECT_EQ(last().state, RedriveState::completed);
    EXPECT_EQ(last().moved, 6U);
    EXPECT_EQ(last().to_move, 6U);
}

TEST_F(RedriveShares, keep_a_cancelled_redrive_active_until_the_current_one_has_ended) {
    start();
    apply(orders, CancelRedrive{1});
    apply(orders, Purge{});
    EXPECT_EQ(error_of(apply(orders, StartRedrive{})), ErrorCode::already_exists);
    note(second, RedriveState::completed, 4);
    EXPECT_EQ(last().state, RedriveState::cancelled);
    EXPECT_FALSE(turn());
}

TEST_F(RedriveShares, are_in_a_snapshot) {
    start();
    note(second, RedriveState::running, 3);
    const TransferWork before = group.transfer_work(orders);
    Result<GroupState> restored = GroupState::restore(snapshot(group));
    ASSERT_TRUE(restored);
    group = std::move(*restored);
    EXPECT_EQ(group.transfer_work(orders), before);
    note(second, RedriveState::completed, 4);
    EXPECT_EQ(turn(), third);
}

TEST_F(RedriveShares, keep_an_empty_partition_until_they_can_have_been_counted) {
    apply(orders, TakeShare{1, "target", 0, MessageSeq(1), alice});
    version = version.next();
    apply(orders, SealQueue{});
    EXPECT_FALSE(group.image_of(orders, MessageSeq{UINT64_MAX}).value().unused);
    now += 61'000;
    tick();
    EXPECT_TRUE(group.image_of(orders, MessageSeq{UINT64_MAX}).value().unused);
}

TEST_F(RedriveShares, do_not_begin_after_they_were_cancelled) {
    send_many(3);
    apply(orders, TakeShare{4, "target", 0, MessageSeq(3), alice, true});
    for (const uint64_t redrive : {4U, 3U}) apply(orders, TakeShare{redrive, "target", 0, MessageSeq(3), alice});
    EXPECT_EQ(last().state, RedriveState::cancelled);
    apply(orders, TakeShare{5, "target", 0, MessageSeq(3), alice});
    EXPECT_EQ(std::get<BeginReply>(apply(orders, BeginTransfer{QueueId(20), 5}).result).taken.size(), 2U);
}

}  // namespace
}  // namespace quern::queue::test
