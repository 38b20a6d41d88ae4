// Dead-letter queues and move tasks through the door. Queues that are made one after another are in different groups.
#include "system/base/base64.h"
#include "system/metadata/validate.h"
#include "tests/unit/door/queue_calls.h"

namespace quern::sim {
namespace {

struct Poisoned : DoorSite {
    explicit Poisoned(ClusterShape shape = {.balancers = 0}) : DoorSite(shape) {
        EXPECT_EQ(sqs.make("dead").status, 200);
        EXPECT_EQ(sqs.make("q", attribute("RedrivePolicy", redrive_policy("dead", "\"1\""))).status, 200);
    }
    void poison(int count) {
        for (int i = 0; i < count; ++i) sqs.on("q", "SendMessage", R"("MessageBody":"poison")");
        for (int i = 0; i <= count; ++i) sqs.take("q");
    }
    std::string ready(const std::string& queue) { return sqs.get(queue).field("ApproximateNumberOfMessages"); }
    SqsAnswer tasks(const std::string& action, const std::string& more = "") {
        return sqs.call(action, R"("SourceArn":")" + queue_arn("dead") + '"' + more);
    }

    QueueCalls sqs{*this};
};

TEST(DoorDeadLetters, keep_their_id_attributes_and_count_and_are_there_when_the_empty_receive_returns) {
    Poisoned site;
    QueueCalls& sqs = site.sqs;
    const SqsAnswer sent = sqs.call(
        "SendMessage", R"("MessageBody":"x","MessageAttributes":{"a":{"DataType":"String","StringValue":"v"}})");
    const SqsAnswer first = sqs.take("q");
    site.world.run_for(Duration::seconds(1));
    EXPECT_FALSE(sqs.take("q").says("Messages"));
    const SqsAnswer dead = sqs.take("dead");
    for (const char* name :
         {"MessageId", "Body", "MD5OfMessageAttributes", "SentTimestamp", "ApproximateFirstReceiveTimestamp"}) {
        EXPECT_EQ(dead.field(name), first.field(name)) << name;
    }
    EXPECT_EQ(dead.field("ApproximateReceiveCount"), "2");
    EXPECT_EQ(dead.field("DeadLetterQueueSourceArn"), queue_arn("q"));

    EXPECT_EQ(site.tasks("StartMessageMoveTask").status, 200);
    const SqsAnswer back = sqs.take("q", R"("WaitTimeSeconds":1)");
    EXPECT_EQ(back.field("ApproximateReceiveCount"), "1");
    EXPECT_EQ(back.field("MD5OfMessageAttributes"), sent.field("MD5OfMessageAttributes"));
    EXPECT_NE(back.field("MessageId"), sent.field("MessageId"));
    EXPECT_FALSE(back.says("DeadLetterQueueSourceArn"));
}

TEST(DoorDeadLetters, are_not_delayed_by_the_queue_that_takes_them) {
    Poisoned site;
    ASSERT_EQ(site.sqs.set("dead", "DelaySeconds", "900").status, 200);
    site.poison(1);
    EXPECT_EQ(site.sqs.take("dead", R"("WaitTimeSeconds":1)").field("Body"), "poison");
}

TEST(DoorDeadLetters, keep_their_first_id_and_count_all_receives_along_a_chain) {
    Poisoned site;
    QueueCalls& sqs = site.sqs;
    sqs.make("last");
    ASSERT_EQ(sqs.set("dead", "RedrivePolicy", redrive_policy("last")).status, 200);
    site.poison(1);
    const SqsAnswer once = sqs.take("dead");
    ASSERT_EQ(once.field("ApproximateReceiveCount"), "2");
    sqs.take("dead");
    const SqsAnswer twice = sqs.take("last", R"("WaitTimeSeconds":1)");
    EXPECT_EQ(twice.field("ApproximateReceiveCount"), "3");
    EXPECT_EQ(twice.field("MessageId"), once.field("MessageId"));
    EXPECT_EQ(twice.field("DeadLetterQueueSourceArn"), queue_arn("dead"));
}

TEST(DoorDeadLetters, move_while_the_receive_that_met_them_still_waits) {
    Poisoned site;
    site.sqs.send("x");
    site.sqs.take("q");
    QueueCalls waiter(site, 2);
    waiter.begin("ReceiveMessage", R"("WaitTimeSeconds":20)");
    EXPECT_EQ(site.sqs.take("dead", R"("WaitTimeSeconds":1)").field("Body"), "x");
}

// S92.
TEST(DoorDeadLetters, wait_without_log_entries_until_there_is_a_queue_of_that_name_that_allows_them) {
    Poisoned site;
    QueueCalls& sqs = site.sqs;
    sqs.on("dead", "DeleteQueue");
    site.poison(2);
    const wire::Response before = site.ask("q", wire::QueueStatusRequest{});
    EXPECT_EQ(std::get<wire::QueueStatusResponse>(before.body).transfers.obstacle, ErrorCode::queue_does_not_exist);
    EXPECT_SAYS(sqs.get("q"), R"(Delayed":"0","ApproximateNumberOfMessagesNotVisible":"2")");
    site.world.run_for(Duration::seconds(20));
    EXPECT_EQ(site.ask("q", wire::QueueStatusRequest{}).index, before.index);
    sqs.make("dead", attribute("RedriveAllowPolicy", R"({"redrivePermission":"denyAll"})"));
    site.world.run_for(Duration::seconds(4));
    EXPECT_EQ(std::get<wire::ExplainResponse>(site.ask("q", wire::ExplainRequest{}).body).findings.back().text,
              "the dead-letter queue does not allow this queue as a source");
    sqs.set("dead", "RedriveAllowPolicy", "");
    site.world.run_for(Duration::seconds(4));
    EXPECT_EQ(site.ready("dead"), "2");
}

TEST(DoorDeadLetters, a_policy_is_checked_shown_listed_and_cleared) {
    Poisoned site;
    QueueCalls& sqs = site.sqs;
    EXPECT_SAYS(sqs.get("q"), in_quotes(redrive_policy("dead")));
    EXPECT_EQ(sqs.make("q", attribute("RedrivePolicy", redrive_policy("dead"))).status, 200);
    EXPECT_SAYS(sqs.make("q", attribute("RedrivePolicy", redrive_policy("dead", "2"))), "for attribute RedrivePolicy");
    sqs.make("p");
    sqs.make("f.fifo");
    const std::pair<std::string, const char*> wrong[] = {
        {"[", "not a valid JSON map"},
        {R"({"maxReceiveCount":1})", "mandatory attribute: deadLetterTargetArn"},
        {R"({"maxReceiveCount":1,"deadLetterTargetArn":"dead"})", "Invalid value for deadLetterTargetArn"},
        {redrive_policy("dead", "0"), "from 1 to 1000"},
        {redrive_policy("dead", "1001"), "from 1 to 1000"},
        {redrive_policy("none"), "Dead letter target does not exist."},
        {redrive_policy("f.fifo"), "must be same type of queue"},
        {redrive_policy("dead", R"(1,"more":1)"), "Only following attributes"},
    };
    for (const auto& [policy, why] : wrong) EXPECT_SAYS(sqs.set("p", "RedrivePolicy", policy), why);
    EXPECT_SAYS(sqs.set("dead", "RedrivePolicy", redrive_policy("q")), "back to this queue");  // S91

    const std::string only_q = R"({"redrivePermission":"byQueue","sourceQueueArns":[")" + queue_arn("q") + "\"]}";
    EXPECT_SAYS(sqs.set("dead", "RedriveAllowPolicy", R"({"redrivePermission":"byQueue"})"), "you must also specify");
    EXPECT_SAYS(sqs.set("dead", "RedriveAllowPolicy", "{}"), "InvalidAttributeValue");
    EXPECT_EQ(sqs.set("p", "RedrivePolicy", redrive_policy("p")).status, 200);
    EXPECT_EQ(sqs.set("dead", "RedriveAllowPolicy", only_q).status, 200);
    EXPECT_SAYS(sqs.get("dead"), in_quotes(only_q));
    EXPECT_SAYS(sqs.set("p", "RedrivePolicy", redrive_policy("dead")), "RedriveAllowPolicy attribute prevents you");
    sqs.set("dead", "RedriveAllowPolicy", R"({"redrivePermission":"allowAll"})");
    EXPECT_EQ(sqs.set("p", "RedrivePolicy", redrive_policy("dead", "1000")).status, 200);

    const SqsAnswer page = sqs.on("dead", "ListDeadLetterSourceQueues", R"("MaxResults":1)");
    EXPECT_SAYS(page, R"("queueUrls":["https://door/000000000000/p"])");
    EXPECT_SAYS(sqs.call("ListDeadLetterSourceQueues", R"("NextToken":")" + page.field("NextToken") + '"'),
                R"(["https://door/000000000000/q"]})");
    sqs.set("p", "RedrivePolicy", "");
    EXPECT_FALSE(sqs.get("p").says("RedrivePolicy"));
    sqs.on("q", "DeleteQueue");
    EXPECT_SAYS(sqs.on("dead", "ListDeadLetterSourceQueues"), R"({"queueUrls":[]})");
    EXPECT_SAYS(sqs.on("q", "ListDeadLetterSourceQueues"), "QueueDoesNotExist");
    EXPECT_SAYS(site.tasks("StartMessageMoveTask"), "Source queue must be configured as a Dead Letter Queue.");
}

TEST(DoorMoveTasks, keep_their_rate_are_listed_and_can_be_cancelled) {
    Poisoned site;
    QueueCalls& sqs = site.sqs;
    site.poison(8);
    sqs.make("other");
    const auto to = [](const char* name) {
        return R"(,"MaxNumberOfMessagesPerSecond":1,"DestinationArn":")" + queue_arn(name) + '"';
    };
    EXPECT_SAYS(site.tasks("StartMessageMoveTask", to("none")), "for the DestinationArn parameter doesn't exist.");
    EXPECT_SAYS(site.tasks("StartMessageMoveTask", to("dead")), "another queue of the same type");
    EXPECT_EQ(sqs.call("ListMessageMoveTasks", R"("SourceArn":")" + queue_arn("none") + '"').status, 404);
    EXPECT_SAYS(site.tasks("StartMessageMoveTask", R"(,"MaxNumberOfMessagesPerSecond":501)"), "between 1 and 500");
    const std::string handle = site.tasks("StartMessageMoveTask", to("other")).field("TaskHandle");
    EXPECT_SAYS(site.tasks("StartMessageMoveTask"), "There is already a task running.");
    site.world.run_for(Duration::milliseconds(2500));
    const SqsAnswer running = site.tasks("ListMessageMoveTasks");
    EXPECT_EQ(running.field("TaskHandle"), handle);
    EXPECT_SAYS(
        running,
        R"("MaxNumberOfMessagesPerSecond":1,"ApproximateNumberOfMessagesMoved":3,"ApproximateNumberOfMessagesToMove":8)");
    const auto cancel = [&](const std::string& text) {
        return sqs.call("CancelMessageMoveTask", R"("TaskHandle":")" + text + '"');
    };
    EXPECT_SAYS(cancel("garbage"), "Value for parameter TaskHandle is invalid.");
    EXPECT_SAYS(cancel(to_base64(R"({"taskId":"1","sourceArn":")" + queue_arn("dead") + "\"}")),
                "Task does not exist.");
    EXPECT_SAYS(cancel(handle), R"({"ApproximateNumberOfMessagesMoved":3})");
    EXPECT_SAYS(cancel(handle), "Only active tasks can be cancelled.");
    site.world.run_for(Duration::seconds(3));
    EXPECT_EQ(site.ready("other"), "3");

    // A message that is no dead letter has nowhere to go back to.
    sqs.on("dead", "SendMessage", R"("MessageBody":"stranger")");
    site.tasks("StartMessageMoveTask");
    site.world.run_for(Duration::seconds(2));
    EXPECT_EQ(site.ready("q"), "5");
    const SqsAnswer both = site.tasks("ListMessageMoveTasks", R"(,"MaxResults":10)");
    EXPECT_EQ(both.field("FailureReason"), "CouldNotDetermineMessageSource");
    EXPECT_TRUE(both.field("Status") == "FAILED" && both.says("CANCELLED") && !both.says("TaskHandle")) << both.body;
}

TEST(DoorDeadLetters, that_were_held_up_do_not_wait_for_the_end_of_a_redrive) {
    Poisoned site;
    QueueCalls& sqs = site.sqs;
    sqs.make("other");
    for (int i = 0; i < 30; ++i) sqs.on("q", "SendMessage", R"("MessageBody":"x")");
    sqs.set("dead", "RedriveAllowPolicy", R"({"redrivePermission":"denyAll"})");
    site.ask("q", wire::StartRedriveRequest{{"other", 1}});
    sqs.take("q", R"("VisibilityTimeout":0,"MaxNumberOfMessages":3)");
    sqs.take("q");
    site.world.run_for(Duration::seconds(2));
    EXPECT_EQ(site.ready("dead"), "0");
    sqs.set("dead", "RedriveAllowPolicy", "");
    site.world.run_for(Duration::seconds(4));
    EXPECT_NE(site.ready("dead"), "0");
}

TEST(DoorDeadLetters, are_not_written_to_the_log_of_a_queue_that_is_full) {
    Poisoned site;
    wire::SetAttributesRequest small{{}, metadata::attribute_bit("queue_bytes_max")};
    small.attributes.queue_bytes_max = 1024;
    ASSERT_EQ(site.ask("dead", small).error.code, ErrorCode::ok);
    site.sqs.on("dead", "SendMessage", R"("MessageBody":"an empty queue would take a letter of any size")");
    site.sqs.on("q", "SendMessage", R"("MessageBody":")" + std::string(200'000, 'x') + '"');
    site.poison(0);
    site.poison(0);
    const auto written = [&site] { return site.machine(1).env().metrics.counter("wal_written_bytes_total").value; };
    const uint64_t before = written();
    site.world.run_for(Duration::seconds(10));
    EXPECT_LT(written() - before, 200'000u);
    EXPECT_EQ(std::get<wire::ExplainResponse>(site.ask("q", wire::ExplainRequest{}).body).findings.back().text,
              "the dead-letter queue is full");
}

TEST(DoorMoveTasks, go_on_when_the_node_dies_that_has_begun_them) {
    Poisoned site;
    site.poison(6);
    site.tasks("StartMessageMoveTask", R"(,"MaxNumberOfMessagesPerSecond":1)");
    site.world.run_for(Duration::milliseconds(1500));
    site.machine(1).kill();
    site.world.run_for(Duration::seconds(15));
    QueueCalls sqs(site, 2);
    EXPECT_EQ(sqs.get("q").field("ApproximateNumberOfMessages"), "6");
    EXPECT_EQ(sqs.get("dead").field("ApproximateNumberOfMessages"), "0");
}

TEST(DoorDeadLetters, nobody_sends_through_them_where_he_may_not_send) {
    Poisoned site;
    site.poison(1);
    const SqsKey key = site.add_user("team", metadata::queue_actions);
    using metadata::Action;
    const auto deny = [&](Action action, const char* queue) {
        site.ask("", wire::GrantRequest{"team", {metadata::Effect::deny, metadata::action_bit(action), queue}});
        site.world.run_for(Duration::seconds(2));
    };
    QueueCalls team(site, 1, key);
    team.make("own");
    team.make("safe");
    deny(Action::send, "safe");
    deny(Action::receive, "q");
    EXPECT_SAYS(team.make("new", attribute("RedrivePolicy", redrive_policy("safe"))), "may not send on queue safe");
    EXPECT_SAYS(team.set("own", "RedrivePolicy", redrive_policy("safe")), "may not send on queue safe");
    EXPECT_SAYS(team.set("q", "RedrivePolicy", redrive_policy("own")), "may not receive on queue q");
    const std::string source = R"("SourceArn":")" + queue_arn("dead") + '"';
    EXPECT_SAYS(team.call("StartMessageMoveTask", source + R"(,"DestinationArn":")" + queue_arn("safe") + '"'),
                "may not send on queue safe");
    deny(Action::send, "q");
    EXPECT_EQ(team.call("StartMessageMoveTask", source).status, 200);
    site.world.run_for(Duration::seconds(1));
    EXPECT_EQ(site.tasks("ListMessageMoveTasks").field("FailureReason"), "AccessDenied");
    EXPECT_EQ(site.ready("dead"), "1");
    deny(Action::delete_message, "dead");
    EXPECT_SAYS(team.call("StartMessageMoveTask", source), "may not delete_message on queue dead");
}

}  // namespace
}  // namespace quern::sim
