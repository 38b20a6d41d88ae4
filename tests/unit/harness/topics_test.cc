// Tests the checks of topics with a history that must pass, and with the same history after one change.
#include <gtest/gtest.h>

#include "harness/topics/topic_history.h"
#include "harness/workload/sqs/encoding.h"
#include "system/base/checksum.h"

namespace quern::harness {
namespace {

// The queue "a" subscribes at 10. A message is published at 20, delivered at 30 and received at 40.
class TopicChecks : public testing::Test {
protected:
    using Kind = TopicHistory::Change::Kind;
    using Fate = TopicJournal::Fate;
    static constexpr QueueId topic{5};
    static constexpr QueueId queue_a{6};
    static constexpr QueueId dead{7};
    static constexpr SubscriptionId subscription{8};

    void SetUp() override {
        history_.names = {{topic, "~t"}, {queue_a, "a"}, {dead, "dead"}};
        history_.subscribers = {{subscription, "a"}};
        history_.emptied_ns = {{topic, 100}, {queue_a, 100}};
        change(Kind::create_queue, 1);
        subscribe(10, {true});
        publish(20, "first");
        end(30, 1, Fate::delivered, {queue_a, MessageSeq(1)});
        receive(1, "first");
    }

    TopicHistory::Change& change(Kind kind, int64_t at_ns) {
        return history_.changes.emplace_back(
            TopicHistory::Change{{{at_ns, at_ns + 1}, Outcome::applied}, kind, "a", topic});
    }
    TopicHistory::Change& subscribe(int64_t at_ns, SubscriptionState state) {
        TopicHistory::Change& made = change(Kind::subscription, at_ns);
        made.state = state;
        return made;
    }
    void publish(int64_t at_ns, const std::string& body) {
        const queue::SendResult result{ErrorCode::ok, MessageSeq(journal_.publishes.size() + 1)};
        history_.publishes.push_back({{{at_ns, at_ns + 2}, Outcome::applied}, {{body}}, false, topic, {result}});
        journal_.publishes.push_back(
            {at_ns + 1, topic, CatalogueVersion(9), hash64(as_bytes(body)), {{{subscription, true}}}, result, true});
    }
    void end(int64_t at_ns, uint64_t seq, Fate fate, queue::MessageId copy = {}) {
        journal_.endings.push_back({at_ns, {topic, MessageSeq(seq)}, subscription, fate, copy});
    }
    void receive(uint64_t seq, std::string_view body) {
        wire::ReceivedMessage& message = history_.received.emplace_back(TopicHistory::Received{40, queue_a}).message;
        message.seq = MessageSeq(seq);
        message.content = Buffer::copy_of(body);
        message.body_bytes = static_cast<uint32_t>(body.size());
    }
    void end_otherwise(Fate fate, queue::MessageId copy = {}) {
        journal_.endings.clear();
        history_.received.clear();
        end(30, 1, fate, copy);
    }
    std::string violated() const {
        Verdict verdict;
        check_topics(history_, journal_, verdict);
        return verdict.good() ? "" : verdict.violations().front().invariant;
    }

    TopicHistory history_;
    TopicJournal journal_;
};

TEST_F(TopicChecks, a_delivery_and_a_redelivery_pass) {
    receive(1, "first");
    EXPECT_EQ(violated(), "");
}

TEST_F(TopicChecks, an_acknowledged_unsubscribe_governs_later_publishes) {
    TopicHistory::Change& unsubscribe = subscribe(15, {});
    EXPECT_EQ(violated(), "Q36");
    unsubscribe.call.outcome = Outcome::unknown;
    EXPECT_EQ(violated(), "");
    unsubscribe.call = {{15, 21}, Outcome::applied};
    EXPECT_EQ(violated(), "");
    history_.records[{topic, CatalogueVersion(9)}] = {};
    EXPECT_EQ(violated(), "Q36") << "its record has no such subscription";
}

TEST_F(TopicChecks, recipients_follow_the_filter) {
    history_.filters.push_back({{{{0}}}});
    subscribe(15, {true, true, 1});
    EXPECT_EQ(violated(), "Q36");
    history_.publishes.front().messages.front().in_attributes = {{"red"}, {}, true};
    EXPECT_EQ(violated(), "");
    journal_.publishes.front().route.recipients.clear();
    EXPECT_EQ(violated(), "Q36");
}

TEST_F(TopicChecks, the_outcome_of_a_publish_is_true) {
    TopicHistory::Call& call = history_.publishes.front().call;
    call.outcome = Outcome::not_applied;
    EXPECT_EQ(violated(), "Q36");
    call.outcome = Outcome::unknown;
    EXPECT_EQ(violated(), "");
    journal_.publishes.push_back(journal_.publishes.front());
    EXPECT_EQ(violated(), "Q36");
    call.outcome = Outcome::applied;
    journal_.publishes.clear();
    EXPECT_EQ(violated(), "Q36");
}

TEST_F(TopicChecks, a_second_copy_needs_a_deleted_queue) {
    end(50, 1, Fate::delivered, {queue_a, MessageSeq(2)});
    receive(2, "first");
    EXPECT_EQ(violated(), "Q37");
    change(Kind::delete_queue, 45);
    EXPECT_EQ(violated(), "");
}

TEST_F(TopicChecks, nothing_vanishes_or_appears) {
    receive(2, "first");
    EXPECT_EQ(violated(), "Q37");
    history_.received.clear();
    EXPECT_EQ(violated(), "Q37");
    journal_.endings.clear();
    EXPECT_EQ(violated(), "Q37");
    history_.emptied_ns.clear();
    EXPECT_EQ(violated(), "");
}

TEST_F(TopicChecks, a_discard_needs_a_queue_that_was_missing_after_the_publish) {
    end_otherwise(Fate::discarded);
    change(Kind::delete_queue, 12);
    EXPECT_EQ(violated(), "");
    change(Kind::create_queue, 15);
    EXPECT_EQ(violated(), "Q38");
    history_.discards.push_back({25, {subscription, MessageSeq(1)}});
    EXPECT_EQ(violated(), "");
}

TEST_F(TopicChecks, a_dead_letter_queue_takes_only_what_the_queue_cannot) {
    subscribe(12, {true}).dead_letter_queue = "dead";
    end_otherwise(Fate::diverted, {dead, MessageSeq(1)});
    EXPECT_EQ(violated(), "Q38");
    change(Kind::delete_queue, 25);
    EXPECT_EQ(violated(), "");
    end_otherwise(Fate::discarded);
    EXPECT_EQ(violated(), "Q38");
}

TEST_F(TopicChecks, no_copy_enters_a_forbidden_queue) {
    change(Kind::forbid, 15);
    EXPECT_EQ(violated(), "Q38");
    change(Kind::allow, 25);
    EXPECT_EQ(violated(), "");
}

TEST_F(TopicChecks, copies_keep_their_order) {
    publish(24, "second");
    end(31, 2, Fate::delivered, {queue_a, MessageSeq(2)});
    receive(2, "second");
    EXPECT_EQ(violated(), "");
    std::ranges::reverse(journal_.endings);
    EXPECT_EQ(violated(), "Q39");
}

TEST_F(TopicChecks, copies_keep_their_content_and_form) {
    receive(1, "other");
    EXPECT_EQ(violated(), "Q39");
    history_.received.pop_back();
    subscribe(15, {true, false});
    journal_.publishes.front().route.recipients.front().raw = false;
    EXPECT_EQ(violated(), "Q39");
}

TEST(TopicEnvelope, each_member_is_checked) {
    const TopicMessage message{"x", {"Hello", {{{"size", "Number", "3"}}, {}}}};
    const auto flaw_with = [&message](std::string_view from, std::string_view to) {
        std::string text = R"({"Type":"Notification","MessageId":"ID","SequenceNumber":"10000000000000000002",)"
                           R"("TopicArn":"arn:aws:sns:r:000000000000:t.fifo","Subject":"Hello","Message":"x",)"
                           R"("Timestamp":"2027-01-01T00:00:00.000Z","MessageAttributes":{"size":{"Type":"Number",)"
                           R"("Value":"3"}},"UnsubscribeURL":"/?SubscriptionArn=arn:aws:sns:r:000000000000:t.fifo:1"})";
        text.replace(text.find(from), from.size(), to);
        const std::string id = "00000000-0000-4000-8000-000000000002";
        text.replace(text.find("ID"), 2, id);
        wire::ReceivedMessage copy;
        copy.content = Buffer::copy_of(text);
        copy.body_bytes = static_cast<uint32_t>(text.size());
        return flaw_of_copy(copy, {message, "t.fifo", aws::to_message_id(id, {}).value(), {}, false});
    };
    EXPECT_EQ(flaw_with("", ""), "");
    for (const char* part : {"Notification", "02", "t.fifo", "Hello", "x", "Z", "size", "3"})
        EXPECT_NE(flaw_with(part, "y"), "") << part;
    EXPECT_NE(flaw_with("{", R"({"Extra":"",)"), "");
}

}  // namespace
}  // namespace quern::harness
