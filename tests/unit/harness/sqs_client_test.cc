// The simulated SDK against the gateways of a simulated cluster, and against responses that are wrong.
#include "harness/workload/sqs/sqs_client.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <set>

#include "harness/checkers/check_sqs.h"
#include "harness/workload/sqs/bad_requests.h"
#include "harness/workload/sqs/encoding.h"
#include "harness/workload/sqs/sqs_call.h"
#include "sim/cluster.h"
#include "system/metadata/catalogue.h"
#include "system/metadata/validate.h"

namespace quern::harness {
namespace {

class SqsGateway : public testing::TestWithParam<Protocol> {
protected:
    SqsGateway() {
        EXPECT_TRUE(cluster.wait_healthy(Duration::seconds(60)));
        world.run_for(Duration::seconds(1));
        options = {cluster.client_endpoints(), sim::admin_key_id, sim::admin_secret};
        for (Endpoint& endpoint : options.endpoints) endpoint.port = sim::sqs_port;
        options.cluster = [id = cluster.leader_of(metadata_group)->catalogue().cluster()] { return id; };
        client.emplace(machine.env(), options);
    }

    bool json() const { return GetParam() == Protocol::sqs_json; }

    SqsResult call(OpKind kind, const std::string& queue, wire::Operation request_body = wire::QueueStatusRequest{}) {
        Operation operation;
        operation.kind = kind;
        operation.protocol = GetParam();
        operation.label = "p2";
        wire::Request request;
        request.queue_name = queue;
        request.operation = std::move(request_body);
        EXPECT_TRUE(SqsClient::can_express(operation, request));
        std::optional<SqsResult> result;
        client->call(
            operation, request, ++variant, [&](SqsResult got) { result = std::move(got); },
            [](const LateRetry& retry) { EXPECT_EQ(retry.violation, ""); });
        world.run_until([&] { return result.has_value(); }, SqsClient::time_limit(options, operation));
        EXPECT_EQ(result.value().details.violation, "") << result->details.action;
        actions.insert(result->details.action);
        return std::move(*result);
    }
    template <typename Body>
    Body body_of(OpKind kind, const std::string& queue, wire::Operation request_body = wire::QueueStatusRequest{}) {
        return std::get<Body>(call(kind, queue, std::move(request_body)).response.value().body);
    }
    static ErrorCode error_of(const SqsResult& result) {
        return result.response ? ErrorCode::ok : result.response.error().code;
    }

    sim::World world{{.seed = 7}};
    sim::Cluster cluster{world, {.balancers = 0, .doors = true}};
    sim::Machine& machine = world.add_machine({.name = "sdk"});
    SqsOptions options;
    std::optional<SqsClient> client;
    uint64_t variant = 0;
    std::set<std::string> actions;
};

INSTANTIATE_TEST_SUITE_P(Protocols, SqsGateway, testing::Values(Protocol::sqs_json, Protocol::sqs_query),
                         [](const auto& one) { return std::string(protocol_name(one.param)); });

TEST_P(SqsGateway, every_bad_request_gets_its_documented_error) {
    aws::Session session(machine.env(), options);
    Prng random(1);
    for (const std::span<const aws::BadRequest> table : {aws::invalid_requests(), aws::forged_requests()}) {
        for (const aws::BadRequest& bad : table) {
            for (int round = (bad.flags & aws::BadRequest::entry) != 0 ? 6 : 1; round > 0 && bad.exists_in(json());
                 --round) {
                std::optional<SqsResult> result;
                aws::SqsCall::Parts parts;
                parts.style = aws::Style::draw(json(), random);
                parts.api = aws::make_bad_request(bad, session, parts.style, random);
                parts.conduct.kind = OpKind::bad_request;
                parts.done = [&](SqsResult got) { result = std::move(got); };
                aws::SqsCall bad_call(session, std::move(parts), [] {});
                bad_call.start();
                world.run_until([&] { return result.has_value(); }, Duration::seconds(60));
                EXPECT_EQ(result.value().details.violation, "");
                EXPECT_EQ(error_of(*result), ErrorCode::invalid_argument) << bad.parameters << bad.edit_to;
            }
        }
    }
}

TEST_P(SqsGateway, messages_come_back_as_they_were_sent) {
    const std::string body = "\"<&>\" 100% a+b\r\n\t\xc3\xa9";
    std::string content = body;
    wire::encode({{{"a.x", "Binary.raw", std::string("\0\xff", 2)}, {"b", "Number", "-1.5"}},
                  {{"AWSTraceHeader", "String", "Root=1"}}},
                 content);
    const uint32_t label_bytes = queue::append_label({.group = "tenant"}, content);
    const queue::SendEntry entry{as_bytes(content), static_cast<uint32_t>(body.size()), 0, label_bytes};
    ASSERT_EQ(error_of(call(OpKind::create_queue, "q", wire::CreateQueueRequest{})), ErrorCode::ok);
    for (size_t round = 0; round < 40; ++round) {
        const size_t count = round % 2 == 0 ? 1 : 3;
        const auto sent = body_of<wire::SendResponse>(OpKind::send, "q", wire::SendRequest{std::vector(count, entry)});
        const auto got = body_of<wire::ReceiveResponse>(OpKind::receive, "q", wire::ReceiveRequest{10, 0, 100'000});
        ASSERT_EQ(got.messages.size(), count);
        wire::ChangeVisibilityRequest change;
        wire::DeleteRequest deletion;
        for (size_t i = 0; i < count; ++i) {
            EXPECT_EQ(got.messages[i].seq, sent.results[i].seq);
            EXPECT_EQ(got.messages[i].content.text(), content);
            change.entries.push_back({got.messages[i].receipt, 60'000});
            deletion.receipts.push_back(got.messages[i].receipt);
        }
        const auto changed = [&] {
            return body_of<wire::ChangeVisibilityResponse>(OpKind::change_visibility, "q", change);
        };
        EXPECT_EQ(changed().results, std::vector(count, ErrorCode::ok));
        EXPECT_EQ(body_of<wire::DeleteResponse>(OpKind::remove, "q", deletion).results,
                  std::vector(count, ErrorCode::ok));
        EXPECT_EQ(changed().results, std::vector(count, ErrorCode::receipt_stale));
    }
    // The late retries store nothing.
    client->settle();
    world.run_for(Duration::seconds(1));
    EXPECT_EQ(body_of<wire::QueueStatusResponse>(OpKind::status, "q").counters.live(), 0U);
    EXPECT_EQ(actions.size(), 9U);
}

TEST_P(SqsGateway, settings_and_tasks_read_back) {
    using Status = wire::QueueStatusResponse;
    using Names = std::vector<std::string>;
    const QueueAttributes attributes{.receives_max = 1, .visibility_ms = 0};
    const metadata::QueuePolicies policies{"dead", metadata::Sources::listed, {"a", "b"}};
    const wire::CreateQueueRequest creation{attributes, {{"k", "v"}}, policies};
    EXPECT_EQ(error_of(call(OpKind::create_queue, "q", creation)), ErrorCode::not_found);
    call(OpKind::create_queue, "dead", wire::CreateQueueRequest{});
    call(OpKind::create_queue, "q", creation);
    call(OpKind::set_attributes, "q",
         wire::SetAttributesRequest{{.retention_ms = 600'000}, metadata::attribute_bit("retention_ms")});
    const metadata::QueueRecord record = body_of<Status>(OpKind::status, "q").record;
    EXPECT_EQ(record.attributes, (QueueAttributes{.receives_max = 1, .visibility_ms = 0, .retention_ms = 600'000}));
    EXPECT_EQ(*record.policies, policies);

    call(OpKind::tag, "q", wire::TagQueueRequest{{{"l", ""}}, {}});
    call(OpKind::untag, "q", wire::TagQueueRequest{{}, {"k"}});
    EXPECT_EQ(body_of<Status>(OpKind::list_tags, "q").record.tags, (std::map<std::string, std::string>{{"l", ""}}));
    call(OpKind::add_permission, "q");
    EXPECT_EQ(call(OpKind::status, "q").names, Names{"p2"});
    call(OpKind::remove_permission, "q");
    EXPECT_EQ(error_of(call(OpKind::remove_permission, "q")), ErrorCode::not_found);
    EXPECT_TRUE(body_of<wire::ListQueuesResponse>(OpKind::list_queues, "", wire::ListQueuesRequest{"", "", 1}).more);
    EXPECT_EQ(body_of<wire::ListQueuesResponse>(OpKind::list_queues, "", wire::ListQueuesRequest{"", "dead"}).names,
              Names{"q"});
    const wire::ListQueuesRequest sources{"", "", 1000, "", "dead"};
    EXPECT_EQ(body_of<wire::ListQueuesResponse>(OpKind::list_sources, "dead", sources).names, Names{"q"});

    call(OpKind::send, "dead", wire::SendRequest{std::vector(10, queue::SendEntry{as_bytes("x"), 1})});
    const uint64_t id = body_of<wire::RedriveResponse>(OpKind::redrive, "dead", wire::StartRedriveRequest{{"q", 1}}).id;
    EXPECT_EQ(id, 1U);
    EXPECT_EQ(error_of(call(OpKind::cancel_redrive, "dead", wire::CancelRedriveRequest{2})), ErrorCode::not_found);
    EXPECT_EQ(error_of(call(OpKind::cancel_redrive, "dead", wire::CancelRedriveRequest{id})), ErrorCode::ok);
    EXPECT_EQ(body_of<Status>(OpKind::list_redrives, "dead").transfers.redrives.at(0).destination, "q");

    EXPECT_EQ(error_of(call(OpKind::purge, "q", wire::PurgeRequest{})), ErrorCode::ok);
    client->settle();
    world.run_for(Duration::seconds(1));
    call(OpKind::delete_queue, "q", wire::DeleteQueueRequest{});
    EXPECT_EQ(error_of(call(OpKind::lookup, "q")), ErrorCode::queue_does_not_exist);
    EXPECT_EQ(actions.size(), 17U);
}

TEST_P(SqsGateway, a_call_that_reaches_no_gateway_fails_definitely) {
    for (sim::Machine* node : cluster.machines()) node->kill();
    const SqsResult result = call(OpKind::purge, "q", wire::PurgeRequest{});
    ASSERT_EQ(error_of(result), ErrorCode::timed_out);
    EXPECT_EQ(result.response.error().outcome, Outcome::not_applied);
}

TEST(SqsResponse, every_departure_from_the_api_is_a_violation) {
    sim::World world({.seed = 1});
    aws::Session session(
        world.add_machine({.name = "sdk"}).env(),
        {.endpoints = {{"gateway", 1}}, .key_id = "", .secret = "", .cluster = [] { return ClusterId{}; }});
    wire::Request request;
    request.queue_name = "q";
    request.operation = wire::SendRequest{{{as_bytes("hello"), 5}}};
    Prng random(0);
    std::unique_ptr<aws::ApiCall> send;
    while (send == nullptr || send->request.action != "SendMessage")
        send = aws::make_send({{}, request, session, random});
    const auto violation = [&](uint32_t status, const std::string& body,
                               decltype(aws::HttpResponse::headers) headers = {}) {
        headers.insert(headers.end(), {{"content-type", "application/x-amz-json-1.0"},
                                       {"content-length", "1"},
                                       {"date", "today"},
                                       {"x-amzn-requestid", aws::to_text({random.next(), 0})}});
        std::optional<aws::ApiError> error;
        return aws::evaluate(*send, {}, {status, headers, body, true}, session, error).details.violation;
    };
    const std::string id = R"({"MessageId":"00000000-0000-4001-8000-000000000001",)";
    const std::string md5 = R"("MD5OfMessageBody":"5d41402abc4b2a76b9719d911017c592")";
    EXPECT_EQ(violation(200, id + md5 + '}'), "");
    EXPECT_NE(violation(200, id + md5), "");
    EXPECT_NE(violation(200, '{' + md5 + '}'), "");
    EXPECT_NE(violation(200, id + R"("MD5OfMessageBody":"0"})"), "");
    EXPECT_NE(violation(200, id + md5 + R"(,"Other":1})"), "");
    EXPECT_NE(violation(200, id + md5 + '}', {{"content-type", "text/xml"}}), "");

    const auto error = [&](uint32_t status, const char* query_error, const char* native, const char* outcome) {
        return violation(
            status, R"({"__type":"com.amazonaws.sqs#OverLimit","message":"full"})",
            {{"x-amzn-query-error", query_error}, {"x-quern-error", native}, {"x-quern-outcome", outcome}});
    };
    EXPECT_EQ(error(403, "OverLimit;Sender", "queue_full", "not_applied"), "");
    EXPECT_NE(error(400, "OverLimit;Sender", "queue_full", "not_applied"), "");
    EXPECT_NE(error(403, "OverLimit;Receiver", "queue_full", "not_applied"), "");
    EXPECT_NE(error(403, "AccessDenied;Sender", "access_denied", "not_applied"), "");
    EXPECT_NE(error(403, "OverLimit;Sender", "queue_paused", "not_applied"), "");
    EXPECT_NE(error(403, "OverLimit;Sender", "queue_full", "unknown"), "");
}

TEST(CheckSqs, reports_violations_forgeries_and_withheld_messages) {
    History history;
    history.operations.resize(2);
    Operation& first = history.operations[0];
    Operation& second = history.operations[1];
    first.returned_ns = second.invoked_ns = second.returned_ns = 1;
    const auto invariants = [&] {
        Verdict verdict;
        CheckOptions options;
        options.started_wall_ms = 1;
        check_sqs(history, options, verdict);
        std::string names;
        for (const Violation& violation : verdict.violations()) names += violation.invariant;
        return names;
    };
    first.sqs.withheld = {QueueId(7), MessageSeq(3)};
    EXPECT_EQ(invariants(), "");
    second.at.queue = QueueId(7);
    second.seen.emplace_back().seq = MessageSeq(3);
    first.sqs.skipped = {QueueId(7)};
    EXPECT_EQ(invariants(), "");
    first.sqs.skipped = {QueueId(8)};
    EXPECT_EQ(invariants(), "Q10");
    first.sqs = {};
    first.sqs.violation = "MessageId is missing";
    EXPECT_EQ(invariants(), "Q31");
    first.sqs.forgery_accepted = true;
    EXPECT_EQ(invariants(), "Q19");
}

}  // namespace
}  // namespace quern::harness
