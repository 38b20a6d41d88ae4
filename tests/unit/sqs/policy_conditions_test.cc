// Tests how conditions, NotAction and NotResource are read from the text of a policy.
#include <fmt/format.h>

#include "system/metadata/authorise.h"
#include "system/sqs/policy.h"
#include "tests/unit/sqs/asking.h"

namespace quern::sqs {
namespace {

using metadata::Condition;
using metadata::Effect;
constexpr metadata::ActionSet only_send = metadata::action_bit(metadata::Action::send);

struct PolicyConditions : testing::Test {
    std::string text_with(const std::string& effect, const std::string& members) const {
        return fmt::format(R"({{"Version":"{}","Statement":{{"Effect":"{}",{}}}}})", version, effect, members);
    }
    // Returns the fault's code and message; empty if there is none.
    std::string read_members(const std::string& effect, const std::string& members) {
        policies = {};
        const std::optional<Fault> fault = read_policy(text_with(effect, members), caller, "q", policies);
        return fault ? fmt::format("{}: {}", fault_info(fault->kind).code, fault->message) : "";
    }
    std::string read_condition(const std::string& effect, const std::string& condition) {
        return read_members(effect, R"("Principal":{"AWS":["*"]},"Action":"SQS:SendMessage","Condition":)" + condition);
    }

    Caller caller{UserId(7), "team", "111122223333", "eu", "sqs", "http://h", {}, {}, "eu"};
    std::string version = "2012-10-17";
    metadata::QueuePolicies policies;
    const std::string without_tls = R"({"Bool":{"aws:SecureTransport":"false"}})";
};

TEST_F(PolicyConditions, are_read_in_each_form_that_iam_allows) {
    const Condition tls{"Bool", "aws:SecureTransport", {"false"}};
    const std::pair<std::string, std::vector<Condition>> rows[] = {
        {"{}", {}},
        {without_tls, {tls}},
        {R"({"Bool":{"aws:SecureTransport":false}})", {tls}},
        {R"({"Bool":{"aws:SecureTransport":[false]}})", {tls}},
        {R"({"BoolIfExists":{"AWS:securetransport":["false"]}})", {{"BoolIfExists", "AWS:securetransport", {"false"}}}},
        {R"({"StringEquals":{"aws:PrincipalAccount":[444455556666,"1"],"aws:username":"a"},"Null":{"aws:SourceArn":true}})",
         {{"StringEquals", "aws:PrincipalAccount", {"444455556666", "1"}},
          {"StringEquals", "aws:username", {"a"}},
          {"Null", "aws:SourceArn", {"true"}}}},
    };
    for (const auto& [text, conditions] : rows) {
        for (const Effect effect : {Effect::allow, Effect::deny}) {
            EXPECT_EQ(read_condition(effect == Effect::allow ? "Allow" : "Deny", text), "");
            EXPECT_EQ(policies.statements, (std::vector<metadata::Statement>{{effect, only_send, {"*"}, conditions}}))
                << text;
        }
    }
}

TEST_F(PolicyConditions, that_cannot_be_evaluated_allow_nothing_and_are_named_in_the_refusal_of_a_deny) {
    struct Row {
        std::string condition;
        std::string_view code;
        std::string_view cause;
    };
    constexpr std::string_view lacking = "UnsupportedOperation";
    const Row rows[] = {
        {R"({"StringNotEquals":{"aws:sourceVpce":"vpce-1"}})", lacking, "aws:sourceVpce"},
        {R"({"Bool":{"aws:SecureTransport":"true"},"StringNotEquals":{"aws:PrincipalOrgID":"o"}})", lacking,
         "aws:PrincipalOrgID"},
        {R"({"StringNotEquals":{"aws:ResourceTag/team":"a"}})", lacking, "aws:ResourceTag/team"},
        {R"({"StringNotEquals":{"aws:username":"${aws:PrincipalTag/a}"}})", lacking, "${aws:PrincipalTag/a}"},
        {R"({"StringNotEquals":{"aws:username":[]}})", lacking, "no value for aws:username"},
        {R"({"BinaryEquals":{"aws:username":"YQ=="}})", lacking, "BinaryEquals"},
        {R"({"NumericNotEquals":{"aws:SourceIp":1}})", lacking, "NumericNotEquals"},
        {R"({"StringEqual":{"aws:username":"a"}})", "InvalidAttributeValue", "StringEqual"},
    };
    for (const Row& row : rows) {
        EXPECT_EQ(read_condition("Allow", row.condition), "");
        EXPECT_TRUE(policies.statements.empty()) << row.condition;
        EXPECT_TRUE(says(read_condition("Deny", row.condition), row.code));
        EXPECT_TRUE(says(read_condition("Deny", row.condition), row.cause));
    }
    version = "2008-10-17";
    EXPECT_TRUE(says(read_condition("Deny", R"({"StringLike":{"aws:username":"${aws:username}"}})"), "2012-10-17"));
    const std::string in_region = R"({"StringNotEquals":{"aws:RequestedRegion":"eu"}})";
    EXPECT_EQ(read_condition("Deny", in_region), "");
    caller.own_region = "";
    EXPECT_TRUE(says(read_condition("Deny", in_region), "sqs_region"));
}

TEST_F(PolicyConditions, that_are_malformed_are_refused_with_the_cause) {
    const std::pair<std::string, std::string_view> rows[] = {
        {"null", "not an object"},
        {"[" + without_tls + "]", "not an object"},
        {R"({"Bool":"false"})", "keys and values for Bool"},
        {R"({"Bool":{}})", "keys and values for Bool"},
        {R"({"Bool":{"aws:SecureTransport":null}})", "for aws:SecureTransport"},
        {R"({"Bool":{"aws:SecureTransport":[["false"]]}})", "for aws:SecureTransport"},
        {R"({"Bool":{"aws:SecureTransport":"no"}})", "not true or false"},
        {R"({"NotIpAddress":{"aws:SourceIp":"10.0.0.0/33"}})", "10.0.0.0/33"},
        {R"({"DateLessThan":{"aws:CurrentTime":"tomorrow"}})", "not a date"},
        {R"({"Bool":{"aws:SecureTransport":"true"},"Bool":{"aws:ViaAWSService":"false"}})", "Bool is given twice"},
    };
    for (const auto& [condition, cause] : rows) {
        for (const char* effect : {"Allow", "Deny"}) {
            const std::string fault = read_condition(effect, condition);
            EXPECT_TRUE(says(fault, "InvalidAttributeValue: Invalid value for the parameter Policy."));
            EXPECT_TRUE(says(fault, cause));
        }
    }
}

// So a user who only creates queues can still set it.
TEST_F(PolicyConditions, an_allow_for_a_topic_gives_nothing_away_in_a_cluster_without_topics) {
    caller.level = lossless_level;
    const std::string topic =
        R"("Action":"sqs:SendMessage","Condition":{"ArnEquals":{"aws:SourceArn":"arn:aws:sns:eu:1:t"}})";
    for (const std::string principal : {R"("Principal":"*",)", R"("Principal":{"Service":"sns.amazonaws.com"},)"}) {
        EXPECT_EQ(read_members("Allow", principal + topic), "");
        EXPECT_TRUE(policies.statements.empty());
        EXPECT_EQ(find_policy_mistake(text_with("Allow", principal + topic), caller, "q"), "");
    }
}

TEST_F(PolicyConditions, are_not_read_below_the_feature_level) {
    caller.level = lossless_level - 1;
    caller.origin = "https://proxy";
    EXPECT_EQ(read_condition("Allow", "{}"), "");
    EXPECT_TRUE(policies.statements.empty());
    EXPECT_TRUE(says(read_condition("Deny", without_tls), "feature level 7"));
    caller.port_has_tls = true;
    EXPECT_EQ(read_condition("Deny", without_tls), "");
    EXPECT_TRUE(policies.statements.empty());
}

TEST_F(PolicyConditions, the_usual_deny_without_tls_is_enforced_whatever_else_it_names) {
    EXPECT_EQ(read_members("Deny", R"("Action":["sqs:SendMessageBatch"],"Condition":)" + without_tls), "");
    ASSERT_EQ(policies.statements.size(), 1U);
    EXPECT_EQ(policies.statements[0].principals, std::vector<std::string>{"*"});
    EXPECT_NE(policies.statements[0].actions & only_send, 0U);
    EXPECT_EQ(policies.statements[0].conditions.size(), 1U);
}

TEST_F(PolicyConditions, not_action_and_not_resource_are_read_where_that_is_exact) {
    const auto actions = [this](const char* effect, const std::string& members) {
        EXPECT_EQ(read_members(effect, R"("Principal":"*",)" + members), "");
        return policies.statements.empty() ? 0 : policies.statements[0].actions & metadata::shared_actions;
    };
    const metadata::ActionSet reads = metadata::action_bit(metadata::Action::get_attributes);
    for (const char* effect : {"Allow", "Deny"}) {
        EXPECT_EQ(actions(effect, R"("NotAction":"sqs:SendMessage")"), metadata::shared_actions & ~only_send);
        EXPECT_EQ(actions(effect, R"("Action":"sqs:Send*","NotResource":"arn:aws:sqs:eu:*:other")"), only_send);
        EXPECT_EQ(actions(effect, R"("Action":"sqs:Send*","NotResource":["arn:aws:sqs:eu:*:q"])"), 0U);
    }
    EXPECT_EQ(actions("Allow", R"("NotAction":"sqs:GetQueueAttributes")"), metadata::shared_actions & ~reads);
    EXPECT_EQ(actions("Allow", R"("NotAction":"sqs:SendMesage")"), 0U);
    EXPECT_EQ(actions("Allow", R"("NotAction":[])"), 0U);
    EXPECT_EQ(actions("Allow", R"("Action":"*","NotResource":"arn:aws:sqs:us:*:q")"), 0U);
    EXPECT_EQ(actions("Allow", R"("Action":"*","NotResource":"q")"), 0U);
    EXPECT_TRUE(says(read_members("Deny", R"("Principal":"*","NotAction":"sqs:GetQueueAttributes")"), "main action"));
    EXPECT_TRUE(says(read_members("Deny", R"("NotPrincipal":{"AWS":"*"},"Action":"*")"), "aws:PrincipalArn"));
}

TEST_F(PolicyConditions, a_refused_deny_names_the_action) {
    EXPECT_TRUE(says(read_members("Deny", R"("Principal":"*","Action":["sqs:SendMessage","sqs:SendMessageBatch"])"),
                     "the unknown action sqs:SendMessageBatch"));
    EXPECT_TRUE(says(read_members("Deny", R"("Principal":"*","Action":["sqs:DeleteQueue","sqs:AddPermission"])"),
                     "without the main action SetQueueAttributes"));
}

TEST_F(PolicyConditions, a_byte_order_mark_changes_nothing) {
    ASSERT_EQ(read_condition("Deny", without_tls), "");
    metadata::QueuePolicies marked;
    EXPECT_FALSE(read_policy("\xef\xbb\xbf" + policies.document + "\r\n", caller, "q", marked));
    EXPECT_EQ(marked, policies);
}

TEST_F(PolicyConditions, that_were_stored_without_effect_do_not_come_into_force_by_add_permission) {
    caller.level = lossless_level - 1;
    ASSERT_EQ(read_condition("Allow", R"({"Bool":{"aws:SecureTransport":"true"}})"), "");
    wire::QueueStatusResponse status;
    status.record.policies = policies;
    Asking asking("AddPermission", on_q(R"("Label":"l","AWSAccountIds":["444455556666"],"Actions":["SendMessage"])"));
    ASSERT_EQ(asking.answer(status).outcome(), "asks");
    EXPECT_EQ(asking.operation<wire::SetAttributesRequest>().policies->statements,
              (std::vector<metadata::Statement>{{Effect::allow, only_send, {"444455556666"}}}));
}

}  // namespace
}  // namespace quern::sqs
