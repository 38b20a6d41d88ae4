// Tests how check_effects() compares the entries of a batch, and a receive attempt id, with the log (Q32).
#include <gtest/gtest.h>

#include "harness/model/check_effects.h"
#include "harness/model/group_judge.h"
#include "tests/unit/harness/written_history.h"

namespace quern::harness {
namespace {

// One call has sent "a" and "b" to a FIFO queue, and the log has stored them in this order.
class LoggedEntries : public testing::Test {
protected:
    LoggedEntries() {
        effects_.journal.name_of = [](QueueId id) { return std::optional(JournalName{"orders.fifo", id}); };
        QueueAttributes& attributes = written_.history.operations[0].attributes;
        attributes.fifo = true;
        attributes.content_deduplication = 1;
        log(1, queue::EnsureQueue{attributes, {}}, {queue::Done{}});
        batch_.sent.clear();
        for (std::string content : {"a", "b"}) {
            SentMessage& sent = batch_.sent.emplace_back();
            sent.hash = hash64(as_bytes(content));
            sent.seq = MessageSeq(batch_.sent.size());
            sent.group_id = "g";
            const uint32_t label_bytes = queue::append_label({"g"}, content);
            log(11, queue::Send{{{as_bytes(content), 1, -1, label_bytes}}},
                {queue::SendReply{{{ErrorCode::ok, sent.seq}}}});
        }
    }

    void log(int64_t at_ms, decltype(queue::Command::operation) operation, const queue::Reply& reply) {
        judge_.begin(judge_.index().next(), ClusterTime{at_ms}, at_ms * 1'000'000, newest_level);
        judge_.command({QueueId(7), CatalogueVersion(7), UserId(1), {}, std::move(operation)}, reply);
        judge_.end([this](QueueId id) { return judge_.queues().at(id).counters(); });
    }
    // Returns the first violation without the call that it quotes, or nothing.
    std::string violation() {
        for (Operation& op : written_.history.operations) op.queue = "orders.fifo";
        Verdict verdict;
        check_effects(HistoryIndex(written_.history), effects_.journal, {}, verdict);
        if (verdict.good()) return {};
        const Violation& first = verdict.violations().front();
        return first.invariant + ": " + first.text.substr(0, first.text.find(':'));
    }

    WrittenHistory written_;
    Operation& batch_ = written_.send(10, "a", 1);

private:
    Verdict of_model_;
    Effects effects_;
    GroupJudge judge_{GroupId(1), effects_, of_model_};
};

TEST_F(LoggedEntries, have_the_content_and_the_number_that_the_client_knows) {
    EXPECT_EQ(violation(), "");
    ++batch_.sent[1].hash;
    EXPECT_EQ(violation(), "Q1: message 2 was acknowledged, but no log took it during the call");
    --batch_.sent[1].hash;
    batch_.sent[1].seq = MessageSeq(3);
    EXPECT_EQ(violation(), "Q1: message 3 was acknowledged, but no log took it during the call");
}

TEST_F(LoggedEntries, are_in_the_order_of_their_batch) {
    EXPECT_EQ(violation(), "");
    std::ranges::reverse(batch_.sent);
    EXPECT_EQ(violation(), "Q32: a batch was stored out of order");
}

TEST_F(LoggedEntries, are_received_with_the_attempt_id_of_the_call) {
    Operation& op = written_.receive(20, "a", 1, 1);
    SeenMessage& seen = op.seen[0];
    seen.group_id = "g";
    log(21, queue::Receive{.visibility_ms = op.visibility_ms, .attempt = queue::hash_id("first")},
        {queue::ReceiveReply{{{seen.seq, seen.epoch, {}, 1, 1, seen.sent, seen.first_received, seen.leased_until}}}});
    op.attempt_id = "first";
    EXPECT_EQ(violation(), "");
    op.attempt_id = "second";
    EXPECT_EQ(violation(), "Q32: in the log this receive had another attempt id");
}

}  // namespace
}  // namespace quern::harness
