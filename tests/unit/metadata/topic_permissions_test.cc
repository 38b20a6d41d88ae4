// Tests grants on topics, and whether a topic may deliver to a queue.
#include "system/base/prng.h"
#include "system/metadata/authorise.h"
#include "system/metadata/listable.h"
#include "tests/unit/metadata/topics_fixture.h"

namespace quern::metadata {
namespace {

TEST(TopicGrants, a_prefix_covers_both_kinds_and_an_exact_grant_one) {
    const std::tuple<const char*, bool, bool> rows[] = {
        {"", true, true},         {"ord", true, true},       {"x", false, false},
        {"orders$", true, false}, {"~orders$", false, true}, {"~ord$", false, false},
    };
    for (const auto& [prefix, queue, topic] : rows) {
        const Grant grant{Effect::allow, 1, prefix};
        EXPECT_TRUE(validate_grant(grant)) << prefix;
        EXPECT_EQ(covers(grant, "orders"), queue) << prefix;
        EXPECT_EQ(covers(grant, "~orders"), topic) << prefix;
    }
    for (const char* wrong : {"~", "~orders", "~$", "~~a$", "~a*$", "a~$"}) {
        EXPECT_FALSE(validate_grant({Effect::allow, 1, wrong})) << wrong;
    }
}

TEST(TopicGrants, a_listing_skips_no_visible_name_and_stays_within_its_kind) {
    const std::vector<std::string> stems = {"a", "aa", "ab", "b", "ba", "c"};
    Prng random(92);
    for (int round = 0; round < 2000; ++round) {
        UserRecord user;
        for (uint64_t count = random.below(5); count > 0; --count) {
            const std::string& stem = stems[random.below(stems.size())];
            const std::array<std::string, 4> forms = {"", stem, stem + '$', topic_mark + stem + '$'};
            user.grants.push_back({random.below(3) == 0 ? Effect::deny : Effect::allow, action_bit(Action::list_queues),
                                   forms[random.below(forms.size())]});
        }
        for (const std::string mark : {"", "~"}) {
            std::string after = mark;
            for (const std::string& stem : stems) {
                const std::optional<std::string> from = next_listable(user, after);
                ASSERT_TRUE(!from || is_topic_name(*from) == is_topic_name(mark));
                if (!is_listable(user, mark + stem, Action::list_queues)) continue;
                ASSERT_TRUE(from && *from < mark + stem) << "round " << round << " skips " << mark << stem;
                after = mark + stem;
            }
        }
    }
    UserRecord user;
    user.grants = {{Effect::allow, action_bit(Action::list_queues), "orders$"}};
    EXPECT_FALSE(next_listable(user, "~"));
    user.grants[0].queue_prefix = "~orders$";
    EXPECT_FALSE(next_listable(user, ""));
    EXPECT_GT(next_listable(user, "~"), "~order");
}

struct TopicDelivery : testing::Test {
    static constexpr ActionSet sends = action_bit(Action::send);

    bool delivers(std::vector<Statement> statements, bool diverts = false) {
        target.policies = QueuePolicies{.statements = std::move(statements)};
        return may_deliver(topic_name("events"), subscription, target, diverts, ClusterTime{1'800'000'000'000});
    }

    const std::string sns{sns_principal};
    const std::string arn = "arn:aws:sns:eu:000000000000:events";
    Subscription subscription{.region = "eu"};
    QueueRecord target{.id = {},
                       .name = queue_name("jobs"),
                       .group = {},
                       .attributes = {},
                       .tags = {},
                       .version = {},
                       .created = {},
                       .modified = {},
                       .owner = {}};
};

TEST_F(TopicDelivery, without_an_allow_the_subscribers_permission_counts_within_one_account) {
    EXPECT_FALSE(delivers({}));
    subscription.may_send = true;
    EXPECT_TRUE(delivers({}));
    EXPECT_FALSE(delivers({}, true));
    target.name.account = "far:000000000000";
    EXPECT_TRUE(delivers({}));
    subscription = {.may_send_dead_letters = true};
    EXPECT_FALSE(delivers({}));
    EXPECT_TRUE(delivers({}, true));
    target.name.account = "111122223333";
    EXPECT_FALSE(delivers({}, true));
}

TEST_F(TopicDelivery, only_statements_about_sends_of_the_service_count_and_a_deny_wins) {
    target.name.account = "111122223333";
    EXPECT_TRUE(delivers({{Effect::allow, sends, {sns}}}));
    EXPECT_TRUE(delivers({{Effect::allow, sends, {"*"}}}));
    EXPECT_FALSE(delivers({{Effect::allow, sends, {default_account}}}));
    EXPECT_FALSE(delivers({{Effect::allow, action_bit(Action::receive), {sns}}}));
    EXPECT_FALSE(delivers({{Effect::allow, sends, {sns}}, {Effect::deny, sends, {"*"}}}));
    EXPECT_TRUE(delivers({{Effect::allow, sends, {sns}}, {Effect::deny, sends, {default_account}}}));
    target.name.account = default_account;
    subscription.may_send = true;
    EXPECT_FALSE(delivers({{Effect::deny, sends, {sns}}}));
}

TEST_F(TopicDelivery, conditions_see_the_topic_as_their_source) {
    const std::pair<Condition, std::optional<bool>> rows[] = {
        {{"ArnEquals", "aws:SourceArn", {"arn:aws:sns:eu:000000000000:other", arn}}, true},
        {{"ArnLike", "aws:sourcearn", {"arn:aws:sns:*:000000000000:ev*"}}, true},
        {{"ArnEquals", "aws:SourceArn", {"arn:aws:sns:us:000000000000:events"}}, false},
        {{"ArnNotEquals", "aws:SourceArn", {arn}}, false},
        {{"StringEquals", "aws:SourceAccount", {default_account}}, true},
        {{"StringEquals", "aws:SourceAccount", {"${aws:ResourceAccount}"}}, true},
        {{"StringEquals", "AWS:SourceOwner", {"111122223333"}}, false},
        {{"Null", "aws:SourceArn", {"true"}}, false},
        {{"Bool", "aws:SecureTransport", {"false"}}, false},
        {{"Bool", "aws:PrincipalIsAWSService", {"true"}}, true},
        {{"StringEquals", "aws:PrincipalAccount", {default_account}}, false},
        {{"NotIpAddress", "aws:SourceIp", {"10.0.0.0/8"}}, true},
        {{"StringLike", "aws:SourceArn", {"${aws:username}*"}}, std::nullopt},
        {{"DateLessThan", "aws:CurrentTime", {"2099-01-01T00:00:00Z"}}, true},
        {{"DateGreaterThan", "aws:CurrentTime", {"2099-01-01T00:00:00Z"}}, false},
        {{"StringEquals", "aws:SourceVpce", {"vpce-1"}}, std::nullopt},
    };
    for (const auto& [condition, holds] : rows) {
        EXPECT_EQ(delivers({{Effect::allow, sends, {"*"}, {condition}}}), holds.value_or(false)) << condition.key;
        EXPECT_EQ(delivers({{Effect::allow, sends, {"*"}}, {Effect::deny, sends, {"*"}, {condition}}}),
                  !holds.value_or(true))
            << condition.key;
    }
}

TEST_F(TopicDelivery, an_allow_for_the_service_admits_no_user) {
    UserRecord guest;
    guest.account = "111122223333";
    guest.grants = {{Effect::allow, queue_actions, ""}};
    ASSERT_TRUE(delivers(
        {{Effect::allow, sends, {sns}}, {Effect::allow, sends, {"*"}, {{"ArnEquals", "aws:SourceArn", {arn}}}}}));
    EXPECT_FALSE(access_to(guest, Action::send, target, {}).allowed);
    EXPECT_FALSE(allowed_on(guest, Action::send, target));
}

TEST_F(TopicDelivery, the_arn_has_the_topics_own_region_if_there_is_one) {
    EXPECT_EQ(topic_arn(topic_name("events"), "eu"), arn);
    EXPECT_EQ(topic_arn({"eu:000000000000", "~events"}, "us"), arn);
    EXPECT_EQ(topic_arn(topic_name("t"), ""), "arn:aws:sns:us-east-1:000000000000:t");
}

}  // namespace
}  // namespace quern::metadata
