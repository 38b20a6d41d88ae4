// The actions on subscriptions, and the listings.
#include "system/base/percent_encoding.h"
#include "tests/unit/sns/calling.h"

namespace quern::sns {
namespace {

using metadata::ChangeSubscription;

std::string subscribing(const std::string& endpoint = "arn:aws:sqs:eu:111122223333:q") {
    return on_topic() + "&Protocol=sqs&Endpoint=" + endpoint;
}

ChangeSubscription change_of(const sqs::Asking& asking) {
    return *asking.operation<wire::ChangeSubscriptionRequest>().change;
}

std::string next_token(const sqs::Asking& asking) {
    const std::string text = asking.outcome();
    const size_t begin = text.find("<NextToken>");
    if (begin == std::string::npos) return {};
    return percent_encoded(text.substr(begin + 11, text.find("</NextToken>") - begin - 11));
}

TEST(SnsSubscriptions, a_subscription_gets_envelopes_and_names_only_what_is_given) {
    auto asking = call("Subscribe", subscribing());
    const ChangeSubscription change = change_of(asking);
    EXPECT_FALSE(change.subscription.raw);
    EXPECT_EQ(change.mask, 0u);
    EXPECT_EQ(change.subscription.queue, (metadata::QueueName{"111122223333", "q"}));
    EXPECT_EQ(change.subscription.service_url, "http://h");
    asking.answer(wire::QueueResponse{
        topic_status("t", {.subscriptions = {subscription_of(4, "p"), subscription_of(5, "q")}}).record});
    EXPECT_TRUE(says(asking.outcome(), "<SubscriptionArn>" + subscription_arn(5) + "<"));

    const ChangeSubscription full = change_of(call(
        "Subscribe", subscribing() + attribute(1, "RawMessageDelivery", "TRUE") +
                         attribute(2, "FilterPolicy", R"({"a":{"b":[1]}})") +
                         attribute(3, "FilterPolicyScope", "MessageBody") +
                         attribute(4, "RedrivePolicy", R"({"deadLetterTargetArn":"arn:aws:sqs:eu:111122223333:d"})")));
    EXPECT_EQ(full.mask, 15u);
    EXPECT_TRUE(full.subscription.raw);
    EXPECT_EQ(full.subscription.filter_scope, metadata::FilterScope::body);
    EXPECT_EQ(full.subscription.dead_letter_queue, "d");
}

TEST(SnsSubscriptions, a_queue_may_be_in_another_region) {
    sqs::Caller caller = team();
    const std::string far = subscribing("arn:aws:sqs:us:000000000000:q");
    EXPECT_EQ(change_of(call("Subscribe", far, caller)).subscription.queue.account, "000000000000");
    caller.own_region = "eu";
    EXPECT_EQ(change_of(call("Subscribe", far, caller)).subscription.queue.account, "us:000000000000");
}

TEST(SnsSubscriptions, only_queues_can_subscribe) {
    EXPECT_TRUE(says(error_of(call("Subscribe", on_topic() + "&Protocol=https&Endpoint=https://h")),
                     "does not support the protocol https"));
    EXPECT_EQ(error_of(call("Subscribe", on_topic() + "&Protocol=x")),
              invalid_parameter("Amazon SNS does not support this protocol string: x"));
    for (const char* endpoint :
         {"http://h/111122223333/q", "arn:aws:sns:eu:111122223333:u", "arn:aws:sqs:eu:111122223333:~u"})
        EXPECT_EQ(error_of(call("Subscribe", subscribing(endpoint))), invalid_parameter("SQS endpoint ARN"));
    EXPECT_TRUE(says(error_of(call("Subscribe", subscribing() + ".fifo")), "FIFO SQS Queues can not be subscribed"));
    EXPECT_TRUE(says(error_of(call("Subscribe", subscribing()).refuse(Error(ErrorCode::over_limit))),
                     "403 SubscriptionLimitExceeded"));
    EXPECT_EQ(error_of(call("Subscribe", subscribing() + attribute(1, "RawMessageDelivery", "true"))
                           .refuse(Error(ErrorCode::already_exists))),
              invalid_parameter("Attributes Reason: Subscription already exists with different attributes"));
}

TEST(SnsSubscriptions, wrong_attributes_reach_no_cluster) {
    const auto redrive = [](const std::string& arn) { return R"({"deadLetterTargetArn":")" + arn + R"("})"; };
    const std::vector<std::array<std::string, 3>> cases{
        {"Owner", "x", "AttributeName"},
        {"RawMessageDelivery", "", "RawMessageDelivery: Invalid value []. Must be true or false."},
        {"FilterPolicy", R"({"a":[]})", "FilterPolicy: Empty arrays are not allowed"},
        {"FilterPolicyScope", "x",
         "FilterPolicyScope: Invalid value [x]. Please use either MessageBody or MessageAttributes"},
        {"RedrivePolicy", redrive("q"), "RedrivePolicy: deadLetterTargetArn is an invalid arn"},
        {"RedrivePolicy", redrive("arn:aws:sns:eu:111122223333:d"),
         "RedrivePolicy: deadLetterTargetArn must be a SQS queue"},
        {"RedrivePolicy", redrive("arn:aws:sqs:eu:000000000000:d"),
         "RedrivePolicy: deadLetterTargetArn must be in the account and region of the topic"},
        {"ReplayPolicy", R"({"a":1})", "ReplayPolicy Reason: Quern does not support archives and replay"},
    };
    for (const auto& [name, value, what] : cases) {
        const std::string set =
            fmt::format("SubscriptionArn={}&AttributeName={}&AttributeValue={}", subscription_arn(5), name, value);
        EXPECT_EQ(error_of(call("SetSubscriptionAttributes", set)), invalid_parameter(what));
        EXPECT_EQ(error_of(call("Subscribe", subscribing() + attribute(1, name, value))),
                  invalid_parameter("Attributes Reason: " + what));
    }
}

TEST(SnsSubscriptions, terraform_can_clear_the_filter_and_the_dead_letter_queue) {
    const std::string set = "SubscriptionArn=" + subscription_arn(5) + "&AttributeName=";
    const ChangeSubscription filter =
        change_of(call("SetSubscriptionAttributes", set + "FilterPolicy&AttributeValue={ }"));
    EXPECT_EQ(filter.mask, ChangeSubscription::filter_bit);
    EXPECT_EQ(filter.subscription.filter, "");
    EXPECT_EQ(filter.subscription.serial, CatalogueVersion(5));
    EXPECT_EQ(change_of(call("SetSubscriptionAttributes", set + "RedrivePolicy")).mask,
              ChangeSubscription::dead_letter_queue_bit);
}

TEST(SnsSubscriptions, a_closing_subscription_is_gone) {
    metadata::Subscription one = subscription_of(5, "q");
    const auto shown = [&one] {
        return error_of(call("GetSubscriptionAttributes", "SubscriptionArn=" + subscription_arn(5))
                            .answer(topic_status("t", {.subscriptions = {one}})));
    };
    EXPECT_TRUE(says(shown(), entry_text("Endpoint", "arn:aws:sqs:eu:111122223333:q")));
    EXPECT_TRUE(says(shown(), entry_text("SubscriptionPrincipal", "arn:aws:iam::111122223333:user/team")));
    EXPECT_FALSE(says(shown(), "FilterPolicyScope"));
    one.filter = R"({"a":[1]})";
    EXPECT_TRUE(says(shown(), entry_text("FilterPolicyScope", "MessageAttributes")));
    one.closed_at = CatalogueVersion(6);
    EXPECT_EQ(shown(), "404 NotFound: Subscription does not exist");
}

TEST(SnsSubscriptions, unsubscribing_from_nothing_succeeds) {
    const std::string topic = "SubscriptionArn=arn:aws:sns:eu:111122223333:t";
    EXPECT_TRUE(call("Unsubscribe", topic + ":8a21d249-4329-4871-acc6-7be709c6ea7f").outcome().starts_with("200 "));
    auto asking = call("Unsubscribe", "SubscriptionArn=" + subscription_arn(5));
    EXPECT_EQ(change_of(asking).step, ChangeSubscription::Step::unsubscribe);
    EXPECT_TRUE(asking.refuse(Error(ErrorCode::queue_does_not_exist)).outcome().starts_with("200 "));
    EXPECT_EQ(error_of(call("Unsubscribe", topic)), invalid_parameter("SubscriptionId"));
}

TEST(SnsListings, topics_come_in_pages) {
    auto first = call("ListTopics", "");
    EXPECT_EQ(first.operation<wire::ListQueuesRequest>().prefix, "~");
    first.answer(wire::ListQueuesResponse{{"~a"}, true, {}, {}});
    EXPECT_TRUE(
        says(first.outcome(), "<Topics><member><TopicArn>arn:aws:sns:eu:111122223333:a</TopicArn></member></Topics>"));
    EXPECT_EQ(call("ListTopics", "NextToken=" + next_token(first)).operation<wire::ListQueuesRequest>().after, "~a");
    EXPECT_EQ(error_of(call("ListTopics", "NextToken=x y")), invalid_parameter("NextToken"));
}

TEST(SnsListings, a_page_of_subscriptions_goes_on_in_the_middle_of_a_topic) {
    metadata::QueuePolicies sixty;
    for (uint64_t number = 1; number <= 60; ++number)
        sixty.subscriptions.push_back(subscription_of(number, fmt::format("q{}", number)));
    auto first = call("ListSubscriptions", "");
    first.answer(wire::ListQueuesResponse{{"~a", "~hidden", "~t", "~u"}, false, {}, {}})
        .answer(topic_status("a", sixty));
    first.refuse(Error(ErrorCode::access_denied)).answer(topic_status("t", sixty));
    EXPECT_TRUE(says(first.outcome(), subscription_arn(40)));
    EXPECT_FALSE(says(first.outcome(), subscription_arn(41)));

    auto second = call("ListSubscriptions", "NextToken=" + next_token(first));
    EXPECT_EQ(second.answer(wire::ListQueuesResponse{{"~u"}, false, {}, {}}).request().queue_name, "~t");
    second.answer(topic_status("t", sixty)).answer(topic_status("u", {.subscriptions = {subscription_of(1, "last")}}));
    EXPECT_FALSE(says(second.outcome(), subscription_arn(40)));
    EXPECT_TRUE(says(second.outcome(), subscription_arn(41)));
    EXPECT_TRUE(says(second.outcome(), ":last</Endpoint>"));
    EXPECT_EQ(next_token(second), "");
    EXPECT_EQ(error_of(call("ListSubscriptionsByTopic", on_topic("u") + "&NextToken=" + next_token(first))),
              invalid_parameter("NextToken"));
    EXPECT_TRUE(
        says(error_of(call("ListSubscriptionsByTopic", on_topic()).refuse(Error(ErrorCode::queue_does_not_exist))),
             "404 NotFound"));
}

}  // namespace
}  // namespace quern::sns
