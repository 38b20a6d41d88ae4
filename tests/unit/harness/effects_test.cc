// Tests check_effects(): a history and the log that bears it out must pass, and must fail after one change to either.
#include <gtest/gtest.h>

#include "harness/model/check_effects.h"
#include "harness/model/group_judge.h"
#include "tests/unit/harness/written_history.h"

namespace quern::harness {
namespace {

// The queue "orders" has the id 7, and 8 once it is created again. Its second partition has the id 9.
class LoggedHistory : public WrittenHistory {
public:
    LoggedHistory() {
        effects_.journal.name_of = [](QueueId id) {
            return std::optional(JournalName{"orders", id == QueueId(9) ? QueueId(7) : id});
        };
        open(1, 7);
    }

    void open(int64_t at, uint64_t queue) {
        queue::EnsureQueue ensure;
        ensure.attributes = history.operations[0].attributes;
        log(at, queue, ensure, {queue::Done{}});
    }
    void log(int64_t at, uint64_t queue, decltype(queue::Command::operation) operation, const queue::Reply& reply) {
        queue::Command command{QueueId(queue), version, UserId(1), token, std::move(operation)};
        judge_.begin(judge_.index().next(), ClusterTime{at}, at * 1'000'000, newest_level);
        judge_.command(command, reply);
        judge_.end([this](QueueId id) { return judge_.queues().at(id).counters(); });
    }
    void log_send(int64_t at, const char* body, uint64_t seq, uint64_t queue = 7, int64_t delay_ms = -1,
                  const queue::Label& label = {}) {
        std::string content = body;
        const auto body_bytes = static_cast<uint32_t>(content.size());
        const uint32_t label_bytes = queue::append_label(label, content);
        log(at, queue, queue::Send{{{as_bytes(content), body_bytes, delay_ms, label_bytes}}},
            {queue::SendReply{{{ErrorCode::ok, MessageSeq(seq)}}}});
    }
    // Logs what `op` shows, and the other messages.
    void log_receive(const Operation& op, const std::vector<uint64_t>& others = {}) {
        const SeenMessage& seen = op.seen[0];
        queue::Delivery delivery{
            seen.seq, seen.epoch, {}, 1, seen.receive_count, seen.sent, seen.first_received, seen.leased_until};
        queue::ReceiveReply reply{{delivery}};
        for (const uint64_t other : others) {
            delivery.seq = MessageSeq(other);
            reply.deliveries.push_back(delivery);
        }
        log(op.at.time.ms, 7, queue::Receive{op.messages_max, op.visibility_ms}, {reply});
    }
    Operation& logged_send(int64_t at, const char* body, uint64_t seq) {
        log_send(at + 1, body, seq);
        return over_sqs(send(at, body, seq));
    }
    static Operation& over_sqs(Operation& op) {
        op.protocol = Protocol::sqs_json;
        op.at = {op.sent.empty() && op.seen.empty() ? QueueId{} : op.at.queue, {}, {}, {}};
        for (SeenMessage& seen : op.seen) seen.leased_until = {};
        return op;
    }

    // Returns the invariants that are violated.
    std::string violated(const EffectOptions& options = {}) const {
        Verdict verdict;
        check_effects(HistoryIndex(history), effects_.journal, options, verdict);
        std::string names;
        for (const Violation& v : verdict.violations()) {
            if (names.find(v.invariant) == std::string::npos) names += (names.empty() ? "" : " ") + v.invariant;
        }
        return names;
    }

    Token token;
    CatalogueVersion version{7};

private:
    Verdict of_model_;
    Effects effects_;
    GroupJudge judge_{GroupId(1), effects_, of_model_};
};

TEST(SendEffects, every_parameter_reaches_the_log) {
    LoggedHistory h;
    h.log_send(11, "a", 1, 7, 2'000, {"tenant", "id", 1});
    SentMessage& sent = LoggedHistory::over_sqs(h.send(10, "a", 1)).sent[0];
    sent.delay_ms = 2'000;
    sent.group_id = "tenant";
    sent.dedup_id = "id";
    sent.priority = 1;
    EXPECT_EQ(h.violated(), "");
    const SentMessage right = sent;
    for (void (*change)(SentMessage&) :
         {+[](SentMessage& m) { m.delay_ms = 2; }, +[](SentMessage& m) { m.delay_ms = -1; },
          +[](SentMessage& m) { m.group_id.clear(); }, +[](SentMessage& m) { m.dedup_id = "other"; },
          +[](SentMessage& m) { m.priority = 0; }}) {
        sent = right;
        change(sent);
        EXPECT_TRUE(h.violated().starts_with("Q32"));
    }
}

TEST(SendEffects, an_acknowledged_message_is_stored_during_the_call) {
    LoggedHistory h;
    h.logged_send(10, "a", 1);
    EXPECT_EQ(h.violated(), "");
    LoggedHistory::over_sqs(h.send(20, "b", 2));
    EXPECT_EQ(h.violated(), "Q1");
}

TEST(SendEffects, a_refused_entry_is_in_no_log_and_has_a_cause) {
    LoggedHistory h;
    h.history.operations[0].attributes.queue_messages_max = 1;
    h.version = h.version.next();
    h.open(2, 7);
    h.logged_send(10, "a", 1);
    Operation& refused = LoggedHistory::over_sqs(h.send(20, "b", 0));
    refused.sent[0].error = ErrorCode::queue_full;
    EXPECT_EQ(h.violated(), "");
    for (const ErrorCode code : {ErrorCode::queue_paused, ErrorCode::message_too_large, ErrorCode::invalid_argument}) {
        refused.sent[0].error = code;
        EXPECT_EQ(h.violated(), "Q32");
    }
    refused.sent[0].error = ErrorCode::queue_full;
    h.log_send(30, "b", 2);
    EXPECT_EQ(h.violated(), "Q13");
    refused.sqs.doubtful = 1;  // an earlier attempt has found room
    EXPECT_EQ(h.violated(), "");
}

TEST(SendEffects, nothing_is_stored_that_nobody_sent) {
    LoggedHistory h;
    h.log_send(11, "a", 1);
    EXPECT_EQ(h.violated(), "Q2");
    WrittenHistory::lose(h.send(10, "a", 1));
    EXPECT_EQ(h.violated(), "");
}

TEST(SendEffects, a_retried_send_is_stored_again_only_in_a_new_queue_or_partition) {
    for (const auto& [queue, opened, expected] : {std::tuple{7, 2, "Q10"}, {9, 2, "Q10"}, {9, 20, ""}, {8, 20, ""}}) {
        LoggedHistory h;
        h.token = {SessionId(5), 1, 1, ClusterTime::never(), true};
        if (opened == 2) h.open(2, queue);
        Operation& sent = h.logged_send(10, "a", 1);
        sent.sqs.doubtful = 1;
        if (opened == 20) h.open(20, queue);
        h.token.seq = 2;
        h.log_send(30, "a", queue == 7 ? 2 : 1, queue);
        EXPECT_EQ(h.violated(), expected) << queue << " opened at " << opened;
        sent.sqs.doubtful = 0;
        EXPECT_EQ(h.violated(), "Q10");
    }
}

TEST(SendEffects, the_group_has_the_attributes_that_were_set) {
    LoggedHistory h;
    Operation& set = h.add(OpKind::set_attributes, 5, 6);
    set.attributes.delay_ms = 3'000;
    set.attribute_mask = mask_of(Attribute::delay_ms);
    h.logged_send(10, "a", 1);
    EXPECT_EQ(h.violated(), "Q32");
    set.outcome = OpOutcome::info;
    EXPECT_EQ(h.violated(), "");
}

TEST(ReceiveEffects, parameters_and_results_are_those_of_the_log) {
    LoggedHistory h;
    h.logged_send(10, "a", 1);
    Operation& op = h.receive(20, "a", 1, 1);
    h.log_receive(op);
    const Operation right = LoggedHistory::over_sqs(op);
    EXPECT_EQ(h.violated(), "");
    for (void (*change)(Operation&) :
         {+[](Operation& o) { o.visibility_ms = 1; }, +[](Operation& o) { o.visibility_ms = -1; },
          +[](Operation& o) { o.messages_max = 10; }, +[](Operation& o) { ++o.seen[0].receive_count; },
          +[](Operation& o) { ++o.seen[0].sent.ms; }, +[](Operation& o) { ++o.seen[0].first_received.ms; },
          +[](Operation& o) { o.seen[0].group_id = "g"; }, +[](Operation& o) { o.seen[0].from_queue = "other"; }}) {
        op = right;
        change(op);
        EXPECT_EQ(h.violated(), "Q32");
    }
    op = right;
    op.seen[0].epoch = LeaseEpoch(2);
    EXPECT_EQ(h.violated(), "Q4 Q32");
}

TEST(ReceiveEffects, damage_excuses_a_missing_message) {
    LoggedHistory h;
    h.logged_send(10, "a", 1);
    h.logged_send(12, "b", 2);
    Operation& op = h.receive(20, "a", 1, 1);
    op.messages_max = 2;
    h.log_receive(op, {2});
    EXPECT_EQ(h.violated(), "Q32");
    EffectOptions damaged;
    damaged.history.damage = true;
    EXPECT_EQ(h.violated(damaged), "");
}

TEST(ReceiveEffects, a_message_may_be_missing_if_it_was_purged_during_the_call) {
    for (const bool all_missing : {false, true}) {
        for (const auto& [purged_at, expected] : {std::pair{25, ""}, {40, "Q32"}}) {
            LoggedHistory h;
            h.logged_send(10, "a", 1);
            h.logged_send(12, "b", 2);
            Operation& op = h.receive(20, "a", 1, 1);
            op.messages_max = 2;
            op.returned_ns = 30'000'000;
            h.log_receive(op, {2});
            if (all_missing) op.seen.clear();
            LoggedHistory::over_sqs(h.add(OpKind::purge, purged_at - 1, purged_at + 1));
            h.log(purged_at, 7, queue::Purge{}, {queue::PurgeReply{2}});
            EXPECT_EQ(h.violated(), expected) << "purged at " << purged_at << ", all missing: " << all_missing;
        }
    }
}

TEST(ReceiveEffects, a_lease_reaches_its_client_unless_the_response_was_lost) {
    LoggedHistory h;
    h.logged_send(10, "a", 1);
    Operation& op = h.receive(20, "a", 1, 1);
    h.log_receive(op);
    op.seen.clear();
    EXPECT_EQ(h.violated(), "Q32");
    WrittenHistory::fail(op);
    EXPECT_EQ(h.violated(), "Q32");
    WrittenHistory::lose(op);
    EXPECT_EQ(h.violated(), "");
}

TEST(ReceiveEffects, a_repeated_attempt_leases_again_only_after_its_first_lease) {
    const auto violated = [](int64_t lease_ms, std::optional<Duration> attempt, int64_t wait_ms = 0) {
        LoggedHistory h;
        h.logged_send(10, "a", 1);
        const auto receive = [&](int64_t at, uint32_t epoch) -> Operation& {
            Operation& op = h.receive(at, "a", 1, epoch);
            op.visibility_ms = lease_ms;
            op.seen[0].leased_until = op.at.time.plus_ms(lease_ms);
            return op;
        };
        h.log_receive(receive(20, 1));
        const int64_t invoked_ns = h.history.operations.back().invoked_ns;
        h.history.operations.pop_back();
        Operation& op = receive(200, 2);
        op.invoked_ns = invoked_ns;
        op.wait_ms = wait_ms;
        h.log_receive(op);
        return h.violated({{}, true, attempt});
    };
    EXPECT_EQ(violated(50, Duration::milliseconds(100)), "");
    EXPECT_EQ(violated(50, Duration::milliseconds(300)), "Q32");
    EXPECT_EQ(violated(50, std::nullopt), "Q32");
    EXPECT_EQ(violated(500, Duration::milliseconds(100)), "Q32");
    EXPECT_EQ(violated(50, Duration::milliseconds(100), 50), "");
    EXPECT_EQ(violated(50, Duration::milliseconds(100), 150), "Q32");
}

TEST(ReceiveEffects, over_limit_needs_that_many_leases) {
    LoggedHistory h;
    h.history.operations[0].attributes.leased_messages_max = 1;
    h.version = h.version.next();
    h.open(2, 7);
    h.logged_send(10, "a", 1);
    h.log_receive(h.receive(20, "a", 1, 1));
    WrittenHistory::fail(h.receive_nothing(30), ErrorCode::over_limit);
    EXPECT_EQ(h.violated(), "");
    h.open(2'000, 7);  // an entry after the lease has ended
    WrittenHistory::fail(h.receive_nothing(3'000), ErrorCode::over_limit);
    EXPECT_EQ(h.violated(), "S2");
}

TEST(ReceiveEffects, an_empty_receive_has_waited) {
    LoggedHistory h;
    Operation& op = h.add(OpKind::receive, 10, 1'010);
    op.wait_ms = 1'000;
    EXPECT_EQ(h.violated(), "");
    op.wait_ms = 2'000;
    EXPECT_EQ(h.violated(), "Q32");
    op.default_wait = true;
    EXPECT_EQ(h.violated(), "");
    h.history.operations[0].attributes.receive_wait_ms = 2'000;
    EXPECT_EQ(h.violated(), "Q32");
}

TEST(ReceiptEffects, each_result_and_visibility_is_that_of_the_log) {
    LoggedHistory h;
    h.logged_send(10, "a", 1);
    h.log_receive(h.receive(20, "a", 1, 1));
    Operation& change = LoggedHistory::over_sqs(h.change(30, 1, 1, 5'000));
    const queue::Receipt receipt = change.receipts[0].receipt;
    h.log(31, 7, queue::ChangeVisibility{{{receipt, 5'000}}, true}, {queue::ChangeVisibilityReply{{ErrorCode::ok}}});
    EXPECT_EQ(h.violated(), "");
    change.protocol = Protocol::native;
    EXPECT_EQ(h.violated(), "Q32") << "only SQS renews expired leases";
    change.protocol = Protocol::sqs_json;
    change.receipts[0].visibility_ms = 5;
    EXPECT_EQ(h.violated(), "Q32");
    change.receipts[0].visibility_ms = 5'000;
    Operation& deletion = LoggedHistory::over_sqs(h.remove(40, 1, 1));
    EXPECT_EQ(h.violated(), "Q32");
    h.log(41, 7, queue::Delete{{receipt}}, {queue::DeleteReply{{ErrorCode::ok}}});
    EXPECT_EQ(h.violated(), "");
    h.history.accepts_late_deletes = true;
    EXPECT_EQ(h.violated(), "Q32") << "the logged delete does not take late receipts";
    h.history.accepts_late_deletes = false;
    deletion.receipts[0].result = ErrorCode::receipt_stale;
    EXPECT_EQ(h.violated(), "Q32 Q13");
}

TEST(ReceiptEffects, a_receipt_of_a_further_partition_is_not_called_invalid_during_a_deletion) {
    for (const auto& [queue, deleted_at, expected] : {std::tuple{9, 25, "Q32"}, {9, 40, "Q32"}, {7, 25, "Q32"}}) {
        LoggedHistory h;
        h.open(2, 9);
        ReceiptUse& use = LoggedHistory::over_sqs(h.remove(30, 1, 1)).receipts[0];
        use.receipt.queue = QueueId(queue);
        use.result = ErrorCode::receipt_invalid;
        h.add(OpKind::delete_queue, deleted_at, 50);
        EXPECT_EQ(h.violated(), expected) << queue << " deleted at " << deleted_at;
    }
}

TEST(PurgeEffects, every_partition_is_purged_once) {
    LoggedHistory h;
    h.open(2, 9);
    h.logged_send(10, "a", 1).at.queue = QueueId(7);
    h.log_send(13, "b", 1, 9);
    h.send(12, "b", 1).at.queue = QueueId(9);
    LoggedHistory::over_sqs(h.add(OpKind::purge, 20, 30));
    EXPECT_EQ(h.violated(), "Q17");
    h.log(21, 7, queue::Purge{}, {queue::PurgeReply{1}});
    EXPECT_EQ(h.violated(), "Q17");
    h.log(22, 9, queue::Purge{}, {queue::PurgeReply{1}});
    EXPECT_EQ(h.violated(), "");
    h.log(25, 7, queue::Purge{}, {queue::PurgeReply{0}});
    EXPECT_EQ(h.violated(), "Q10");
}

TEST(StatusEffects, counts_are_sums_of_what_the_partitions_had_during_the_call) {
    LoggedHistory h;
    h.open(2, 9);
    h.logged_send(10, "a", 1);
    h.log_send(13, "b", 1, 9);
    h.send(12, "b", 1).at.queue = QueueId(9);
    Operation& status = LoggedHistory::over_sqs(h.add(OpKind::status, 20, 30));
    h.logged_send(24, "c", 2);
    for (const uint64_t ready : {1u, 2u, 3u, 4u}) {
        status.counters.ready = ready;
        EXPECT_EQ(h.violated(), ready == 2 || ready == 3 ? "" : "Q14") << ready;
    }
}

TEST(StatusEffects, a_status_or_purge_skips_no_partition_during_a_deletion) {
    for (const auto& [deleted_at, expected] : {std::pair{25, "Q14 Q17"}, {40, "Q14 Q17"}}) {
        LoggedHistory h;
        h.open(2, 9);
        h.log_send(11, "a", 1, 9);
        LoggedHistory::over_sqs(h.send(10, "a", 1)).at.queue = QueueId(9);
        LoggedHistory::over_sqs(h.add(OpKind::status, 28, 29));
        LoggedHistory::over_sqs(h.add(OpKind::purge, 30, 32));
        h.log(31, 7, queue::Purge{}, {queue::PurgeReply{0}});
        h.add(OpKind::delete_queue, deleted_at, 50);
        EXPECT_EQ(h.violated(), expected) << "deleted at " << deleted_at;
    }
}

TEST(StatusEffects, a_status_or_purge_may_skip_a_closed_partition_only_if_it_is_empty_or_gone) {
    for (const auto& [has_message, reopens, expected] :
         {std::tuple{true, true, "Q14 Q17"}, {false, true, ""}, {true, false, ""}}) {
        LoggedHistory h;
        h.open(2, 9);
        if (has_message) {
            h.log_send(11, "a", 1, 9);
            LoggedHistory::over_sqs(h.send(10, "a", 1)).at.queue = QueueId(9);
        }
        h.log(25, 9, queue::SealQueue{}, {queue::Done{}});
        LoggedHistory::over_sqs(h.add(OpKind::status, 28, 29));
        LoggedHistory::over_sqs(h.add(OpKind::purge, 30, 32));
        h.log(31, 7, queue::Purge{}, {queue::PurgeReply{0}});
        queue::EnsureQueue ensure;
        ensure.attributes = h.history.operations[0].attributes;
        ensure.home = h.version = CatalogueVersion(8);
        if (reopens) h.log(40, 9, ensure, {queue::Done{}});
        EXPECT_EQ(h.violated(), expected) << "message " << has_message << ", reopens " << reopens;
    }
}

TEST(StatusEffects, bytes_and_totals_are_summed_over_the_partitions) {
    LoggedHistory h;
    h.open(2, 9);
    h.logged_send(10, "a", 1);
    h.log_send(13, "b", 1, 9);
    h.send(12, "b", 1).at.queue = QueueId(9);
    Operation& status = h.add(OpKind::status, 20, 30);
    status.at.queue = QueueId(7);
    status.counters.ready = 2;
    for (const uint64_t bytes : {1u, 2u, 3u}) {
        for (const uint64_t sent : {1u, 2u, 3u}) {
            status.counters.live_bytes = bytes;
            status.counters.sent = sent;
            EXPECT_EQ(h.violated(), bytes == 2 && sent == 2 ? "" : "Q14") << bytes << " bytes, " << sent << " sent";
        }
    }
}

}  // namespace
}  // namespace quern::harness
