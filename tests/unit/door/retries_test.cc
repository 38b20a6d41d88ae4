// An SDK's retry takes effect once, whichever gateway it reaches and whatever has happened to its queue meanwhile.
#include "system/client/client.h"
#include "system/metadata/validate.h"
#include "tests/unit/door/door_site.h"

namespace quern::sim {
namespace {

struct DoorRetries : testing::Test, DoorSite {
    static ClusterShape shape() {
        ClusterShape shape{.balancers = 0, .data_groups = 3};
        shape.balance = metadata::Balance::on;
        shape.tuning.part_work_max = 40;
        shape.tuning.part_closing_time = shape.tuning.load_period = Duration::seconds(2);
        return shape;
    }
    DoorRetries() : DoorSite(shape()) { id = ask("q", wire::CreateQueueRequest{}).queue; }

    // Each attempt has a connection and a trace header of its own, and the next one goes to another gateway.
    SqsAnswer attempt(const std::string& call, int number, const std::string& action, const std::string& members = "") {
        SqsClient client(*this, 1 + static_cast<uint32_t>(number) % 3);
        client.set_invocation(call, number);
        client.headers += fmt::format("X-Amzn-Trace-Id: Root=1-{}\r\n", ++traces);
        return client.call(action, members);
    }
    std::string send(const std::string& call, int number) {
        const SqsAnswer answer = attempt(call, number, "SendMessage", R"("MessageBody":"x")");
        EXPECT_EQ(answer.status, 200) << answer.body;
        return answer.field("MessageId");
    }
    std::vector<std::string> send_many(const std::string& name, int number) {
        std::vector<std::string> ids(12);
        for (size_t i = 0; i < ids.size(); ++i) ids[i] = send(name + std::to_string(i), number);
        return ids;
    }
    wire::Response native(wire::Operation operation) {
        wire::Request request;
        request.queue_name = "q";
        request.operation = std::move(operation);
        std::optional<wire::Response> answer;
        library.call(std::move(request), [&answer](Result<wire::Response> response) { answer = response.value(); });
        world.run_until([&answer] { return answer.has_value(); }, site::patience);
        return answer.value();
    }
    wire::QueueStatusResponse status() {
        return std::get<wire::QueueStatusResponse>(native(wire::QueueStatusRequest{}).body);
    }
    void set(const QueueAttributes& attributes) {
        ASSERT_EQ(native(wire::SetAttributesRequest{attributes, metadata::attribute_mask_all()}).error.code,
                  ErrorCode::ok);
    }
    void allow_partitions(uint64_t count) {
        wire::SetAttributesRequest change{{}, metadata::partitions_mask()};
        change.attributes.partitions = count;
        ASSERT_EQ(native(change).error.code, ErrorCode::ok);
    }
    size_t partitions() { return catalogue().find_queue(id)->parts.all.size(); }
    // Leaves messages in the queue.
    void grow() {
        allow_partitions(2);
        for (int i = 0; i < 5000 && partitions() < 2; ++i) {
            native(send_request("load"));
            world.run_for(Duration::milliseconds(10));
        }
        ASSERT_EQ(partitions(), 2u);
        world.run_for(Duration::seconds(1));
    }

    QueueId id;
    int traces = 0;
    client::Client library{outside.env(), {cluster.client_endpoints(), admin_key_id, admin_secret}};
};

TEST_F(DoorRetries, behind_a_load_balancer_and_after_a_move) {
    set({.message_bytes_max = 1024});
    const std::string longest = R"("MessageBody":")" + std::string(1024, 'x') + '"';
    const SqsAnswer first = attempt("a", 1, "SendMessage", longest);
    ASSERT_EQ(first.status, 200) << first.body;
    world.run_for(Duration::seconds(60));
    const GroupId to(catalogue().find_queue(id)->group.value % 3 + 1);
    ASSERT_EQ(ask("q", wire::MoveQueueRequest{to}).error.code, ErrorCode::ok);
    EXPECT_EQ(attempt("a", 2, "SendMessage", longest).body, first.body);
    EXPECT_EQ(status().counters.sent, 1u);
}

TEST_F(DoorRetries, with_one_partition) {
    const std::string before = send("before", 1);
    allow_partitions(2);
    EXPECT_EQ(send("before", 2), before);
    EXPECT_EQ(send("a", 1), send("a", 2));
    for (const int number : {1, 2}) {
        ASSERT_EQ(attempt("purge", number, "PurgeQueue").status, 200);
        native(send_request("later"));
    }
    EXPECT_EQ(status().counters.ready, 2u);
}

TEST_F(DoorRetries, sends_spread_over_the_partitions_and_are_found_when_those_come_and_go) {
    const std::vector<std::string> early = send_many("early", 1);
    grow();
    native(wire::PurgeRequest{});
    const std::vector<std::string> spread = send_many("spread", 1);
    for (const auto& part : status().parts) EXPECT_GT(part.counters.ready, 0u);
    EXPECT_EQ(send_many("early", 2), early);
    EXPECT_EQ(send_many("spread", 2), spread);
    const std::vector<std::string> overtaking = send_many("overtaken", 2);
    EXPECT_EQ(send_many("overtaken", 1), overtaking);
    EXPECT_EQ(status().counters.ready, 24u);

    native(wire::PurgeRequest{});
    allow_partitions(1);
    world.run_for(Duration::seconds(120));
    EXPECT_EQ(send_many("spread", 3), spread);
    EXPECT_EQ(status().counters.ready, 0u);
    world.run_for(Duration::seconds(480));
    EXPECT_TRUE(until([this] { return partitions() == 0; }));
}

TEST_F(DoorRetries, a_send_is_found_in_a_partition_that_has_begun_to_close_unknown_to_the_gateway) {
    grow();
    native(wire::PurgeRequest{});
    SqsClient keeps_the_gateways_client(*this, 2);
    ASSERT_EQ(keeps_the_gateways_client.call("ListQueues").status, 200);
    std::string call;
    std::string first;
    while (status().parts.at(1).counters.ready == 0) first = send(call += 'a', 1);
    allow_partitions(1);
    ASSERT_TRUE(until([this] { return status().parts.at(1).closing; }));
    world.run_for(Duration::milliseconds(200));
    EXPECT_EQ(send(call, 4), first);
}

TEST_F(DoorRetries, a_purge_spares_a_partition_that_was_added_after_its_first_attempt) {
    ASSERT_EQ(attempt("early", 1, "PurgeQueue").status, 200);
    grow();
    send_many("a", 1);
    const uint64_t held = status().counters.ready;
    ASSERT_EQ(attempt("early", 2, "PurgeQueue").status, 200);
    EXPECT_EQ(status().counters.ready, held);
    ASSERT_EQ(attempt("late", 1, "PurgeQueue").status, 200);
    send_many("b", 1);
    ASSERT_EQ(attempt("late", 2, "PurgeQueue").status, 200);
    EXPECT_EQ(status().counters.ready, 12u);
}

TEST_F(DoorRetries, receives_visibility_changes_and_deletes_find_their_partitions) {
    grow();
    native(wire::PurgeRequest{});
    send_many("a", 1);
    std::string entries;
    for (int i = 0; i < 10; ++i) {
        const std::string call = "receive" + std::to_string(i);
        const std::string wait = fmt::format(R"("WaitTimeSeconds":{})", i % 2);
        const std::string receipt = attempt(call, 1, "ReceiveMessage", wait).field("ReceiptHandle");
        EXPECT_EQ(attempt(call, 2, "ReceiveMessage", wait).field("ReceiptHandle"), receipt);
        entries +=
            fmt::format(R"({}{{"Id":"{}","ReceiptHandle":"{}","VisibilityTimeout":0}})", i == 0 ? "" : ",", i, receipt);
    }
    EXPECT_EQ(status().counters.leased, 10u);
    for (const char* action : {"ChangeMessageVisibilityBatch", "DeleteMessageBatch"}) {
        for (const int number : {1, 2}) {
            const SqsAnswer answer = attempt(action, number, action, R"("Entries":[)" + entries + ']');
            EXPECT_TRUE(answer.status == 200 && !answer.says("Failed")) << answer.body;
        }
    }
    EXPECT_EQ(status().counters.live(), 2u);
}

TEST_F(DoorRetries, a_retry_succeeds_once_the_cause_of_a_refusal_has_passed) {
    set({.paused = sends_paused});
    for (const int number : {1, 2, 3})
        EXPECT_EQ(attempt("a", number, "SendMessage", R"("MessageBody":"x")").status, 503);
    set({});
    const std::string stored = send("a", 4);
    set({.paused = sends_paused});
    EXPECT_EQ(send("a", 5), stored);
    EXPECT_EQ(send("a", 1), stored);
    EXPECT_EQ(attempt("a", 1, "SendMessage", R"("MessageBody":"x")").status, 503) << "another call";
    EXPECT_EQ(status().counters.sent, 1u);
}

TEST_F(DoorRetries, a_retry_that_reaches_no_majority_does_not_claim_that_nothing_was_changed) {
    SqsClient client(*this, 1);
    client.set_invocation("a", 1);
    ASSERT_EQ(client.send("x").status, 200);
    machine(2).kill();
    machine(3).kill();
    // The second attempt still finds its key in the cache. The third does not.
    for (const int number : {2, 3}) {
        client.set_invocation("a", number);
        const SqsAnswer answer = client.send("x");
        EXPECT_EQ(answer.status, 500) << answer.body;
        EXPECT_TRUE(answer.says("may have been applied")) << answer.body;
    }
}

TEST_F(DoorRetries, a_queue_that_was_created_again_takes_a_retry_as_a_new_call) {
    for (int number = 1; number <= 5; ++number) {
        EXPECT_EQ(send("a", number), send("a", number + 1));
        EXPECT_EQ(counters().sent, 1u);
        ASSERT_EQ(attempt("delete" + std::to_string(number), 1, "DeleteQueue").status, 200);
        ASSERT_EQ(ask("q", wire::CreateQueueRequest{}).error.code, ErrorCode::ok);
        ASSERT_EQ(attempt("delete" + std::to_string(number), 2, "DeleteQueue").status, 200);
    }
}

TEST_F(DoorRetries, a_change_of_permissions_succeeds_again) {
    const std::string grant = R"("AWSAccountIds":["111122223333"],"Label":"l","Actions":["SendMessage"])";
    for (const int number : {1, 2}) EXPECT_EQ(attempt("add", number, "AddPermission", grant).status, 200);
    EXPECT_EQ(attempt("another", 1, "AddPermission", grant).status, 400);
    const std::string other = R"("AWSAccountIds":["111122223333"],"Label":"l","Actions":["PurgeQueue"])";
    EXPECT_EQ(attempt("other", 2, "AddPermission", other).status, 400);
    for (const int number : {1, 2})
        EXPECT_EQ(attempt("remove", number, "RemovePermission", R"("Label":"l")").status, 200);
}

TEST_F(DoorRetries, a_refused_change_of_permissions_is_refused_again) {
    for (const int number : {1, 2, 3}) {
        const SqsAnswer answer = attempt("remove", number, "RemovePermission", R"("Label":"l")");
        EXPECT_TRUE(answer.says("can't find label")) << number << ": " << answer.body;
    }
    const std::string grant = R"("AWSAccountIds":["111122223333"],"Label":"l","Actions":["SendMessage"])";
    ASSERT_EQ(attempt("add", 1, "AddPermission", grant).status, 200);
    for (const int number : {1, 2, 3}) {
        const SqsAnswer answer = attempt("another", number, "AddPermission", grant);
        EXPECT_TRUE(answer.says("Already exists")) << number << ": " << answer.body;
    }
}

TEST_F(DoorRetries, a_change_of_permissions_takes_effect_once) {
    const auto add = [this](const std::string& id, int number, const std::string& label) {
        return attempt(id, number, "AddPermission",
                       R"("AWSAccountIds":["111122223333"],"Actions":["SendMessage"],"Label":")" + label + '"')
            .status;
    };
    const auto remove = [this](int number) {
        return attempt("remove", number, "RemovePermission", R"("Label":"a")").status;
    };
    ASSERT_EQ(add("first", 1, "a"), 200);
    ASSERT_EQ(add("second", 1, "b"), 200);
    EXPECT_EQ(add("first", 2, "a"), 200);
    ASSERT_EQ(remove(1), 200);
    EXPECT_EQ(add("first", 3, "a"), 200);
    EXPECT_EQ(status().record.policies->statements.size(), 1U);
    ASSERT_EQ(add("third", 2, "a"), 200);
    EXPECT_EQ(remove(2), 200);
    EXPECT_EQ(status().record.policies->statements.size(), 2U);
}

TEST_F(DoorRetries, first_attempts_with_one_invocation_id_are_separate_calls) {
    for (const bool partitioned : {false, true}) {
        if (partitioned) grow();
        ASSERT_EQ(attempt("forked", 1, "PurgeQueue").status, 200);
        EXPECT_EQ(status().counters.live(), 0U);
        std::set<std::string> received;
        for (int child = 0; child < 3; ++child) send_many("forked", 1);
        for (int child = 0; child < 3; ++child)
            received.insert(attempt("forked", 1, "ReceiveMessage").field("MessageId"));
        EXPECT_EQ(status().counters.live(), 36U);
        EXPECT_EQ(received.size(), 3U);
    }
}

TEST_F(DoorRetries, a_retry_is_a_new_call_once_its_invocation_id_is_known_to_be_shared) {
    const std::string overtaking = send("forked", 2);
    EXPECT_EQ(send("forked", 1), overtaking);
    EXPECT_NE(send("forked", 1), overtaking);
    send("forked", 2);
    EXPECT_EQ(status().counters.sent, 3U);
}

TEST_F(DoorRetries, changes_of_queues_with_one_invocation_id_are_separate_calls) {
    for (int round = 0; round < 3; ++round) {
        ASSERT_EQ(attempt("mocked", 1, "DeleteQueue").status, 200);
        EXPECT_EQ(catalogue().queue_count(), 0U);
        ASSERT_EQ(attempt("mocked", 1, "CreateQueue", R"("QueueName":"q")").status, 200);
        EXPECT_EQ(catalogue().queue_count(), 1U);
    }
}

TEST_F(DoorRetries, a_retried_change_succeeds_at_a_gateway_that_knows_the_queues_successor) {
    ASSERT_EQ(attempt("tag", 1, "TagQueue", R"("Tags":{"team":"a"})").status, 200);
    ASSERT_EQ(attempt("delete", 1, "DeleteQueue").status, 200);
    SqsClient client(*this, 3);
    ASSERT_EQ(client.create().status, 200);
    ASSERT_EQ(client.send("x").status, 200);
    const SqsAnswer retry = attempt("tag", 2, "TagQueue", R"("Tags":{"team":"a"})");
    EXPECT_EQ(retry.status, 200) << retry.body;
    EXPECT_EQ(client.call("ListQueueTags").field("team"), "");
}

TEST_F(DoorRetries, without_recognition_every_attempt_is_a_new_call) {
    for (Machine* one : cluster.machines()) cluster.config_of(*one).sqs_retry_recognition = false;
    restart({1, 2, 3});
    ASSERT_TRUE(settle());
    EXPECT_NE(send("a", 1), send("a", 2));
}

}  // namespace
}  // namespace quern::sim
