// The errors of SQS with their codes and texts, and the limits on both sides.
#include <fmt/format.h>

#include "tests/unit/sqs/asking.h"

namespace quern::sqs {
namespace {

std::string outcome(const std::string& action, const std::string& members) {
    return Asking(action, on_q(members)).outcome();
}

// Joins so many texts with commas. "{0}" in them becomes their number.
std::string repeated(size_t count, const std::string& pattern) {
    std::string all;
    for (size_t n = 0; n < count; ++n) all += (n > 0 ? "," : "") + fmt::format(fmt::runtime(pattern), n);
    return all;
}

TEST(Refusals, numbers_have_their_ranges) {
    const struct {
        const char* action;
        const char* pattern;
        int64_t least, most;
        const char* text;
    } all[] = {
        {"ReceiveMessage", R"("WaitTimeSeconds":{})", 0, 20,
         "for parameter WaitTimeSeconds is invalid. Reason: Must be >= 0 and <= 20, if provided."},
        {"ReceiveMessage", R"("MaxNumberOfMessages":{})", 1, 10, "Reason: Must be between 1 and 10, if provided."},
        {"ReceiveMessage", R"("VisibilityTimeout":{})", 0, 43'200, "400 InvalidParameterValue;Sender"},
        {"SendMessage", R"("MessageBody":"x","DelaySeconds":{})", 0, 900, "parameter DelaySeconds is invalid"},
        {"ListQueues", R"("MaxResults":{})", 1, 1000, "parameter MaxResults is invalid"},
        {"SetQueueAttributes", R"("Attributes":{{"DelaySeconds":"{}"}})", 0, 900, "400 InvalidAttributeValue;Sender"},
        {"SetQueueAttributes", R"("Attributes":{{"MaximumMessageSize":"{}"}})", 1024, 1 << 20,
         "parameter MaximumMessageSize."},
        {"SetQueueAttributes", R"("Attributes":{{"MessageRetentionPeriod":"{}"}})", 60, 1'209'600, "Invalid value"},
        {"SetQueueAttributes", R"("Attributes":{{"ReceiveMessageWaitTimeSeconds":"{}"}})", 0, 20, "Invalid value"},
        {"SetQueueAttributes", R"("Attributes":{{"VisibilityTimeout":"{}"}})", 0, 43'200, "Invalid value"},
    };
    for (const auto& one : all) {
        const auto with = [&](auto value) {
            return outcome(one.action, fmt::format(fmt::runtime(one.pattern), value));
        };
        EXPECT_EQ(with(one.least), "asks") << one.pattern;
        EXPECT_EQ(with(one.most), "asks") << one.pattern;
        EXPECT_TRUE(says(with(one.least - 1), one.text));
        EXPECT_TRUE(says(with(one.most + 1), one.text));
        EXPECT_TRUE(says(with("18446744073709551617"), one.text));
    }
}

TEST(Refusals, batches_have_their_limits) {
    const auto batch = [](const std::string& entries) {
        return outcome("SendMessageBatch", R"("Entries":[)" + entries + ']');
    };
    const std::string entry = R"({{"Id":"{0}","MessageBody":"x"}})";
    EXPECT_EQ(batch(repeated(10, entry)), "asks");
    EXPECT_EQ(
        batch(repeated(11, entry)),
        R"(400 AWS.SimpleQueueService.TooManyEntriesInBatchRequest;Sender {"__type":"com.amazonaws.sqs#TooManyEntries)"
        R"(InBatchRequest","message":"Maximum number of entries per request are 10. You have sent 11."})");
    EXPECT_TRUE(says(batch(""), "400 AWS.SimpleQueueService.EmptyBatchRequest;Sender"));
    EXPECT_TRUE(says(batch(repeated(1, entry) + ',' + repeated(1, entry)), "BatchEntryIdsNotDistinct"));
    const auto with = [&](const std::string& id, size_t bytes) {
        return batch(
            fmt::format(R"({{"Id":"{}","MessageBody":"{}"}},{})", id, std::string(bytes, 'x'), repeated(1, entry)));
    };
    EXPECT_EQ(with(std::string(80, 'a'), (1 << 20) - 1), "asks");
    EXPECT_TRUE(says(with(std::string(81, 'a'), 1), "It can be at most 80 letters long."));
    EXPECT_TRUE(says(with("a.b", 1), "InvalidBatchEntryId"));
    EXPECT_TRUE(
        says(with("a", 1 << 20), "Batch requests cannot be longer than 1048576 bytes. You have sent 1048577 bytes."));
}

TEST(Refusals, a_body_has_only_the_characters_of_xml) {
    const auto send = [](const std::string& body) {
        return Asking("", "Action=SendMessage&QueueUrl=q&MessageBody=" + body).outcome();
    };
    for (const char* good : {"%09%0A%0D+%7F", "%ED%9F%BF", "%EE%80%80", "%EF%BF%BD", "%F0%90%80%80", "%F4%8F%BF%BF"}) {
        EXPECT_EQ(send(good), "asks") << good;
    }
    for (const char* bad :
         {"%00", "%1F", "%ED%A0%80", "%EF%BF%BE", "%EF%BF%BF", "%F4%90%80%80", "%C0%AF", "a%C3", "%FF"}) {
        EXPECT_TRUE(says(send(bad), "<Code>InvalidMessageContents</Code>")) << bad;
    }
    EXPECT_TRUE(
        says(send(""), "<Code>MissingParameter</Code><Message>The request must contain the parameter MessageBody."));
    EXPECT_TRUE(says(send("%4"), "MalformedQueryString"));
}

TEST(Refusals, attributes_of_messages_are_checked) {
    const auto send = [](const std::string& all) {
        return outcome("SendMessage", R"("MessageBody":"x","MessageAttributes":{)" + all + '}');
    };
    const auto one = [&](const std::string& name, const std::string& type, const std::string& value) {
        return send(
            fmt::format(R"("{0}":{{"DataType":"{1}","StringValue":"{2}","BinaryValue":"{2}"}})", name, type, value));
    };
    EXPECT_EQ(one(std::string(256, 'n'), "String." + std::string(249, 't'), "v"), "asks");
    for (const std::string name : {"", ".a", "a.", "a..b", "a b", "\\u00a7", "aWs.x", "Amazon.x"}) {
        EXPECT_TRUE(says(one(name, "String", "v"), "400 InvalidParameterValue")) << name;
    }
    EXPECT_TRUE(says(one(std::string(257, 'n'), "String", "v"), "name must be shorter than 256 bytes"));
    EXPECT_TRUE(says(one("a", "String." + std::string(250, 't'), "v"), "type must be shorter than 256 bytes"));
    EXPECT_EQ(one("attr.1\\u00f8\\u00df", "String", "v"), "asks");
    for (const std::string& type : std::vector<std::string>{"", "string", "Stringy", "String."}) {
        EXPECT_TRUE(says(one("a", type, "v"), "supported type prefixes")) << type;
    }
    EXPECT_TRUE(says(one("ErrorDetails", "String", ""),
                     "Message (user) attribute 'ErrorDetails' must contain a non-empty value of type 'String'."));
    for (const char* number : {"0", "-1.5", "+.5", "1E-128"}) EXPECT_EQ(one("a", "Number", number), "asks");
    for (const char* number : {"-", ".", "1e", "0x1", "1 "})
        EXPECT_TRUE(says(one("a", "Number", number), "to a number."));
    for (const char* bytes : {"AAE", "A=A=", "====", "AA E"})
        EXPECT_TRUE(says(one("a", "Binary", bytes), "Must be base64"));
    EXPECT_TRUE(says(one("a", "String", "\\u0001"), "400 InvalidParameterValue"));
    const std::string numbered = R"("a{0}":{{"DataType":"String","StringValue":"v"}})";
    EXPECT_EQ(send(repeated(10, numbered)), "asks");
    EXPECT_TRUE(says(send(repeated(11, numbered)), "[11] exceeds the allowed maximum [10]"));
    EXPECT_TRUE(
        says(outcome("SendMessage", R"("MessageBody":"x","MessageSystemAttributes":{)" + repeated(1, numbered) + '}'),
             "Message system attribute name 'a0' is invalid."));
}

TEST(Refusals, settings_that_ask_for_no_encryption_are_taken) {
    const auto with = [](std::string_view name, std::string_view value) {
        return outcome("CreateQueue", fmt::format(R"("QueueName":"q","Attributes":{{"{}":"{}"}})", name, value));
    };
    EXPECT_EQ(with("SqsManagedSseEnabled", "False"), "asks");
    for (const char* seconds : {"60", "86400"}) EXPECT_EQ(with("KmsDataKeyReusePeriodSeconds", seconds), "asks");
    for (const char* seconds : {"59", "86401"}) {
        EXPECT_TRUE(says(with("KmsDataKeyReusePeriodSeconds", seconds), "400 InvalidAttributeValue"));
    }
}

TEST(Refusals, what_quern_has_not_is_refused_and_never_ignored) {
    EXPECT_TRUE(says(outcome("CreateQueue", R"("QueueName":"q","Attributes":{"KmsMasterKeyId":"k"})"),
                     "400 AWS.SimpleQueueService.UnsupportedOperation"));
    EXPECT_TRUE(
        says(outcome("CreateQueue", R"("QueueName":"q","Attributes":{"FifoQueue":"true"})"), "must end with .fifo"));
    EXPECT_TRUE(says(outcome("StartMessageMoveTask", R"("SourceArn":"a")"), "not the ARN of a queue"));
}

TEST(Refusals, have_the_texts_of_aws) {
    const auto create = [](const char* attribute) {
        return outcome("CreateQueue", fmt::format(R"("QueueName":"q","Attributes":{{"{}":"false"}})", attribute));
    };
    EXPECT_TRUE(says(create("ContentBasedDeduplication"), "Unknown Attribute ContentBasedDeduplication."));
    EXPECT_TRUE(says(create("FifoQueue"), "Unknown Attribute FifoQueue."));
    EXPECT_TRUE(says(create("DeduplicationScope"),
                     "You can specify the DeduplicationScope only when FifoQueue is set to true."));
    EXPECT_TRUE(
        says(outcome("SetQueueAttributes", R"("Attributes":{"FifoQueue":"true"})"), "Unknown Attribute FifoQueue."));
    EXPECT_TRUE(says(outcome("GetQueueAttributes", R"("AttributeNames":["X"])"), "400 InvalidAttributeName;Sender"));
    EXPECT_TRUE(says(outcome("SendMessage", R"("MessageBody":"x","MessageGroupId":"group 123")"),
                     "Value group 123 for parameter MessageGroupId is invalid. Reason: MessageGroupId can only include "
                     "alphanumeric and punctuation characters. 1 to 128 in length."));
    EXPECT_TRUE(says(outcome("SendMessage", R"("MessageBody":"x","MessageDeduplicationId":"d")"),
                     "not valid for this queue type"));
    EXPECT_TRUE(says(Asking("DeleteMessage", on_q(R"("ReceiptHandle":"garbage")")).answer({}).outcome(),
                     R"(The input receipt handle \"garbage\" is not a valid receipt handle.)"));
    EXPECT_EQ(outcome("CreateQueue", R"("QueueName":")" + std::string(80, 'q') + '"'), "asks");
    EXPECT_TRUE(says(outcome("CreateQueue", R"("QueueName":")" + std::string(81, 'q') + '"'), "1 to 80 in length"));
    EXPECT_EQ(Asking("", "Version=2012-11-05").outcome(), "404 <UnknownOperationException/>");
    EXPECT_TRUE(says(Asking("", "Action=ListQueues", "/111122223333/q").outcome(),
                     "The action ListQueues is not valid for this endpoint."));
    EXPECT_TRUE(says(Asking("", "Action=ListQueues", "/", "sts").outcome(), "InvalidAction"));
    EXPECT_TRUE(
        says(Asking("", "Action=PurgeQueue&QueueUrl=q").refuse(Error(ErrorCode::queue_does_not_exist)).outcome(),
             "<Code>AWS.SimpleQueueService.NonExistentQueue</Code><Message>The specified queue does not exist "
             "for this wsdl version.</Message><Detail/></Error><RequestId>id</RequestId></ErrorResponse>"));
}

TEST(Refusals, parameters_are_bounded_and_come_once) {
    const auto nested = [](size_t depth) { return R"("x":)" + std::string(depth, '[') + std::string(depth, ']'); };
    EXPECT_EQ(outcome("PurgeQueue", nested(parameter_depth_max)), "asks");
    EXPECT_TRUE(says(outcome("PurgeQueue", nested(parameter_depth_max + 1)), "nested too deeply"));
    EXPECT_TRUE(says(outcome("PurgeQueue", nested(1'000'000)), "nested too deeply"));
    EXPECT_EQ(outcome("PurgeQueue", repeated(parameter_values_max - 1, R"("{0}":1)")), "asks");
    EXPECT_TRUE(says(outcome("PurgeQueue", repeated(parameter_values_max, R"("{0}":1)")), "too many parameters"));
    EXPECT_TRUE(says(outcome("PurgeQueue", R"("QueueUrl":"r")"), "QueueUrl is given twice"));
    for (const std::string& body : std::vector<std::string>{"[]", "1", "null", "{", "{}x", std::string("{}\0x", 4)}) {
        EXPECT_TRUE(says(Asking("ListQueues", body).outcome(), "400 MalformedInput")) << body;
    }
    const auto form = [](const std::string& more) {
        return Asking("", "Action=PurgeQueue&QueueUrl=q&" + more).outcome();
    };
    EXPECT_EQ(form("a.b.c.d.e.f.g.h=1"), "asks");
    EXPECT_TRUE(says(form("a.b.c.d.e.f.g.h.i=1"), "nested too deeply"));
    EXPECT_EQ(form(std::string(fields_max - 2, '&')), "asks");
    EXPECT_TRUE(says(form(std::string(fields_max - 1, '&')), "MalformedQueryString"));
    EXPECT_TRUE(says(form("Action=DeleteQueue"), "Action is given twice"));
    const auto receive = [](size_t names) {
        return outcome("ReceiveMessage", R"("MessageAttributeNames":[)" + repeated(names, R"("{0}")") + ']');
    };
    EXPECT_EQ(receive(100), "asks");
    EXPECT_TRUE(says(receive(101), "InvalidParameterValue"));
}

TEST(Refusals, sdks_repeat_what_may_pass_or_may_have_been_done) {
    const auto after = [](Error error) {
        return Asking("PurgeQueue", on_q(R"("x":1)")).refuse(std::move(error)).outcome();
    };
    EXPECT_TRUE(says(after(Error(ErrorCode::unavailable)), "503 ServiceUnavailable;Receiver"));
    EXPECT_TRUE(says(after(Error(ErrorCode::overloaded)), "403 RequestThrottled;Sender"));
    EXPECT_TRUE(says(after(Error(ErrorCode::over_limit)), "403 OverLimit;Sender"));
    EXPECT_TRUE(
        says(after(Error(ErrorCode::over_limit).with_outcome(Outcome::unknown)), "500 InternalFailure;Receiver"));
    EXPECT_TRUE(
        says(after(Error(ErrorCode::access_denied).with_outcome(Outcome::unknown)), "500 InternalFailure;Receiver"));
}

TEST(Refusals, of_a_move_task_that_may_have_started_are_server_errors) {
    const auto after = [](Outcome outcome) {
        return Asking("StartMessageMoveTask", R"({"SourceArn":"arn:aws:sqs:eu:111122223333:q"})")
            .refuse(Error(ErrorCode::access_denied))
            .refuse(Error(ErrorCode::queue_does_not_exist).with_outcome(outcome))
            .outcome();
    };
    EXPECT_TRUE(says(after(Outcome::not_applied), "404 ResourceNotFoundException"));
    EXPECT_TRUE(says(after(Outcome::unknown), "500 InternalFailure"));
}

}  // namespace
}  // namespace quern::sqs
