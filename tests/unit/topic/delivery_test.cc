#include "system/topic/delivery.h"

#include <gtest/gtest.h>

#include "tests/unit/topic/published.h"

namespace quern::topic {
namespace {

class Delivery : public testing::Test {
protected:
    Delivery() {
        subscription_.serial = CatalogueVersion{9};
        subscription_.region = "eu-west-1";
        subscription_.service_url = "http://localhost:9324/";
    }

    wire::ReceivedMessage deliver(const Published& published, bool raw, bool to_fifo_queue = false) const {
        const Sender sender{topic_, QueueId{7}, subscription_, {0x0100'0000'0000'0000, 0x100}, 1000};
        const Copy copy = copy_for(sender, published.message(), raw, to_fifo_queue);
        wire::ReceivedMessage message;
        message.content = Buffer::copy_of(copy.content);
        message.body_bytes = copy.body_bytes;
        message.label_bytes = copy.label_bytes;
        return message;
    }
    std::string unsubscribe_member() const {
        return R"("UnsubscribeURL":"http://localhost:9324/?Action=Unsubscribe&SubscriptionArn=)" +
               subscription_arn(topic_, subscription_) + '"';
    }

    metadata::QueueName topic_{"000000000000", "~orders"};
    metadata::Subscription subscription_;
    const wire::Publication full_{
        "A \"subject\"", {{{"b", "Binary", "\xff"}, {"n", "Number", "1"}}, {{"AWSTraceHeader", "String", "Root=1"}}}};
};

TEST_F(Delivery, a_raw_copy_has_the_attributes_of_sqs_and_no_subject) {
    const wire::ReceivedMessage copy = deliver(Published("\xff", full_), true);
    EXPECT_EQ(copy.body(), "\xff");
    EXPECT_EQ(wire::decode_message_attributes(copy.attributes()), full_.attributes);
    EXPECT_EQ(copy.label_bytes, 0u);
}

TEST_F(Delivery, an_envelope_holds_all_but_the_trace_header) {
    const wire::ReceivedMessage copy = deliver(Published("a\n\\\x1f\uffff\ufffdé", full_), false);
    EXPECT_EQ(copy.body(),
              R"({"Type":"Notification","MessageId":"10000000-0000-4007-8000-00000000012a",)"
              R"("TopicArn":"arn:aws:sns:eu-west-1:000000000000:orders","Subject":"A \"subject\"",)"
              R"("Message":"a\n\\\u001f\uffff)"
              "\ufffdé"
              R"(","Timestamp":"2023-11-14T22:13:19.123Z","SignatureVersion":"1","Signature":"dW5zaWduZWQ=",)"
              R"("SigningCertURL":"https://quern.invalid/unsigned.pem",)" +
                  unsubscribe_member() +
                  R"(,"MessageAttributes":{"b":{"Type":"Binary","Value":"/w=="},"n":{"Type":"Number","Value":"1"}}})");
    EXPECT_EQ(wire::decode_message_attributes(copy.attributes()),
              (wire::MessageAttributes{{}, full_.attributes.system}));
}

TEST_F(Delivery, a_fifo_envelope_has_a_sequence_number_and_no_signature) {
    topic_.name = "~orders.fifo";
    EXPECT_EQ(deliver(Published("{", {}, {"g"}), false, true).body(),
              R"({"Type":"Notification","MessageId":"10000000-0000-4007-8000-00000000012a",)"
              R"("SequenceNumber":"10000000000000000042","TopicArn":"arn:aws:sns:eu-west-1:000000000000:orders.fifo",)"
              R"("Message":"{","Timestamp":"2023-11-14T22:13:19.123Z",)" +
                  unsubscribe_member() + "}");
}

TEST_F(Delivery, forwards_the_ids_that_the_queue_can_use) {
    for (const bool raw : {true, false}) {
        topic_.name = "~orders";
        EXPECT_EQ(deliver(Published("m", {}, {"g", "", 0, "111111111111"}), raw).label(), queue::Label{"g"});
        topic_.name = "~orders.fifo";
        EXPECT_EQ(deliver(Published("m", {}, {"g", "d"}), raw, true).label(), (queue::Label{"g", "d"}));
        EXPECT_EQ(deliver(Published("m", {}, {"g"}), raw, true).label().deduplication,
                  queue::id_of_body(as_bytes("m")));
        EXPECT_EQ(deliver(Published("m", {}, {"g", "d"}), raw).label_bytes, 0u);
    }
}

TEST_F(Delivery, a_restored_message_keeps_its_id_and_time) {
    topic_.name = "~orders.fifo";
    const queue::Origin origin{"topic", {QueueId{3}, MessageSeq{4}}, ClusterTime{1001}};
    const wire::ReceivedMessage copy = deliver(Published("m", {}, {"g", "d", 0, "", origin}), false, true);
    for (const char* part :
         {"10000000-0000-4003-8000-000000000104", "1970-01-01T00:00:00.001Z", "10000000000000000042"}) {
        EXPECT_NE(copy.body().find(part), std::string_view::npos) << part;
    }
    EXPECT_EQ(copy.label(), (queue::Label{"g", "d"}));
}

TEST_F(Delivery, a_subscriptions_arn_stands_for_its_serial) {
    const std::string start = "arn:aws:sns:eu-west-1:000000000000:orders:";
    // Users store these, so they must not change.
    EXPECT_EQ(subscription_arn(topic_, subscription_), start + "ff347857-99e5-4cbd-8000-000000000009");
    for (const uint64_t serial : {uint64_t{1}, uint64_t{9}, (uint64_t{1} << 62) - 1}) {
        subscription_.serial = CatalogueVersion{serial};
        const std::string uuid = subscription_arn(topic_, subscription_).substr(start.size());
        EXPECT_EQ(serial_of(uuid), subscription_.serial);
        for (size_t i = 0; i < uuid.size(); ++i) {
            std::string other = uuid;
            other[i] = other[i] == '2' ? '3' : '2';
            EXPECT_FALSE(serial_of(other)) << other;
        }
    }
    EXPECT_FALSE(serial_of(""));
    EXPECT_FALSE(serial_of("00000000-0000-4000-8000-000000000000"));
}

}  // namespace
}  // namespace quern::topic
