// Where transfers, retention and size limits meet. Each case also shows what a log from below lossless_level replays to.
#include "system/queue/label.h"
#include "tests/unit/queue/group_fixture.h"

namespace quern::queue::test {
namespace {

constexpr QueueId other_queue{8};
constexpr int64_t one_minute_ms = 60'000;

class QueueRules : public testing::TestWithParam<uint32_t> {
protected:
    static bool lossless() { return GetParam() >= lossless_level; }
    void start(const Attributes& attributes) {
        f.version = f.version.next();
        f.apply(orders, DropQueue{});
        f.set_attributes(attributes);
    }
    void reload() { f.group = GroupState::restore(snapshot(f.group)).value(); }
    std::vector<uint64_t> live() const {
        std::vector<uint64_t> numbers;
        for (const auto& message : f.group.peek(orders, {}, 100)) numbers.push_back(message.message.seq.value);
        return numbers;
    }
    // Offers messages of these sizes from another queue.
    AdmitReply admit(const std::vector<uint32_t>& sizes) {
        AdmitTransfer batch{other_queue, ++batches, ClusterTime{f.now}};
        for (const uint32_t size : sizes) {
            batch.entries.push_back({f.content(size), size});
            batch.numbers.emplace_back(batch.entries.size());
        }
        return std::get<AdmitReply>(f.apply(orders, std::move(batch)).result);
    }
    // Needs receives_max = 1. Returns the receipts.
    std::vector<Delivery> make_dead_letters(uint32_t count) {
        f.send_many(count);
        std::vector<Delivery> received = f.receive(count, 0);
        EXPECT_TRUE(f.receive(count).empty());
        return received;
    }
    SendEntry ordered(uint64_t group, uint32_t size) { return {f.content(size), size, -1, 0, group << 8, {1, ++ids}}; }
    std::vector<SendResult> send(Send batch) {
        return std::get<SendReply>(f.apply(orders, std::move(batch)).result).results;
    }

    GroupFixture f{GetParam()};
    uint64_t batches = 0;
    uint64_t ids = 0;
};
using Live = std::vector<uint64_t>;

INSTANTIATE_AT_EACH_LEVEL(QueueRules);

TEST_P(QueueRules, a_transfer_waits_for_room_in_a_queue_that_drops) {
    start({.queue_messages_max = 3, .overflow = Overflow::drop_oldest});
    f.send_many(2);
    const AdmitReply reply = admit({10, 10, 10});
    EXPECT_EQ(reply.through.value, lossless() ? 1u : 3u);
    EXPECT_EQ(f.counters().dropped, lossless() ? 0u : 2u);
    EXPECT_EQ(f.group.obstacle(orders, 10), ErrorCode::queue_full);
}

TEST_P(QueueRules, an_empty_queue_takes_and_keeps_a_transfer_beyond_its_byte_limit) {
    start({.message_bytes_max = 1024, .queue_bytes_max = 2000, .overflow = Overflow::drop_oldest});
    EXPECT_EQ(f.group.obstacle(orders, 5000), lossless() ? ErrorCode::ok : ErrorCode::queue_full);
    EXPECT_EQ(admit({5000, 5000}).obstacle, ErrorCode::queue_full);
    f.tick();
    EXPECT_EQ(live(), lossless() ? Live{1} : Live{});
}

TEST_P(QueueRules, retention_passes_waiting_dead_letters_and_ends_what_is_behind_them) {
    start({.receives_max = 1, .retention_ms = one_minute_ms});
    make_dead_letters(2);
    f.send();
    f.send(10, 1000);
    f.receive(1, 5 * one_minute_ms);
    f.now += one_minute_ms;
    f.tick();
    reload();
    EXPECT_EQ(live(), (lossless() ? Live{1, 2} : Live{}));
    EXPECT_EQ(f.group.next_deadline(), ClusterTime::never());
    f.apply(orders, BeginTransfer{other_queue});
    EXPECT_EQ(f.group.batch(orders).size(), lossless() ? 2u : 0u);
}

TEST_P(QueueRules, a_revived_dead_letter_expires_even_under_a_lease) {
    start({.receives_max = 1, .retention_ms = one_minute_ms});
    make_dead_letters(2);
    f.set_attributes({.retention_ms = one_minute_ms});
    f.apply(orders, BeginTransfer{});
    EXPECT_EQ(f.receive(1, 5 * one_minute_ms).size(), 1u);
    f.now += one_minute_ms;
    f.tick();
    EXPECT_EQ(f.counters().expired, 2u);
}

TEST_P(QueueRules, more_receives_revive_no_dead_letter_that_would_expire_at_once) {
    start({.receives_max = 1, .retention_ms = one_minute_ms});
    make_dead_letters(1);
    f.now += one_minute_ms;
    make_dead_letters(1);
    f.set_attributes({.receives_max = 2, .retention_ms = one_minute_ms});
    f.apply(orders, BeginTransfer{other_queue});
    EXPECT_EQ(seqs(f.group.batch(orders)), lossless() ? Live{1} : Live{});
    EXPECT_EQ(seqs(f.receive(2)), Live{2});
}

TEST_P(QueueRules, retention_opens_no_fifo_group_under_a_lease) {
    start({.fifo = true, .retention_ms = one_minute_ms});
    send({{ordered(1, 10)}});
    f.now += 45'000;
    send({{ordered(1, 10)}});
    const Delivery first = f.receive(1, 20'000).at(0);
    f.now += 16'000;
    EXPECT_EQ(seqs(f.receive(1, 0)), lossless() ? Live{} : Live{2});
    EXPECT_EQ(f.change(f.receipt(first), 1000), lossless() ? ErrorCode::ok : ErrorCode::receipt_stale);
    f.now += 1000;
    EXPECT_EQ(seqs(f.receive()), Live{2});
    EXPECT_EQ(f.counters().expired, 1u);
}

TEST_P(QueueRules, a_send_that_would_expire_before_it_is_due_is_refused_with_both_values) {
    start({.delay_ms = 2 * one_minute_ms, .retention_ms = one_minute_ms});
    EXPECT_EQ(f.send(10, one_minute_ms - 1).error, ErrorCode::ok);
    EXPECT_EQ(f.send(10, one_minute_ms).error, lossless() ? ErrorCode::invalid_argument : ErrorCode::ok);
    const SendResult by_default = f.send();
    EXPECT_EQ(by_default.limit, lossless() ? one_minute_ms : -1);
    EXPECT_EQ(by_default.actual, lossless() ? 2 * one_minute_ms : -1);
    EXPECT_EQ(send({.entries = {{f.content(10), 10}}, .may_expire_unseen = true}).at(0).error, ErrorCode::ok);
}

TEST_P(QueueRules, a_late_delete_removes_a_waiting_dead_letter_or_says_that_it_is_too_late) {
    start({.receives_max = 1});
    const std::vector<Delivery> received = make_dead_letters(2);
    EXPECT_EQ(f.remove(f.receipt(received[0])), ErrorCode::ok);
    f.apply(orders, BeginTransfer{other_queue});
    EXPECT_EQ(f.remove(f.receipt(received[1])), lossless() ? ErrorCode::receipt_stale : ErrorCode::ok);
    EXPECT_EQ(seqs(f.group.batch(orders)), (lossless() ? Live{2} : Live{1, 2}));
}

TEST_P(QueueRules, drop_oldest_drops_delayed_messages_that_are_older_than_ready_ones) {
    start({.queue_messages_max = 3, .overflow = Overflow::drop_oldest});
    for (int i = 0; i < 2; ++i) f.send(10, one_minute_ms);
    f.send_many(3);
    EXPECT_EQ(live(), (lossless() ? Live{3, 4, 5} : Live{1, 2, 5}));
}

TEST_P(QueueRules, drop_oldest_drops_waiting_dead_letters_but_none_in_transit) {
    start({.queue_messages_max = 2, .overflow = Overflow::drop_oldest, .receives_max = 1});
    make_dead_letters(2);
    f.send();
    f.apply(orders, BeginTransfer{other_queue});
    f.send();
    EXPECT_EQ(live(), (Live{2, 4}));
    f.receive();
    EXPECT_EQ(f.send().error, lossless() ? ErrorCode::queue_full : ErrorCode::ok);
}

TEST_P(QueueRules, a_fifo_batch_that_partly_fits_keeps_each_group_in_order) {
    start({.queue_bytes_max = 100, .fifo = true});
    const std::vector<SendResult> results = send({{ordered(1, 50), ordered(1, 60), ordered(1, 10), ordered(2, 10)}});
    EXPECT_EQ(results.at(1).error, ErrorCode::queue_full);
    EXPECT_EQ(results.at(2).error, lossless() ? ErrorCode::queue_full : ErrorCode::ok);
    EXPECT_EQ(results.at(3).error, ErrorCode::ok);
}

TEST_P(QueueRules, a_full_fifo_queue_is_not_refused_early_for_a_message_that_expires_with_its_lease) {
    start({.queue_messages_max = 1, .fifo = true, .retention_ms = one_minute_ms});
    send({{ordered(1, 10)}});
    f.receive(1, 2 * one_minute_ms);
    const Send next{{ordered(1, 10)}};
    EXPECT_EQ(f.group.refusal(orders, next, ClusterTime{f.now + one_minute_ms}).has_value(), lossless());
    f.now += 2 * one_minute_ms;
    EXPECT_FALSE(f.group.refusal(orders, next, ClusterTime{f.now}));
    EXPECT_EQ(send(next).at(0).error, ErrorCode::ok);
}

TEST_P(QueueRules, a_longer_retention_wakes_long_polls_for_messages_that_the_sweep_has_not_reached) {
    f.group = GroupState({.swept_per_entry_max = 1});
    start({.retention_ms = one_minute_ms});
    f.send_many(5);
    f.now += one_minute_ms;
    f.tick();
    ASSERT_FALSE(f.group.has_ready(orders));
    f.group.take_ready_queues();
    f.set_attributes({.retention_ms = 2 * one_minute_ms});
    EXPECT_TRUE(f.group.has_ready(orders));
    EXPECT_EQ(f.group.take_ready_queues(), std::vector<QueueId>{orders});
}

}  // namespace
}  // namespace quern::queue::test
