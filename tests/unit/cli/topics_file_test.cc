// The topics and subscriptions of a queue file, applied to records in memory.
#include <gtest/gtest.h>

#include "system/cli/queue/queues_apply.h"
#include "system/client/topics.h"
#include "system/metadata/validate.h"

namespace quern::cli {
namespace {

std::string refusal_of_topics(const std::string& text) {
    const Result<QueuesFile> file = parse_queues_file(text, "q.toml");
    return file ? "accepted" : file.error().detail;
}

TEST(TopicsFile, a_topic_has_its_own_defaults_and_may_share_the_name_of_a_queue) {
    const Result<QueuesFile> file = parse_queues_file(R"([[queues]]
name = "orders"
[[topics]]
name = "orders"
max-bytes = "2MiB"
[[topics.subscriptions]]
queue = "111122223333:audit"
raw = false
filter_scope = "MessageBody"
filter = '''
{"a": {"b": [1]}}
'''
)",
                                                      "q.toml");
    ASSERT_TRUE(file) << file.error().to_string();
    ASSERT_EQ(file->queues.size(), 1u);
    const DeclaredTopic& declared = file->topics.at(0);
    QueueAttributes expected = metadata::default_topic_attributes();
    expected.queue_bytes_max = 2 * 1024 * 1024;
    EXPECT_EQ(declared.given.attributes, expected);
    EXPECT_EQ(declared.given.mask, metadata::attribute_bit("queue_bytes_max"));
    const metadata::Subscription wanted{.queue = {"111122223333", "audit"},
                                        .raw = false,
                                        .filter = R"({"a": {"b": [1]}})",
                                        .filter_scope = metadata::FilterScope::body};
    EXPECT_EQ(declared.subscriptions.at(0).given, wanted);
}

TEST(TopicsFile, an_error_names_file_line_topic_and_key) {
    const std::string head = "[[topics]]\nname = \"t\"\n";
    const std::string one = head + "[[topics.subscriptions]]\nqueue = \"a\"\n";
    const std::pair<std::string, std::string> cases[] = {
        {"[topics.t]\n", "q.toml:1: topics: begin each queue with [[queues]] and each topic with [[topics]]"},
        {"[[topics]]\nmax_bytes = 1", "q.toml:1: this topic needs a name"},
        {"[[topics]]\nname = \"a b\"", "q.toml:2: topic a b: name: "},
        {head + head, "q.toml:4: topic t: name: is declared twice"},
        {head + "visibility = 1", "q.toml:3: topic t: visibility: unknown key"},
        {head + "subscription = []", "q.toml:3: topic t: subscription: unknown key; did you mean subscriptions?"},
        {head + "content_deduplication = true", "q.toml:3: topic t: content_deduplication: only a FIFO topic"},
        {head + "[topics.subscriptions]", "q.toml:3: topic t: subscriptions: begin each subscription with"},
        {head + "[[subscriptions]]", "q.toml:3: subscriptions: put each below its topic"},
        {head + "[[topics.subscriptions]]\nraw = true", "q.toml:3: each subscription needs a queue"},
        {head + "subscriptions = [{queue = \"a.fifo\"}]", "q.toml:3: topic t: subscription of a.fifo: a FIFO queue"},
        {head + "subscriptions = [{queue = \"a b\"}]", "q.toml:3: topic t: subscription of a b: "},
        {one + "[[topics.subscriptions]]\nqueue = \"a\"", "q.toml:6: topic t: subscription of a: is declared twice"},
        {one + "filtre = \"\"", "q.toml:5: topic t: subscription of a: filtre: unknown key; did you mean filter?"},
        {one + "filter = '{\"a\": 1}'", "q.toml:5: topic t: subscription of a: filter: FilterPolicy: "},
        {one + "filter = '{\"a\": {\"b\": [1]}}'", "q.toml:5: topic t: subscription of a: filter: "},
        {one + "filter = {a = [1]}", "q.toml:5: topic t: subscription of a: filter: must be a string"},
        {one + "filter_scope = \"body\"", "q.toml:5: topic t: subscription of a: filter_scope: needs filter"},
        {one + "filter_scope = \"head\"", "q.toml:5: topic t: subscription of a: filter_scope: must be"},
        {one + "raw = \"maybe\"", "q.toml:5: topic t: subscription of a: raw: must be true or false"},
        {one + "dead_letter_queue = \"a\"", "q.toml:4: topic t: subscription of a: a subscription's dead-letter queue"},
        {one, "accepted"},
    };
    for (const auto& [text, begin] : cases) {
        const std::string refusal = refusal_of_topics(text);
        EXPECT_TRUE(refusal.starts_with(begin)) << refusal;
        EXPECT_EQ(refusal.find(metadata::topic_mark), std::string::npos) << refusal;
    }
}

// Notes each change that is requested.
class TopicsApply : public testing::Test {
protected:
    using Change = metadata::ChangeSubscription;

    ApplyReport apply(const std::string& subscriptions, const std::string& keys = "", bool dry_run = false) {
        const std::string text = "queues = [{name = 'a'}, {name = 'b'}]\n[[topics]]\nname = 't'\n" + keys +
                                 "\nsubscriptions = [" + subscriptions + "]";
        file = parse_queues_file(text, "q.toml").value();
        changes.clear();
        return apply_queues(
            file, [this](const wire::Request& request) { return respond(request); }, dry_run);
    }
    Result<void> change_subscription(metadata::QueueRecord& record, const Change& change) {
        metadata::QueuePolicies policies = *record.policies;
        metadata::Subscription given = change.subscription;
        given.queue.account = record.name.account;
        if (given.queue.name == denied) return fail(ErrorCode::access_denied, "denied");
        changes += (change.step == Change::Step::subscribe ? "subscribe " : "change ") + given.queue.name + ";";
        const auto found = std::ranges::find(policies.subscriptions, given.queue, &metadata::Subscription::queue);
        if (change.step == Change::Step::subscribe) {
            if (found != policies.subscriptions.end()) policies.subscriptions.erase(found);
            given.serial = CatalogueVersion(++version);
            policies.subscriptions.push_back(given);
        } else {
            EXPECT_EQ(change.step, Change::Step::set);
            EXPECT_EQ(given.serial, found->serial);
            if ((change.mask & Change::raw_bit) != 0) found->raw = given.raw;
            if ((change.mask & Change::filter_bit) != 0) found->filter = given.filter;
        }
        record.policies = std::move(policies);
        return {};
    }
    Result<wire::Response> respond(const wire::Request& request) {
        const std::string& name = request.queue_name;
        EXPECT_EQ(request.is_topic, name == "~t");
        if (const auto* create = std::get_if<wire::CreateQueueRequest>(&request.operation)) {
            changes += "create " + name + ";";
            records[name].name = {metadata::default_account, name};
            records[name].attributes = create->attributes;
        }
        if (!records.contains(name)) return fail(ErrorCode::queue_does_not_exist);
        metadata::QueueRecord& record = records.at(name);
        if (const auto* set = std::get_if<wire::SetAttributesRequest>(&request.operation)) {
            changes += "set " + name + ";";
            record.attributes = metadata::merge_attributes(record.attributes, set->attributes, set->mask);
        } else if (const auto* one = std::get_if<wire::ChangeSubscriptionRequest>(&request.operation)) {
            if (const Result<void> done = change_subscription(record, *one->change); !done) return fail(done.error());
        }
        wire::Response response;
        response.body = wire::QueueResponse{record};
        return response;
    }

    QueuesFile file;
    std::map<std::string, metadata::QueueRecord> records;
    std::string changes;
    std::string denied;
    uint64_t version = 0;
};

TEST_F(TopicsApply, queues_come_first_and_a_second_run_changes_nothing) {
    const std::string subscriptions = R"({queue = "a", filter = '{"k": [1]}'}, {queue = "b", filter = "{ }"})";
    EXPECT_EQ(summary_of(apply(subscriptions, "", true)), "5 created, 0 changed, 0 unchanged");
    EXPECT_EQ(changes, "");
    EXPECT_EQ(summary_of(apply(subscriptions)), "5 created, 0 changed, 0 unchanged");
    EXPECT_EQ(changes, "create a;create b;create ~t;subscribe a;subscribe b;");
    EXPECT_EQ(records.at("~t").attributes, metadata::default_topic_attributes());
    EXPECT_EQ(summary_of(apply(subscriptions)), "0 created, 0 changed, 5 unchanged");
    EXPECT_EQ(changes, "");
}

TEST_F(TopicsApply, what_the_file_omits_stays_and_nothing_is_unsubscribed) {
    apply(R"({queue = "a", raw = false, filter = '{"k": [1]}'}, {queue = "b"})");
    const ApplyReport report = apply(R"({queue = "a", filter = '{"k": [2]}'})", "max_messages = 7");
    EXPECT_EQ(changes, "set ~t;change a;");
    EXPECT_EQ(report.topics.at(0).changed_keys, std::vector<std::string>{"max_messages"});
    EXPECT_EQ(report.topics.at(0).subscriptions.at(0).changed_keys, std::vector<std::string>{"filter"});
    const std::vector<metadata::Subscription>& all = records.at("~t").policies->subscriptions;
    ASSERT_EQ(all.size(), 2u);
    EXPECT_EQ(all[0].filter, R"({"k": [2]})");
    EXPECT_FALSE(all[0].raw);
}

TEST_F(TopicsApply, a_closing_subscription_is_opened_again) {
    apply(R"({queue = "a"})");
    metadata::QueuePolicies policies = *records.at("~t").policies;
    policies.subscriptions.at(0).closed_at = CatalogueVersion(9);
    records.at("~t").policies = policies;
    apply(R"({queue = "a"})");
    EXPECT_EQ(changes, "subscribe a;");
}

TEST_F(TopicsApply, a_missing_queue_stops_it_before_any_change) {
    for (const char* subscription : {R"({queue = "c"})", R"({queue = "a", dead_letter_queue = "c"})"}) {
        const ApplyReport report = apply(subscription);
        ASSERT_TRUE(report.error);
        EXPECT_TRUE(report.error->detail.ends_with("c is not in the file and does not exist")) << report.error->detail;
        EXPECT_EQ(changes, "");
    }
    records["c"].name = {metadata::default_account, "c"};
    EXPECT_FALSE(apply(R"({queue = "c"})").error);
}

TEST_F(TopicsApply, a_later_refusal_reports_what_was_done) {
    denied = "b";
    const ApplyReport report = apply(R"({queue = "a"}, {queue = "b"})");
    ASSERT_TRUE(report.error);
    EXPECT_TRUE(report.error->detail.starts_with("q.toml:5: topic t: subscription of b: denied"));
    EXPECT_EQ(summary_of(report), "4 created, 0 changed, 0 unchanged");
}

TEST(TopicNames, the_mark_goes_behind_the_account_and_out_of_errors) {
    EXPECT_EQ(client::marked_topic("eu-west-1:111122223333:t"), "eu-west-1:111122223333:~t");
    EXPECT_EQ(client::shown_name("111122223333:~t"), "111122223333:t");
    EXPECT_EQ(client::shown_name(client::marked_topic("a:b")), "a:b");
    const Error error = client::topic_error("~t", {ErrorCode::queue_does_not_exist, "there is no queue \"~t\""});
    EXPECT_EQ(
        client::topic_error("~t", error).to_string(),
        "queue_does_not_exist: there is no topic \"t\"; create the topic, or check its name with `quern topic list`");
}

TEST(TopicNames, a_server_without_topics_is_not_blamed_on_the_name) {
    const auto refusal_of = [](const std::string& name) {
        return client::topic_error("~t", metadata::validate_queue_name(name).error()).code;
    };
    EXPECT_EQ(refusal_of("~t"), ErrorCode::unsupported_operation);
    EXPECT_EQ(refusal_of("subscribed!"), ErrorCode::invalid_name);
}

}  // namespace
}  // namespace quern::cli
