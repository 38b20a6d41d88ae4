// What only the emulator does, for programs that were written for LocalStack or ElasticMQ.
#include "system/sqs/signature.h"
#include "tests/unit/sqs/asking.h"

namespace quern::sqs {
namespace {

Asking form_at(std::string_view path, std::string form, bool emulator = true, bool enforces_policies = true) {
    Caller caller{UserId(7), "team", "111122223333", "eu", "sqs", "http://h"};
    caller.emulator = emulator;
    caller.enforces_policies = enforces_policies;
    http::Request request;
    request.path = path;
    request.body = std::move(form);
    return {request, std::move(caller), nullptr};
}

TEST(Emulator, a_queues_url_may_have_any_account_or_none) {
    for (const std::string url :
         {"http://h/jobs", "http://h/123456789012/jobs", "http://h/queue/eu/000000000000/jobs"}) {
        EXPECT_EQ(form_at("/", "Action=DeleteQueue&QueueUrl=" + url).request().queue_name, "jobs");
        EXPECT_TRUE(says(form_at("/", "Action=DeleteQueue&QueueUrl=" + url, false).outcome(), "NonExistentQueue"));
    }
    EXPECT_EQ(form_at("/jobs", "Action=PurgeQueue").request().queue_name, "jobs");
    EXPECT_TRUE(says(form_at("/", "Action=PurgeQueue").outcome(), "MissingParameter"));
}

TEST(Emulator, the_listing_peeks_page_by_page) {
    const auto page = [](uint64_t seq, std::string_view body, queue::MessageState state) {
        wire::ReceivedMessage message;
        message.seq = MessageSeq(seq);
        message.content = Buffer::copy_of(body);
        message.body_bytes = static_cast<uint32_t>(body.size());
        return wire::PeekResponse{{{message, static_cast<uint8_t>(state)}}};
    };
    const auto listed = [&page](const std::string& form) {
        Asking asking = form_at("/_aws/sqs/messages/eu/111122223333/q", form);
        EXPECT_EQ(asking.answer(page(3, "held", queue::MessageState::leased)).operation<wire::PeekRequest>().from,
                  MessageSeq(4));
        return asking.answer(page(4, "ready", queue::MessageState::ready)).answer(wire::PeekResponse{}).outcome();
    };
    EXPECT_TRUE(says(listed(""), "<Body>ready</Body>"));
    EXPECT_FALSE(says(listed(""), "held"));
    EXPECT_TRUE(says(listed("ShowInvisible=true"), "<Name>IsVisible</Name><Value>false</Value>"));
    EXPECT_TRUE(says(form_at("/_aws/sqs/messages", "Action=PurgeQueue&QueueUrl=q").outcome(), "InvalidAction"));
    EXPECT_TRUE(says(form_at("/_aws/sqs/messages", "QueueUrl=q", false).outcome(), "UnknownOperation"));
}

TEST(Emulator, a_policy_may_be_only_recorded) {
    const std::string policy = R"({"Statement":{"Effect":"Deny","Principal":"*","Action":"*",)"
                               R"("Condition":{"StringNotEquals":{"aws:SourceVpce":"v"}}}})";
    const std::string form = "Action=CreateQueue&QueueName=q&Attribute.1.Name=Policy&Attribute.1.Value=" + policy;
    EXPECT_TRUE(says(form_at("/", form).outcome(), "cannot be enforced"));
    const auto create = form_at("/", form, true, false).operation<wire::CreateQueueRequest>();
    EXPECT_EQ(create.policies->document, policy);
    EXPECT_TRUE(create.policies->statements.empty());
}

TEST(Emulator, an_unsigned_form_shows_its_service) {
    const auto service = [](std::string form) {
        http::Request request;
        request.body = std::move(form);
        return claimed_scope(request)->service;
    };
    EXPECT_EQ(service("Action=AddPermission&Version=2010-03-31"), "sns");
    EXPECT_EQ(service("Action=Unsubscribe&SubscriptionArn=a"), "sns");
    EXPECT_EQ(service("Action=SendMessage&MessageBody=TopicArn=a"), "sqs");
}

}  // namespace
}  // namespace quern::sqs
