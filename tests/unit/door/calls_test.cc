// Calls through the door that are repeated, wait, or meet a node that stops.
#include "tests/unit/door/door_site.h"

namespace quern::sim {
namespace {

TEST(DoorCalls, a_send_that_is_repeated_at_another_door_is_stored_once_even_if_the_queue_is_full_by_then) {
    DoorSite site;
    ASSERT_EQ(site.ask("q", wire::CreateQueueRequest{{.queue_messages_max = 2}, {}}).error.code, ErrorCode::ok);
    SqsClient first(site, 1);
    SqsClient second(site, 2);
    first.set_invocation("a", 1);
    const std::string id = first.send("x").field("MessageId");
    first.set_invocation("b", 1);
    EXPECT_NE(first.send("x").field("MessageId"), id) << "another call";
    second.set_invocation("a", 2);
    EXPECT_EQ(second.send("x").field("MessageId"), id);
    EXPECT_TRUE(second.send("another body").says("OverLimit"));
    EXPECT_EQ(site.counters().sent, 2u);
}

TEST(DoorCalls, a_repeated_receive_gets_the_same_message_and_a_repeated_purge_spares_later_ones) {
    DoorSite site;
    SqsClient plain(site);
    SqsClient repeater(site, 2);
    ASSERT_EQ(plain.create().status, 200);
    ASSERT_EQ(plain.send("early").status, 200);
    for (const int attempt : {1, 2}) {
        repeater.set_invocation("receive", attempt);
        EXPECT_EQ(repeater.call("ReceiveMessage").field("Body"), "early");
    }
    for (const int attempt : {1, 2}) {
        repeater.set_invocation("purge", attempt);
        ASSERT_EQ(repeater.call("PurgeQueue").status, 200);
        ASSERT_EQ(plain.send("late").status, 200);
    }
    EXPECT_EQ(site.counters().live(), 2u);
}

TEST(DoorCalls, a_queue_that_is_made_again_takes_calls_with_ids) {
    DoorSite site;
    SqsClient client(site);
    for (int round = 0; round < 4; ++round) {
        ASSERT_EQ(site.ask("q", wire::CreateQueueRequest{}).error.code, ErrorCode::ok);
        client.set_invocation(std::to_string(round), 1);
        EXPECT_EQ(client.send("x").status, 200);
        client.set_invocation(std::to_string(round), 2);
        EXPECT_EQ(client.send("x").status, 200);
        EXPECT_EQ(site.counters().sent, 1u);
        SqsClient newcomer(site, 1, {}, &site.world.add_machine({.name = fmt::format("host{}", round)}));
        newcomer.set_invocation(std::to_string(round), 3);
        EXPECT_EQ(newcomer.send("x").status, 200);
        EXPECT_EQ(site.counters().sent, 1u);
        ASSERT_EQ(site.ask("q", wire::DeleteQueueRequest{}).error.code, ErrorCode::ok);
    }
}

TEST(DoorCalls, calls_go_on_and_are_recognised_while_the_group_forgets_older_ones) {
    ClusterShape shape{.balancers = 0};
    shape.tables.group.sdk_calls.calls_max = 16;
    DoorSite site(shape);
    ASSERT_EQ(site.ask("q", wire::CreateQueueRequest{}).error.code, ErrorCode::ok);
    SqsClient consumer(site, 1);
    SqsClient producer(site, 2);
    for (int n = 0; n < 60; ++n) {
        for (const int attempt : {1, 2}) {
            producer.set_invocation(std::to_string(n), attempt);
            ASSERT_EQ(producer.send("x").status, 200);
        }
        consumer.set_invocation(std::to_string(n), 1);
        ASSERT_EQ(consumer.call("ReceiveMessage").field("Body"), "x");
    }
    EXPECT_EQ(site.counters().sent, 60u);
}

TEST(DoorCalls, the_header_of_a_tracer_goes_with_a_message_that_has_room_for_it) {
    DoorSite site;
    SqsClient client(site);
    ASSERT_EQ(client.create().status, 200);
    client.headers = "X-Amzn-Trace-Id: Root=1\r\n";
    for (const size_t bytes : {size_t{1}, size_t{1} << 20}) {
        ASSERT_EQ(client.send(std::string(bytes, 'x')).status, 200);
        EXPECT_EQ(client.call("ReceiveMessage", R"("AttributeNames":["All"])").field("AWSTraceHeader"),
                  bytes == 1 ? "Root=1" : "");
    }
    for (const size_t bytes : {256, 257}) {
        client.headers = "X-Amzn-Trace-Id: " + std::string(bytes, 'r') + "\r\n";
        ASSERT_EQ(client.send("x").status, 200);
        EXPECT_EQ(client.call("ReceiveMessage", R"("AttributeNames":["All"])").says("AWSTraceHeader"), bytes == 256);
    }
}

TEST(DoorCalls, a_queue_with_parts_is_one_queue) {
    DoorSite site;
    ASSERT_EQ(site.ask("q", wire::CreateQueueRequest{{.partitions = 4}, {}}).error.code, ErrorCode::ok);
    SqsClient client(site);
    client.set_invocation("a", 1);
    ASSERT_EQ(client.send("x").status, 200);
    const std::string receipt = client.call("ReceiveMessage").field("ReceiptHandle");
    EXPECT_EQ(client.call("DeleteMessage", R"("ReceiptHandle":")" + receipt + '"').status, 200);
    EXPECT_EQ(
        client.call("GetQueueAttributes", R"("AttributeNames":["All"])").field("ApproximateNumberOfMessagesNotVisible"),
        "0");
}

TEST(DoorCalls, a_poll_wakes_on_a_send_and_one_whose_client_has_gone_takes_nothing) {
    DoorSite site;
    SqsClient sender(site, 2);
    ASSERT_EQ(site.ask("q", wire::CreateQueueRequest{{.receive_wait_ms = 20'000}, {}}).error.code, ErrorCode::ok);
    std::optional<SqsClient> gone(std::in_place, site);
    SqsClient waiting(site);
    for (SqsClient* one : {&*gone, &waiting}) {
        one->begin("ReceiveMessage");
        site.world.run_for(Duration::seconds(1));
    }
    gone.reset();
    site.world.run_for(Duration::seconds(1));
    ASSERT_EQ(sender.send("x").status, 200);
    EXPECT_EQ(waiting.answer(Duration::milliseconds(100)).field("Body"), "x");
    waiting.begin("ReceiveMessage", R"("WaitTimeSeconds":20)");
    EXPECT_EQ(waiting.answer(Duration::milliseconds(19'900)).status, 0);
    EXPECT_EQ(waiting.answer(Duration::seconds(1)).body, "{}");
}

TEST(DoorCalls, a_node_that_stops_answers_what_is_under_way_and_sends_polls_elsewhere) {
    DoorSite site;
    SqsClient idle(site);
    SqsClient poller(site);
    SqsClient sender(site);
    ASSERT_EQ(idle.create().status, 200);
    poller.begin("ReceiveMessage", R"("WaitTimeSeconds":20)");
    const std::string request = sender.signed_request("SendMessage", R"("MessageBody":"x")");
    sender.peer.write(request.substr(0, 20));
    site.world.run_for(Duration::seconds(1));
    bool drained = false;
    site.cluster.node_on(site.machine(1))->drain(Duration::seconds(20), [&] { drained = true; });
    EXPECT_EQ(poller.answer(Duration::milliseconds(100)).status, 500);
    sender.peer.write(request.substr(20));
    const SqsAnswer sent = sender.answer();
    EXPECT_EQ(sent.status, 200);
    EXPECT_NE(sent.head.find("Connection: close"), std::string::npos);
    EXPECT_TRUE(idle.peer.closed);
    EXPECT_TRUE(site.world.run_until([&] { return drained; }, Duration::seconds(3)));
}

TEST(DoorCalls, a_node_that_stops_begins_no_poll_and_waits_for_nobody_too_long) {
    DoorSite site;
    std::deque<SqsClient> idle;
    for (int i = 0; i < 300; ++i) idle.emplace_back(site);
    SqsClient poller(site);
    SqsClient stalled(site);
    ASSERT_EQ(poller.create().status, 200);
    const std::string poll = poller.signed_request("ReceiveMessage", R"("WaitTimeSeconds":20)");
    for (SqsClient* one : {&poller, &stalled}) one->peer.write(poll.substr(0, 20));
    site.world.run_for(Duration::milliseconds(10));
    bool drained = false;
    site.cluster.node_on(site.machine(1))->drain(Duration::seconds(2), [&] { drained = true; });
    site.world.run_for(Duration::milliseconds(10));
    EXPECT_TRUE(idle.back().peer.closed);
    poller.peer.write(poll.substr(20));
    EXPECT_EQ(poller.answer(Duration::milliseconds(100)).status, 500);
    EXPECT_TRUE(site.world.run_until([&] { return drained; }, Duration::seconds(2)));
}

TEST(DoorCalls, a_poll_at_the_limit_of_leases_gets_a_message_once_there_is_room_and_so_does_its_repetition) {
    DoorSite site;
    const wire::CreateQueueRequest create{{.visibility_ms = 3000, .leased_messages_max = 1}, {}};
    ASSERT_EQ(site.ask("q", create).error.code, ErrorCode::ok);
    SqsClient client(site);
    for (const char* body : {"a", "b"}) ASSERT_EQ(client.send(body).status, 200);
    ASSERT_EQ(client.call("ReceiveMessage").field("Body"), "a");
    std::vector<std::string> receipts;
    for (const int attempt : {1, 2}) {
        client.set_invocation("poll", attempt);
        receipts.push_back(
            client.call("ReceiveMessage", R"("WaitTimeSeconds":20,"VisibilityTimeout":600)").field("ReceiptHandle"));
    }
    EXPECT_NE(receipts[0], "");
    EXPECT_EQ(receipts[0], receipts[1]);
}

TEST(DoorCalls, without_a_majority_the_answer_asks_for_a_repetition) {
    DoorSite site;
    SqsClient client(site);
    ASSERT_EQ(client.create().status, 200);
    site.machine(2).kill();
    site.machine(3).kill();
    const SqsAnswer answer = client.send("x");
    EXPECT_GE(answer.status, 500) << answer.body;
    EXPECT_EQ(answer.status == 500, answer.head.find("X-Quern-Outcome: unknown") != std::string::npos);
}

TEST(DoorCalls, native_tags_are_changed_within_their_limits) {
    DoorSite site;
    ASSERT_EQ(site.ask("q", wire::CreateQueueRequest{{}, {{"a", "1"}, {"b", "2"}}}).error.code, ErrorCode::ok);
    const wire::Response changed = site.ask("q", wire::TagQueueRequest{{{"b", "3"}}, {"a", "unknown"}});
    EXPECT_EQ(std::get<wire::QueueResponse>(changed.body).record.tags,
              (std::map<std::string, std::string>{{"b", "3"}}));
    const auto remove = [&](size_t count) { return site.ask("q", wire::TagQueueRequest{{}, {count, "k"}}).error.code; };
    EXPECT_EQ(remove(limits::tags_max), ErrorCode::ok);
    EXPECT_EQ(remove(limits::tags_max + 1), ErrorCode::invalid_argument);
    SqsClient reader(site, 1, site.add_user("reader", action_bit(metadata::Action::get_attributes)));
    EXPECT_EQ(reader.call("ListQueueTags").body, R"({"Tags":{"b":"3"}})");
    EXPECT_TRUE(reader.call("UntagQueue", R"("TagKeys":["b"])").says("AccessDenied"));
}

}  // namespace
}  // namespace quern::sim
