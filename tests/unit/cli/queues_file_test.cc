#include "system/cli/queue/queues_file.h"

#include <gtest/gtest.h>

#include "system/cli/queue/queues_apply.h"
#include "system/metadata/validate.h"

namespace quern::cli {
namespace {

std::string error_of_file(std::string_view text) {
    const Result<QueuesFile> file = parse_queues_file(text, "q.toml");
    return file ? "accepted" : file.error().detail;
}

TEST(QueuesFile, takes_the_names_and_values_of_the_options) {
    const Result<QueuesFile> file = parse_queues_file(R"([[queues]]
name = "jobs"
visibility = "1.5 min"
delay = 7
max-message-bytes = "64KiB"
allow_sources = ["a", "b"]
tags = { team = "billing", cost = 12 }
[[queues]]
name = "orders.fifo"
content_deduplication = true
)",
                                                      "q.toml");
    ASSERT_TRUE(file) << file.error().detail;
    ASSERT_EQ(file->queues.size(), 2u);
    const DeclaredQueue& jobs = file->queues[0];
    EXPECT_EQ(jobs.given.attributes.visibility_ms, 90'000);
    EXPECT_EQ(jobs.given.attributes.delay_ms, 7000);
    EXPECT_EQ(jobs.given.attributes.message_bytes_max, 65'536u);
    EXPECT_EQ(jobs.given.policies->listed_sources, (std::vector<std::string>{"a", "b"}));
    EXPECT_EQ(jobs.tags, (std::map<std::string, std::string>{{"cost", "12"}, {"team", "billing"}}));
    EXPECT_EQ(file->queues[1].given.mask, metadata::attribute_bit("content_deduplication"));
    EXPECT_EQ(file->queues[1].given.attributes.content_deduplication, 1);
}

TEST(QueuesFile, an_error_names_file_line_and_key) {
    const std::pair<std::string, std::string> cases[] = {
        {"visibility = \"24h\"", "visibility: must be from 0s to 12h, not 24h"},
        {"visibility_ms = 86400000", "visibility_ms: must be from 0s to 12h, not 24h"},
        {"receives_max = 3", "receives_max: needs dead_letter_queue"},
        {"paused = 4", "paused: '4' must be none, sends, receives or both"},
        {"visibility = \"soon\"", "visibility: 'soon' must be a duration"},
        {"visibility = 1.5", "visibility: must be a quoted string"},
        {"visibility = [1]", "visibility: must be a quoted string"},
        {"max_messages = -1", "max_messages: '-1' must be"},
        {"max_messages = \"\"", "max_messages: must not be empty"},
        {"allow_sources = []", "allow_sources: must not be empty"},
        {"overflow = \"wait\"", "overflow: wait not in"},
        {"VisibilityTimeout = 5", "VisibilityTimeout: unknown key; did you mean visibility?"},
        {"colour = 5", "colour: unknown key; the keys are name, tags, policy, allow_sources, content_deduplication"},
        {"fifo = true", "fifo: unknown key; a name that ends in .fifo"},
        {"content_deduplication = true", "content_deduplication: only a FIFO queue"},
        {"dead_letter_queue = \"dead\"", "dead_letter_queue: needs max_receives"},
        {"max_receives = 3", "max_receives: needs dead_letter_queue"},
        {"tags = \"a=b\"", "tags: must be a table"},
        {"tags = { a.b = \"c\" }", "tags: the tag a must be"},
        {"tags = { alert-after = \"soon\" }", "tags: the tag alert-after"},
        {"policy = 1", "policy: must be a string"},
    };
    for (const auto& [line, text] : cases) {
        const std::string error = error_of_file("[[queues]]\nname = \"jobs\"\n" + line + "\nretention = \"1d\"\n");
        EXPECT_TRUE(error.starts_with("q.toml:3: queue jobs: " + text)) << error;
    }
}

TEST(QueuesFile, another_layout_is_refused) {
    const std::pair<std::string, std::string> cases[] = {
        {"", "q.toml has no queues"},
        {"[queues.jobs]\n", "q.toml:1: queues: begin each queue with [[queues]]"},
        {"\n[[queue]]\nname = \"a\"", "q.toml:2: queue: unknown key"},
        {"queues = [\"a\"]", "q.toml:1: each queue must be a [[queues]] table"},
        {"\n[[queues]]\ndelay = 1", "q.toml:2: this queue needs a name"},
        {"[[queues]]\nname = \"a b\"", "q.toml:2: queue a b: name: "},
        {"[[queues]]\nname = \"a\"\n[[queues]]\nname = \"a\"", "q.toml:4: queue a: name: is declared twice"},
        {"queues = [{name = \"a\", max_bytes = 1, max-bytes = 2}]", "q.toml:1: queue a: max_bytes: is given twice"},
        {"queues = [{name = \"000000000000:a\"}]", "q.toml:1: queue 000000000000:a: name: "},
        {"[[queues]]\nname = \"a\"\ndelay = 1\ndelay_ms = 2",
         "q.toml:4: queue a: delay_ms: is given twice, also as delay"},
        {"[[queues]]\nname = \"a\"\nmax_bytes = 1\nqueue_bytes_max = 2",
         "q.toml:4: queue a: queue_bytes_max: is given twice"},
        {"queues = []", "accepted"},
    };
    for (const auto& [text, begin] : cases) EXPECT_TRUE(error_of_file(text).starts_with(begin)) << error_of_file(text);
}

// Applies files to queue records in memory, and notes each change that is requested.
class QueuesApply : public testing::Test {
protected:
    ApplyReport apply(const std::string& queues, bool dry_run = false) {
        file = parse_queues_file("queues = [" + queues + "]", "q.toml").value();
        changes.clear();
        return apply_queues(
            file, [this](const wire::Request& request) { return respond(request); }, dry_run);
    }
    std::string refusal(const std::string& queues) {
        const ApplyReport report = apply(queues);
        EXPECT_EQ(changes, "");
        return report.error ? report.error->detail : "accepted";
    }
    Result<wire::Response> respond(const wire::Request& request) {
        const std::string& name = request.queue_name;
        wire::Response response;
        if (std::holds_alternative<wire::ListUsersRequest>(request.operation)) {
            wire::ListUsersResponse own;
            own.users.emplace_back().account = "111122223333";
            own.region = "eu-west-1";
            response.body = std::move(own);
            return response;
        }
        if (std::holds_alternative<wire::QueueStatusRequest>(request.operation)) {
            if (!records.contains(name) || std::exchange(hidden_once, false))
                return fail(ErrorCode::queue_does_not_exist);
        } else if (name == denied) {
            return fail(ErrorCode::access_denied, "denied");
        } else if (const auto* create = std::get_if<wire::CreateQueueRequest>(&request.operation)) {
            if (records.contains(name)) return fail(ErrorCode::queue_already_exists);
            changes += "create " + name + ";";
            records[name].name = {metadata::default_account, name};
            records[name].attributes = create->attributes;
            records[name].policies = create->policies;
            records[name].tags = create->tags;
        } else if (const auto* set = std::get_if<wire::SetAttributesRequest>(&request.operation)) {
            changes += "set " + name + ";";
            metadata::QueueRecord& record = records.at(name);
            record.attributes = metadata::merge_attributes(record.attributes, set->attributes, set->mask);
            record.policies = metadata::merge_policies(*record.policies, *set->policies, set->mask & known_mask);
        } else {
            changes += "tag " + name + ";";
            for (const auto& [key, value] : std::get<wire::TagQueueRequest>(request.operation).set)
                records.at(name).tags[key] = value;
        }
        response.body = wire::QueueResponse{records.at(name)};
        return response;
    }

    QueuesFile file;
    std::map<std::string, metadata::QueueRecord> records;
    std::string changes;
    std::string denied;
    bool hidden_once = false;
    uint32_t known_mask = UINT32_MAX;
};

TEST_F(QueuesApply, dead_letter_queues_come_first_and_a_second_run_changes_nothing) {
    const std::string queues = R"({name = "a", dead_letter_queue = "b", max_receives = 1, tags = {x = "y"}},
                                  {name = "b", dead_letter_queue = "c", max_receives = 1}, {name = "c"})";
    EXPECT_EQ(summary_of(apply(queues, true)), "3 created, 0 changed, 0 unchanged");
    EXPECT_EQ(changes, "");
    EXPECT_EQ(summary_of(apply(queues)), "3 created, 0 changed, 0 unchanged");
    EXPECT_EQ(changes, "create c;create b;create a;");
    EXPECT_EQ(summary_of(apply(queues)), "0 created, 0 changed, 3 unchanged");
    EXPECT_EQ(changes, "");
}

TEST_F(QueuesApply, what_the_file_omits_stays_and_a_declared_default_is_set) {
    apply(R"({name = "a", visibility = 60, delay = 5, tags = {old = "1"}})");
    const ApplyReport report = apply(R"({name = "a", visibility = 30, retention = "4d", tags = {new = "2"}})");
    ASSERT_EQ(report.done.size(), 1u);
    EXPECT_EQ(report.done[0].changed_keys, (std::vector<std::string>{"tags", "visibility"}));
    EXPECT_EQ(records["a"].attributes.visibility_ms, 30'000);
    EXPECT_EQ(records["a"].attributes.delay_ms, 5000);
    EXPECT_EQ(records["a"].tags.size(), 2u);
}

TEST_F(QueuesApply, reversing_a_dead_letter_queue_makes_no_cycle_on_the_way) {
    apply(R"({name = "a", dead_letter_queue = "b", max_receives = 1}, {name = "b"})");
    apply(R"({name = "b", dead_letter_queue = "a", max_receives = 1}, {name = "a", max_receives = 0})");
    EXPECT_EQ(changes, "set a;set b;");
    EXPECT_EQ(records["a"].policies->dead_letter_queue, "");
}

TEST_F(QueuesApply, nothing_changes_unless_the_whole_file_fits_the_cluster) {
    apply(R"({name = "a", dead_letter_queue = "b", max_receives = 1}, {name = "b"},
             {name = "closed", allow_sources = "none"}, {name = "small", max_messages = 5})");
    const std::pair<std::string, std::string> cases[] = {
        {R"(name = "x", dead_letter_queue = "y", max_receives = 1)", "y is not in the file and does not exist"},
        {R"(name = "x.fifo", dead_letter_queue = "b", max_receives = 1)", "b is of another kind"},
        {R"(name = "x", dead_letter_queue = "closed", max_receives = 1)", "the allow_sources of closed"},
        {R"(name = "b", dead_letter_queue = "a", max_receives = 1)", "dead letters would come back to b"},
        {R"(name = "small", partitions = 2)", "together with what the queue already has"},
        {R"(name = "eu-west-1:111122223333:x")", "the cluster's own region"},
        {R"(name = "us-east-1:000000000000:x")", "your account is 111122223333"},
        {R"(name = "x", policy = "{")", "q.toml:1: queue x: policy: "},
    };
    for (const auto& [queue, text] : cases) {
        const std::string error = refusal("{name = \"first\"}, {" + queue + "}");
        EXPECT_NE(error.find(text), std::string::npos) << error;
    }
}

TEST_F(QueuesApply, a_policy_is_read_for_the_users_account_and_the_clusters_region) {
    const auto with_resource = [](const std::string& arn) {
        return R"({name = "a", policy = '{"Statement": {"Effect": "Allow", "Principal": "*", "Action": "sqs:*", )"
               R"("Resource": "arn:aws:sqs:)" +
               arn + R"("}}'})";
    };
    for (const char* other : {"us-east-1:111122223333:a", "eu-west-1:000000000000:a"})
        EXPECT_NE(refusal(with_resource(other)).find("has no Resource that matches"), std::string::npos) << other;
    EXPECT_FALSE(apply(with_resource("eu-west-1:111122223333:a")).error);
    EXPECT_EQ(records["a"].policies->statements.size(), 1u);
}

TEST_F(QueuesApply, a_refusal_is_reported_after_what_was_done) {
    denied = "b";
    const ApplyReport report = apply(R"({name = "a"}, {name = "b"}, {name = "c"})");
    EXPECT_EQ(summary_of(report), "1 created, 0 changed, 0 unchanged");
    EXPECT_EQ(report.error.value_or(Error()).detail, "q.toml:1: queue b: denied");
    EXPECT_EQ(changes, "create a;");
}

TEST_F(QueuesApply, a_queue_that_another_client_has_just_created_is_changed) {
    apply(R"({name = "a", delay = 1})");
    hidden_once = true;
    EXPECT_EQ(summary_of(apply(R"({name = "a", delay = 2})")), "0 created, 1 changed, 0 unchanged");
    EXPECT_EQ(records["a"].attributes.delay_ms, 2000);
}

TEST_F(QueuesApply, an_attribute_that_the_cluster_drops_is_an_error) {
    apply(R"({name = "a"})");
    known_mask = ~metadata::late_deletes_bit;
    const ApplyReport report = apply(R"({name = "a", late_deletes = "accept"})");
    EXPECT_EQ(report.error.value_or(Error()).code, ErrorCode::unsupported_operation);
    EXPECT_TRUE(report.done.empty());
}

}  // namespace
}  // namespace quern::cli
