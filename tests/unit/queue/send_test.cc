// Tests sends: sizes, delays, full queues (scenarios S108, S111).
#include "system/queue/messages/queue_state.h"
#include "tests/unit/queue/group_fixture.h"

namespace quern::queue::test {
namespace {

using Ids = std::vector<uint64_t>;

TEST_AT_EACH_LEVEL(Send, message_size_is_bounded_by_the_attribute) {
    Attributes a;
    a.message_bytes_max = 2000;
    GroupFixture f(level, a);
    EXPECT_EQ(f.send(2000).error, ErrorCode::ok);
    const SendResult refused = f.send(2001);
    EXPECT_EQ(refused.error, ErrorCode::message_too_large);
    EXPECT_EQ(refused.limit, 2000);
    EXPECT_EQ(refused.actual, 2001);
    EXPECT_EQ(f.send(0).error, ErrorCode::ok);
    EXPECT_EQ(f.counters().sent, 2u);
}

TEST_AT_EACH_LEVEL(Send, entries_of_a_batch_are_judged_one_by_one) {
    Attributes a;
    a.message_bytes_max = 1024;
    GroupFixture f(level, a);
    Send batch;
    for (const auto& [size, body] : {std::pair{10u, 10u}, {1025u, 0u}, {5u, 6u}, {7u, 0u}}) {
        batch.entries.push_back({f.content(size), body, -1});
    }
    batch.entries.push_back({f.content(1), 0, -2});
    Token token{SessionId{9}, 1, 0, ClusterTime{f.now + 1000}};
    for (const bool repeated : {false, true}) {
        const Reply reply = f.apply(orders, batch, token);
        EXPECT_EQ(reply.repeated, repeated);
        const auto& results = std::get<SendReply>(reply.result).results;
        ASSERT_EQ(results.size(), 5u);
        EXPECT_EQ(results[0].seq.value, 1u);
        EXPECT_EQ(results[1].error, ErrorCode::message_too_large);
        EXPECT_EQ(results[1].actual, 1025);
        EXPECT_EQ(results[2].error, ErrorCode::invalid_argument);
        EXPECT_EQ(results[3].seq.value, 2u);
        EXPECT_EQ(results[4].error, ErrorCode::invalid_argument);
        EXPECT_EQ(f.counters().sent, 2u);
    }
}

TEST_AT_EACH_LEVEL(Send, batches_are_bounded) {
    GroupFixture f(level);
    EXPECT_EQ(error_of(f.apply(orders, Send{})), ErrorCode::batch_empty);
    Send batch;
    batch.entries.assign(1000, SendEntry{f.content(1), 1, -1});
    EXPECT_EQ(error_of(f.apply(orders, batch)), ErrorCode::ok);
    batch.entries.push_back(batch.entries.front());
    EXPECT_EQ(error_of(f.apply(orders, batch)), ErrorCode::batch_too_large);
    batch.entries.assign(4, SendEntry{f.content(limits::message_bytes_max), 1, -1});
    EXPECT_EQ(error_of(f.apply(orders, batch)), ErrorCode::ok);
    batch.entries.push_back({f.content(1), 1, -1});
    EXPECT_EQ(error_of(f.apply(orders, batch)), ErrorCode::batch_too_large);
    EXPECT_EQ(f.counters().sent, 1004u);
    EXPECT_EQ(error_of(f.apply(orders, Delete{})), ErrorCode::batch_empty);
    Delete many{std::vector<Receipt>(1001, Receipt{orders, MessageSeq{1}, LeaseEpoch{1}})};
    EXPECT_EQ(error_of(f.apply(orders, many)), ErrorCode::batch_too_large);
}

TEST_AT_EACH_LEVEL(Send, delay_ends_at_its_time) {
    Attributes a;
    a.delay_ms = 500;
    GroupFixture f(level, a);
    f.send();
    f.send(10, 0);
    f.send(10, 1000);
    EXPECT_EQ(f.counters().delayed, 2u);
    EXPECT_EQ(seqs(f.receive(10, 0)), (Ids{2}));
    f.now += 499;
    EXPECT_EQ(seqs(f.receive(10, 0)), (Ids{2}));
    f.now += 1;
    EXPECT_EQ(seqs(f.receive(10, 0)), (Ids{1, 2}));
    f.now += 500;
    EXPECT_EQ(seqs(f.receive(10, 0)), (Ids{1, 2, 3}));
}

// The send may outlast the retention, so only the bound on all times refuses it.
TEST_AT_EACH_LEVEL(Send, delay_is_bounded_even_if_the_message_may_expire_unseen) {
    GroupFixture f(level);
    Send batch;
    batch.may_expire_unseen = true;
    for (const int64_t delay_ms : {span_ms_max, span_ms_max + 1}) batch.entries.push_back({f.content(1), 1, delay_ms});
    const Reply reply = f.apply(orders, batch);
    const auto& results = std::get<SendReply>(reply.result).results;
    EXPECT_EQ(results.at(0).error, ErrorCode::ok);
    EXPECT_EQ(results.at(1).error, ErrorCode::invalid_argument);
    EXPECT_EQ(f.counters().sent, 1u);
}

TEST_AT_EACH_LEVEL(FullQueue, count_is_exact_and_never_overshot) {
    Attributes a;
    a.queue_messages_max = 3;
    GroupFixture f(level, a);
    for (int i = 0; i < 3; ++i) EXPECT_EQ(f.send().error, ErrorCode::ok);
    const SendResult refused = f.send();
    EXPECT_EQ(refused.error, ErrorCode::queue_full);
    EXPECT_EQ(refused.limit, 3);
    EXPECT_EQ(refused.actual, 4);
    const Delivery d = f.receive().at(0);
    EXPECT_EQ(f.send().error, ErrorCode::queue_full);  // leased messages count as well
    f.remove(f.receipt(d));
    EXPECT_EQ(f.send().seq.value, 4u);
}

TEST_AT_EACH_LEVEL(FullQueue, a_refusal_is_known_beforehand_if_nothing_would_change) {
    Attributes a;
    a.queue_bytes_max = 100;
    a.message_bytes_max = 1024;
    a.retention_ms = 60'000;
    GroupFixture f(level, a);
    const auto refused = [&f](std::vector<size_t> sizes, int64_t later_ms = 0) {
        Send batch;
        for (const size_t size : sizes) batch.entries.push_back({f.content(size), 0, -1});
        return f.group.refusal(orders, batch, ClusterTime{f.now + later_ms}).has_value();
    };
    f.send(90);
    EXPECT_TRUE(refused({11}));
    EXPECT_TRUE(refused({11, 2000}));
    EXPECT_FALSE(refused({10}));
    EXPECT_FALSE(refused({11, 10}));
    EXPECT_TRUE(refused({11}, 59'999));
    EXPECT_FALSE(refused({11}, 60'000));  // the message that is there makes room
    EXPECT_TRUE(refused({2000}, 60'000));
    a.overflow = Overflow::drop_oldest;
    f.set_attributes(a);
    EXPECT_FALSE(refused({11}));
    EXPECT_FALSE(f.group.refusal(QueueId(99), Send{}, ClusterTime{f.now}).has_value());
}

TEST_AT_EACH_LEVEL(FullQueue, bytes_are_exact_and_never_overshot) {
    Attributes a;
    a.queue_bytes_max = 100;
    GroupFixture f(level, a);
    EXPECT_EQ(f.send(60).error, ErrorCode::ok);
    const SendResult refused = f.send(41);
    EXPECT_EQ(refused.error, ErrorCode::queue_full);
    EXPECT_EQ(refused.limit, 100);
    EXPECT_EQ(refused.actual, 101);
    EXPECT_EQ(f.send(40).error, ErrorCode::ok);
    EXPECT_EQ(f.counters().live_bytes, 100u);
}

TEST_AT_EACH_LEVEL(DropOldest, drops_the_oldest_messages_but_never_leased_ones) {
    Attributes a;
    a.queue_messages_max = 4;
    a.overflow = Overflow::drop_oldest;
    GroupFixture f(level, a);
    f.send();
    f.send(10, 60'000);
    f.send();
    f.send();
    EXPECT_EQ(seqs(f.receive(1)), (Ids{1}));
    f.send();
    f.send();
    // Messages 2 and 3 are gone now. The old rule drops ready messages before delayed ones, so 3 and 4.
    const bool is_old = level == old_level;
    EXPECT_EQ(f.counters().dropped, 2u);
    EXPECT_EQ(f.counters().delayed, is_old ? 1u : 0u);
    EXPECT_EQ(seqs(f.receive(2)), (is_old ? Ids{5, 6} : Ids{4, 5}));
    EXPECT_EQ(f.send().seq.value, 7u);  // it replaces the only message that is not leased
    EXPECT_EQ(f.counters().delayed, 0u);
    EXPECT_EQ(seqs(f.receive(1)), (Ids{7}));
    EXPECT_EQ(f.send().error, ErrorCode::queue_full);
    EXPECT_EQ(f.counters().dropped, 3u);
}

TEST_AT_EACH_LEVEL(DropOldest, a_refused_send_drops_nothing) {
    Attributes a;
    a.queue_bytes_max = 100;
    a.overflow = Overflow::drop_oldest;
    GroupFixture f(level, a);
    f.send(50);
    f.receive(1);
    f.send(40);
    EXPECT_EQ(f.send(51).error, ErrorCode::queue_full);
    EXPECT_EQ(f.counters().ready, 1u);
    EXPECT_EQ(f.send(50).error, ErrorCode::ok);
    EXPECT_EQ(f.counters().dropped, 1u);
    EXPECT_EQ(f.counters().live_bytes, 100u);
}

// Each message of an entry may replace only a few others, and there is a limit for the whole entry.
TEST_AT_EACH_LEVEL(DropOldest, one_large_message_does_not_make_a_million_small_ones_go_at_once) {
    Attributes a;
    a.queue_bytes_max = 1000;
    a.overflow = Overflow::drop_oldest;
    GroupFixture f(level, a);
    ASSERT_EQ(GroupBounds{}.removals_per_entry_max, 32'768u) << "docs/concepts/queues.md names this number";
    ASSERT_EQ(GroupBounds{}.removals_per_message_min, 4u) << "logs that were written already depend on it";
    f.send_many(2 * GroupBounds{}.removals_per_entry_max + 1000, 0);
    f.send(1000);
    for (size_t entry = 1; entry <= 2; ++entry) {
        EXPECT_EQ(f.send(1000).error, ErrorCode::queue_full);
        EXPECT_EQ(f.counters().dropped, entry * GroupBounds{}.removals_per_entry_max);
    }
    EXPECT_EQ(f.send(1000).error, ErrorCode::ok);
    EXPECT_EQ(f.counters().live(), 1u);
}

TEST_AT_EACH_LEVEL(DropOldest, another_queue_finds_room_in_an_entry_that_has_removed_much) {
    Attributes a;
    a.queue_bytes_max = 1000;
    a.overflow = Overflow::drop_oldest;
    GroupFixture f(level, a);
    f.ensure(QueueId{8}, a);
    f.send_many(2 * GroupBounds{}.removals_per_entry_max, 0);
    f.send(1000);
    f.entry();
    auto send = [&f](QueueId queue, size_t size) {
        Command command{queue, f.version, alice, {}, Send{{SendEntry{f.content(size), 0, -1}}}};
        return std::get<SendReply>(f.group.apply(command, f.payload()).result).results.at(0).error;
    };
    for (int i = 0; i < 4; ++i) EXPECT_EQ(send(QueueId{8}, 250), ErrorCode::ok);
    EXPECT_EQ(send(orders, 1000), ErrorCode::queue_full);
    EXPECT_EQ(send(QueueId{8}, 1000), ErrorCode::ok);
}

TEST_AT_EACH_LEVEL(DropOldest, all_messages_of_an_entry_together_make_no_more_go_than_one) {
    Attributes a;
    a.queue_bytes_max = 1000;
    a.overflow = Overflow::drop_oldest;
    GroupFixture f(level, a);
    f.send_many(4 * GroupBounds{}.removals_per_entry_max, 0);
    f.send(1000);
    f.entry();
    for (int i = 0; i < 3; ++i) {
        (void)f.group.apply({orders, f.version, alice, {}, Send{{SendEntry{f.content(1000), 0, -1}}}}, f.payload());
    }
    EXPECT_GE(f.counters().dropped, GroupBounds{}.removals_per_entry_max);
    EXPECT_LE(f.counters().dropped, GroupBounds{}.removals_per_entry_max + 2 * GroupBounds{}.removals_per_message_min);
}

TEST_AT_EACH_LEVEL(DropOldest, lowering_the_maximum_trims_in_slices) {
    Attributes a;
    a.overflow = Overflow::drop_oldest;
    GroupFixture f(level, a);
    f.send_many(2600);
    a.queue_messages_max = 100;
    f.set_attributes(a);
    EXPECT_EQ(f.counters().dropped, 0u);
    EXPECT_EQ(f.group.next_deadline(), f.group.time());
    EXPECT_EQ(f.send().error, ErrorCode::queue_full);
    EXPECT_EQ(f.counters().dropped, 1000u);
    f.tick();
    f.tick();
    EXPECT_EQ(f.counters().dropped, 2500u);
    EXPECT_EQ(f.counters().ready, 100u);
    EXPECT_GT(f.group.next_deadline(), f.group.time());
    EXPECT_EQ(f.send().error, ErrorCode::ok);
    EXPECT_EQ(f.counters().ready, 100u);
}

TEST_AT_EACH_LEVEL(DropOldest, trimming_waits_for_leased_messages_without_work_left) {
    Attributes a;
    a.overflow = Overflow::drop_oldest;
    GroupFixture f(level, a);
    f.send_many(5);
    f.receive(5, 1000);
    a.queue_messages_max = 2;
    f.set_attributes(a);
    EXPECT_EQ(f.group.next_deadline().ms, f.now + 1000);
    f.now += 1000;
    f.tick();  // in an entry leases end after the queue was trimmed
    EXPECT_EQ(f.group.next_deadline(), f.group.time());
    f.tick();
    EXPECT_EQ(f.counters().ready, 2u);
    EXPECT_EQ(f.counters().dropped, 3u);
}

}  // namespace
}  // namespace quern::queue::test
