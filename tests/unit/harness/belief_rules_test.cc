#include "harness/invariants/belief_rules.h"

#include <gtest/gtest.h>

#include "system/base/checksum.h"

namespace quern::harness {
namespace {

// The log has one message, "a", which is leased until 5,000.
struct BeliefRulesTest : testing::Test {
    BeliefRulesTest() {
        store("a", seq);
        queue::Delivery delivery;
        std::tie(delivery.seq, delivery.epoch) = lease;
        delivery.leased_until = ClusterTime{5'000};
        apply(queue::Receive{}, {queue::ReceiveReply{{delivery}}});
    }
    void apply(decltype(queue::Command::operation) operation, const queue::Reply& reply) {
        queue::Command command;
        command.operation = std::move(operation);
        rules.applied(ClusterTime{4'000}, command, reply);
    }
    void store(const char* content, MessageSeq as) {
        apply(queue::Send{{{as_bytes(content)}}}, {queue::SendReply{{{ErrorCode::ok, as}}}});
    }
    static uint64_t hash(const char* content) { return hash64(as_bytes(content)); }

    const MessageSeq seq{7};
    const BeliefRules::Lease lease{seq, LeaseEpoch(1)};
    const queue::Receipt receipt{QueueId(1), seq, LeaseEpoch(1)};
    std::string found;
    BeliefRules rules{[this](const char* invariant, const std::string&) { found += invariant; }};
};

TEST_F(BeliefRulesTest, a_producer_tells_the_truth) {
    rules.sent(hash("a"), queue::MessageId{QueueId(1), seq});
    rules.sent(hash("a"), fail(ErrorCode::outcome_unknown));
    rules.sent(hash("b"), fail(ErrorCode::queue_full));
    EXPECT_EQ(found, "");
    rules.sent(hash("a"), queue::MessageId{QueueId(1), seq.next()});
    store("a", MessageSeq(8));
    store("b", MessageSeq(9));
    rules.sent(hash("a"), fail(ErrorCode::queue_full));
    EXPECT_EQ(found, "C1C1C1C1");
}

TEST_F(BeliefRulesTest, a_consumer_holds_what_is_leased_to_it) {
    apply(queue::ChangeVisibility{{{receipt, 3'000}}}, {queue::ChangeVisibilityReply{{ErrorCode::ok}}});
    apply(queue::ChangeVisibility{{{receipt, 9'000}}}, {queue::ChangeVisibilityReply{{ErrorCode::receipt_stale}}});
    rules.received(lease, hash("a"));
    rules.held(lease, ClusterTime{7'000 + BeliefRules::slack_ms});
    EXPECT_EQ(found, "");
    rules.held(lease, ClusterTime{7'001 + BeliefRules::slack_ms});
    rules.received(lease, hash("b"));
    rules.received({seq, LeaseEpoch(2)}, hash("a"));
    EXPECT_EQ(found, "C2C2C2");
}

TEST_F(BeliefRulesTest, a_consumer_deletes_what_is_finished) {
    rules.deleted(seq);
    apply(queue::Delete{{receipt}}, {queue::DeleteReply{{ErrorCode::ok}}});
    EXPECT_EQ(std::exchange(found, ""), "C3C3");
    rules.finished(lease);
    apply(queue::Delete{{receipt}}, {queue::DeleteReply{{ErrorCode::ok}}});
    rules.deleted(seq);
    EXPECT_EQ(found, "");
}

TEST_F(BeliefRulesTest, a_finished_message_may_be_deleted_by_a_newer_lease_until_a_program_hears_of_that) {
    const queue::Receipt newer{QueueId(1), seq, LeaseEpoch(2)};
    rules.finished(lease);
    apply(queue::Delete{{newer}}, {queue::DeleteReply{{ErrorCode::ok}}});
    EXPECT_EQ(found, "");
    apply(queue::Delete{{{QueueId(1), seq.next(), LeaseEpoch(2)}}}, {queue::DeleteReply{{ErrorCode::ok}}});
    EXPECT_EQ(std::exchange(found, ""), "C3");
    rules.received({seq, newer.epoch}, hash("a"));
    found.clear();
    apply(queue::Delete{{newer}}, {queue::DeleteReply{{ErrorCode::ok}}});
    EXPECT_EQ(found, "C3");
}

}  // namespace
}  // namespace quern::harness
