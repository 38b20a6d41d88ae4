// Tests the message checkers on histories with dead letters, redrives, partitions, changing attributes and SQS calls.
#include <gtest/gtest.h>

#include "tests/unit/harness/written_history.h"

namespace quern::harness {
namespace {

Operation& by_sqs(Operation& op) {
    op.protocol = Protocol::sqs_query;
    op.at = {op.sent.empty() && op.seen.empty() ? QueueId{} : op.at.queue, {}, {}, {}};
    for (SeenMessage& seen : op.seen) seen.leased_until = {};
    return op;
}

Operation& in_queue(const char* name, uint64_t id, Operation& op) {
    op.queue = name;
    op.at.queue = QueueId(id);
    for (ReceiptUse& use : op.receipts) use.receipt.queue = QueueId(id);
    return op;
}

// "a" has had its only receive in "orders", whose dead letters go to "dead".
class TransferHistory : public WrittenHistory {
public:
    TransferHistory() {
        history.operations[0].policy = {.receives_max = 1, .dead_letter_queue = "dead"};
        in_queue("dead", 8, add(OpKind::create_queue, 2, 3));
        send(10, "a", 1);
        receive(20, "a", 1, 1);
    }
    Operation& receive_dead(int64_t at, uint64_t seq) {
        sent_at[seq] = ClusterTime{at};
        Operation& op = in_queue("dead", 8, receive(at, "a", seq, 1));
        op.seen[0].from_queue = "orders";
        op.seen[0].from_id = QueueId(7);
        op.seen[0].from_seq = MessageSeq(1);
        return op;
    }
    void redrive(int64_t at) { in_queue("dead", 8, add(OpKind::redrive, at, at + 1)).redrives.emplace_back(); }
    void receive_redriven(int64_t at) {
        sent_at[2] = ClusterTime{at};
        receive(at, "a", 2, 1);
        remove(at + 10, 2, 1);
    }
};

TEST(Transfers, a_dead_letter_is_followed_to_its_queue) {
    TransferHistory h;
    EXPECT_TRUE(h.fails("Q1"));
    h.receive_dead(2'000, 5);
    EXPECT_TRUE(h.fails("Q1"));
    in_queue("dead", 8, h.remove(2'010, 5, 1));
    EXPECT_TRUE(h.passes()) << h.words;
}

TEST(Transfers, a_purge_of_the_dead_letter_queue_excuses_only_earlier_messages) {
    TransferHistory h;
    Operation& purge = in_queue("dead", 8, h.add(OpKind::purge, 2'000, 2'001));
    EXPECT_TRUE(h.passes()) << h.words;
    purge.invoked_ns = 4'000'000;
    purge.returned_ns = 5'000'000;
    EXPECT_TRUE(h.fails("Q1"));
}

TEST(Transfers, a_redriven_message_is_followed_back) {
    TransferHistory h;
    h.receive_dead(2'000, 5);
    h.redrive(4'000);
    EXPECT_TRUE(h.fails("Q1"));
    h.receive_redriven(5'000);
    EXPECT_TRUE(h.passes()) << h.words;
}

TEST(Transfers, a_deleted_dead_letter_is_not_redriven) {
    TransferHistory h;
    h.receive_dead(2'000, 5);
    in_queue("dead", 8, h.remove(2'010, 5, 1));
    h.redrive(4'000);
    h.receive_redriven(5'000);
    EXPECT_TRUE(h.fails("Q16"));
}

TEST(Transfers, the_source_keeps_a_batch_only_if_its_target_is_deleted) {
    TransferHistory h;
    h.history.drained = false;
    h.receive_dead(2'000, 5);
    Operation& between = in_queue("dead", 8, h.add(OpKind::delete_queue, 2'100, 2'101));
    in_queue("dead", 9, h.add(OpKind::create_queue, 2'200, 2'201));
    h.receive_dead(3'000, 6).at.queue = QueueId(9);
    EXPECT_TRUE(h.passes()) << h.words;
    WrittenHistory::fail(between);
    EXPECT_TRUE(h.fails("Q16"));
}

TEST(Transfers, sqs_shows_the_first_times_and_all_receives) {
    TransferHistory h;
    Operation& seen = by_sqs(h.receive_dead(2'000, 5));
    seen.seen[0].receive_count = 2;
    seen.seen[0].sent = h.sent_at[1];
    seen.seen[0].first_received = h.first_at[1];
    in_queue("dead", 8, h.receive(4'000, "a", 5, 2)).seen[0].from_queue = "orders";
    in_queue("dead", 8, h.remove(4'010, 5, 2));
    EXPECT_TRUE(h.passes()) << h.words;
    seen.seen[0].from_queue = "dead";
    EXPECT_TRUE(h.fails("Q16"));
}

TEST(ChangingAttributes, drop_oldest_excuses_only_while_it_is_set) {
    WrittenHistory h;
    h.history.operations[0].attributes.overflow = Overflow::drop_oldest;
    h.history.operations[0].attributes.queue_messages_max = 1;
    Operation& set = h.add(OpKind::set_attributes, 5, 6);
    h.send(10, "a", 1);
    EXPECT_TRUE(h.passes()) << h.words;
    set.attribute_mask = mask_of(Attribute::overflow);
    EXPECT_TRUE(h.fails("Q1"));
}

TEST(ChangingAttributes, a_lifted_limit_justifies_no_refusal) {
    WrittenHistory h;
    h.history.drained = false;
    h.history.operations[0].attributes.queue_messages_max = 1;
    h.send(10, "a", 1);
    Operation& set = h.add(OpKind::set_attributes, 15, 16);
    h.send(20, "b", 0).sent[0].error = ErrorCode::queue_full;
    EXPECT_TRUE(h.passes()) << h.words;
    set.attribute_mask = mask_of(Attribute::queue_messages_max);
    EXPECT_TRUE(h.fails("S1"));
}

TEST(Tenants, have_no_order_and_no_gate) {
    WrittenHistory h;
    h.history.drained = false;
    h.send(10, "a", 1).sent[0].group_id = "g";
    h.send(20, "b", 2).sent[0].group_id = "g";
    h.receive(30, "b", 2, 1).seen[0].group_id = "g";
    h.receive(40, "a", 1, 1).seen[0].group_id = "g";
    EXPECT_TRUE(h.passes()) << h.words;
    h.history.operations[0].policy.fifo = true;
    EXPECT_TRUE(h.fails("Q7"));
}

TEST(Partitions, have_ids_of_their_own_and_are_purged_together) {
    WrittenHistory h;
    h.history.drained = false;
    h.send(10, "a", 1).at.queue = QueueId(9);
    h.receive(20, "a", 1, 1).at.queue = QueueId(9);
    h.change(30, 1, 1, 0).receipts[0].receipt.queue = QueueId(9);
    h.add(OpKind::purge, 40, 41);
    EXPECT_TRUE(h.fails("Q18"));
    EXPECT_TRUE(h.fails("Q5"));
    h.history.operations[0].attributes.partitions = 2;
    EXPECT_TRUE(h.passes()) << h.words;
    h.receive(50, "a", 1, 2).at.queue = QueueId(9);
    EXPECT_TRUE(h.fails("Q17"));
}

TEST(SqsCalls, a_retried_send_is_stored_once_in_the_partitions_that_it_knew) {
    WrittenHistory h;
    h.history.drained = false;
    h.history.operations[0].attributes.partitions = 2;
    Operation& earlier = h.receive_nothing(5);
    by_sqs(h.send(10, "a", 1)).sqs.doubtful = 1;
    h.receive(20, "a", 1, 1).at.queue = QueueId(9);
    EXPECT_TRUE(h.passes()) << h.words;
    earlier.at.queue = QueueId(9);
    EXPECT_TRUE(h.fails("Q10"));
}

TEST(SqsCalls, a_lease_lasts_its_visibility_by_the_times_of_the_calls) {
    WrittenHistory h;
    h.history.drained = false;
    CheckOptions options;
    options.started_wall_ms = 1;
    by_sqs(h.send(10, "a", 1));
    Operation& first = by_sqs(h.receive(20, "a", 1, 1));
    by_sqs(h.receive(3'000, "a", 1, 2));
    EXPECT_TRUE(h.passes(options)) << h.words;
    first.visibility_ms = 5'000;
    EXPECT_TRUE(h.fails("Q4", options));
    EXPECT_TRUE(h.passes()) << h.words;  // clocks may have jumped
}

TEST(SqsCalls, a_message_does_not_outlive_its_queue) {
    WrittenHistory h;
    h.history.drained = false;
    by_sqs(h.send(10, "a", 1));
    Operation& deletion = by_sqs(h.add(OpKind::delete_queue, 20, 21));
    by_sqs(h.receive(30, "a", 1, 1));
    EXPECT_TRUE(h.fails("Q18"));
    deletion.outcome = OpOutcome::info;
    EXPECT_TRUE(h.passes()) << h.words;
}

}  // namespace
}  // namespace quern::harness
