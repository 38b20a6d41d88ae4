// Tests calls that know their queue by name alone, while the name may pass to another queue.
#include <gtest/gtest.h>

#include "tests/unit/client/sending_fixture.h"

namespace quern::client {
namespace {

struct ByName : SendingFixture {
    using Seen = FakeBalancer::Seen;
    static void refer(FakeBalancer& balancer, const Seen& seen, QueueId queue) {
        wire::Response response;
        response.error = Error(ErrorCode::stale_catalogue);
        response.queue = queue;
        balancer.answer(seen, std::move(response));
    }
};

TEST_F(ByName, each_attempt_tells_when_it_was_first_asked) {
    FakeBalancer balancer(w.b1, [](FakeBalancer& b, const Seen& seen) {
        if (b.seen.size() == 1) return b.drop_connections();
        b.answer_send(seen);
    });
    Client client(w.host.env(), w.options());
    ASSERT_TRUE(send_ok(client, Duration::seconds(5)));
    ASSERT_EQ(balancer.seen.size(), 2u);
    EXPECT_EQ(balancer.seen[0].request.begun, balancer.seen[1].request.begun);
    EXPECT_LE(balancer.seen[1].request.begun.ms, 1'000'000);
    EXPECT_GE(balancer.seen[1].request.begun.ms, 999'990);
    ASSERT_TRUE(send_ok(client, Duration::seconds(5)));
    EXPECT_EQ(balancer.seen[2].request.begun.ms, 0);
}

TEST_F(ByName, a_first_attempt_that_the_first_release_takes_for_a_retry_begins_again) {
    FakeBalancer balancer(w.b1, [](FakeBalancer& b, const Seen& seen) {
        if (b.seen.size() > 1) return b.answer_send(seen);
        wire::Response response;
        response.error =
            Error(ErrorCode::queue_does_not_exist, "the queue was made after the request had first been sent");
        b.answer(seen, std::move(response));
    });
    Client client(w.host.env(), w.options());
    ASSERT_TRUE(send_ok(client, Duration::seconds(5)));
    ASSERT_EQ(balancer.seen.size(), 2u);
    EXPECT_GT(balancer.seen[1].request.begun, balancer.seen[0].request.begun);
}

// Seed 155 of a campaign: another call had learned an id in the meantime, which was that of a newer queue.
TEST_F(ByName, a_repetition_does_not_take_an_id_learnt_since) {
    FakeBalancer balancer(w.b1, [](FakeBalancer&, const Seen&) {});
    Client client(w.host.env(), w.options());
    send(client);
    ASSERT_TRUE(w.wait([&] { return balancer.seen.size() == 1; }));
    balancer.behaviour_ = [](FakeBalancer& b, const Seen& seen) { b.answer_send(seen); };
    ASSERT_TRUE(send_ok(client, Duration::seconds(1)));
    balancer.drop_connections();
    ASSERT_TRUE(w.wait([&] { return balancer.seen.size() >= 3; }));
    const wire::Request& again = balancer.seen[2].request;
    EXPECT_EQ(again.token, balancer.seen[0].request.token);
    EXPECT_FALSE(again.queue);
    EXPECT_GT(again.begun.ms, 0);
}

TEST_F(ByName, a_first_attempt_that_is_referred_to_an_id_goes_there_without_a_pause) {
    FakeBalancer balancer(w.b1, [](FakeBalancer& b, const Seen& seen) {
        if (!seen.request.queue) return refer(b, seen, QueueId(7));
        b.answer_send(seen);
    });
    Options options = w.options();
    options.backoff_min = options.backoff_max = Duration::seconds(4);
    Client client(w.host.env(), options);
    ASSERT_TRUE(send_ok(client, Duration::seconds(1)));
    ASSERT_EQ(balancer.seen.size(), 2u);
    EXPECT_EQ(balancer.seen[1].request.queue, QueueId(7));
    EXPECT_TRUE(balancer.seen[1].request.first_attempt);
    EXPECT_NE(balancer.seen[1].request.token, balancer.seen[0].request.token);
}

TEST_F(ByName, a_call_in_doubt_follows_no_referral) {
    FakeBalancer balancer(w.b1, [](FakeBalancer& b, const Seen& seen) {
        if (b.seen.size() == 1) return b.drop_connections();
        if (b.seen.size() == 2) return refer(b, seen, QueueId(7));
        b.answer_send(seen);
    });
    Client client(w.host.env(), w.options());
    ASSERT_TRUE(send_ok(client, Duration::seconds(5)));
    EXPECT_FALSE(balancer.seen.back().request.queue);
}

TEST_F(ByName, referrals_to_a_deleted_queue_are_followed_with_pauses_until_they_end) {
    QueueId known(7);
    FakeBalancer balancer(w.b1, [&](FakeBalancer& b, const Seen& seen) {
        if (!seen.request.queue) return refer(b, seen, known);
        if (seen.request.queue == QueueId(7)) return b.answer_error(seen, Error(ErrorCode::queue_does_not_exist));
        b.answer_send(seen);
    });
    Client client(w.host.env(), w.options());
    send(client);
    EXPECT_FALSE(w.wait([&] { return sent.done(); }, Duration::seconds(1)));
    EXPECT_LT(balancer.seen.size(), 40u);
    known = QueueId(8);
    ASSERT_TRUE(w.wait([&] { return sent.done(); }));
    EXPECT_TRUE(sent.result->has_value());
}

// Seeds 10444 and 29072: the pauses of a poll without room had outgrown its timeout when its queue was made anew.
TEST_F(ByName, a_referral_is_not_held_up_by_the_pauses_of_an_older_queue) {
    QueueId present(7);
    FakeBalancer balancer(w.b1, [&](FakeBalancer& b, const Seen& seen) {
        if (!seen.request.queue) return refer(b, seen, present);
        if (seen.request.queue != present) return b.answer_error(seen, Error(ErrorCode::queue_does_not_exist));
        if (present == QueueId(7)) return b.answer_error(seen, Error(ErrorCode::overloaded));
        b.answer_send(seen);
    });
    Client client(w.host.env(), w.options());
    send(client);
    ASSERT_FALSE(w.wait([&] { return sent.done(); }, Duration::seconds(5)));
    present = QueueId(8);
    const size_t before = balancer.seen.size();
    ASSERT_TRUE(w.wait([&] { return balancer.seen.size() > before; }));
    EXPECT_TRUE(w.wait([&] { return sent.done(); }, Duration::milliseconds(100)));
}

TEST_F(ByName, a_call_that_was_referred_does_not_fail_for_the_reason_of_an_older_queue) {
    FakeBalancer balancer(w.b1, [](FakeBalancer& b, const Seen& seen) {
        if (b.seen.size() == 1) return b.answer_error(seen, Error(ErrorCode::insufficient_storage));
        if (!seen.request.queue) return refer(b, seen, QueueId(8));
        b.answer_error(seen, Error(ErrorCode::overloaded));
    });
    Client client(w.host.env(), w.options());
    ASSERT_FALSE(send_ok(client, Duration::seconds(120)));
    ASSERT_TRUE(sent.done());
    EXPECT_EQ(sent.result->error().code, ErrorCode::overloaded);
}

}  // namespace
}  // namespace quern::client
