// Tests how long a poll waits at its leader, and at the next one.
#include <gtest/gtest.h>

#include "system/metadata/validate.h"
#include "tests/unit/balancer/routing.h"

namespace quern::balancer {
namespace {

TEST_F(Routing, a_long_poll_waits_at_the_leader_beyond_the_deadline_of_the_request) {
    script_leader([this](const Forwarded& seen) -> std::optional<wire::Response> {
        later(Duration::seconds(15), [this, seen] { cluster.nodes.at(leader)->respond(seen, *cluster.answer(seen)); });
        return std::nullopt;
    });
    wire::Request receive = on_queue("orders", wire::ReceiveRequest{1, 15'000, -1});
    receive.deadline_ms = 1000;
    const uint64_t number = admin->send(receive);
    cluster.run(Duration::seconds(5));
    EXPECT_EQ(cluster.balancer->stats().parked, 1u);
    cluster.run(Duration::seconds(11));
    ASSERT_TRUE(admin->answers.contains(number));
    EXPECT_EQ(admin->answers.at(number)->error.code, ErrorCode::ok);
    EXPECT_EQ(cluster.balancer->stats().parked, 0u);
}

TEST_F(Routing, a_long_poll_of_a_fallen_leader_is_sent_again_with_what_is_left_of_the_wait) {
    script_leader([this](const Forwarded& seen) -> std::optional<wire::Response> {
        later(Duration::seconds(6), [this, seen] {
            cluster.leaders[record.group] = other_than(leader);
            cluster.nodes.at(leader)->respond(seen, refusal(ErrorCode::not_leader, other_than(leader)));
        });
        return std::nullopt;
    });
    wire::Request receive = on_queue("orders", wire::ReceiveRequest{7, 10'000, 123});
    receive.token = token(1);
    EXPECT_EQ(admin->code(receive), ErrorCode::ok);
    const Forwarded again = cluster.client_forwards().back();
    EXPECT_NE(again.node, leader);
    const auto& operation = std::get<wire::ReceiveRequest>(again.request->operation);
    EXPECT_LE(operation.wait_ms, 4000);
    EXPECT_GT(operation.wait_ms, 3800);
    EXPECT_EQ(operation.messages_max, 7u);
    EXPECT_EQ(operation.visibility_ms, 123);
    EXPECT_EQ(again.request->token, token(1));
}

// By the balancer's record receives do not wait, by the leader's newer one they do.
TEST_F(Routing, a_receive_that_waits_by_a_newer_record_is_a_long_poll_from_then_on) {
    ASSERT_EQ(admin->code(send(true)), ErrorCode::ok);
    QueueAttributes attributes = record.attributes;
    attributes.receive_wait_ms = 15'000;
    const metadata::Reply reply =
        cluster.change(metadata::SetQueueAttributes{record.name, attributes, metadata::attribute_mask_all()});
    const CatalogueVersion newer = reply.version;
    cluster.known[record.id] = newer;
    size_t refused = 0;
    script_leader([this, newer, &refused](const Forwarded& seen) -> std::optional<wire::Response> {
        if (seen.header.record_version < newer) {
            ++refused;
            return refusal(ErrorCode::stale_catalogue);
        }
        later(Duration::seconds(12), [this, seen] { cluster.nodes.at(leader)->respond(seen, *cluster.answer(seen)); });
        return std::nullopt;
    });
    wire::Request receive = on_queue("orders", wire::ReceiveRequest{1, -1, -1});
    receive.deadline_ms = 1000;
    const uint64_t number = admin->send(receive);
    cluster.run(Duration::seconds(6));
    EXPECT_EQ(refused, 1u);
    EXPECT_EQ(cluster.balancer->stats().parked, 1u);
    cluster.run(Duration::seconds(7));
    ASSERT_TRUE(admin->answers.contains(number));
    EXPECT_EQ(admin->answers.at(number)->error.code, ErrorCode::ok);
    EXPECT_EQ(cluster.balancer->stats().parked, 0u);
}

TEST_F(Routing, a_poll_waits_as_long_as_the_newer_record_says) {
    ASSERT_EQ(admin->code(send(true)), ErrorCode::ok);
    CatalogueVersion newest;
    script_leader([this, &newest](const Forwarded& seen) -> std::optional<wire::Response> {
        return seen.header.record_version < newest ? refusal(ErrorCode::stale_catalogue) : cluster.answer(seen);
    });
    for (const int64_t wait_ms : {4'000, 9'000, 2'000, 0}) {
        QueueAttributes attributes = record.attributes;
        attributes.receive_wait_ms = wait_ms;
        const metadata::SetQueueAttributes change{record.name, attributes, metadata::attribute_mask_all()};
        newest = cluster.known[record.id] = cluster.change(change).version;
        ASSERT_EQ(admin->code(on_queue("orders", wire::ReceiveRequest{1, -1, -1})), ErrorCode::ok);
        const int64_t asked_ms =
            std::get<wire::ReceiveRequest>(cluster.client_forwards().back().request->operation).wait_ms;
        EXPECT_LE(asked_ms, wait_ms);
        EXPECT_GT(asked_ms, wait_ms - 100);
    }
}

TEST_F(Routing, a_poll_outlasts_any_number_of_changes_of_its_queue) {
    int changes = 0;
    script_leader([this, &changes](const Forwarded& seen) -> std::optional<wire::Response> {
        if (changes == 30) return cluster.answer(seen);
        QueueAttributes attributes = record.attributes;
        attributes.visibility_ms = 1'000 + ++changes;
        const metadata::SetQueueAttributes change{record.name, attributes, metadata::attribute_mask_all()};
        cluster.known[record.id] = cluster.change(change).version;
        return refusal(ErrorCode::stale_catalogue);
    });
    EXPECT_EQ(admin->code(on_queue("orders", wire::ReceiveRequest{1, 10'000, -1})), ErrorCode::ok);
    EXPECT_EQ(changes, 30);
}

TEST_F(Routing, a_poll_gives_up_if_the_catalogue_has_no_newer_record) {
    size_t refused = 0;
    script_leader([&refused](const Forwarded&) -> std::optional<wire::Response> {
        ++refused;
        wire::Response response = refusal(ErrorCode::stale_catalogue);
        response.error.detail.clear();
        return response;
    });
    const uint64_t number = admin->send(on_queue("orders", wire::ReceiveRequest{1, 10'000, -1}));
    cluster.run(Duration::seconds(5));
    ASSERT_TRUE(admin->answers.contains(number));
    EXPECT_EQ(admin->answers.at(number)->error.code, ErrorCode::unavailable);
    EXPECT_EQ(admin->answers.at(number)->error.detail,
              "the storage node and the catalogue do not agree: stale_catalogue");
    EXPECT_EQ(refused, usual_tuning.request_corrections_max + 1);
}

TEST_F(Routing, a_poll_within_the_wait_of_its_queue_takes_the_shorter_one) {
    ASSERT_EQ(admin->code(send(true)), ErrorCode::ok);
    CatalogueVersion newest;
    script_leader([this, &newest](const Forwarded& seen) -> std::optional<wire::Response> {
        return seen.header.record_version < newest ? refusal(ErrorCode::stale_catalogue) : cluster.answer(seen);
    });
    for (const int64_t wait_ms : {0, 4'000, 9'000, 2'000}) {
        QueueAttributes attributes = record.attributes;
        attributes.receive_wait_ms = wait_ms;
        const metadata::SetQueueAttributes change{record.name, attributes, metadata::attribute_mask_all()};
        newest = cluster.known[record.id] = cluster.change(change).version;
        const wire::ReceiveRequest poll{.wait_ms = 5'000, .within_queue_wait = true};
        for (const bool record_is_outdated : {true, false}) {
            ASSERT_EQ(admin->code(on_queue("orders", poll)), ErrorCode::ok);
            const int64_t asked_ms =
                std::get<wire::ReceiveRequest>(cluster.client_forwards().back().request->operation).wait_ms;
            EXPECT_LE(asked_ms, std::min(wait_ms, poll.wait_ms)) << record_is_outdated;
            EXPECT_GT(asked_ms, std::min(wait_ms, poll.wait_ms) - 100) << record_is_outdated;
        }
    }
}

}  // namespace
}  // namespace quern::balancer
