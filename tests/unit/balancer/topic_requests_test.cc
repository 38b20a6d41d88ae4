// Tests the requests that create and list topics and change their subscriptions.
#include <gtest/gtest.h>

#include "system/balancer/telemetry/audit_line.h"
#include "system/metadata/validate.h"
#include "tests/unit/balancer/fake_cluster.h"

namespace quern::balancer {
namespace {

struct TopicRequests : testing::Test {
    using Command = metadata::ChangeSubscription;
    using Step = Command::Step;
    using Action = metadata::Action;

    void SetUp() override { ASSERT_EQ(admin->code(on_topic("~t", wire::CreateQueueRequest{})), ErrorCode::ok); }

    static wire::Request on_topic(const std::string& name, wire::Operation operation) {
        wire::Request request = on_queue(name, std::move(operation));
        request.is_topic = true;
        return request;
    }
    static wire::Request change(Step step, const metadata::Subscription& subscription, uint32_t mask = 0,
                                const std::string& topic = "~t") {
        return on_topic(topic,
                        wire::ChangeSubscriptionRequest{std::make_shared<Command>(Command{step, subscription, mask})});
    }
    static metadata::Grant grant(Action action, const std::string& prefix) {
        return {metadata::Effect::allow, metadata::action_bit(action), prefix};
    }
    metadata::QueueRecord stored() const { return *cluster.catalogue.find_queue({metadata::default_account, "~t"}); }
    metadata::Subscription last() const { return stored().policies->subscriptions.back(); }
    void let_groups_answer(bool answers) {
        for (auto& [id, node] : cluster.nodes) {
            node->on_forward = [this, answers](const Forwarded& seen) {
                return answers ? cluster.answer(seen) : std::optional(refusal(ErrorCode::insufficient_storage));
            };
        }
    }
    static std::vector<std::string> topics_of(Client& client, wire::ListQueuesRequest list) {
        return std::get<wire::ListQueuesResponse>(client.ask(on_topic("", std::move(list)))->body).names;
    }

    FakeCluster cluster;
    std::unique_ptr<Client> admin = cluster.admin();
    const metadata::Subscription jobs{.queue = {"", "jobs"}};
};

TEST_F(TopicRequests, the_flag_and_the_name_must_agree) {
    const wire::Operation operations[] = {wire::CreateQueueRequest{}, wire::DeleteQueueRequest{},
                                          wire::SetAttributesRequest{}, wire::TagQueueRequest{},
                                          wire::MoveQueueRequest{}};
    for (const wire::Operation& operation : operations) {
        EXPECT_EQ(admin->code(on_queue("~t", operation)), ErrorCode::invalid_name) << operation.index();
        EXPECT_EQ(admin->code(on_topic("t", operation)), ErrorCode::invalid_name) << operation.index();
    }
    EXPECT_EQ(admin->code(on_queue("", wire::ListQueuesRequest{"~", ""})), ErrorCode::invalid_name);
    EXPECT_EQ(admin->code(on_queue(stored().id, wire::DeleteQueueRequest{})), ErrorCode::queue_does_not_exist);
    EXPECT_EQ(admin->code(on_topic("~t", wire::DeleteQueueRequest{})), ErrorCode::ok);
}

TEST_F(TopicRequests, a_listing_shows_the_topics_that_the_grants_cover) {
    using Names = std::vector<std::string>;
    for (const char* name : {"~a1", "~b", "~c"}) admin->code(on_topic(name, wire::CreateQueueRequest{}));
    cluster.create("a2");
    const auto user = cluster.connected(cluster.add_user(
        "u", {grant(Action::list_queues, "a"), grant(Action::list_queues, "b$"), grant(Action::list_queues, "~c$")}));
    EXPECT_EQ(topics_of(*user, {"~", ""}), (Names{"~a1", "~c"}));
    EXPECT_EQ(topics_of(*user, {"~", "~a1"}), Names{"~c"});
    EXPECT_EQ(topics_of(*admin, {"~", "000000000000:~b", 1, "*"}), Names{"000000000000:~c"});
}

TEST_F(TopicRequests, nothing_is_acknowledged_before_the_group_has_the_record) {
    let_groups_answer(false);
    EXPECT_EQ(admin->code(on_topic("~new", wire::CreateQueueRequest{})), ErrorCode::outcome_unknown);
    wire::Request first = change(Step::subscribe, jobs);
    first.token = token(1);
    EXPECT_EQ(admin->code(first), ErrorCode::outcome_unknown);
    ASSERT_EQ(stored().policies->subscriptions.size(), 1U);
    EXPECT_EQ(admin->code(first), ErrorCode::outcome_unknown);
    EXPECT_EQ(admin->code(change(Step::subscribe, jobs)), ErrorCode::outcome_unknown);
    let_groups_answer(true);
    EXPECT_EQ(admin->code(first), ErrorCode::ok);
    EXPECT_EQ(cluster.known.at(stored().id), stored().version);
}

TEST_F(TopicRequests, permissions_come_from_the_user_and_not_from_the_request) {
    const auto user =
        cluster.connected(cluster.add_user("u", {grant(Action::receive, "~t$"), grant(Action::send, "dead$")}));
    metadata::Subscription forged = jobs;
    forged.dead_letter_queue = "dead";
    forged.may_send = true;
    forged.subscriber = "000000000000/admin";
    ASSERT_EQ(user->code(change(Step::subscribe, forged)), ErrorCode::ok);
    EXPECT_EQ(last().subscriber, "000000000000/u");
    EXPECT_FALSE(last().may_send);
    EXPECT_TRUE(last().may_send_dead_letters);
    EXPECT_EQ(last().queue.account, metadata::default_account);
    EXPECT_EQ(last().region, "us-east-1");
    EXPECT_EQ(admin->code(change(Step::remove, last())), ErrorCode::invalid_argument);

    const auto other = cluster.connected(cluster.add_user("v", {grant(Action::receive, "t$")}));
    EXPECT_EQ(other->code(change(Step::unsubscribe, last())), ErrorCode::access_denied);
}

TEST_F(TopicRequests, setting_a_policy_that_lets_topics_deliver_needs_send) {
    cluster.create("jobs");
    const wire::SetAttributesRequest set{
        {},
        metadata::policy_bit,
        metadata::QueuePolicies{
            .statements = {{metadata::Effect::allow, metadata::action_bit(Action::send), {"sns.amazonaws.com"}}}}};
    const auto user = cluster.connected(cluster.add_user("u", {grant(Action::set_attributes, "")}));
    EXPECT_EQ(user->code(on_queue("jobs", set)), ErrorCode::access_denied);
    cluster.change(metadata::AddGrant{"u", grant(Action::send, "jobs$")});
    EXPECT_EQ(user->code(on_queue("jobs", set)), ErrorCode::ok);
}

TEST_F(TopicRequests, a_filter_is_parsed_in_the_scope_that_it_will_have) {
    metadata::Subscription nested = jobs;
    nested.filter = R"({"a":{"b":[1]}})";
    EXPECT_EQ(admin->code(change(Step::subscribe, nested)), ErrorCode::invalid_argument);
    ASSERT_EQ(admin->code(change(Step::subscribe, jobs)), ErrorCode::ok);
    EXPECT_EQ(admin->code(change(Step::set, nested, Command::filter_bit)), ErrorCode::invalid_argument);

    // Another balancer makes these changes, so this one's cache is behind.
    metadata::Subscription elsewhere = last();
    elsewhere.filter_scope = metadata::FilterScope::body;
    cluster.change(Command{Step::set, elsewhere, Command::filter_scope_bit, stored().name});
    EXPECT_EQ(admin->code(change(Step::set, nested, Command::filter_bit)), ErrorCode::ok);
    EXPECT_EQ(admin->code(change(Step::set, jobs, Command::filter_scope_bit)), ErrorCode::invalid_argument);
    nested.filter = "{ }";
    EXPECT_EQ(admin->code(change(Step::set, nested, Command::filter_bit)), ErrorCode::ok);
    EXPECT_EQ(last().filter, "");
    elsewhere.filter = R"({"a":{"b":[2]}})";
    cluster.change(Command{Step::set, elsewhere, Command::filter_bit, stored().name});
    EXPECT_EQ(admin->code(change(Step::set, jobs, Command::filter_scope_bit)), ErrorCode::invalid_argument);
    EXPECT_EQ(last(), elsewhere);
}

TEST_F(TopicRequests, another_account_sees_only_its_own_subscription) {
    const auto guest = cluster.connected(cluster.add_user("guest", {grant(Action::receive, "")}, "111122223333"));
    const wire::Request subscribe = change(Step::subscribe, {.queue = {"111122223333", "inbox"}}, 0, "000000000000:~t");
    EXPECT_EQ(guest->code(subscribe), ErrorCode::queue_does_not_exist);
    const metadata::QueuePolicies open{
        .statements = {{metadata::Effect::allow, metadata::action_bit(Action::receive), {"111122223333"}}},
        .document = "private"};
    ASSERT_EQ(admin->code(on_topic("~t", wire::SetAttributesRequest{{}, metadata::policy_bit, open})), ErrorCode::ok);
    ASSERT_EQ(admin->code(on_topic("~t", wire::TagQueueRequest{{{"team", "private"}}, {}})), ErrorCode::ok);
    ASSERT_EQ(admin->code(change(Step::subscribe, jobs)), ErrorCode::ok);
    const metadata::Subscription owners = last();

    const Result<wire::Response> response = guest->ask(subscribe);
    ASSERT_EQ(response->error.code, ErrorCode::ok) << response->error.to_string();
    const metadata::QueueRecord& shown = std::get<wire::QueueResponse>(response->body).record;
    EXPECT_TRUE(shown.tags.empty());
    EXPECT_EQ(*shown.policies, metadata::QueuePolicies{.subscriptions = {last()}});
    EXPECT_EQ(guest->code(change(Step::unsubscribe, owners, 0, "000000000000:~t")), ErrorCode::access_denied);
    EXPECT_EQ(std::get<wire::QueueResponse>(admin->ask(change(Step::subscribe, jobs))->body).record, stored());
}

TEST_F(TopicRequests, an_unsubscribe_starts_a_courier_at_once) {
    ASSERT_EQ(admin->code(change(Step::subscribe, jobs)), ErrorCode::ok);
    const SubscriptionId id = last().id;
    bool came = false;
    for (auto& [number, node] : cluster.nodes) {
        node->on_forward = [&](const Forwarded& seen) {
            if (seen.header.subscription != id) return cluster.answer(seen);
            came = true;
            return std::optional(refusal(ErrorCode::insufficient_storage));
        };
    }
    ASSERT_EQ(admin->code(change(Step::unsubscribe, jobs)), ErrorCode::ok);
    cluster.run(Duration::seconds(1));
    EXPECT_TRUE(came);
}

TEST_F(TopicRequests, the_audit_line_has_the_queue_and_not_the_filter) {
    metadata::Subscription filtered = jobs;
    filtered.filter = "secret";
    JsonFields fields;
    add_change(change(Step::set, filtered, Command::filter_bit).operation, fields);
    EXPECT_EQ(fields.text(), R"("step":"set","queue":"jobs","filter_bytes":6)");
}

}  // namespace
}  // namespace quern::balancer
