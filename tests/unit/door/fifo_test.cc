// FIFO queues and tenants through the door.
#include "tests/unit/door/queue_calls.h"

namespace quern::sim {
namespace {

TEST(DoorFifo, has_the_attributes_and_the_refusals_of_sqs) {
    DoorSite site;
    QueueCalls sqs(site);
    EXPECT_SAYS(sqs.make("q.fifo", attribute("DelaySeconds", "0")), "Can only include alphanumeric");
    EXPECT_SAYS(sqs.make("q", attribute("FifoQueue", "true")), "must end with .fifo suffix");
    ASSERT_EQ(sqs.make("q.fifo", attribute("FifoQueue", "true")).status, 200);
    EXPECT_SAYS(sqs.make("q.fifo"), "different value for attribute ContentBasedDeduplication");
    EXPECT_SAYS(sqs.set("q.fifo", "FifoQueue", "false"), "Modifying queue type is not supported.");
    EXPECT_SAYS(sqs.set("q.fifo", "FifoThroughputLimit", "perMessageGroupId"), "InvalidAttributeValue");
    EXPECT_EQ(sqs.set("q.fifo", "DeduplicationScope", "messageGroup").status, 200);
    EXPECT_EQ(sqs.set("q.fifo", "FifoThroughputLimit", "perMessageGroupId").status, 200);
    EXPECT_SAYS(sqs.get("q.fifo"), R"("FifoQueue":"true","FifoThroughputLimit":"perMessageGroupId")");
    EXPECT_EQ(sqs.get("q.fifo").field("DeduplicationScope"), "messageGroup");
    EXPECT_SAYS(sqs.on("", "ListQueues", R"("QueueNamePrefix":"q.f")"), "/q.fifo");

    sqs.queue = "q.fifo";
    EXPECT_SAYS(sqs.send("x"), "MissingRequiredParameterException");
    const std::string message = R"("MessageBody":"x","MessageGroupId":"g")";
    EXPECT_SAYS(sqs.call("SendMessage", message), "should either have ContentBasedDeduplication enabled");
    EXPECT_SAYS(sqs.call("SendMessage", message + R"(,"MessageDeduplicationId":"d","DelaySeconds":2)"),
                "Value 2 for parameter DelaySeconds is invalid. Reason: The request include parameter");
    const std::string good = R"({"Id":"1","MessageDeduplicationId":"d","DelaySeconds":0,)" + message + '}';
    EXPECT_SAYS(sqs.call("SendMessageBatch", R"("Entries":[)" + good + R"(,{"Id":"2","MessageBody":"y"}])"),
                R"(InvalidParameterValueException","message":"The request must contain the parameter MessageGroupId.)");
    EXPECT_EQ(sqs.call("SendMessageBatch", R"("Entries":[)" + good + R"(,{"Id":"2",)" + message + "}]").status, 400);
    EXPECT_EQ(sqs.get("q.fifo").field("ApproximateNumberOfMessages"), "0");
    EXPECT_SAYS(sqs.on("q.fifo", "SendMessageBatch", R"("Entries":[)" + good + ']'), "10000000000000000001");
}

TEST(DoorFifo, a_duplicate_is_known_after_its_leader_has_died_and_a_receipt_ends_with_its_lease) {
    DoorSite site;
    const std::string message = R"("MessageBody":"hello","MessageGroupId":"g")";
    QueueCalls first(site, 1);
    ASSERT_EQ(first.make("q.fifo").status, 200);
    const SqsAnswer sent = first.call("SendMessage", message);
    const uint32_t leader =
        std::get<wire::QueueStatusResponse>(site.ask("q.fifo", wire::QueueStatusRequest{}).body).leader.value;
    site.machine(leader).kill();
    QueueCalls sqs(site, leader % 3 + 1);
    EXPECT_EQ(sqs.on("q.fifo", "SendMessage", message).field("MessageId"), sent.field("MessageId"));

    const std::string attempt = R"("VisibilityTimeout":2,"ReceiveRequestAttemptId":"once")";
    const SqsAnswer got = sqs.take("q.fifo", attempt);
    EXPECT_EQ(got.field("MessageGroupId"), "g");
    EXPECT_EQ(got.field("SequenceNumber"), sent.field("SequenceNumber"));
    EXPECT_EQ(got.field("MessageDeduplicationId"), "2cf24dba5fb0a30e26e83b2ac5b9e29e1b161e5c1fa7425e73043362938b9824");
    EXPECT_EQ(sqs.take("q.fifo", attempt).field("ReceiptHandle"), got.field("ReceiptHandle"));
    site.world.run_for(Duration::seconds(3));
    EXPECT_SAYS(sqs.call("DeleteMessage", R"("ReceiptHandle":")" + got.field("ReceiptHandle") + '"'),
                "The receipt handle has expired.");
}

TEST(DoorFifo, a_long_poll_wakes_when_a_delete_opens_the_group) {
    DoorSite site;
    QueueCalls sqs(site);
    QueueCalls waiter(site, 2);
    ASSERT_EQ(sqs.make("q.fifo").status, 200);
    for (const std::string body : {"one", "two"})
        sqs.call("SendMessage", R"("MessageGroupId":"g","MessageBody":")" + body + '"');
    const std::string handle = sqs.call("ReceiveMessage").field("ReceiptHandle");
    waiter.queue = "q.fifo";
    waiter.begin("ReceiveMessage", R"("WaitTimeSeconds":20)");
    EXPECT_EQ(waiter.answer(Duration::seconds(2)).status, 0);
    sqs.call("DeleteMessage", R"("ReceiptHandle":")" + handle + '"');
    EXPECT_EQ(waiter.answer(Duration::seconds(1)).field("Body"), "two");
}

TEST(DoorFifo, on_a_standard_queue_a_group_is_a_tenant_and_does_not_count_for_the_size) {
    DoorSite site;
    QueueCalls sqs(site);
    ASSERT_EQ(sqs.make("q").status, 200);
    for (int i = 0; i < 3; ++i) sqs.call("SendMessage", R"("MessageBody":"x","MessageGroupId":"noisy")");
    const SqsAnswer sent =
        sqs.call("SendMessage", R"("MessageGroupId":"quiet","MessageBody":")" + std::string(1 << 20, 'x') + '"');
    EXPECT_EQ(sent.status, 200);
    EXPECT_FALSE(sent.says("SequenceNumber"));
    EXPECT_EQ(sqs.take("q").field("MessageGroupId"), "noisy");
    EXPECT_EQ(sqs.take("q").field("MessageGroupId"), "quiet");
}

}  // namespace
}  // namespace quern::sim
