// Publish and PublishBatch.
#include "system/wire/publication.h"
#include "tests/unit/sns/calling.h"

namespace quern::sns {
namespace {

std::string batch_entry(int number, const std::string& message, const std::string& field = "Other=") {
    return fmt::format("&{0}.{1}.Id=e{1}&{0}.{1}.Message={2}&{0}.{1}.{3}", "PublishBatchRequestEntries.member", number,
                       message, field);
}

std::string published_body(const sqs::Asking& asking) {
    const queue::SendEntry& entry = asking.operation<wire::SendRequest>().entries.at(0);
    return std::string(as_text(entry.content.first(entry.body_bytes)));
}

TEST(SnsPublish, a_message_has_its_subject_attributes_trace_and_label) {
    sqs::Caller caller = team();
    caller.trace = "Root=1";
    auto asking = call(
        "Publish",
        "TargetArn=arn:aws:sns:eu:000000000000:t.fifo&Message=hi&Subject=s&MessageGroupId=g&MessageDeduplicationId=d"
        "&MessageAttributes.entry.1.Name=b&MessageAttributes.entry.1.Value.DataType=Binary"
        "&MessageAttributes.entry.1.Value.BinaryValue=YQ==",
        caller);
    EXPECT_TRUE(asking.request().is_topic);
    EXPECT_EQ(published_body(asking), "hi");
    const queue::SendEntry entry = asking.operation<wire::SendRequest>().entries.at(0);
    EXPECT_EQ(entry.content.data(), asking.contents().flatten().data());
    EXPECT_EQ(
        wire::decode_publication(as_text(entry.content.first(entry.content.size() - entry.label_bytes).subspan(2))),
        (wire::Publication{"s", {{{"b", "Binary", "a"}}, {{"AWSTraceHeader", "String", "Root=1"}}}}));
    EXPECT_EQ(queue::decode_label(entry.content, entry.label_bytes), (queue::Label{"g", "d", 0, "111122223333"}));
    EXPECT_TRUE(
        says(asking.answer(wire::SendResponse{{{ErrorCode::ok, MessageSeq(255)}}}).outcome(),
             "<MessageId>00000000-0000-4001-8000-0000000000ff</MessageId><SequenceNumber>10000000000000000255<"));
}

TEST(SnsPublish, a_structure_has_a_text_for_queues) {
    const auto structured = [](const std::string& json) {
        return call("Publish", on_topic() + "&MessageStructure=json&Message=" + json);
    };
    EXPECT_EQ(published_body(structured(R"({"default":"a","sqs":"b","http":"c"})")), "b");
    EXPECT_EQ(published_body(structured(R"({"default":"x","default":"a","sqs":{"sqs":"b"}})")), "a");
    EXPECT_EQ(error_of(structured(R"({"default":1,"sqs":"b"})")),
              invalid_parameter("Message Structure - No default entry in JSON message body"));
    EXPECT_EQ(error_of(structured("[")), invalid_parameter("Message Structure - JSON message body failed to parse"));
}

TEST(SnsPublish, a_wrong_message_reaches_no_cluster) {
    const auto wrong = [](const std::string& fields) { return error_of(call("Publish", fields)); };
    EXPECT_EQ(wrong("Message=a"), invalid_parameter("TopicArn or TargetArn Reason: no value for required parameter"));
    EXPECT_TRUE(says(wrong("Message=a&PhoneNumber=1"), "does not support SMS"));
    EXPECT_EQ(wrong(on_topic() + "&Message="), invalid_parameter("Empty message"));
    EXPECT_TRUE(says(wrong(on_topic() + "&Message=%FF"), "UTF-8"));
    EXPECT_EQ(wrong(on_topic() + "&Message=" + std::string(limits::message_bytes_max + 1, 'a')),
              invalid_parameter("Message too long"));
    EXPECT_EQ(wrong(on_topic("t.fifo") + "&Message=a"),
              invalid_parameter("The MessageGroupId parameter is required for FIFO topics"));
    const std::string message = on_topic() + "&Message=a&";
    for (const char* subject : {"Subject=", "Subject=a%0Ab"})
        EXPECT_EQ(wrong(message + subject), invalid_parameter("Subject"));
    EXPECT_TRUE(says(wrong(message + "MessageDeduplicationId=d"), "not valid for this topic type"));
    EXPECT_TRUE(says(wrong(message + "MessageGroupId=a b"), "alphanumeric and punctuation"));
    EXPECT_EQ(wrong(message + "MessageGroupId=g"), "asks");
    const std::string value = message + "MessageAttributes.entry.1.Name=n&MessageAttributes.entry.1.Value.";
    EXPECT_TRUE(says(wrong(value + "StringValue=v"), "400 ValidationError"));
    EXPECT_EQ(wrong(value + "DataType=Binary&MessageAttributes.entry.1.Value.StringValue=v"),
              "400 ParameterValueInvalid: The message attribute 'n' with type 'Binary' must use field 'Binary'.");
    EXPECT_TRUE(
        says(wrong(value + "DataType=String"), "400 ParameterValueInvalid: The message attribute 'n' must contain"));
}

TEST(SnsPublish, a_full_topic_names_the_queue_that_holds_it_up) {
    auto asking = call("Publish", on_topic() + "&Message=a");
    asking.answer(wire::SendResponse{.results = {{ErrorCode::queue_full, {}, 5, 6}}, .slowest_queue = "slow"});
    EXPECT_EQ(error_of(asking),
              "429 Throttled: The topic's backlog has reached its limit of 5. Its oldest message has yet to be "
              "delivered to queue slow.");
}

TEST(SnsPublish, each_entry_of_a_batch_has_its_own_result) {
    auto asking = call("PublishBatch", on_topic() + batch_entry(1, "") + batch_entry(2, "b") + batch_entry(3, "c"));
    asking.answer(wire::SendResponse{{{ErrorCode::message_too_large, {}, 1, 2}, {ErrorCode::ok, MessageSeq(1)}}});
    EXPECT_TRUE(says(asking.outcome(),
                     "<Successful><member><Id>e3</Id><MessageId>00000000-0000-4001-8000-000000000001</MessageId></"
                     "member></Successful>"
                     "<Failed><member><Id>e1</Id><SenderFault>true</SenderFault><Code>InvalidParameter</Code>"
                     "<Message>Invalid parameter: Empty message</Message></member><member><Id>e2</Id>"));
    auto sound = call("PublishBatch", on_topic() + batch_entry(1, "a"));
    EXPECT_TRUE(
        says(sound.answer(wire::SendResponse{{{ErrorCode::ok, MessageSeq(1)}}}).outcome(), "<Failed></Failed>"));
}

TEST(SnsPublish, some_mistakes_refuse_a_whole_batch) {
    const auto whole = [](const std::string& entries, const std::string& topic = "t") {
        return error_of(call("PublishBatch", on_topic(topic) + entries));
    };
    std::string eleven;
    for (int number = 1; number <= 11; ++number) eleven += batch_entry(number, "a");
    EXPECT_TRUE(says(whole("&PublishBatchRequestEntries="), "400 EmptyBatchRequest"));
    EXPECT_EQ(whole(eleven),
              "400 TooManyEntriesInBatchRequest: The batch request contains more entries than permissible.");
    EXPECT_TRUE(says(whole(batch_entry(1, "a") + "&PublishBatchRequestEntries.member.2.Id=e1"),
                     "400 BatchEntryIdsNotDistinct"));
    EXPECT_TRUE(says(whole("&PublishBatchRequestEntries.member.1.Id=a.b"), "400 InvalidBatchEntryId"));
    EXPECT_TRUE(says(whole(batch_entry(1, "a", "MessageGroupId=g") + batch_entry(2, "a"), "t.fifo"),
                     "MessageGroupId parameter is required"));
    EXPECT_TRUE(says(whole(batch_entry(1, "a") + batch_entry(2, "a", "MessageAttributes.entry.1.Name=n")),
                     "publishBatchRequestEntries.2.member.messageAttributes.n.member.dataType"));
    auto fifo = call("PublishBatch", on_topic("t.fifo") + batch_entry(1, "a", "MessageGroupId=g"));
    EXPECT_TRUE(says(error_of(fifo.refuse(Error(ErrorCode::invalid_argument))), "ContentBasedDeduplication enabled"));
}

TEST(SnsPublish, a_batch_above_the_default_size_needs_a_topic_that_allows_it) {
    const std::string half(limits::published_bytes_default_max / 2, 'a');
    const auto is_publish = [](const sqs::Asking& asking) {
        return asking.asks() && std::holds_alternative<wire::SendRequest>(asking.request().operation);
    };
    EXPECT_TRUE(is_publish(call("PublishBatch", on_topic() + batch_entry(1, half) + batch_entry(2, half))));
    const std::string large = on_topic() + batch_entry(1, half) + batch_entry(2, half + 'a');
    wire::QueueStatusResponse status = topic_status();
    EXPECT_TRUE(says(error_of(call("PublishBatch", large).answer(status)), "400 BatchRequestTooLong"));
    ++status.record.attributes.message_bytes_max;
    EXPECT_TRUE(is_publish(call("PublishBatch", large).answer(status)));
    EXPECT_TRUE(is_publish(call("PublishBatch", large).refuse(Error(ErrorCode::access_denied))));
}

}  // namespace
}  // namespace quern::sns
