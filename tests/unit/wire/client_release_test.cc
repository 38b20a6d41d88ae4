#include "system/wire/client_release.h"

#include <gtest/gtest.h>

#include "system/base/feature_level.h"
#include "system/wire/handshake.h"

namespace quern::wire {
namespace {

struct ClientReleases : testing::Test {
    static Request by_name(Operation operation) {
        Request request;
        request.queue_name = "jobs";
        request.operation = std::move(operation);
        return request;
    }
    static ClientRelease after(const Request& request, uint16_t version = 1, bool encrypted = false) {
        ClientRelease release(version, encrypted);
        release.note(request);
        return release;
    }
    static Result<Response> read_by(const ClientRelease& release, const Response& response) {
        const Encoded encoded = release.readable(encode(response));
        std::string bytes(encoded.head.text());
        for (const Buffer& part : encoded.attachments.parts()) bytes += part.text();
        return decode_response(Buffer::copy_of(bytes), static_cast<uint32_t>(encoded.head.size()));
    }
    template <typename Body>
    static Response with(Body body) {
        Response response;
        response.body = std::move(body);
        return response;
    }
    template <typename Body>
    static Body body_for(const ClientRelease& release, Body body) {
        return std::get<Body>(read_by(release, with(std::move(body))).value().body);
    }

    ClientReleases() {
        Request request = by_name(PurgeRequest{});
        first = after(request);
        request.begun = {1000};
        undecided = after(request);
        request.first_attempt = true;
        second = after(request);
    }
    ClientRelease first;
    ClientRelease undecided;
    ClientRelease second;
};

TEST_F(ClientReleases, only_a_retry_of_a_change_leaves_the_release_open) {
    EXPECT_TRUE(first.is_first());
    EXPECT_TRUE(undecided.may_be_first() && !undecided.is_first());
    EXPECT_FALSE(second.may_be_first());
    Request by_id = by_name(PurgeRequest{});
    by_id.queue = QueueId(7);
    EXPECT_TRUE(after(by_id).may_be_first() && !after(by_id).is_first());
    second.note(by_id);
    EXPECT_FALSE(second.may_be_first());
    by_id.operation = QueueStatusRequest{};
    EXPECT_TRUE(after(by_id).is_first());
    undecided.note_ping();
    EXPECT_FALSE(undecided.may_be_first());
}

TEST_F(ClientReleases, what_the_first_release_lacks_rules_it_out) {
    EXPECT_FALSE(after(by_name(PurgeRequest{}), protocol_version_max).may_be_first());
    EXPECT_FALSE(after(by_name(PurgeRequest{}), 1, true).may_be_first());
    EXPECT_FALSE(after(by_name(TagQueueRequest{})).may_be_first());
    CreateQueueRequest create;
    EXPECT_TRUE(after(by_name(create)).is_first());
    create.attributes.partitions = 2;
    EXPECT_FALSE(after(by_name(create)).may_be_first());
}

// This decoder accepts a record without rules only if its `state` has no mark, and a FIFO queue's only if it has one.
TEST_F(ClientReleases, a_queues_record_loses_its_rules_and_their_mark) {
    QueueResponse queue;
    queue.record.name.name = "jobs";
    queue.record.attributes.visibility_ms = 7;
    queue.record.attributes.receives_max = 3;
    queue.record.policies = metadata::QueuePolicies{"dead"};
    queue.record.parts = {CatalogueVersion(4), {{QueueId(4)}}};
    queue.record.state = metadata::QueueStateKind::deleting;
    for (const ClientRelease& release : {first, undecided}) {
        const metadata::QueueRecord record = body_for(release, queue).record;
        EXPECT_EQ(record.attributes, QueueAttributes{.visibility_ms = 7});
        EXPECT_TRUE(!record.policies && record.parts.all.empty());
        EXPECT_EQ(record.state, metadata::QueueStateKind::deleting);
    }
    EXPECT_EQ(body_for(second, queue).record, queue.record);
    queue.record.name.name = "jobs.fifo";
    EXPECT_EQ(read_by(first, with(queue)).error().detail, "a queue's state is out of range");
    EXPECT_EQ(body_for(undecided, queue).record.name.name, "");
}

TEST_F(ClientReleases, metadata_is_removed_only_for_the_first_release) {
    ReceiveResponse received;
    ReceivedMessage& message = received.messages.emplace_back();
    message.content = Buffer::copy_of("bodyattrlabel");
    message.body_bytes = 4;
    message.label_bytes = 5;
    EXPECT_EQ(body_for(first, received).messages.at(0).content.text(), "bodyattr");
    EXPECT_EQ(body_for(undecided, received).messages.at(0).label_bytes, 5u);
}

TEST_F(ClientReleases, newer_error_codes_keep_their_name_and_whether_a_retry_helps) {
    for (const ErrorCode code : {ErrorCode::queue_paused, ErrorCode::queue_changed, ErrorCode::queue_moving}) {
        Response response;
        response.error = Error(code, "why");
        const Error error = read_by(first, response).value().error;
        EXPECT_EQ(error.code, error_info(code).retryable ? ErrorCode::unavailable : ErrorCode::invalid_argument);
        EXPECT_EQ(error.detail, std::string(error_name(code)) + ": why");
        EXPECT_EQ(read_by(second, response).value().error.code, code);
    }
    const Error paused = read_by(first, with(SendResponse{{{ErrorCode::queue_paused, {}}}})).value().error;
    EXPECT_EQ(paused.detail, "queue_paused: sends to the queue are paused");
    EXPECT_EQ(paused.outcome, Outcome::not_applied);
}

TEST_F(ClientReleases, listings_have_no_newer_action_or_node_state) {
    using metadata::Action;
    ListUsersResponse list;
    list.users.emplace_back().grants = {{metadata::Effect::allow, metadata::known_actions, ""},
                                        {metadata::Effect::deny, action_bit(Action::observe), ""}};
    EXPECT_EQ(body_for(first, list).users.at(0).grants,
              (std::vector<metadata::Grant>{{metadata::Effect::allow, metadata::all_actions, ""}}));
    ClusterStatusResponse status;
    status.nodes.emplace_back().record.state = metadata::NodeStateKind::lost;
    EXPECT_EQ(body_for(first, status).nodes.at(0).record.state, metadata::NodeStateKind::draining);
}

TEST_F(ClientReleases, all_means_what_it_meant_in_the_clients_release) {
    GrantRequest request{"worker", {metadata::Effect::allow, metadata::all_actions, "z"}, false};
    EXPECT_EQ(undecided.intended_grant(request, newest_level).actions, metadata::queue_actions);
    EXPECT_EQ(second.intended_grant(request, newest_level), request.grant);
    request.grant.queue_prefix.clear();
    EXPECT_EQ(first.intended_grant(request, newest_level), request.grant);
    request.revoke = true;
    EXPECT_EQ(first.intended_grant(request, newest_level).actions, metadata::known_actions);
    EXPECT_EQ(first.intended_grant(request, fixed_level), request.grant);
    EXPECT_EQ(ClientRelease().intended_grant(request, newest_level), request.grant);
}

TEST_F(ClientReleases, the_first_partition_serves_sends_and_its_own_receipts) {
    metadata::Parts parts{CatalogueVersion(9), {{QueueId(4)}}};
    EXPECT_TRUE(first_partition_suffices(PurgeRequest{}, parts));
    parts.all.push_back({QueueId(9)});
    EXPECT_TRUE(first_partition_suffices(SendRequest{}, parts));
    for (const Operation& whole : {Operation(PurgeRequest{}), Operation(ReceiveRequest{}), Operation(PeekRequest{}),
                                   Operation(QueueStatusRequest{})}) {
        EXPECT_FALSE(first_partition_suffices(whole, parts));
    }
    const auto receipt_of = [](uint64_t queue) {
        queue::Receipt receipt;
        receipt.queue = QueueId(queue);
        return queue::seal_receipt({}, receipt);
    };
    EXPECT_TRUE(first_partition_suffices(DeleteRequest{{receipt_of(4)}}, parts));
    EXPECT_FALSE(first_partition_suffices(DeleteRequest{{receipt_of(4), receipt_of(9)}}, parts));
    EXPECT_TRUE(first_partition_suffices(ChangeVisibilityRequest{{{receipt_of(4)}}}, parts));
    EXPECT_FALSE(first_partition_suffices(ChangeVisibilityRequest{{{receipt_of(9)}}}, parts));
}

}  // namespace
}  // namespace quern::wire
