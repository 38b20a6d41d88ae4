// Topics in whole simulated clusters: what the balancers and the couriers add to the state machine.
#include "system/metadata/validate.h"
#include "system/replica/service/queue_service.h"
#include "tests/unit/node/cluster_fixture.h"

namespace quern::sim {
namespace {

using Bodies = std::vector<std::string>;
using SubscriptionStep = metadata::ChangeSubscription::Step;

wire::ChangeSubscriptionRequest subscription_request(SubscriptionStep step, metadata::Subscription subscription) {
    return {
        std::make_shared<metadata::ChangeSubscription>(metadata::ChangeSubscription{step, std::move(subscription)})};
}

struct Topics : ClusterFixture {
    explicit Topics(const ClusterShape& shape = {}) : ClusterFixture(shape) {}
    void SetUp() override {
        ClusterFixture::SetUp();
        QueueAttributes attributes = metadata::default_topic_attributes();
        attributes.queue_messages_max = 100;
        topic = succeed("~orders", wire::CreateQueueRequest{attributes, {}});
    }

    wire::Response succeed(const std::string& name, wire::Operation operation) {
        wire::Response response;
        response.error = Error(ErrorCode::unavailable);
        response = client.call(name, std::move(operation), Duration::seconds(30)).value_or(response);
        EXPECT_EQ(response.error.code, ErrorCode::ok) << name << ": " << response.error.to_string();
        return response;
    }
    wire::Response create(const std::string& queue, uint64_t messages_max = 0) {
        return succeed(queue, wire::CreateQueueRequest{{.queue_messages_max = messages_max}, {}});
    }
    void subscribe(const std::string& queue, const std::string& dead_letter_queue = "") {
        succeed("~orders", subscription_request(SubscriptionStep::subscribe,
                                                {.queue = {"", queue}, .dead_letter_queue = dead_letter_queue}));
    }
    wire::SendResponse publish(std::string_view body) {
        return std::get<wire::SendResponse>(succeed("~orders", send_request(body)).body);
    }
    wire::QueueStatusResponse status() {
        return std::get<wire::QueueStatusResponse>(succeed("~orders", wire::QueueStatusRequest{}).body);
    }
    uint64_t counted(const char* metric) {
        uint64_t count = 0;
        for (Machine* machine : cluster.balancer_machines()) count += machine->env().metrics.counter(metric).value;
        return count;
    }
    // Receives and deletes until `count` messages have come, or none comes for a while.
    Bodies take(const std::string& queue, size_t count, int64_t wait_ms = 10'000) {
        Bodies bodies;
        while (bodies.size() < count) {
            const wire::Response response = succeed(queue, wire::ReceiveRequest{100, wait_ms});
            wire::DeleteRequest deletion;
            for (const wire::ReceivedMessage& message : std::get<wire::ReceiveResponse>(response.body).messages) {
                bodies.emplace_back(message.body());
                deletion.receipts.push_back(message.receipt);
            }
            if (deletion.receipts.empty()) break;
            succeed(queue, deletion);
        }
        return bodies;
    }

    wire::Response topic;
};

TEST_F(Topics, a_subscription_gets_what_is_published_while_it_lasts) {
    create("later");
    publish("nobody's");
    subscribe("orders");
    publish("first");
    subscribe("later");
    publish("second");
    const metadata::Subscription first = status().record.policies->subscriptions.at(0);
    succeed("~orders", subscription_request(SubscriptionStep::unsubscribe, {.serial = first.serial}));
    publish("third");
    EXPECT_EQ(take("orders", 3, 1000), (Bodies{"first", "second"}));
    EXPECT_EQ(take("later", 3, 1000), (Bodies{"second", "third"}));
    EXPECT_EQ(status().record.policies->subscriptions.size(), 1U);
}

TEST_F(Topics, a_full_queue_holds_up_only_itself_until_the_topic_is_full) {
    create("small", 1);
    subscribe("orders");
    subscribe("small");
    Bodies bodies;
    for (int i = 0; i < 101; ++i) {
        EXPECT_EQ(publish(bodies.emplace_back(std::to_string(i))).results.at(0).error, ErrorCode::ok);
    }
    EXPECT_EQ(take("orders", 101, 1000), bodies);
    const wire::SendResponse refused = publish("too many");
    EXPECT_EQ(refused.results.at(0).error, ErrorCode::queue_full);
    EXPECT_EQ(refused.slowest_queue, "small");
    EXPECT_EQ(status().transfers.backlogs.at(0).obstacle, ErrorCode::queue_full);
    succeed("small", wire::SetAttributesRequest{{}, metadata::attribute_bit("queue_messages_max")});
    EXPECT_EQ(take("small", 101), bodies);
}

TEST_F(Topics, a_missing_queue_diverts_waits_or_discards) {
    subscribe("diverted", "orders");
    subscribe("waiting", "dead");
    subscribe("discarded");
    publish("letter");
    EXPECT_EQ(take("orders", 1), Bodies{"letter"});
    const queue::Transfers transfers = status().transfers;
    EXPECT_EQ(std::tuple(transfers.diverted, transfers.discarded, transfers.leaving), std::tuple(1U, 1U, 1U));
    create("waiting");
    EXPECT_EQ(take("waiting", 1), Bodies{"letter"});
}

TEST_F(Topics, a_dead_letter_queue_needs_a_permission_of_its_own) {
    const auto key = std::get<wire::CreateUserResponse>(succeed("", wire::CreateUserRequest{"ann", ""}).body);
    for (const char* name : {"~orders$", "missing$"})
        succeed("", wire::GrantRequest{"ann", {metadata::Effect::allow, metadata::queue_actions, name}});
    DirectClient ann(world, "ann", cluster.client_endpoints()[0], key.key_id, key.secret);
    ASSERT_TRUE(ann.connect());
    const metadata::Subscription subscription{.queue = {"", "missing"}, .dead_letter_queue = "orders"};
    ASSERT_EQ(ann.call("~orders", subscription_request(SubscriptionStep::subscribe, subscription)).value().error.code,
              ErrorCode::ok);
    publish("letter");
    EXPECT_EQ(take("orders", 1), Bodies{});
    subscribe("missing", "orders");
    EXPECT_EQ(take("orders", 1), Bodies{"letter"});
}

TEST_F(Topics, a_queue_that_is_created_again_gets_the_next_messages) {
    subscribe("orders");
    publish("old");
    EXPECT_EQ(take("orders", 1), Bodies{"old"});
    succeed("orders", wire::DeleteQueueRequest{});
    create("orders");
    publish("new");
    EXPECT_EQ(take("orders", 2, 5000), Bodies{"new"});
}

TEST_F(Topics, a_closing_subscription_drains_before_it_is_removed) {
    create("small", 1);
    subscribe("small");
    publish("first");
    publish("second");
    const metadata::Subscription subscription = status().record.policies->subscriptions.at(0);
    succeed("~orders", subscription_request(SubscriptionStep::unsubscribe, {.serial = subscription.serial}));
    world.run_for(Duration::seconds(20));
    EXPECT_TRUE(status().record.policies->subscriptions.at(0).closed_at);
    EXPECT_EQ(take("small", 2), (Bodies{"first", "second"}));
    world.run_for(Duration::seconds(20));
    EXPECT_TRUE(status().record.policies->subscriptions.empty());
}

TEST_F(Topics, fifty_concurrent_subscribes_fail_no_publish) {
    std::vector<std::unique_ptr<DirectClient>> others;
    for (int i = 0; i < 50; ++i) {
        others.push_back(
            std::make_unique<DirectClient>(world, "subscriber" + std::to_string(i), cluster.client_endpoints()[1]));
        ASSERT_TRUE(others.back()->connect());
    }
    std::vector<std::shared_ptr<DirectClient::Call>> calls;
    for (size_t i = 0; i < others.size(); ++i) {
        calls.push_back(others[i]->begin(
            "~orders", subscription_request(SubscriptionStep::subscribe, {.queue = {"", "q" + std::to_string(i)}})));
        calls.push_back(others[i]->begin("~orders", send_request("x")));
        world.run_for(Duration::microseconds(500));
    }
    world.run_for(Duration::seconds(10));
    for (const auto& call : calls) {
        const Error error = call->answer ? call->answer->error : Error(ErrorCode::unavailable);
        EXPECT_EQ(error.code, ErrorCode::ok) << error.to_string();
    }
    EXPECT_EQ(status().counters.sent, 50U);
}

TEST_F(Topics, steady_deliveries_need_no_catalogue) {
    subscribe("orders");
    publish("warms the cache");
    take("orders", 1);
    const uint64_t before = counted("balancer_catalogue_reads_total");
    EXPECT_GT(before, 0U);
    for (int i = 0; i < 100; ++i) {
        publish("steady");
        world.run_for(Duration::milliseconds(i));
    }
    EXPECT_EQ(take("orders", 100).size(), 100U);
    EXPECT_EQ(counted("balancer_catalogue_reads_total"), before);
}

TEST_F(Topics, a_steady_flow_is_delivered_in_few_batches) {
    subscribe("orders");
    publish("warms the cache");
    take("orders", 1);
    const SimTime begun = world.now();
    for (int i = 0; i < 90; ++i) publish("steady");
    const Duration length = world.now() - begun;
    EXPECT_EQ(take("orders", 90).size(), 90U);
    EXPECT_LE(counted("balancer_batches_moved_total"), length.ns / Duration::milliseconds(10).ns + 4);
}

TEST_F(Topics, a_small_queue_gets_a_backlog_as_fast_as_it_is_consumed) {
    create("small", 2);
    subscribe("small");
    for (int i = 0; i < 60; ++i) publish("waits");
    const SimTime begun = world.now();
    EXPECT_EQ(take("small", 60).size(), 60U);
    EXPECT_LT(world.now() - begun, Duration::seconds(5));
}

TEST_F(Topics, a_queue_that_stays_full_is_seldom_tried) {
    create("small", 1);
    subscribe("small");
    publish("fills it");
    publish("waits");
    world.run_for(Duration::seconds(5));
    const uint64_t before = counted("balancer_batches_held_up_total");
    world.run_for(Duration::seconds(20));
    EXPECT_LE(counted("balancer_batches_held_up_total") - before, 11U);
}

// Collected, the messages would overflow it although its consumers keep up.
TEST_F(Topics, a_steady_flow_is_not_collected_for_a_queue_with_a_limit) {
    succeed("small", wire::CreateQueueRequest{{.queue_messages_max = 50, .overflow = Overflow::drop_oldest}, {}});
    subscribe("small");
    publish("warms the cache");
    world.run_for(Duration::seconds(1));
    for (int i = 0; i < 30; ++i) {
        publish("steady");
        world.run_for(Duration::milliseconds(4));
    }
    EXPECT_EQ(counted("balancer_batches_moved_total"), 31U);
}

struct TopicsInUnreplicatedGroups : Topics {
    static ClusterShape shape() {
        ClusterShape shape{.data_groups = 3, .replication = 1};
        shape.tuning.couriers_max = 4;
        return shape;
    }
    TopicsInUnreplicatedGroups() : Topics(shape()) {}
};

TEST_F(TopicsInUnreplicatedGroups, a_group_that_is_down_does_not_take_all_slots) {
    GroupId down;
    std::string healthy;
    for (int i = 0; i < 24; ++i) {
        const std::string name = "q" + std::to_string(i);
        const GroupId group = create(name).group;
        if (group != topic.group && !down) down = group;
        if (group != down) healthy = name;
        subscribe(name);
    }
    leading_machine(down).kill();
    world.run_for(Duration::seconds(3));
    for (const char* body : {"first", "second", "third"}) {
        publish(body);
        EXPECT_EQ(take(healthy, 1, 1000), Bodies{body});
    }
}

TEST_F(TopicsInUnreplicatedGroups, a_topic_that_is_down_does_not_take_the_slots_of_its_queues) {
    const GroupId group = succeed("orders", wire::QueueStatusRequest{}).group;
    for (int i = 0; i < 24; ++i) {
        const std::string name = "q" + std::to_string(i);
        if (create(name).group == group) subscribe(name);
    }
    std::string other;
    for (int i = 0; i < 6 && other.empty(); ++i) {
        const std::string name = "~t" + std::to_string(i);
        if (succeed(name, wire::CreateQueueRequest{}).group != topic.group) other = name;
    }
    succeed(other, subscription_request(SubscriptionStep::subscribe, {.queue = {"", "orders"}}));
    ASSERT_NE(group, topic.group);
    publish("warms the cache");
    world.run_for(Duration::seconds(1));
    publish("stuck");
    leading_machine(topic.group).kill();
    succeed(other, send_request("healthy"));
    EXPECT_EQ(take("orders", 1, 3000), Bodies{"healthy"});
}

}  // namespace
}  // namespace quern::sim
