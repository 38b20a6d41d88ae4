// Tests the policies of topics, and what a queue's policy keeps about deliveries from topics.
#include <fmt/format.h>

#include "system/metadata/authorise.h"
#include "system/sqs/policy.h"
#include "tests/unit/sqs/asking.h"

namespace quern::sqs {
namespace {

struct TopicPolicy : testing::Test {
    using Permissions = metadata::Action;
    using Statements = std::vector<metadata::Statement>;
    static constexpr metadata::Effect allow = metadata::Effect::allow;
    static constexpr metadata::ActionSet sends = metadata::action_bit(Permissions::send);

    static std::string document(const std::string& effect, const std::string& members) {
        return fmt::format(R"({{"Statement":{{"Effect":"{}",{}}}}})", effect, members);
    }
    Statements statements_of(const std::string& text, const std::string& name) const {
        metadata::QueuePolicies policies;
        const std::optional<Fault> fault = read_policy(text, caller, name, policies);
        EXPECT_FALSE(fault) << fault->message;
        return policies.statements;
    }
    // Returns what a user of another account may do to the topic under this policy.
    std::string guest_may(const std::string& text) const {
        metadata::UserRecord guest;
        guest.account = "444455556666";
        guest.grants = {{allow, metadata::queue_actions, ""}};
        metadata::QueueRecord topic;
        topic.name = {caller.account, "~t"};
        topic.policies = metadata::QueuePolicies{.statements = statements_of(text, "~t")};
        std::string names;
        for (uint8_t number = 0; number < static_cast<uint8_t>(Permissions::count); ++number) {
            const auto action = static_cast<Permissions>(number);
            if (metadata::access_to(guest, action, topic, {}).allowed) names.append(action_name(action)).append(" ");
        }
        return names;
    }

    Caller caller{UserId(7), "team", "111122223333", "eu", "sns", "http://h", {}, {}, "eu"};
    const std::string arn = "arn:aws:sns:eu:111122223333:t";
    const std::string service = R"("Principal":{"Service":"sns.amazonaws.com"},"Action":"sqs:*")";
    const std::string from_topic = R"(,"Condition":{"ArnEquals":{"aws:SourceArn":")" + arn + R"("}})";
};

TEST_F(TopicPolicy, has_the_actions_and_the_arn_of_sns) {
    const std::pair<std::string, std::string> rows[] = {
        {R"("Action":"SNS:Publish","Resource":")" + arn + '"', "send "},
        {R"("Action":["sns:Subscribe","sns:Receive"],"Resource":"arn:aws:sns:*:*:t")", "receive "},
        {R"("Action":"sns:*")", "send receive get_attributes "},
        {R"("NotAction":"sns:Publish")", "receive get_attributes "},
        {R"("Action":"sns:ListTagsForResource")", ""},
        {R"("Action":"sqs:*")", ""},
        {R"("Action":"sns:*","Resource":"arn:aws:sqs:eu:111122223333:t")", ""},
    };
    for (const auto& [members, expected] : rows) {
        EXPECT_EQ(guest_may(document("Allow", R"("Principal":"*",)" + members)), expected) << members;
    }
    const std::string of_sqs = document("Deny", R"("Principal":"*","Action":"sqs:SendMessage")");
    EXPECT_TRUE(says(find_policy_mistake(of_sqs, caller, "~t"), "the unknown action sqs:SendMessage"));
}

TEST_F(TopicPolicy, the_default_admits_no_other_account_until_a_permission_is_added) {
    const std::string standard = default_topic_policy(arn);
    EXPECT_TRUE(says(standard, R"({"StringEquals":{"AWS:SourceOwner":"111122223333"}})"));
    EXPECT_EQ(statements_of(standard, "~t"), Statements{});
    const Checked<std::string> added = with_permission("", {"guest", {"444455556666"}, {"Publish"}}, arn);
    ASSERT_TRUE(added.has_value());
    EXPECT_EQ(guest_may(*added), "send ");
    EXPECT_EQ(without_permission(*added, "guest").value(), standard);
    EXPECT_FALSE(check_shared_action("Publish", true));
    for (const char* name : {"DeleteTopic", "SendMessage"}) EXPECT_TRUE(check_shared_action(name, true)) << name;
}

TEST_F(TopicPolicy, a_queue_keeps_an_allow_for_topics_as_a_permission_to_send) {
    const metadata::Condition source{"ArnEquals", "aws:SourceArn", {arn}};
    const std::pair<std::string, Statements> rows[] = {
        {service, {{allow, sends, {"sns.amazonaws.com"}}}},
        {service + from_topic, {{allow, sends, {"sns.amazonaws.com"}, {source}}}},
        {R"("Principal":"*","Action":"sqs:*")" + from_topic, {{allow, sends, {"*"}, {source}}}},
        {R"("Principal":{"AWS":"444455556666","Service":["x","sns.amazonaws.com"]},"Action":"sqs:SendMessage")",
         {{allow, sends, {"444455556666", "sns.amazonaws.com"}}}},
        {R"("Principal":"*","Action":"sqs:PurgeQueue")" + from_topic, {}},
        {R"("Principal":{"AWS":"444455556666"},"Action":"sqs:*")" + from_topic, {}},
        {R"("Principal":{"Service":"s3.amazonaws.com"},"Action":"sqs:*")" + from_topic, {}},
    };
    for (const auto& [members, expected] : rows) {
        EXPECT_EQ(statements_of(document("Allow", members), "q"), expected) << members;
    }
}

TEST_F(TopicPolicy, a_deny_names_the_service_from_the_feature_level_on) {
    const std::string deny = document("Deny", service);
    EXPECT_EQ(statements_of(deny, "q").at(0).principals, std::vector<std::string>{"sns.amazonaws.com"});
    caller.level = lossless_level;
    EXPECT_TRUE(statements_of(deny, "q").at(0).principals.empty());
}

TEST_F(TopicPolicy, add_permission_keeps_the_meaning_of_a_policy_from_before_topics) {
    caller.level = lossless_level;
    const std::string text = R"({"Statement":[{"Effect":"Allow",)" + service + from_topic +
                             R"(},{"Effect":"Deny","Principal":"*","Action":"sqs:*")" + from_topic + "}]}";
    Statements expected = statements_of(text, "q");
    ASSERT_EQ(expected.size(), 1U);
    wire::QueueStatusResponse status;
    status.record.policies = metadata::QueuePolicies{.statements = expected, .document = text};
    Asking asking("AddPermission", on_q(R"("Label":"l","AWSAccountIds":["444455556666"],"Actions":["SendMessage"])"));
    ASSERT_EQ(asking.answer(status).outcome(), "asks");
    expected.push_back({allow, sends, {"444455556666"}});
    EXPECT_EQ(asking.operation<wire::SetAttributesRequest>().policies->statements, expected);
}

}  // namespace
}  // namespace quern::sqs
