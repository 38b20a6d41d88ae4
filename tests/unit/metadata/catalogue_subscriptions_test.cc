// Tests the life of a subscription in the catalogue, its limits, and who may change it.
#include "system/metadata/record_codec.h"
#include "tests/unit/metadata/topics_fixture.h"

namespace quern::metadata {
namespace {

using Subscriptions = TopicsTest;

TEST_F(Subscriptions, a_new_one_takes_all_fields_and_the_next_version) {
    ChangeSubscription change = make_subscribe("jobs");
    change.subscription.raw = false;
    change.subscription.filter = "not parsed here";
    change.subscription.closed_at = change.subscription.serial = CatalogueVersion(999);
    const CatalogueVersion next = state.version.next();
    const QueueRecord record = queue_of(run(change));
    EXPECT_EQ(record.version, next);
    const Subscription expected{SubscriptionId(next.value), next, {}, queue_name("jobs"), false, "not parsed here"};
    EXPECT_EQ(record.policies->subscriptions, std::vector{expected});
}

TEST_F(Subscriptions, subscribing_again_changes_nothing_unless_a_named_field_differs) {
    const Subscription first = subscribe("jobs");
    ChangeSubscription again = make_subscribe("jobs");
    again.subscription.raw = false;
    again.mask = ChangeSubscription::filter_bit;
    EXPECT_EQ(code(again), ErrorCode::ok);
    again.mask = ChangeSubscription::raw_bit;
    EXPECT_EQ(code(again), ErrorCode::already_exists);
    EXPECT_EQ(state.version, first.serial);
    EXPECT_EQ(subscriptions(), std::vector{first});
}

TEST_F(Subscriptions, subscribing_again_can_add_the_permission_to_send_but_not_take_it_from_a_backlog) {
    ChangeSubscription without = make_subscribe("jobs");
    without.subscription.may_send = false;
    ChangeSubscription with = without;
    with.subscription.may_send = true;
    for (const ChangeSubscription& command : {without, with, without}) EXPECT_EQ(code(command), ErrorCode::ok);
    EXPECT_TRUE(subscriptions().at(0).may_send);
    EXPECT_EQ(code(step_on(Step::unsubscribe, subscriptions().at(0))), ErrorCode::ok);
    EXPECT_EQ(code(without), ErrorCode::access_denied);
    EXPECT_EQ(code(with), ErrorCode::ok);
}

TEST_F(Subscriptions, set_takes_only_the_named_fields) {
    Subscription expected = subscribe("jobs");
    Subscription given{.serial = expected.serial, .raw = false, .dead_letter_queue = "dead", .may_send = true};
    given.may_send_dead_letters = true;
    EXPECT_EQ(code(step_on(Step::set, given, ChangeSubscription::raw_bit)), ErrorCode::ok);
    expected.raw = false;
    EXPECT_EQ(subscriptions(), std::vector{expected});
    EXPECT_EQ(code(step_on(Step::set, given, ChangeSubscription::dead_letter_queue_bit)), ErrorCode::ok);
    expected.dead_letter_queue = "dead";
    expected.may_send_dead_letters = true;
    EXPECT_EQ(subscriptions(), std::vector{expected});
    EXPECT_EQ(code(step_on(Step::set, given, 16)), ErrorCode::invalid_attribute);
}

TEST_F(Subscriptions, another_dead_letter_queue_does_not_inherit_the_permission_to_send) {
    ChangeSubscription change = make_subscribe("jobs");
    change.subscription.dead_letter_queue = "dead";
    change.subscription.may_send_dead_letters = true;
    ASSERT_EQ(code(change), ErrorCode::ok);
    ASSERT_TRUE(subscriptions().at(0).may_send_dead_letters);
    const Subscription given{.queue = queue_name("jobs"), .dead_letter_queue = "other", .may_send_dead_letters = false};
    ASSERT_EQ(code(step_on(Step::set, given, ChangeSubscription::dead_letter_queue_bit)), ErrorCode::ok);
    EXPECT_FALSE(subscriptions().at(0).may_send_dead_letters);
}

TEST_F(Subscriptions, without_a_serial_the_queue_names_it) {
    subscribe("first");
    subscribe("second");
    EXPECT_EQ(code(step_on(Step::unsubscribe, {.queue = queue_name("second")})), ErrorCode::ok);
    EXPECT_FALSE(subscriptions()[0].closed_at);
    EXPECT_EQ(subscriptions()[1].closed_at, state.version);
    EXPECT_EQ(code(step_on(Step::set, {.queue = queue_name("second")})), ErrorCode::not_found);
    EXPECT_EQ(code(step_on(Step::set, {.queue = queue_name("third")})), ErrorCode::not_found);
}

TEST_F(Subscriptions, a_scope_that_was_checked_against_another_filter_is_stale) {
    Subscription given = subscribe("jobs");
    given.filter = "new";
    EXPECT_EQ(code(step_on(Step::set, given, ChangeSubscription::filter_bit)), ErrorCode::ok);
    given.filter = "old";
    given.filter_scope = FilterScope::body;
    EXPECT_EQ(code(step_on(Step::set, given, ChangeSubscription::filter_scope_bit)), ErrorCode::stale_catalogue);
    EXPECT_EQ(code(step_on(Step::set, given, ChangeSubscription::filter_bit)), ErrorCode::stale_catalogue);
    given.filter = "new";
    EXPECT_EQ(code(step_on(Step::set, given, ChangeSubscription::filter_scope_bit)), ErrorCode::ok);
    EXPECT_EQ(subscriptions()[0].filter_scope, FilterScope::body);
}

TEST_F(Subscriptions, a_closing_one_is_opened_again_with_its_id_and_a_new_serial) {
    const Subscription first = subscribe("jobs");
    EXPECT_EQ(code(step_on(Step::unsubscribe, first)), ErrorCode::ok);
    const Subscription closing = subscriptions()[0];
    EXPECT_EQ(state.with_closing, std::set{events().id});
    EXPECT_EQ(code(step_on(Step::unsubscribe, first)), ErrorCode::ok);
    EXPECT_EQ(state.version, closing.closed_at);

    const Subscription second = subscribe("jobs");
    EXPECT_EQ(second.id, first.id);
    EXPECT_EQ(second.serial, state.version);
    EXPECT_TRUE(state.with_closing.empty());
    // Late commands about its earlier life do nothing.
    EXPECT_EQ(code(step_on(Step::unsubscribe, first)), ErrorCode::ok);
    EXPECT_EQ(code(removal_of(closing)), ErrorCode::ok);
    EXPECT_EQ(code(removal_of(second)), ErrorCode::ok);
    EXPECT_EQ(subscriptions(), std::vector{second});

    EXPECT_EQ(code(step_on(Step::unsubscribe, second)), ErrorCode::ok);
    EXPECT_EQ(code(removal_of(closing)), ErrorCode::ok);
    ASSERT_EQ(subscriptions().size(), 1U);
    EXPECT_EQ(code(removal_of(subscriptions()[0])), ErrorCode::ok);
    EXPECT_TRUE(subscriptions().empty());
    EXPECT_TRUE(state.with_closing.empty());
}

TEST_F(Subscriptions, none_is_removed_during_a_backup) {
    EXPECT_EQ(code(step_on(Step::unsubscribe, subscribe("jobs"))), ErrorCode::ok);
    const ClusterTime cut{1000};
    ASSERT_EQ(code(ChangeUpkeep{ChangeUpkeep::Step::begin_cut, cut, 7}), ErrorCode::ok);
    EXPECT_EQ(code(removal_of(subscriptions()[0])), ErrorCode::invalid_argument);
    subscribe("other");
    ASSERT_EQ(code(ChangeUpkeep{ChangeUpkeep::Step::end_cut, cut, 7}), ErrorCode::ok);
    EXPECT_EQ(code(removal_of(subscriptions()[0])), ErrorCode::ok);
    EXPECT_EQ(subscriptions().size(), 1U);
}

TEST_F(Subscriptions, need_the_topic_that_was_looked_up) {
    const QueueRecord queue = queue_of(run(make_queue("plain")));
    ChangeSubscription change = make_subscribe("jobs", "missing");
    EXPECT_EQ(code(change), ErrorCode::queue_does_not_exist);
    change.name = queue.name;
    EXPECT_EQ(code(change), ErrorCode::queue_does_not_exist);
    change.name = events().name;
    change.topic = queue.id;
    EXPECT_EQ(code(change), ErrorCode::stale_catalogue);

    EXPECT_EQ(code(step_on(Step::unsubscribe, subscribe("jobs"))), ErrorCode::ok);
    const ChangeSubscription removal = removal_of(subscriptions()[0]);
    EXPECT_EQ(code(DeleteQueue{topic_name("events")}), ErrorCode::ok);
    EXPECT_TRUE(state.with_closing.empty());
    EXPECT_EQ(code(removal), ErrorCode::queue_does_not_exist);
}

TEST_F(Subscriptions, their_queues_must_fit_the_topic_and_each_other) {
    ASSERT_EQ(code(make_topic("t.fifo")), ErrorCode::ok);
    const std::tuple<const char*, const char*, const char*, ErrorCode> rows[] = {
        {"events", "q.fifo", "", ErrorCode::invalid_argument},
        {"events", "q", "q", ErrorCode::invalid_argument},
        {"events", "q", "dead.fifo", ErrorCode::invalid_argument},
        {"t.fifo", "q.fifo", "dead", ErrorCode::invalid_argument},
        {"events", "~events", "", ErrorCode::invalid_name},
        {"events", "q", "~events", ErrorCode::invalid_name},
        {"events", "", "", ErrorCode::invalid_name},
        {"t.fifo", "q.fifo", "dead.fifo", ErrorCode::ok},
        {"t.fifo", "q", "dead", ErrorCode::ok},
    };
    for (const auto& [topic, queue, dead_letters, expected] : rows) {
        ChangeSubscription change = make_subscribe(queue, topic);
        change.subscription.dead_letter_queue = dead_letters;
        EXPECT_EQ(code(change), expected) << topic << " " << queue << " " << dead_letters;
    }
    Subscription own = subscribe("jobs");
    own.dead_letter_queue = "jobs";
    EXPECT_EQ(code(step_on(Step::set, own, ChangeSubscription::dead_letter_queue_bit)), ErrorCode::invalid_argument);
}

TEST_F(Subscriptions, long_texts_are_refused) {
    for (std::string Subscription::*field : {&Subscription::filter, &Subscription::subscriber, &Subscription::region,
                                             &Subscription::endpoint, &Subscription::service_url}) {
        ChangeSubscription change = make_subscribe("jobs");
        change.subscription.*field = std::string(limits::filter_bytes_max + 1, 'x');
        EXPECT_EQ(code(change), ErrorCode::invalid_argument);
    }
}

TEST_F(Subscriptions, closing_ones_count_towards_the_limit) {
    for (size_t i = 0; i < limits::subscriptions_max; ++i) subscribe("q" + std::to_string(i));
    EXPECT_EQ(code(step_on(Step::unsubscribe, subscriptions()[0])), ErrorCode::ok);
    EXPECT_EQ(code(make_subscribe("more")), ErrorCode::over_limit);
    EXPECT_EQ(code(removal_of(subscriptions()[0])), ErrorCode::ok);
    EXPECT_EQ(code(make_subscribe("more")), ErrorCode::ok);
}

TEST_F(Subscriptions, a_full_record_takes_no_more_bytes_and_is_not_sent_to_watchers) {
    const CatalogueVersion before = state.version;
    size_t made = 0;
    for (const size_t bytes : {limits::filter_bytes_max, size_t{0}}) {
        for (ErrorCode last = ErrorCode::ok; last == ErrorCode::ok && made < limits::subscriptions_max; ++made) {
            ChangeSubscription change = make_subscribe("q" + std::to_string(made));
            change.subscription.filter.assign(bytes, 'x');
            last = code(change);
        }
    }
    EXPECT_LT(made, 100U);
    EXPECT_LE(record_bytes(events()), limits::topic_record_bytes_max);
    const std::string text(250, 'x');
    EXPECT_EQ(code(TagQueue{events().name, {{"a", text}, {"b", text}}, {}}), ErrorCode::over_limit);
    const QueuePolicies settings{.topic_settings = {{"DisplayName", text + text}}};
    EXPECT_EQ(code(SetQueueAttributes{events().name, {}, topic_settings_bit, {}, settings}), ErrorCode::over_limit);
    EXPECT_EQ(code(step_on(Step::unsubscribe, subscriptions()[0])), ErrorCode::ok);
    const std::vector<Change> changes = state.changes.since(before, 1000).value();
    ASSERT_GT(changes.size(), 30U);
    for (const Change& change : changes) EXPECT_LT(record_bytes(std::get<QueueRecord>(change.record)), 1024U);
}

struct SubscriptionsInSmallCatalogue : TopicsTest {
    SubscriptionsInSmallCatalogue() : TopicsTest({.queue_records_bytes_max = 8 * 1024}) {}
};

TEST_F(SubscriptionsInSmallCatalogue, count_towards_the_share_of_the_topics_owner) {
    ChangeSubscription change = make_subscribe("jobs");
    change.subscription.filter.assign(5000, 'x');
    EXPECT_EQ(code(change), ErrorCode::over_limit);
    change.subscription.filter.assign(2000, 'x');
    EXPECT_EQ(code(change, add_user("other", default_account)), ErrorCode::ok);
    EXPECT_GT(state.holdings.at(UserId(1)).bytes, 2000U);
}

TEST_F(Subscriptions, a_retry_is_recognised_whatever_the_balancer_adds) {
    subscribe("other");
    const Token token{SessionId(1), 1, 0, ClusterTime{1000}};
    ChangeSubscription change = make_subscribe("jobs");
    ASSERT_EQ(queue_of(run(change, token)).policies->subscriptions.size(), 2U);
    const Subscription made = with_subject(change);
    EXPECT_EQ(code(step_on(Step::unsubscribe, made)), ErrorCode::ok);

    change.subscription.subscriber = "000000000000/root";
    change.subscription.may_send = change.subscription.may_send_dead_letters = true;
    change.subscription.service_url = "http://another-gateway";
    const Reply again = run(change, token);
    ASSERT_TRUE(again.repeated);
    EXPECT_EQ(queue_of(again).policies->subscriptions, std::vector{made});
    EXPECT_TRUE(with_subject(change).closed_at);

    change.subscription.filter = "another request";
    EXPECT_EQ(error_of(run(change, token)), ErrorCode::invalid_argument);
}

TEST_F(Subscriptions, a_retried_change_of_the_scope_is_recognised_after_the_filter_has_changed) {
    const Token token{SessionId(1), 1, 0, ClusterTime{1000}};
    ChangeSubscription change = step_on(Step::set, subscribe("jobs"), ChangeSubscription::filter_scope_bit);
    change.subscription.filter_scope = FilterScope::body;
    ASSERT_EQ(error_of(run(change, token)), ErrorCode::ok);
    change.subscription.filter = "as it is stored now";
    EXPECT_TRUE(run(change, token).repeated);
}

TEST_F(Subscriptions, another_account_manages_only_those_of_its_own_queues) {
    const Subscription owners = subscribe("jobs");
    const UserId guest = add_user("guest", "111122223333");
    EXPECT_EQ(code(step_on(Step::unsubscribe, owners), guest), ErrorCode::access_denied);
    EXPECT_EQ(code(step_on(Step::set, owners, ChangeSubscription::raw_bit), guest), ErrorCode::access_denied);
    ChangeSubscription change = make_subscribe("inbox");
    EXPECT_EQ(code(change, guest), ErrorCode::access_denied);
    change.subscription.queue.account = "111122223333";
    change.subscription.dead_letter_queue = "jobs";
    EXPECT_EQ(code(change, guest), ErrorCode::access_denied);
    change.subscription.dead_letter_queue.clear();
    ASSERT_EQ(code(change, guest), ErrorCode::ok);
    // The serial decides, whichever queue comes with it.
    EXPECT_EQ(code(step_on(Step::unsubscribe, {.serial = owners.serial, .queue = change.subscription.queue}), guest),
              ErrorCode::access_denied);
    EXPECT_EQ(code(step_on(Step::unsubscribe, with_subject(change)), guest), ErrorCode::ok);
    EXPECT_TRUE(with_subject(change).closed_at);
}

TEST_F(Subscriptions, give_no_way_around_a_policy_that_denies_the_subscriber) {
    const UserId bob = add_user("bob", default_account);
    const QueuePolicies guarded{.statements = {{Effect::deny, action_bit(Action::send), {"000000000000/bob"}}}};
    ASSERT_EQ(code(CreateQueue{queue_name("guarded"), {}, {}, guarded}), ErrorCode::ok);
    for (const auto& [queue, dead_letters] : {std::pair{"guarded", "open"}, std::pair{"open", "guarded"}}) {
        ChangeSubscription change = make_subscribe(queue);
        change.subscription.dead_letter_queue = dead_letters;
        change.subscription.may_send = change.subscription.may_send_dead_letters = true;
        ASSERT_EQ(code(change, bob), ErrorCode::ok);
        EXPECT_EQ(with_subject(change).may_send, std::string_view(queue) == "open");
        EXPECT_EQ(with_subject(change).may_send_dead_letters, std::string_view(dead_letters) == "open");
    }
}

}  // namespace
}  // namespace quern::metadata
