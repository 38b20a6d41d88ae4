// What actions ask of the cluster, and how they write its answers.
#include "system/metadata/validate.h"
#include "system/sqs/message_attributes.h"
#include "tests/unit/sqs/asking.h"

namespace quern::sqs {
namespace {

wire::ReceiveResponse one_message(const std::string& body, const MessageAttributes& attributes, std::string more = "") {
    std::string content = body;
    encode(attributes, content);
    wire::ReceivedMessage message;
    message.content = Buffer::copy_of(content + more);
    message.body_bytes = static_cast<uint32_t>(body.size());
    return {{message}};
}

TEST(Actions, a_queue_is_found_by_the_path_of_its_url_in_the_callers_account) {
    const auto queue = [](const std::string& url, std::string_view path = "/") -> std::string {
        const Asking asking("PurgeQueue", url.empty() ? "{}" : R"({"QueueUrl":")" + url + R"("})", path);
        return asking.asks() ? asking.request().queue_name : asking.outcome();
    };
    EXPECT_EQ(queue("https://sqs.eu-west-1.amazonaws.com/111122223333/jobs"), "jobs");
    EXPECT_EQ(queue("/111122223333/jobs/"), "jobs");
    EXPECT_EQ(queue("", "/111122223333/jobs"), "jobs");
    EXPECT_EQ(queue("jobs", "/111122223333/other"), "jobs");
    EXPECT_EQ(queue("http://h/000000000000/jobs"), "000000000000:jobs");
    for (const char* url : {"http://jobs", "http://h/111122223333/jobs/7", "a b"}) {
        EXPECT_TRUE(says(queue(url), "NonExistentQueue")) << url;
    }
    EXPECT_TRUE(says(queue(""), "MissingParameter"));
    EXPECT_TRUE(
        says(Asking("GetQueueUrl", R"({"QueueName":"q","QueueOwnerAWSAccountId":"1"})").outcome(), "NonExistentQueue"));
}

TEST(Actions, entries_of_a_form_keep_the_order_of_their_numbers) {
    std::string form = "Action=SendMessageBatch&QueueUrl=q";
    for (const std::string number : {"10", "2", "1"}) {
        const std::string entry = "&SendMessageBatchRequestEntry." + number;
        form += entry + ".Id=" + number + entry + ".MessageBody=" + number;
    }
    const Asking asking("", form);
    std::string bodies;
    for (const queue::SendEntry& entry : asking.operation<wire::SendRequest>().entries)
        bodies += as_text(entry.content);
    EXPECT_EQ(bodies, "1210");
}

TEST(Actions, each_entry_of_a_batch_has_its_own_result) {
    Asking asking("SendMessageBatch", on_q(R"("Entries":[{"Id":"empty"},{"Id":"large","MessageBody":"x"},)"
                                           R"({"Id":"good","MessageBody":"hello","DelaySeconds":2}])"));
    const auto& entries = asking.operation<wire::SendRequest>().entries;
    ASSERT_EQ(entries.size(), 2u);
    EXPECT_EQ(entries[0].delay_ms, -1);
    EXPECT_EQ(entries[1].delay_ms, 2000);
    asking.answer(
        wire::SendResponse{{{ErrorCode::message_too_large, {}, 1024, 1025}, {ErrorCode::ok, MessageSeq(255)}}});
    EXPECT_EQ(asking.outcome(),
              R"(200 {"Successful":[{"Id":"good","MessageId":"00000000-0000-4001-8000-0000000000ff",)"
              R"("MD5OfMessageBody":"5d41402abc4b2a76b9719d911017c592"}],"Failed":[{"Id":"empty","SenderFault":true,)"
              R"("Code":"MissingParameter","Message":"The request must contain the parameter MessageBody."},)"
              R"({"Id":"large","SenderFault":true,"Code":"InvalidParameterValue","Message":"One or more parameters )"
              R"(cannot be validated. Reason: Message must be shorter than 1024 bytes."}]})");
}

TEST(Actions, a_batch_without_failures_has_no_list_of_them) {
    const std::string handle = queue::receipt_to_text(wire::ReceiptBytes{});
    Asking good("DeleteMessageBatch", on_q(R"("Entries":[{"Id":"a","ReceiptHandle":")" + handle + R"("}])"));
    EXPECT_EQ(good.answer(wire::DeleteResponse{{ErrorCode::ok}}).outcome(), R"(200 {"Successful":[{"Id":"a"}]})");
    Asking too_long("ChangeMessageVisibility", on_q(R"("VisibilityTimeout":43200,"ReceiptHandle":")" + handle + '"'));
    too_long.answer(wire::ChangeVisibilityResponse{{ErrorCode::invalid_argument}});
    EXPECT_TRUE(says(too_long.outcome(), "Value 43200 for parameter VisibilityTimeout is invalid. Reason: Total"));
}

TEST(Actions, ids_of_messages_differ_between_clusters) {
    Caller caller;
    caller.cluster = {0x0123'4567'89ab'cdef, ~uint64_t{0}};
    EXPECT_EQ(caller.id_of({QueueId(0x1001), MessageSeq(1)}), "12345678-9abd-4dee-bfff-fffffffffffe");
}

TEST(Actions, special_characters_are_escaped) {
    const wire::ReceiveResponse message = one_message("\"\\\n\r\t&<>", {});
    EXPECT_TRUE(
        says(Asking("ReceiveMessage", on_q(R"("x":1)")).answer(message).outcome(), R"("Body":"\"\\\n\r\t&<>")"));
    EXPECT_TRUE(says(Asking("", "Action=ReceiveMessage&QueueUrl=q").answer(message).outcome(),
                     "<Body>\"\\\n&#xD;\t&amp;&lt;&gt;</Body>"));
}

TEST(Actions, parameters_reach_the_cluster_in_its_units) {
    const auto set =
        Asking("SetQueueAttributes",
               on_q(R"("Attributes":{"DelaySeconds":"1","MaximumMessageSize":"2000",)"
                    R"("MessageRetentionPeriod":"300","ReceiveMessageWaitTimeSeconds":"4","VisibilityTimeout":"5"})"))
            .operation<wire::SetAttributesRequest>();
    const QueueAttributes wanted{.message_bytes_max = 2000,
                                 .visibility_ms = 5000,
                                 .delay_ms = 1000,
                                 .retention_ms = 300'000,
                                 .receive_wait_ms = 4000};
    EXPECT_EQ(metadata::merge_attributes({}, set.attributes, set.mask), wanted);
    EXPECT_EQ(
        Asking("ReceiveMessage", on_q(R"("VisibilityTimeout":7)")).operation<wire::ReceiveRequest>().visibility_ms,
        7000);
    EXPECT_EQ(Asking("ListQueues", R"({"QueueNamePrefix":"a"})").operation<wire::ListQueuesRequest>().prefix, "a");
    Asking change("ChangeMessageVisibility", on_q(R"("VisibilityTimeout":7,"ReceiptHandle":")" +
                                                  queue::receipt_to_text(wire::ReceiptBytes{}) + '"'));
    EXPECT_EQ(change.operation<wire::ChangeVisibilityRequest>().entries[0].visibility_ms, 7000);
    change.answer(wire::ChangeVisibilityResponse{{ErrorCode::receipt_stale}});
    EXPECT_TRUE(says(change.outcome(), "400 InvalidParameterValue"));
}

TEST(Actions, a_receive_leaves_what_is_not_given_to_the_queue) {
    const auto usual = Asking("ReceiveMessage", on_q(R"("x":1)")).operation<wire::ReceiveRequest>();
    EXPECT_EQ(std::tuple(usual.messages_max, usual.wait_ms, usual.visibility_ms), std::tuple(1u, -1, -1));
    const auto zero = Asking("ReceiveMessage", on_q(R"("WaitTimeSeconds":0,"VisibilityTimeout":0)"))
                          .operation<wire::ReceiveRequest>();
    EXPECT_EQ(std::pair(zero.wait_ms, zero.visibility_ms), std::pair(int64_t{0}, int64_t{0}));
}

TEST(Actions, the_digest_covers_the_attributes_that_were_asked_for) {
    const MessageAttributes all{{{"a.x", "String", "1"}, {"b", "Binary", "\1"}, {"c", "Number", "3"}}, {}};
    Asking asking("ReceiveMessage", on_q(R"("MessageAttributeNames":["a.*","b"])"));
    EXPECT_TRUE(says(asking.answer(one_message("x", all)).outcome(),
                     R"("MD5OfMessageAttributes":"512f5d9f9314ef6265cb25aed617d935","MessageAttributes":{"a.x":)"
                     R"({"StringValue":"1","DataType":"String"},"b":{"BinaryValue":"AQ==","DataType":"Binary"}}}]})"));
}

TEST(Actions, bytes_of_native_clients_cannot_break_an_answer) {
    Asking binary("ReceiveMessage", on_q(R"("x":1)"));
    binary.answer(one_message(std::string("\0\xff", 2), {}));
    EXPECT_TRUE(says(binary.outcome(), R"("Body":"AP8=")"));
    EXPECT_TRUE(says(binary.outcome(), R"("Quern.Encoding":{"StringValue":"base64")"));
    Asking foreign("ReceiveMessage", on_q(R"("MessageAttributeNames":["All"])"));
    foreign.answer(one_message("x", {}, std::string("\1\0\0\1\0\0a\1", 8)));
    EXPECT_TRUE(says(foreign.outcome(), R"("Body":"x"}]})"));
    wire::QueueStatusResponse status;
    status.record.tags["k"] = "\1";
    EXPECT_EQ(Asking("ListQueueTags", on_q(R"("x":1)")).answer(status).outcome(), R"(200 {"Tags":{"k":"\\x01"}})");
}

TEST(Actions, attributes_are_stored_in_as_many_bytes_as_sqs_counts) {
    const MessageAttributes attributes{{{"ab", "Number.x", "12"}}, {{"AWSTraceHeader", "String", "r"}}};
    std::string bytes;
    encode(attributes, bytes);
    EXPECT_EQ(bytes, std::string("\2\1\2\2\0\0ab.x12\4\15\0\1\0\0AWSTraceHeaderr", 12 + 21));
    EXPECT_EQ(wire::decode_message_attributes(bytes), attributes);
    EXPECT_FALSE(wire::decode_message_attributes(bytes.substr(0, bytes.size() - 1)));
}

TEST(Actions, stored_attributes_are_read_only_if_they_keep_the_rules) {
    const auto comes_back = [](const AttributeList& list) {
        std::string bytes;
        wire::encode({list, {}}, bytes);
        return wire::decode_message_attributes(bytes) == MessageAttributes{list, {}};
    };
    EXPECT_TRUE(comes_back({{"a", "Binary", std::string(70'000, 'x')}}));
    EXPECT_FALSE(comes_back({{"a", "Number.x", "one"}}));
    EXPECT_FALSE(comes_back({{"a", "String", "1"}, {"a", "String", "2"}}));
    AttributeList many;
    for (char name = 'a'; many.size() < 10; ++name) many.push_back({{name}, "String", "1"});
    EXPECT_TRUE(comes_back(many));
    many.push_back({"z", "String", "1"});
    EXPECT_FALSE(comes_back(many));
}

TEST(Actions, creating_a_queue_that_exists_compares_what_is_given) {
    const auto again = [](int64_t delay_ms) {
        wire::QueueStatusResponse status;
        status.record.attributes = {.visibility_ms = 1, .delay_ms = delay_ms};
        Asking asking("CreateQueue", R"({"QueueName":"q","Attributes":{"DelaySeconds":"5"}})");
        return asking.refuse(Error(ErrorCode::queue_already_exists)).answer(status).outcome();
    };
    EXPECT_EQ(again(5000), R"(200 {"QueueUrl":"http://h/111122223333/q"})");
    EXPECT_TRUE(says(again(5001),
                     "A queue already exists with the same name and a different value for attribute DelaySeconds"));
}

TEST(Actions, a_retried_creation_is_not_asked_to_retry_if_the_queue_that_it_met_is_deleted) {
    const auto outcome = [](bool retries) {
        http::Request request;
        request.path = "/";
        request.body = R"({"QueueName":"q","Attributes":{"DelaySeconds":"5"}})";
        request.headers.push_back({"x-amz-target", "AmazonSQS.CreateQueue"});
        Caller caller{UserId(7), "team", "111122223333", "eu", "sqs", "http://h"};
        caller.retries = retries;
        Asking asking(request, caller, nullptr);
        return asking.refuse(Error(ErrorCode::queue_already_exists))
            .refuse(Error(ErrorCode::queue_does_not_exist))
            .outcome();
    };
    EXPECT_TRUE(says(outcome(false), "503 ServiceUnavailable"));
    EXPECT_TRUE(says(outcome(true), "400 AWS.SimpleQueueService.QueueDeletedRecently"));
}

TEST(Actions, only_a_listing_with_a_page_size_has_a_token) {
    const wire::ListQueuesResponse page{{"a"}, true, {}};
    EXPECT_EQ(Asking("ListQueues", "").answer(page).outcome(), R"(200 {"QueueUrls":["http://h/111122223333/a"]})");
    EXPECT_TRUE(says(Asking("ListQueues", R"({"MaxResults":1})").answer(page).outcome(), R"("NextToken":"YQ==")"));
    EXPECT_EQ(Asking("ListQueues", R"({"NextToken":"YQ=="})").operation<wire::ListQueuesRequest>().after, "a");
    EXPECT_TRUE(says(Asking("ListQueues", R"({"NextToken":"?"})").outcome(), "InvalidParameterValue"));
}

TEST(Actions, xml_has_a_result_only_for_actions_that_have_one) {
    EXPECT_EQ(Asking("", "Action=PurgeQueue&QueueUrl=q").answer({}).outcome(),
              R"(200 <?xml version="1.0"?><PurgeQueueResponse xmlns="http://queue.amazonaws.com/doc/2012-11-05/">)"
              "<ResponseMetadata><RequestId>id</RequestId></ResponseMetadata></PurgeQueueResponse>");
    EXPECT_TRUE(says(Asking("", "Action=GetQueueAttributes&QueueUrl=q").answer(wire::QueueStatusResponse{}).outcome(),
                     "<GetQueueAttributesResult/><ResponseMetadata>"));
}

}  // namespace
}  // namespace quern::sqs
