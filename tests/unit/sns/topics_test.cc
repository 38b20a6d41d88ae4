// The actions on topics, their tags and their policies.
#include "system/metadata/validate.h"
#include "tests/unit/sns/calling.h"

namespace quern::sns {
namespace {

std::string setting(const std::string& name, const std::string& value, const std::string& topic = "t") {
    return on_topic(topic) + "&AttributeName=" + name + "&AttributeValue=" + value;
}

TEST(SnsTopics, a_new_topic_has_the_mark_and_a_backlog_limit) {
    auto asking = call("CreateTopic", "Name=t&Tags.member.1.Key=a&Tags.member.1.Value=b" +
                                          attribute(1, "DisplayName", "T") + attribute(2, "KmsMasterKeyId", ""));
    EXPECT_EQ(asking.request().queue_name, "~t");
    EXPECT_TRUE(asking.request().is_topic);
    const auto create = asking.operation<wire::CreateQueueRequest>();
    EXPECT_EQ(create.attributes, metadata::default_topic_attributes());
    EXPECT_EQ(create.policies->topic_settings, (std::map<std::string, std::string>{{"DisplayName", "T"}}));
    metadata::QueueRecord record = topic_status("t", *create.policies).record;
    record.tags = create.tags;
    EXPECT_EQ(asking.answer(wire::QueueResponse{record}).outcome(),
              R"(200 <?xml version="1.0"?><CreateTopicResponse xmlns="http://sns.amazonaws.com/doc/2010-03-31/">)"
              "<CreateTopicResult><TopicArn>arn:aws:sns:eu:111122223333:t</TopicArn></CreateTopicResult>"
              "<ResponseMetadata><RequestId>id</RequestId></ResponseMetadata></CreateTopicResponse>");
}

TEST(SnsTopics, name_and_kind_must_agree) {
    const std::string fifo = attribute(1, "FifoTopic", "True");
    for (const std::string& fields : std::vector<std::string>{"Name=", "Name=a b", "Name=~t", "Name=t.fifo",
                                                              "Name=t" + fifo, "Name=" + std::string(257, 'a')})
        EXPECT_EQ(error_of(call("CreateTopic", fields)), invalid_parameter("Topic Name")) << fields;
    EXPECT_TRUE(call("CreateTopic", "Name=t.fifo" + fifo).asks());
    EXPECT_TRUE(call("CreateTopic", "Name=" + std::string(256, 'a')).asks());
}

TEST(SnsTopics, creating_again_compares_only_what_is_given) {
    const auto again = [](const std::string& fields) {
        wire::QueueStatusResponse status = topic_status("t", {.topic_settings = {{"DisplayName", "T"}}});
        status.record.tags = {{"a", "1"}, {"b", "2"}};
        auto asking = call("CreateTopic", "Name=t" + fields);
        if (asking.refuse(Error(ErrorCode::queue_already_exists)).asks()) asking.answer(status);
        return error_of(asking);
    };
    for (const std::string& same :
         std::vector<std::string>{"", attribute(1, "DisplayName", "T"), attribute(1, "MaximumMessageSize", "262144"),
                                  attribute(1, "SignatureVersion", "1"), "&Tags.member.1.Key=b&Tags.member.1.Value=2"})
        EXPECT_TRUE(says(again(same), "<TopicArn>")) << same;
    EXPECT_EQ(again(attribute(1, "DisplayName", "")),
              invalid_parameter("Attributes Reason: Topic already exists with different attributes"));
    EXPECT_EQ(again("&Tags.member.1.Key=b&Tags.member.1.Value=3"),
              invalid_parameter("Tags Reason: Topic already exists with different tags"));
}

TEST(SnsTopics, a_retried_creation_is_not_asked_to_retry_if_the_topic_that_it_met_is_deleted) {
    for (const bool retries : {false, true}) {
        sqs::Caller caller = team();
        caller.retries = retries;
        auto asking = call("CreateTopic", "Name=t" + attribute(1, "DisplayName", "T"), caller);
        asking.refuse(Error(ErrorCode::queue_already_exists)).refuse(Error(ErrorCode::queue_does_not_exist));
        EXPECT_TRUE(says(asking.outcome(), retries ? "<Code>ConcurrentAccess<" : "<Code>ServiceUnavailable<"));
    }
}

TEST(SnsTopics, an_arn_must_be_a_topics_in_the_callers_region) {
    const auto get = [](const std::string& arn) { return error_of(call("GetTopicAttributes", "TopicArn=" + arn)); };
    EXPECT_EQ(get("a:b"), invalid_parameter("TopicArn Reason: An ARN must have at least 6 elements, not 2"));
    EXPECT_EQ(get("arn:aws:sns:us:111122223333:t"), invalid_parameter("TopicArn"));
    EXPECT_EQ(get("arn:aws:sqs:eu:111122223333:t"), invalid_parameter("TopicArn"));
    EXPECT_EQ(get("arn:aws:sns:eu:111122223333:a:b"), invalid_parameter("Topic Name"));
    const std::string foreign = "TopicArn=arn:aws:sns:eu:000000000000:t";
    EXPECT_EQ(call("GetTopicAttributes", foreign).request().queue_name, "000000000000:~t");
    EXPECT_TRUE(says(error_of(call("DeleteTopic", foreign)), "403 AuthorizationError"));
    sqs::Caller abroad = team();
    abroad.own_region = "us";
    EXPECT_EQ(call("DeleteTopic", on_topic(), abroad).request().queue_name, "eu:111122223333:~t");
}

TEST(SnsTopics, errors_of_the_cluster_get_the_codes_of_sns) {
    const auto refused = [](const std::string& action, const std::string& fields, Error error) {
        return error_of(call(action, fields).refuse(std::move(error)));
    };
    const Error absent(ErrorCode::queue_does_not_exist);
    EXPECT_EQ(call("GetTopicAttributes", on_topic()).refuse(absent).outcome(),
              R"(404 <?xml version="1.0"?><ErrorResponse xmlns="http://sns.amazonaws.com/doc/2010-03-31/"><Error>)"
              "<Type>Sender</Type><Code>NotFound</Code><Message>Topic does not exist</Message></Error>"
              "<RequestId>id</RequestId></ErrorResponse>");
    EXPECT_TRUE(refused("DeleteTopic", on_topic(), absent).starts_with("200 "));
    EXPECT_EQ(refused("ListTagsForResource", "ResourceArn=arn:aws:sns:eu:111122223333:t", absent),
              "404 ResourceNotFound: Resource does not exist");
    EXPECT_TRUE(says(refused("CreateTopic", "Name=t", Error(ErrorCode::over_limit)), "403 TopicLimitExceeded"));
    EXPECT_TRUE(says(refused("ListTopics", "", Error(ErrorCode::access_denied)), "403 AuthorizationError"));
    EXPECT_EQ(refused("ListTopics", "", Error(ErrorCode::access_denied)).find("queue's"), std::string::npos);
    EXPECT_TRUE(says(refused("ListTopics", "", Error(ErrorCode::overloaded)), "429 Throttled"));
    EXPECT_TRUE(
        says(refused("DeleteTopic", on_topic(), Error(absent).with_outcome(Outcome::unknown)), "500 InternalError"));
}

TEST(SnsTopics, attributes_are_shown_once_they_are_set) {
    const std::string bare = call("GetTopicAttributes", on_topic()).answer(topic_status()).outcome();
    for (const std::string& text : {entry_text("DisplayName", ""), entry_text("Owner", "111122223333"),
                                    entry_text("SubscriptionsConfirmed", "0")})
        EXPECT_TRUE(says(bare, text));
    EXPECT_TRUE(says(bare, "__default_policy_ID"));
    for (const char* name : {"MaximumMessageSize", "FifoTopic", ">DeliveryPolicy", "SignatureVersion"})
        EXPECT_FALSE(says(bare, name));

    for (const auto& [name, value] : std::map<std::string, std::string>{{"SQSSuccessFeedbackSampleRate", "0"},
                                                                        {"MaximumMessageSize", "262144"},
                                                                        {"ContentBasedDeduplication", "true"},
                                                                        {"FifoThroughputScope", "MessageGroup"},
                                                                        {"TracingConfig", "Active"}}) {
        const auto set =
            call("SetTopicAttributes", setting(name, value, "t.fifo")).operation<wire::SetAttributesRequest>();
        wire::QueueStatusResponse status =
            topic_status("t.fifo", metadata::merge_policies({}, *set.policies, set.mask));
        status.record.attributes = metadata::merge_attributes(status.record.attributes, set.attributes, set.mask);
        EXPECT_TRUE(
            says(call("GetTopicAttributes", on_topic("t.fifo")).answer(status).outcome(), entry_text(name, value)));
    }
}

TEST(SnsTopics, wrong_attributes_are_refused_alone_and_in_a_new_topic) {
    const std::vector<std::array<std::string, 3>> cases{
        {"Colour", "red", "AttributeName"},
        {"Policy", "{", "Policy Error: null"},
        {"DisplayName", std::string(101, 'a'), "DisplayName"},
        {"SignatureVersion", "3", "SignatureVersion: Invalid value '[3]'. Must be 1 or 2."},
        {"MaximumMessageSize", "1023", "MaximumMessageSize: 1023 is not an integer between 1024 and 1048576 bytes"},
        {"HTTPSuccessFeedbackSampleRate", "101",
         "HTTPSuccessFeedbackSampleRate: 101 value provided is not an integer between 0-100"},
        {"ContentBasedDeduplication", "true", "Content based deduplication can only be set for FIFO topics"},
        {"KmsMasterKeyId", "k", "KmsMasterKeyId Reason: Quern does not support KMS keys"},
        {"ArchivePolicy", R"({"MessageRetentionPeriod":1})", "ArchivePolicy Reason: Quern does not support archives"},
    };
    for (const auto& [name, value, what] : cases) {
        EXPECT_EQ(error_of(call("SetTopicAttributes", setting(name, value))), invalid_parameter(what));
        EXPECT_EQ(error_of(call("CreateTopic", "Name=t" + attribute(1, name, value))),
                  invalid_parameter("Attributes Reason: " + what));
    }
    EXPECT_EQ(error_of(call("SetTopicAttributes", setting("FifoTopic", "true"))), invalid_parameter("AttributeName"));
}

TEST(SnsTopics, tags_are_distinct_and_limited) {
    const std::string resource = "ResourceArn=arn:aws:sns:eu:111122223333:t";
    EXPECT_EQ(error_of(call("TagResource", resource + "&Tags.member.1.Key=a&Tags.member.2.Key=a")),
              invalid_parameter("Duplicated keys are not allowed."));
    std::string many = resource;
    for (int i = 1; i <= 51; ++i) many += fmt::format("&Tags.member.{0}.Key={0}", i);
    EXPECT_TRUE(says(error_of(call("TagResource", many)), "400 TagLimitExceeded"));
    auto untag = call("UntagResource", resource + "&TagKeys.member.1=a");
    EXPECT_EQ(untag.operation<wire::TagQueueRequest>().remove, std::vector<std::string>{"a"});
    EXPECT_TRUE(says(untag.answer(wire::QueueResponse{}).outcome(), "<UntagResourceResult/>"));
}

TEST(SnsTopics, a_permission_is_added_to_the_default_policy) {
    const std::string grant = on_topic() + "&Label=l&AWSAccountId.member.1=444455556666&ActionName.member.1=";
    const auto set =
        call("AddPermission", grant + "Publish").answer(topic_status()).operation<wire::SetAttributesRequest>();
    EXPECT_TRUE(says(set.policies->document, "__default_statement_ID"));
    EXPECT_EQ(set.policies->statements.back().principals, std::vector<std::string>{"444455556666"});
    EXPECT_EQ(error_of(call("AddPermission", grant + "Publish").answer(topic_status("t", *set.policies))),
              invalid_parameter("Statement already exists"));
    EXPECT_EQ(error_of(call("AddPermission", grant + "SendMessage")),
              invalid_parameter("Policy statement action out of service scope!"));
    EXPECT_TRUE(call("RemovePermission", on_topic() + "&Label=l").answer(topic_status("t", *set.policies)).asks());
    EXPECT_TRUE(call("RemovePermission", on_topic() + "&Label=l").answer(topic_status()).outcome().starts_with("200 "));
}

TEST(SnsTopics, other_actions_are_refused_by_name) {
    for (const std::string action :
         {"ConfirmSubscription", "PutDataProtectionPolicy", "CreatePlatformEndpoint", "SetSMSAttributes"})
        EXPECT_TRUE(says(error_of(call(action, "")), "400 InvalidAction: Quern does not support " + action));
    EXPECT_EQ(error_of(call("SendMessage", "QueueUrl=q")),
              "400 InvalidAction: The action SendMessage is not valid for this endpoint.");
}

TEST(SnsTopics, no_action_of_sqs_reaches_a_topic) {
    EXPECT_FALSE(sqs::Asking("PurgeQueue", R"({"QueueUrl":"t"})").request().is_topic);
    EXPECT_FALSE(sqs::Asking("DeleteQueue", R"({"QueueUrl":"http://h/111122223333/~t"})").asks());
    EXPECT_FALSE(sqs::Asking("CreateQueue", R"({"QueueName":"~t"})").asks());
    EXPECT_FALSE(sqs::Asking("GetQueueUrl", R"({"QueueName":"~t"})").asks());
    EXPECT_FALSE(sqs::Asking("ListQueues", R"({"QueueNamePrefix":"~"})").asks());
    EXPECT_FALSE(sqs::Asking("", "Action=Publish&Message=a&" + on_topic()).asks());
}

}  // namespace
}  // namespace quern::sns
