// Tests topics as records of the catalogue: names, attributes, listings, feature level, snapshots and restores.
#include <fmt/ranges.h>

#include "tests/golden.h"
#include "tests/unit/metadata/topics_fixture.h"

namespace quern::metadata {
namespace {

using Topics = TopicsTest;

TEST_F(Topics, have_the_names_of_sns) {
    for (const std::string& good : {std::string("A-b_9"), std::string(256, 'n'), std::string(251, 'n') + ".fifo"}) {
        EXPECT_EQ(code(make_topic(good)), ErrorCode::ok) << good;
    }
    for (const char* bad : {"", ".fifo", "a.b", "a b", "~a", "a/1", "a:b"}) {
        EXPECT_EQ(code(make_topic(bad)), ErrorCode::invalid_name) << bad;
    }
    EXPECT_EQ(code(make_topic(std::string(257, 'n'))), ErrorCode::invalid_name);
    EXPECT_EQ(std::get<Error>(run(DeleteQueue{topic_name("gone")}).result).detail, "there is no topic \"gone\"");
}

TEST_F(Topics, have_only_some_attributes) {
    const std::set<std::string_view> of_topics = {
        "message_bytes_max",    "queue_messages_max", "queue_bytes_max", "group_deduplication", "paused",
        "content_deduplication"};
    ASSERT_EQ(code(make_topic("t.fifo")), ErrorCode::ok);
    for (const AttributeInfo& info : attribute_table()) {
        QueueAttributes attributes;
        set_attribute_value(attributes, info, attribute_value({}, info) == info.maximum ? info.minimum : info.maximum);
        EXPECT_EQ(code(SetQueueAttributes{topic_name("t.fifo"), attributes, info.bit}),
                  of_topics.contains(info.name) ? ErrorCode::ok : ErrorCode::invalid_attribute)
            << info.name;
    }
    EXPECT_EQ(code(CreateQueue{topic_name("t"), {.content_deduplication = 1}, {}}), ErrorCode::invalid_attribute);
    EXPECT_EQ(code(CreateQueue{topic_name("t"), {.partitions = 2}, {}}), ErrorCode::invalid_attribute);
    EXPECT_EQ(code(CreateQueue{topic_name("t"), {}, {}, QueuePolicies{.sources = Sources::all}}),
              ErrorCode::invalid_attribute);
    EXPECT_EQ(code(CreateQueue{queue_name("q"), {.topic = true}, {}}), ErrorCode::invalid_attribute);
    EXPECT_EQ(code(CreateQueue{queue_name("q"), {}, {}, QueuePolicies{.topic_settings = {{"DisplayName", "q"}}}}),
              ErrorCode::invalid_attribute);
}

TEST_F(Topics, settings_are_merged_removed_and_bounded) {
    using Settings = std::map<std::string, std::string>;
    const auto set = [this](const Settings& settings) {
        return code(
            SetQueueAttributes{events().name, {}, topic_settings_bit, {}, QueuePolicies{.topic_settings = settings}});
    };
    EXPECT_EQ(set({{"A", "1"}, {"B", "2"}}), ErrorCode::ok);
    EXPECT_EQ(set({{"A", ""}, {"C", "3"}}), ErrorCode::ok);
    EXPECT_EQ(events().policies->topic_settings, (Settings{{"B", "2"}, {"C", "3"}}));
    EXPECT_EQ(set({{"", "1"}}), ErrorCode::invalid_attribute);
    EXPECT_EQ(set({{"A b", "1"}}), ErrorCode::invalid_attribute);
    EXPECT_EQ(set({{"A", std::string(topic_settings_bytes_max, 'x')}}), ErrorCode::invalid_attribute);
    for (size_t count = 3; count <= topic_settings_max + 1; ++count) {
        EXPECT_EQ(set({{"K" + std::to_string(count), "1"}}) == ErrorCode::ok, count <= topic_settings_max);
    }
}

TEST_F(Topics, creating_one_again_compares_only_what_is_named) {
    subscribe("jobs");
    const QueuePolicies named{.topic_settings = {{"DisplayName", "Events"}}};
    ASSERT_EQ(code(SetQueueAttributes{events().name,
                                      {.queue_messages_max = 5},
                                      attribute_bit("queue_messages_max") | topic_settings_bit,
                                      {},
                                      named}),
              ErrorCode::ok);
    const QueueRecord before = events();
    CreateQueue again = make_topic("events");
    EXPECT_EQ(queue_of(run(again)), before);
    again.policies = named;
    EXPECT_EQ(queue_of(run(again)), before);
    again.policies = QueuePolicies{.topic_settings = {{"DisplayName", "Other"}}};
    EXPECT_EQ(code(again), ErrorCode::queue_already_exists);
    again = make_topic("events");
    again.attributes.queue_messages_max = 0;
    EXPECT_EQ(code(again), ErrorCode::queue_already_exists);
}

TEST_F(Topics, create_and_set_never_change_subscriptions) {
    const Subscription stored = subscribe("jobs");
    CreateQueue create = make_topic("other");
    create.policies = events().policies;
    EXPECT_EQ(code(create), ErrorCode::invalid_attribute);
    QueuePolicies forged = *events().policies;
    forged.subscriptions[0].may_send = true;
    EXPECT_EQ(code(SetQueueAttributes{events().name, {}, policies_mask | topic_settings_bit, {}, forged}),
              ErrorCode::ok);
    EXPECT_EQ(subscriptions(), std::vector{stored});
}

TEST_F(Topics, a_queue_whose_policy_was_stored_without_its_sns_statement_can_be_created_again) {
    CreateQueue create{queue_name("q"), {}, {}, QueuePolicies{.document = "the same text"}};
    ASSERT_EQ(code(create), ErrorCode::ok);
    const auto with = [&](const std::string& principal, const std::string& document) {
        create.policies = QueuePolicies{.statements = {{Effect::allow, 1, {principal}}}, .document = document};
        return code(create);
    };
    EXPECT_EQ(with("sns.amazonaws.com", "the same text"), ErrorCode::ok);
    EXPECT_EQ(with("sns.amazonaws.com", "another text"), ErrorCode::queue_already_exists);
    EXPECT_EQ(with("*", "the same text"), ErrorCode::queue_already_exists);
}

// These use the catalogue's public interface.
struct TopicCatalogue : testing::Test {
    using Operation = decltype(Command::operation);
    using Names = std::vector<std::string>;

    void found(uint32_t level = evidence_level) {
        Bootstrap bootstrap = make_bootstrap();
        bootstrap.level = level;
        catalogue = Catalogue();
        ASSERT_EQ(apply(bootstrap), ErrorCode::ok);
    }
    ErrorCode apply(Operation operation, const Token& token = {}) {
        catalogue.begin_entry(catalogue.index().next(), ClusterTime{});
        const Reply reply = catalogue.apply({token, UserId(1), std::move(operation)});
        catalogue.check_invariants();
        const auto* error = std::get_if<Error>(&reply.result);
        return error == nullptr ? ErrorCode::ok : error->code;
    }
    // Makes the topic "events", with every field of an open and of a closing subscription.
    void add_full_topic() {
        CreateQueue create = make_topic("events");
        create.policies = QueuePolicies{.topic_settings = {{"DisplayName", "Events"}}};
        ASSERT_EQ(apply(create), ErrorCode::ok);
        ChangeSubscription change = make_subscribe("jobs");
        change.subscription = {{},
                               {},
                               {},
                               {"eu:111122223333", "jobs"},
                               false,
                               "{}",
                               FilterScope::body,
                               "dead",
                               "000000000000/root",
                               true,
                               false,
                               "eu",
                               "arn",
                               "http://h"};
        ASSERT_EQ(apply(change, {SessionId(1), 1, 0, ClusterTime{1000}}), ErrorCode::ok);
        change = make_subscribe("old");
        change.subscription.may_send_dead_letters = true;
        ASSERT_EQ(apply(change), ErrorCode::ok);
        change.step = ChangeSubscription::Step::unsubscribe;
        ASSERT_EQ(apply(change), ErrorCode::ok);
    }
    Names listed(const std::string& account, const std::string& prefix, const std::string& after = "") const {
        Names names;
        for (const QueueRecord* record : catalogue.list_queues(account, prefix, after, 100)) {
            names.push_back(record->name.account.substr(0, 1) + record->name.name);
        }
        return names;
    }
    static uint16_t format_of(const std::vector<Buffer>& chunks) { return chunks.front().data()[4]; }
    uint16_t format() const { return format_of(catalogue.snapshot(4096)); }
    static std::vector<Operation> first_uses() {
        const QueuePolicies for_sns{.statements = {{Effect::allow, 1, {"sns.amazonaws.com"}}}};
        return {make_topic(std::string(256, 'n')), CreateQueue{queue_name("q"), {}, {}, for_sns},
                AddGrant{"root", {Effect::allow, 1, topic_mark + std::string(256, 'n') + '$'}}};
    }

    Catalogue catalogue;
};

TEST_F(TopicCatalogue, listings_and_counts_keep_topics_and_queues_apart) {
    found();
    const std::string one = "111122223333";
    const std::string two = "222222222222";
    for (const QueueName& name : {queue_name("a"), queue_name("z"), topic_name("a"), topic_name("b"),
                                  QueueName{one, "~only"}, QueueName{two, "q"}}) {
        ASSERT_EQ(apply(CreateQueue{name, {}, {}}), ErrorCode::ok);
    }
    EXPECT_EQ(listed(default_account, ""), (Names{"0a", "0z"}));
    EXPECT_EQ(listed(default_account, "", "~a"), Names{});
    EXPECT_EQ(listed(default_account, "~"), (Names{"0~a", "0~b"}));
    EXPECT_EQ(listed(default_account, "~", "~a"), Names{"0~b"});
    EXPECT_EQ(listed("*", ""), (Names{"0a", "0z", "2q"}));
    EXPECT_EQ(listed("*", "~"), (Names{"0~a", "0~b", "1~only"}));
    EXPECT_EQ(listed("*", "~", "000000000000:~b"), Names{"1~only"});
    ASSERT_EQ(apply(DeleteQueue{topic_name("a")}), ErrorCode::ok);
    EXPECT_EQ(catalogue.queue_count(), 3U);
    EXPECT_EQ(catalogue.topic_count(), 2U);
    EXPECT_EQ(catalogue.queue_count(GroupId(1)) + catalogue.queue_count(GroupId(2)), 5U);
}

TEST_F(TopicCatalogue, all_of_it_needs_the_feature_level) {
    found(lossless_level);
    for (const Operation& use : first_uses()) EXPECT_EQ(apply(use), ErrorCode::unsupported_operation);
    EXPECT_EQ(apply(make_subscribe("q")), ErrorCode::unsupported_operation);
    ASSERT_EQ(apply(make_queue("q")), ErrorCode::ok);
    // Nodes of the previous release give this error for the bit.
    EXPECT_EQ(apply(SetQueueAttributes{queue_name("q"), {}, topic_settings_bit}), ErrorCode::invalid_attribute);
}

TEST_F(TopicCatalogue, each_first_use_raises_the_snapshot_format_and_keeps_older_backup_clients_out) {
    for (const Operation& use : first_uses()) {
        found();
        EXPECT_EQ(format(), catalogue_format_version);
        ASSERT_EQ(apply(use), ErrorCode::ok);
        EXPECT_EQ(format(), topics_catalogue_format_version);
        const std::unique_ptr<FrozenCatalogue> frozen = catalogue.freeze(4096);
        frozen->leave_out_totals();
        EXPECT_FALSE(frozen->check_without_topics());
        EXPECT_FALSE(frozen->leave_out_extensions());
        const Result<Catalogue> restored = Catalogue::restore(frozen->chunks());
        ASSERT_TRUE(restored.has_value());
        EXPECT_EQ(restored->state_hash(), catalogue.state_hash());
    }
}

TEST_F(TopicCatalogue, a_backup_gets_the_older_format_again_when_the_last_topic_is_gone) {
    found();
    add_full_topic();
    const QueueId id = catalogue.find_queue(topic_name("events"))->id;
    ASSERT_EQ(apply(DeleteQueue{topic_name("events")}), ErrorCode::ok);
    ASSERT_EQ(apply(ForgetQueue{id}), ErrorCode::ok);
    // A remembered reply still has the topic.
    EXPECT_EQ(format(), topics_catalogue_format_version);
    EXPECT_TRUE(Catalogue::restore(catalogue.snapshot(4096)).has_value());
    const std::unique_ptr<FrozenCatalogue> frozen = catalogue.freeze(4096);
    frozen->leave_out_totals();
    EXPECT_TRUE(frozen->check_without_topics());
    const std::vector<Buffer> chunks = frozen->chunks();
    EXPECT_EQ(format_of(chunks), catalogue_format_version);
    EXPECT_TRUE(Catalogue::restore(chunks).has_value());
}

TEST_F(TopicCatalogue, golden_bytes_of_version_11) {
    found();
    add_full_topic();
    const std::string golden = tests::golden("catalogue_v11.hex");
    const auto hex = [](ByteSpan bytes) { return fmt::format("{:02x}", fmt::join(bytes, "")); };
    EXPECT_EQ(hex(catalogue.snapshot(4096).front().span()), hex(as_bytes(golden)));
    const Result<Catalogue> restored = Catalogue::restore({Buffer::copy_of(golden)});
    ASSERT_TRUE(restored.has_value());
    const QueueRecord& topic = *catalogue.find_queue(topic_name("events"));
    EXPECT_EQ(*restored->find_queue(topic.name), topic);
    EXPECT_EQ(restored->topics_with_closing(), std::vector{topic.id});
    EXPECT_EQ(restored->state_hash(), catalogue.state_hash());
}

TEST_F(TopicCatalogue, a_restore_keeps_subscriptions_and_voids_removals_from_before_the_topic_opens) {
    found();
    add_full_topic();
    const QueueRecord old = *catalogue.find_queue(topic_name("events"));
    const ClusterTime cut{1000};
    found();
    ASSERT_EQ(apply(ChangeUpkeep{ChangeUpkeep::Step::begin_restore, cut, static_cast<int64_t>(old.version.value)}),
              ErrorCode::ok);
    RestoreQueue damaged{cut, old};
    damaged.queue.policies = QueuePolicies{.subscriptions = {2, old.policies->subscriptions[0]}};
    EXPECT_EQ(apply(damaged), ErrorCode::invalid_argument);
    ASSERT_EQ(apply(RestoreQueue{cut, old}), ErrorCode::ok);
    EXPECT_EQ(catalogue.find_queue(old.name)->policies, old.policies);
    EXPECT_EQ(catalogue.find_queue(old.name)->attributes.paused, sends_paused | receives_paused);
    const ChangeSubscription removal{ChangeSubscription::Step::remove, old.policies->subscriptions[1], 0, old.name};
    EXPECT_EQ(apply(removal), ErrorCode::invalid_argument);

    ASSERT_EQ(apply(RestoreQueue{cut, old, "", true}), ErrorCode::ok);
    ASSERT_EQ(apply(ChangeUpkeep{ChangeUpkeep::Step::end_restore, cut}), ErrorCode::ok);
    EXPECT_EQ(apply(removal), ErrorCode::ok);
    const QueueRecord& opened = *catalogue.find_queue(old.name);
    EXPECT_EQ(opened.attributes, old.attributes);
    std::vector<Subscription> expected = old.policies->subscriptions;
    expected[1].closed_at = opened.version;
    EXPECT_EQ(opened.policies->subscriptions, expected);
}

}  // namespace
}  // namespace quern::metadata
