#include "harness/lambda/batch.h"

#include "harness/lambda/json.h"

namespace quern::harness::lambda {

namespace {

// Lambda spells these in another case than SQS does, and adds two lists that are always empty.
Json event_attributes(const Json& attributes) {
    Json converted = Json::object();
    for (const auto& item : attributes.items()) {
        Json& attribute = converted[item.key()];
        const bool is_binary = item.value().contains("BinaryValue");
        attribute[is_binary ? "binaryValue" : "stringValue"] =
            text_member(item.value(), is_binary ? "BinaryValue" : "StringValue");
        attribute["stringListValues"] = attribute["binaryListValues"] = Json::array();
        attribute["dataType"] = text_member(item.value(), "DataType");
    }
    return converted;
}

Json event_record(const Json& message, const std::string& queue_arn) {
    Json record;
    record["messageId"] = text_member(message, "MessageId");
    record["receiptHandle"] = text_member(message, "ReceiptHandle");
    record["body"] = text_member(message, "Body");
    record["attributes"] = Json::object();
    for (const auto& item : member(message, "Attributes").items()) {
        if (item.value().is_string()) record["attributes"][item.key()] = item.value();
    }
    record["messageAttributes"] = event_attributes(member(message, "MessageAttributes"));
    if (!record["messageAttributes"].empty())
        record["md5OfMessageAttributes"] = text_member(message, "MD5OfMessageAttributes");
    record["md5OfBody"] = text_member(message, "MD5OfBody");
    record["eventSource"] = "aws:sqs";
    record["eventSourceARN"] = queue_arn;
    record["awsRegion"] = region;
    return record;
}

}  // namespace

Batch parse_batch(std::string_view received, const std::string& queue_arn) {
    const Json response = json_of(received);
    Batch batch;
    Json event;
    for (const Json& message : member(response, "Messages")) {
        const Json& attributes = member(message, "Attributes");
        batch.messages.push_back({text_member(message, "MessageId"), text_member(message, "ReceiptHandle"),
                                  queue_arn.ends_with(".fifo") ? text_member(attributes, "MessageGroupId") : "",
                                  text_member(attributes, "ApproximateReceiveCount") != "1"});
        event["Records"].push_back(event_record(message, queue_arn));
    }
    batch.event = event.dump();
    return batch;
}

std::string list_ids(const Messages& messages) {
    std::string text;
    for (const Message& message : messages) text.append(text.empty() ? "" : ", ").append(message.id);
    return text;
}

}  // namespace quern::harness::lambda
