// Subscriptions at a simulated cluster. The leases of its queues last ten seconds.
#include "system/client/subscription.h"

#include "tests/unit/node/site.h"

namespace quern::sim {
namespace {

struct Subscriptions : testing::Test {
    using Bodies = std::vector<std::string>;

    void create_queue() {
        wire::CreateQueueRequest creation;
        creation.attributes.visibility_ms = 10'000;
        creation.attributes.content_deduplication = queue.ends_with(".fifo") ? 1 : 0;
        const std::string dead = "dead" + queue.substr(1);
        site.ask(dead, creation);
        creation.attributes.receives_max = receives_max;
        creation.policies = metadata::QueuePolicies{dead};
        site.ask(queue, creation);
    }
    // Lets the prefetch grow to its limit, unless `warm` is false.
    void subscribe(const client::SubscriptionOptions& options, bool warm = true) {
        ASSERT_TRUE(site.settle());
        queue = options.queue;
        if (!created_late) create_queue();
        subscription.emplace(client, options, [this](Result<wire::ReceivedMessage> message) {
            if (!message) return errors.push_back(message.error().code);
            bodies.emplace_back(message->body());
            messages[bodies.back()] = std::move(*message);
        });
        wait(500);
        if (created_late) {
            create_queue();
            wait(20'000);
        }
        for (size_t n = 0; warm && n < options.prefetch; ++n) {
            send({"w" + std::to_string(n)});
            release(bodies.back(), true);
            bodies.clear();
        }
    }
    // A body's first letter is its group.
    void send(const Bodies& all) {
        std::vector<client::OutgoingMessage> batch;
        for (const std::string& body : all) batch.push_back(client::OutgoingMessage::of(body, {body.substr(0, 1)}));
        client.send_batch(queue, std::move(batch), [](auto) {});
        wait(200);
    }
    void release(const std::string& body, bool finished) {
        const wire::ReceivedMessage message = messages.at(body);
        subscription->release(client::id_of(message), message.receipt, finished);
        finished ? client.delete_message(queue, message.receipt, [](auto) {})
                 : client.change_visibility(queue, {{message.receipt, 0}}, [](auto) {});
        wait(200);
    }
    void wait(int64_t ms) { site.world.run_for(Duration::milliseconds(ms)); }
    queue::Counters counters() {
        return std::get<wire::QueueStatusResponse>(site.ask(queue, wire::QueueStatusRequest{}).body).counters;
    }

    site::Site site{{.balancers = 0}};
    Machine& machine = site.world.add_machine({.name = "subscriber"});
    client::Client client{machine.env(), {site.cluster.client_endpoints(), admin_key_id, admin_secret}};
    std::string queue;
    Bodies bodies;
    uint16_t receives_max = 2;
    bool created_late = false;  // after the subscription has begun
    std::vector<ErrorCode> errors;
    std::map<std::string, wire::ReceivedMessage> messages;
    std::optional<client::Subscription> subscription;
};

TEST_F(Subscriptions, hand_over_as_many_as_the_credit_and_fetch_as_many_more_as_the_prefetch) {
    subscribe({"q", 2, 2});
    send({"a1", "a2", "a3", "a4", "a5", "a6"});
    EXPECT_EQ(bodies, (Bodies{"a1", "a2"}));
    EXPECT_EQ(counters().leased, 4u);
    release("a2", true);
    release("a2", true);
    EXPECT_EQ(bodies, (Bodies{"a1", "a2", "a3"}));
    wait(60'000);
    EXPECT_EQ(counters().received, 2u + 5u) << "no lease has ended";
}

TEST_F(Subscriptions, a_lease_runs_its_whole_length_from_the_hand_over_however_long_the_message_has_waited) {
    subscribe({.queue = "q", .credit = 1, .prefetch = 1, .extend_leases = false});
    send({"a1", "a2"});
    wait(8'500);
    release("a1", true);
    ASSERT_EQ(bodies, (Bodies{"a1", "a2"}));
    wait(9'500);
    EXPECT_EQ(counters().received, 1u + 2u);
    wait(1'000);
    EXPECT_EQ(bodies, (Bodies{"a1", "a2", "a2"})) << "it is not extended after that, and its credit returns";
    EXPECT_EQ(errors, std::vector{ErrorCode::receipt_stale});
}

TEST_F(Subscriptions, the_lease_of_a_message_that_has_not_waited_is_left_alone) {
    subscribe({.queue = "q", .extend_leases = false});
    send({"a1"});
    const wire::ReceivedMessage first = messages.at("a1");
    wait(10'500);
    EXPECT_EQ(bodies, (Bodies{"a1", "a1"}));
    subscription->release(client::id_of(first), first.receipt, false);
    EXPECT_EQ(subscription->in_work(), 1u) << "the first receipt does not end the second delivery";
}

TEST_F(Subscriptions, messages_arrive_though_the_subscriber_can_say_nothing) {
    subscribe({"q", 4, 0});
    site.world.fabric().clog(machine.index(), site.machine(1).index(), site.world.now() + Duration::seconds(2));
    site.world.fabric().clog(machine.index(), site.machine(2).index(), site.world.now() + Duration::seconds(2));
    site.world.fabric().clog(machine.index(), site.machine(3).index(), site.world.now() + Duration::seconds(2));
    for (const char* body : {"a", "b", "c", "d"}) site.ask("q", send_request(body));
    wait(50);
    EXPECT_EQ(bodies, (Bodies{"a", "b", "c", "d"}));
}

TEST_F(Subscriptions, a_message_that_always_fails_takes_none_of_its_group_along_to_the_dead_letters) {
    subscribe({"q.fifo", 3, 17});
    send({"a1", "a2", "a3", "b1"});
    EXPECT_EQ(bodies, (Bodies{"a1", "b1"}));
    release("a1", false);
    release("a1", false);
    release("a2", true);
    EXPECT_EQ(bodies, (Bodies{"a1", "b1", "a1", "a2", "a3"}));
}

TEST_F(Subscriptions, restarts_make_no_dead_letters_of_messages_that_were_only_fetched_ahead) {
    for (int start = 0; start < 8; ++start) {
        subscribe({"q", 1, 100}, false);
        for (int n = 0; start == 0 && n < 50; ++n)
            client.send("q", client::OutgoingMessage::of("m" + std::to_string(n), {}), [](auto) {});
        wait(200);
        for (int n = 0; n < std::max(0, 4 - start); ++n) release(bodies.back(), true);
        subscription->close([](auto) {});
        release(bodies.back(), true);
    }
    EXPECT_EQ(counters().ready, 50 - bodies.size());
    EXPECT_EQ(bodies.size(), 18u);
}

TEST_F(Subscriptions, fetch_nothing_ahead_where_a_message_has_one_receive) {
    receives_max = 1;
    subscribe({"q", 1, 3});
    send({"a1", "a2"});
    EXPECT_EQ(counters().leased, 1u);
}

TEST_F(Subscriptions, fetch_nothing_ahead_from_such_a_queue_if_it_came_after_them) {
    receives_max = 1;
    created_late = true;
    subscribe({"q", 1, 3});
    send({"a1", "a2"});
    EXPECT_EQ(counters().leased, 1u);
}

TEST_F(Subscriptions, fetch_ahead_from_another_queue_that_came_after_them) {
    created_late = true;
    subscribe({"q", 1, 3});
    send({"a1", "a2"});
    EXPECT_EQ(counters().leased, 2u);
}

TEST_F(Subscriptions, fetch_ahead_if_they_may_not_read_attributes) {
    ASSERT_TRUE(site.settle());
    const metadata::ActionSet reading = metadata::action_bit(metadata::Action::get_attributes);
    site.ask("", wire::GrantRequest{"admin", {metadata::Effect::deny, reading, "q"}});
    wait(3'000);
    subscribe({"q", 1, 3});
    send({"a1", "a2"});
    site.ask("", wire::GrantRequest{"admin", {metadata::Effect::deny, reading, "q"}, true});
    wait(3'000);
    EXPECT_EQ(counters().leased, 2u);
}

TEST_F(Subscriptions, stop_fetching_ahead_when_they_may_not_extend_leases) {
    subscribe({"q", 1, 3});
    const metadata::ActionSet extending = metadata::action_bit(metadata::Action::change_visibility);
    site.ask("", wire::GrantRequest{"admin", {metadata::Effect::deny, extending, "q"}});
    wait(3'000);
    send({"a", "b", "c", "d", "e", "f", "g", "h", "i", "j"});
    for (int n = 0; n < 6; ++n) release(bodies.back(), true);
    EXPECT_EQ(counters().leased, 1u);
}

TEST_F(Subscriptions, closing_gives_back_what_waits_and_keeps_what_is_in_work) {
    subscribe({"q", 1, 7});
    send({"a1", "a2", "a3"});
    bool closed = false;
    subscription->close([&closed](Result<void> result) { closed = result.has_value(); });
    wait(30'000);
    EXPECT_TRUE(closed);
    EXPECT_EQ(counters().ready, 2u);
    release("a1", true);
    EXPECT_EQ(bodies, Bodies{"a1"});
}

TEST(SubscriptionOptions, have_limits) {
    EXPECT_TRUE(client::Subscription::check({"q", 1, 0}));
    EXPECT_TRUE(client::Subscription::check({"q", 1000, 1000}));
    EXPECT_FALSE(client::Subscription::check({"q", 0, 1}));
    EXPECT_FALSE(client::Subscription::check({"q", 1, 1, 0}));
    EXPECT_FALSE(client::Subscription::check({"q", 1001, 0}));
    EXPECT_FALSE(client::Subscription::check({"q", 1, 1001}));
}

}  // namespace
}  // namespace quern::sim
