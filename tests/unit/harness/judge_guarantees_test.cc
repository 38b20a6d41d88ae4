// Tests the reference model on leases, FIFO groups, transfers, purges and SDK calls. Each test logs a legal reply, and
// then one that breaks a guarantee.
#include <gtest/gtest.h>

#include "harness/model/check_effects.h"
#include "harness/model/group_judge.h"
#include "system/base/feature_level.h"
#include "system/queue/label.h"
#include "tests/unit/harness/written_history.h"

namespace quern::harness {
namespace {

// All messages are sent at time 0 unless a test moves `now_`. Leases last one second.
class JudgedGuarantees : public testing::Test {
protected:
    static constexpr QueueId first{7};
    static constexpr QueueId second{9};
    static constexpr int64_t hour_ms = 3'600'000;

    void log(decltype(queue::Command::operation) operation, const queue::Reply& reply) {
        judge_->begin(judge_->index().next(), ClusterTime{now_}, now_ * 1'000'000, newest_level);
        judge_->command({queue_, version_, UserId(1), token_, std::move(operation)}, reply);
    }
    void open(QueueId id, const QueueAttributes& attributes = {}, CatalogueVersion home = {}) {
        queue_ = id;
        log(queue::EnsureQueue{attributes, {}, {}, home}, {queue::Done{}});
    }
    void send(uint64_t seq, const queue::Label& label = {}, int64_t delay_ms = -1, bool repeated = false) {
        std::string content = "a";
        const uint32_t label_bytes = queue::append_label(label, content);
        size_bytes_ = static_cast<uint32_t>(content.size());
        log(queue::Send{{{as_bytes(content), 1, delay_ms, label_bytes}}},
            {queue::SendReply{{{ErrorCode::ok, MessageSeq(seq)}}}, repeated});
    }
    void receive(uint64_t seq, uint32_t epoch = 1, uint32_t count = 0) {
        queue::Delivery delivery;
        delivery.seq = MessageSeq(seq);
        delivery.epoch = LeaseEpoch(epoch);
        delivery.receive_count = count != 0 ? count : epoch;
        delivery.content.size_bytes = size_bytes_;
        delivery.first_received = ClusterTime{first_received_.try_emplace({queue_, seq}, now_).first->second};
        delivery.leased_until = ClusterTime{now_ + 1'000};
        log(queue::Receive{1, 1'000}, {queue::ReceiveReply{{delivery}}});
    }
    void receive_nothing() { log(queue::Receive{}, {queue::ReceiveReply{}}); }
    queue::Receipt receipt(uint64_t seq) const { return {queue_, MessageSeq(seq), LeaseEpoch(1)}; }
    void remove(uint64_t seq) { log(queue::Delete{{receipt(seq)}}, {queue::DeleteReply{{ErrorCode::ok}}}); }
    // Changes a lease as a call over SQS does.
    void change(uint64_t seq, int64_t visibility_ms, ErrorCode result = ErrorCode::ok) {
        log(queue::ChangeVisibility{{{receipt(seq), visibility_ms}}, true}, {queue::ChangeVisibilityReply{{result}}});
    }
    void count(const queue::Counters& counters) {
        judge_->end([&counters](QueueId) { return counters; });
    }
    void as_sdk_call(SdkAttempt attempt = {}) { token_ = {SessionId(5), 1, 1, ClusterTime::never(), true, attempt}; }

    // The next three take message `seq` from the first queue to the second, in batch `seq`.
    void begin_redrive(uint64_t seq) {
        queue_ = first;
        log(queue::StartRedrive{"second"}, {queue::RedriveReply{seq}});
        log(queue::BeginTransfer{second, seq}, {queue::BeginReply{{MessageSeq(seq)}, {}}});
    }
    void admit(uint64_t seq) {
        queue_ = second;
        log(queue::AdmitTransfer{first, seq, {}, {}, {MessageSeq(seq)}, {{as_bytes("a"), 1}}},
            {queue::AdmitReply{MessageSeq(seq)}});
    }
    void end_batch(uint64_t seq, bool leaves) {
        queue_ = first;
        log(queue::EndTransfer{seq, MessageSeq(leaves ? seq : 0)}, {queue::Done{}});
    }

    // These two judge the violations since the last such call.
    testing::AssertionResult is_legal() {
        const Verdict verdict = std::exchange(verdict_, {});
        return verdict.good() ? testing::AssertionSuccess()
                              : testing::AssertionFailure() << verdict.violations()[0].text;
    }
    testing::AssertionResult reports(std::string_view invariant, std::string_view text) {
        const Verdict verdict = std::exchange(verdict_, {});
        if (verdict.good()) return testing::AssertionFailure() << "no violation";
        const Violation& found = verdict.violations()[0];
        if (found.invariant == invariant && found.text.find(text) != std::string::npos)
            return testing::AssertionSuccess();
        return testing::AssertionFailure() << found.invariant << ": " << found.text;
    }

    Verdict verdict_;
    Effects effects_;
    GroupJudge home_{GroupId(1), effects_, verdict_};
    GroupJudge away_{GroupId(2), effects_, verdict_};
    GroupJudge* judge_ = &home_;
    QueueId queue_;
    CatalogueVersion version_{10};
    Token token_;
    int64_t now_ = 0;

private:
    uint32_t size_bytes_ = 0;
    std::map<std::pair<QueueId, uint64_t>, int64_t> first_received_;
};

TEST_F(JudgedGuarantees, a_recreated_queue_has_no_message_of_the_old_one) {
    open(first);
    send(1);
    send(2);
    log(queue::DropQueue{}, {queue::Done{}});
    open(second);
    send(1);
    receive(1);
    EXPECT_TRUE(is_legal());
    receive(2);
    EXPECT_TRUE(reports("Q2", "was handed out and never sent"));
}

TEST_F(JudgedGuarantees, an_extended_lease_lasts_until_its_new_end) {
    open(first);
    for (const uint64_t seq : {1U, 2U}) {
        send(seq);
        receive(seq);
    }
    change(1, 4'999);
    change(2, 5'000);
    now_ = 4'999;
    receive(1, 2);
    EXPECT_TRUE(is_legal());
    receive(2, 2);
    EXPECT_TRUE(reports("Q4", "handed out at 4999 though due at 5000"));
}

TEST_F(JudgedGuarantees, a_renewal_keeps_the_limit_of_leases) {
    open(first, {.leased_messages_max = 1});
    send(1);
    send(2);
    receive(1);
    now_ = 1'000;
    receive(2);
    change(1, 500, ErrorCode::over_limit);
    EXPECT_TRUE(is_legal());
    change(1, 500);
    EXPECT_TRUE(reports("Q5", "got ok, expected over_limit"));
    remove(2);
    change(1, 500);
    EXPECT_TRUE(is_legal());
}

TEST_F(JudgedGuarantees, a_renewal_ends_within_twelve_hours_of_the_receive) {
    open(first);
    send(1);
    receive(1);
    now_ = 11 * hour_ms;
    change(1, hour_ms + 1);
    EXPECT_TRUE(reports("Q5", "got ok, expected invalid_argument"));
    change(1, hour_ms);
    EXPECT_TRUE(is_legal());
}

TEST_F(JudgedGuarantees, a_delayed_message_blocks_none_ahead_of_it) {
    open(first, {.fifo = true});
    send(1, {"g", "1"});
    send(2, {"g", "2"}, 5'000);
    send(3, {"g", "3"});
    receive_nothing();
    EXPECT_TRUE(reports("L5", "found nothing"));
    receive(1);
    remove(1);
    receive_nothing();
    EXPECT_TRUE(is_legal());
    receive(3);
    EXPECT_TRUE(reports("Q7", "has overtaken"));
}

TEST_F(JudgedGuarantees, a_send_does_not_unblock_a_leased_group) {
    open(first, {.fifo = true});
    send(1, {"g", "1"});
    receive(1);
    send(2, {"g", "2"});
    send(3, {"h", "3"});
    receive(3);
    EXPECT_TRUE(is_legal());
    receive(2);
    EXPECT_TRUE(reports("Q8", "has overtaken"));
}

TEST_F(JudgedGuarantees, a_deduplication_id_outlasts_its_message) {
    open(first, {.fifo = true});
    send(1, {"g", "id"});
    receive(1);
    remove(1);
    send(1, {"g", "id"});
    EXPECT_TRUE(is_legal());
    send(2, {"g", "id"});
    EXPECT_TRUE(reports("Q9", "got number 2, expected 1"));
}

TEST_F(JudgedGuarantees, an_sdk_call_takes_effect_once_for_ten_minutes) {
    open(first);
    as_sdk_call();
    send(1);
    now_ = 600'001;
    send(2);
    send(2, {}, -1, true);
    EXPECT_TRUE(is_legal());
    now_ += 600'000;
    send(3);
    EXPECT_TRUE(reports("Q10", "took effect twice"));
}

TEST_F(JudgedGuarantees, an_sdk_call_takes_effect_once_across_a_move) {
    open(first);
    as_sdk_call();
    send(1);
    token_ = {};
    log(queue::SealQueue{}, {queue::Done{}});
    judge_ = &away_;
    log(queue::AdoptQueue{}, {queue::Done{}});
    open(first, {}, version_.next());
    as_sdk_call();
    send(1, {}, -1, true);
    EXPECT_TRUE(is_legal());
    send(2);
    EXPECT_TRUE(reports("Q10", "took effect twice"));
}

TEST_F(JudgedGuarantees, an_sdk_call_takes_effect_again_only_in_a_partition_added_since) {
    open(first);
    open(second);
    as_sdk_call();
    send(1);
    queue_ = first;
    EXPECT_TRUE(is_legal());
    send(1);
    EXPECT_TRUE(reports("Q10", "took effect twice"));
    version_ = CatalogueVersion(12);
    open(QueueId(11));
    send(1);
    EXPECT_TRUE(is_legal());
}

TEST_F(JudgedGuarantees, two_first_attempts_share_no_result) {
    open(first);
    as_sdk_call(SdkAttempt::of(1, true));
    send(1);
    as_sdk_call(SdkAttempt::of(2, false));
    send(1, {}, -1, true);
    EXPECT_TRUE(is_legal());
    as_sdk_call(SdkAttempt::of(3, true));
    send(1, {}, -1, true);
    EXPECT_TRUE(reports("Q10", "got a remembered reply that it was never given"));
    send(2);
    EXPECT_TRUE(is_legal());
}

TEST_F(JudgedGuarantees, a_removed_partition_keeps_its_share_of_the_totals) {
    effects_.journal.name_of = [](QueueId) { return std::optional(JournalName{"orders", first}); };
    open(first);
    open(second);
    WrittenHistory written;
    written.history.operations[0].attributes = {};
    written.send(10, "a", 1).at.queue = second;
    WrittenHistory::lose(written.add(OpKind::purge, 12, 13));
    now_ = 11;
    send(1);
    now_ = 13;
    log(queue::Purge{}, {queue::PurgeReply{1}});
    now_ = 15;
    log(queue::Tick{}, {queue::Done{}});
    log(queue::DropQueue{}, {queue::Done{}});
    Operation& status = written.add(OpKind::status, 20, 21);
    status.counters = {.sent = 1, .purged = 1};
    check_effects(HistoryIndex(written.history), effects_.journal, {}, verdict_);
    EXPECT_TRUE(is_legal());
    status.counters = {};
    check_effects(HistoryIndex(written.history), effects_.journal, {}, verdict_);
    EXPECT_TRUE(reports("Q14", "had these counts at no time"));
}

TEST_F(JudgedGuarantees, a_message_expires_no_sooner_than_its_retention_ends) {
    open(first, {.retention_ms = 60'000});
    send(1);
    const queue::Counters expired{.sent = 1, .expired = 1};
    now_ = 59'999;
    log(queue::Tick{}, {queue::Done{}});
    count(expired);
    EXPECT_TRUE(reports("Q14", "expired 1"));
    now_ = 60'000;
    log(queue::Tick{}, {queue::Done{}});
    count(expired);
    EXPECT_TRUE(is_legal());
}

TEST_F(JudgedGuarantees, a_message_leaves_exactly_if_the_other_queue_has_it) {
    open(second);
    open(first);
    for (const uint64_t seq : {1U, 2U, 3U}) send(seq);
    begin_redrive(1);
    admit(1);
    end_batch(1, true);
    EXPECT_TRUE(is_legal());
    begin_redrive(2);
    end_batch(2, true);
    EXPECT_TRUE(reports("Q16", "has left, and no queue has taken it"));
    begin_redrive(3);
    admit(3);
    end_batch(3, false);
    EXPECT_TRUE(reports("Q16", "stays, though the other queue has it"));
}

TEST_F(JudgedGuarantees, a_redriven_message_counts_its_receives_anew) {
    open(second);
    open(first);
    for (const uint64_t seq : {1U, 2U}) {
        send(seq);
        receive(seq);
        change(seq, 0);
        begin_redrive(seq);
        admit(seq);
        end_batch(seq, true);
    }
    queue_ = second;
    receive(1);
    EXPECT_TRUE(is_legal());
    receive(2, 1, 2);
    EXPECT_TRUE(reports("Q6", "count 2, expected 1"));
}

TEST_F(JudgedGuarantees, the_receipt_of_a_purged_message_does_nothing) {
    open(first);
    send(1);
    receive(1);
    log(queue::Purge{}, {queue::PurgeReply{1}});
    change(1, 500, ErrorCode::receipt_stale);
    remove(1);
    count({.sent = 1, .received = 1, .purged = 1});
    EXPECT_TRUE(is_legal());
    change(1, 500);
    EXPECT_TRUE(reports("Q5", "got ok, expected receipt_stale"));
    send(2);
    remove(1);
    count({.sent = 2, .received = 1, .deleted = 1, .purged = 1});
    EXPECT_TRUE(reports("Q14", "deleted 1"));
}

TEST(NoLoss, a_purge_is_no_excuse_once_the_message_was_received_after_it) {
    WrittenHistory h;
    h.send(10, "a", 1);
    Operation& purge = h.add(OpKind::purge, 10, 30);
    h.receive(20, "a", 1, 1).at.time = purge.at.time;
    EXPECT_TRUE(h.passes()) << h.words;
    purge.returned_ns = 15'000'000;
    EXPECT_TRUE(h.fails("Q1"));
    EXPECT_NE(h.words.find("is lost"), std::string::npos) << h.words;
}

}  // namespace
}  // namespace quern::harness
