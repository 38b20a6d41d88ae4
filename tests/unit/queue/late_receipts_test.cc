// Deletes and visibility changes of consumers that are slower than their leases.
#include "tests/unit/queue/group_fixture.h"

namespace quern::queue::test {
namespace {

class LateReceipts : public testing::Test {
protected:
    static constexpr int64_t lease_ms = 1000;
    static constexpr QueueId dead_letter_queue{8};

    void start(const Attributes& attributes = {}, uint32_t level = newest_level) {
        f.level = level;
        f.version = f.version.next();
        f.apply(orders, DropQueue{});
        f.set_attributes(attributes);
        const uint64_t group = attributes.fifo ? 256 : 0;
        f.apply(orders, Send{{{f.content(10), 10, -1, 0, group, {attributes.fifo ? 1u : 0u, 0}}}});
    }
    Receipt receive() { return f.receipt(f.receive(1, lease_ms).at(0)); }
    Receipt receive_and_outlast() {
        const Receipt receipt = receive();
        f.now += lease_ms;
        return receipt;
    }
    ErrorCode accept(const Receipt& receipt) {
        return std::get<DeleteReply>(f.apply(orders, Delete{{receipt}, true}).result).results.at(0);
    }
    ErrorCode renew(const Receipt& receipt, int64_t visibility_ms) {
        const Reply reply = f.apply(orders, ChangeVisibility{{{receipt, visibility_ms}}, true});
        return std::get<ChangeVisibilityReply>(reply.result).results.at(0);
    }
    uint64_t ignored() const { return f.counters().late_deletes_ignored; }

    GroupFixture f{old_level};  // until start()
};

TEST_F(LateReceipts, only_a_delete_that_leaves_its_message_in_the_queue_is_counted) {
    start();
    const Receipt slow = receive_and_outlast();
    const Receipt current = receive();
    EXPECT_EQ(f.remove(slow), ErrorCode::ok);
    EXPECT_EQ(ignored(), 1u);
    EXPECT_EQ(f.counters().leased, 1u);
    EXPECT_EQ(f.group.explain(orders, {}, ClusterTime{f.now}).back().reason, "late_deletes");
    for (const Receipt& receipt : {current, current, slow}) EXPECT_EQ(f.remove(receipt), ErrorCode::ok);
    EXPECT_EQ(ignored(), 1u);
    EXPECT_EQ(f.counters().deleted, 1u);
}

TEST_F(LateReceipts, a_retry_counts_once_also_after_a_snapshot) {
    start();
    const Receipt slow = receive_and_outlast();
    receive();
    for (const bool sdk_call : {false, true}) {
        const Token token{SessionId(sdk_call ? 2 : 1), 1, 0, ClusterTime{f.now + 500}, sdk_call};
        EXPECT_EQ(std::get<DeleteReply>(f.apply(orders, Delete{{slow}}, token).result).late_ignored, 1u);
        f.group = GroupState::restore(snapshot(f.group)).value();
        // The attribute may change between two attempts.
        const Reply retry = f.apply(orders, Delete{{slow}, true}, token);
        EXPECT_TRUE(retry.repeated);
        EXPECT_EQ(std::get<DeleteReply>(retry.result).late_ignored, 0u);
    }
    EXPECT_EQ(ignored(), 2u);
    EXPECT_EQ(f.counters().live(), 1u);
}

TEST_F(LateReceipts, an_accepted_delete_ends_the_lease_of_the_next_consumer) {
    start();
    const Receipt slow = receive_and_outlast();
    const Token token{SessionId(1), 1, 0, ClusterTime{f.now + 500}};
    const Receipt next = f.receipt(std::get<ReceiveReply>(f.receive_reply(1, lease_ms, token).result).deliveries.at(0));
    EXPECT_EQ(accept(slow), ErrorCode::ok);
    EXPECT_EQ(f.counters().live(), 0u);
    EXPECT_TRUE(std::get<ReceiveReply>(f.receive_reply(1, lease_ms, token).result).deliveries.empty());
    EXPECT_EQ(renew(next, lease_ms), ErrorCode::receipt_stale);
    EXPECT_EQ(f.remove(next), ErrorCode::ok);
    EXPECT_EQ(f.counters().deleted, 1u);
    EXPECT_EQ(ignored(), 0u);
}

TEST_F(LateReceipts, an_accepted_delete_removes_a_message_that_is_ready_again_or_a_waiting_dead_letter) {
    for (const bool is_dead : {false, true}) {
        start({.receives_max = 2});
        const Receipt slow = receive_and_outlast();
        receive_and_outlast();
        f.tick();
        if (is_dead) f.receive();
        EXPECT_EQ(f.group.transfers(orders).leaving, is_dead ? 1u : 0u);
        EXPECT_EQ(accept(slow), ErrorCode::ok);
        EXPECT_EQ(f.counters().deleted, 1u);
        EXPECT_EQ(f.group.transfers(orders).leaving, 0u);
    }
}

TEST_F(LateReceipts, a_message_in_transit_is_moved_and_not_deleted) {
    for (const bool by_redrive : {false, true}) {
        start({.receives_max = 2});
        const Receipt slow = receive_and_outlast();
        const Receipt last = receive_and_outlast();
        by_redrive ? f.apply(orders, StartRedrive{"other"}) : f.receive_reply();
        f.apply(orders, BeginTransfer{dead_letter_queue, by_redrive ? 1u : 0u});
        ASSERT_EQ(f.group.batch(orders).size(), 1u);
        EXPECT_EQ(accept(slow), ErrorCode::receipt_stale);
        EXPECT_EQ(renew(last, lease_ms), ErrorCode::receipt_stale);
        f.apply(orders, EndTransfer{1, slow.seq});
        EXPECT_EQ(accept(slow), ErrorCode::ok);
        EXPECT_EQ(f.group.transfers(orders).moved, 1u);
        EXPECT_EQ(f.counters().deleted, 1u);
    }
}

TEST_F(LateReceipts, a_receipt_from_before_a_purge_or_of_a_receive_to_come_deletes_nothing) {
    start();
    const Receipt purged = receive();
    f.apply(orders, Purge{});
    f.send();
    const Receipt current = receive();
    EXPECT_EQ(accept(purged), ErrorCode::ok);
    EXPECT_EQ(accept({orders, current.seq, current.epoch.next()}), ErrorCode::ok);
    EXPECT_EQ(f.counters().leased, 1u);
    EXPECT_EQ(ignored(), 0u);
}

TEST_F(LateReceipts, a_fifo_queue_refuses_them_all) {
    start({.fifo = true});
    const Receipt slow = receive_and_outlast();
    EXPECT_EQ(renew(slow, lease_ms), ErrorCode::receipt_stale);
    receive();
    EXPECT_EQ(accept(slow), ErrorCode::receipt_stale);
    EXPECT_EQ(ignored(), 0u);
}

TEST_F(LateReceipts, a_group_below_the_lossless_level_keeps_the_released_rules) {
    start({}, old_level);
    const Receipt slow = receive_and_outlast();
    EXPECT_EQ(renew(slow, lease_ms), ErrorCode::receipt_stale);
    receive();
    EXPECT_EQ(accept(slow), ErrorCode::ok);
    EXPECT_EQ(f.remove(slow), ErrorCode::ok);
    EXPECT_EQ(f.counters().leased, 1u);
    EXPECT_EQ(ignored(), 0u);
}

TEST_F(LateReceipts, an_expired_lease_is_renewed_until_the_next_receive) {
    start();
    const Receipt slow = receive_and_outlast();
    EXPECT_EQ(f.change(slow, 2000), ErrorCode::receipt_stale);
    EXPECT_EQ(renew(slow, 0), ErrorCode::ok);
    EXPECT_EQ(f.counters().ready, 1u);
    EXPECT_EQ(renew(slow, 2000), ErrorCode::ok);
    f.now += 1999;
    EXPECT_TRUE(f.receive().empty());
    f.now += 1;
    EXPECT_EQ(f.receive().at(0).receive_count, 2u);
    EXPECT_EQ(renew(slow, 2000), ErrorCode::receipt_stale);
}

TEST_F(LateReceipts, a_renewal_keeps_the_limit_of_leases_and_the_twelve_hours) {
    start({.leased_messages_max = 1});
    f.send();
    f.send();
    const Receipt slow = f.receipt(f.receive(2, 0).at(1));
    const Receipt other = receive();
    EXPECT_EQ(renew(slow, lease_ms), ErrorCode::over_limit);
    EXPECT_EQ(renew(slow, 0), ErrorCode::ok);
    f.remove(other);
    constexpr int64_t twelve_hours_ms = int64_t{12} * 3600 * 1000;
    f.now += twelve_hours_ms - lease_ms;
    EXPECT_EQ(renew(slow, lease_ms + 1), ErrorCode::invalid_argument);
    EXPECT_EQ(renew(slow, lease_ms), ErrorCode::ok);
}

TEST_F(LateReceipts, a_renewal_puts_off_dead_lettering_but_does_not_undo_it) {
    start({.receives_max = 1});
    const Receipt slow = receive_and_outlast();
    EXPECT_EQ(renew(slow, lease_ms), ErrorCode::ok);
    f.receive();
    EXPECT_EQ(f.group.transfers(orders).leaving, 0u);
    f.now += lease_ms;
    f.receive();
    EXPECT_EQ(renew(slow, lease_ms), ErrorCode::receipt_stale);
    EXPECT_EQ(f.group.transfers(orders).leaving, 1u);
}

}  // namespace
}  // namespace quern::queue::test
