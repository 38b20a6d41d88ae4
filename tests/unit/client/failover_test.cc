#include <gtest/gtest.h>

#include "tests/unit/client/sending_fixture.h"

namespace quern::client {
namespace {

using Seen = FakeBalancer::Seen;

void answer_send(FakeBalancer& balancer, const Seen& seen) { balancer.answer_send(seen); }

struct Failover : SendingFixture {};

TEST_F(Failover, one_endpoint_is_preferred_until_it_fails) {
    FakeBalancer one(w.b1, answer_send);
    FakeBalancer two(w.b2, answer_send);
    Client client(w.host.env(), w.options(true));
    for (int i = 0; i < 5; ++i) ASSERT_TRUE(send_ok(client, Duration::seconds(1)));
    FakeBalancer& first = one.seen.empty() ? two : one;
    FakeBalancer& second = one.seen.empty() ? one : two;
    EXPECT_EQ(first.seen.size(), 5u);
    EXPECT_EQ(second.sessions_begun, 0u);  // the client did not even connect

    first.stop_listening();
    first.drop_connections();
    for (int i = 0; i < 5; ++i) ASSERT_TRUE(send_ok(client, Duration::seconds(2)));
    EXPECT_EQ(second.seen.size(), 5u);
}

TEST_F(Failover, a_new_client_does_not_wait_for_a_balancer_that_stands_still) {
    FakeBalancer one(w.b1, answer_send);
    FakeBalancer two(w.b2, answer_send);
    w.b1.pause();
    for (int i = 0; i < 8; ++i) {  // a client draws the balancer with which it begins
        Client client(w.host.env(), w.options(true));
        EXPECT_TRUE(send_ok(client, Duration::milliseconds(300)));
    }
    w.b1.resume();
}

TEST_F(Failover, a_client_comes_again_soon_to_a_cluster_that_starts_and_late_to_one_that_is_overloaded) {
    FakeBalancer balancer(w.b1, answer_send);
    Options options = w.options();
    options.backoff_max = Duration::milliseconds(50);
    for (const ErrorCode code : {ErrorCode::unavailable, ErrorCode::overloaded}) {
        Client client(w.host.env(), options);
        balancer.no_login = Error(code);
        w.later(Duration::milliseconds(50), [&] { balancer.no_login = {}; });
        EXPECT_EQ(send_ok(client, Duration::milliseconds(300)), code == ErrorCode::unavailable);
    }
}

TEST_F(Failover, pauses_between_attempts_to_connect_follow_the_options) {
    FakeBalancer balancer(w.b1, answer_send);
    Options options = w.options();
    options.backoff_max = Duration::milliseconds(50);
    for (int round = 0; round < 5; ++round) {
        Client client(w.host.env(), options);
        balancer.stop_listening();
        w.later(Duration::seconds(5), [&] { balancer.listen(); });
        EXPECT_TRUE(send_ok(client, Duration::milliseconds(5'100))) << round;
    }
}

TEST_F(Failover, an_attempt_lost_with_its_balancer_is_repeated_elsewhere_with_its_token) {
    FakeBalancer* alive = nullptr;
    const auto die_first = [&](FakeBalancer& b, const Seen& seen) {
        if (alive != nullptr) return b.answer_send(seen);
        b.stop_listening();
        b.drop_connections();
    };
    FakeBalancer one(w.b1, die_first);
    FakeBalancer two(w.b2, die_first);
    Client client(w.host.env(), w.options(true));
    send(client);
    ASSERT_TRUE(w.wait([&] { return one.seen.size() + two.seen.size() == 1; }));
    FakeBalancer& dead = one.seen.empty() ? two : one;
    alive = one.seen.empty() ? &one : &two;
    ASSERT_TRUE(w.wait([&] { return sent.done(); }, Duration::seconds(2)));
    ASSERT_TRUE(*sent.result);
    EXPECT_EQ(dead.seen[0].request.token, alive->seen[0].request.token);
}

// These calls only have time for one attempt. The good balancer gets the time that the other one left, and must not
// be blamed if that is too short.
TEST_F(Failover, a_balancer_that_had_little_time_left_stays_the_first_choice) {
    const auto refuses_late = [&](FakeBalancer& b, const Seen& seen) {
        w.later(Duration::milliseconds(330), [&b, seen] { b.answer_error(seen, Error(ErrorCode::unavailable)); });
    };
    const auto answers_soon = [&](FakeBalancer& b, const Seen& seen) {
        w.later(Duration::milliseconds(150), [&b, seen] { b.answer_send(seen); });
    };
    for (const bool first_refuses : {false, true}) {  // a client draws the balancer with which it begins
        FakeBalancer one(w.b1, first_refuses ? FakeBalancer::Behaviour(refuses_late) : answers_soon);
        FakeBalancer two(w.b2, first_refuses ? FakeBalancer::Behaviour(answers_soon) : refuses_late);
        Options options = w.options(true);
        options.request_timeout = options.attempt_timeout = Duration::milliseconds(400);
        options.backoff_min = options.backoff_max = Duration::milliseconds(1);
        Client client(w.host.env(), options);
        bool served = false;
        for (int i = 0; i < 6; ++i) served = send_ok(client, Duration::seconds(2));
        EXPECT_TRUE(served) << first_refuses;
        w.world.run_for(Duration::seconds(1));
    }
}

// The request begins anew with each attempt, so with the same time limit it would never succeed.
TEST_F(Failover, a_request_that_takes_longer_than_an_attempt_gets_more_time) {
    constexpr int64_t needed_ms = 700;
    for (const bool says_so : {true, false}) {
        const auto works = [&](FakeBalancer& b, const Seen& seen) {
            const int64_t left_ms = seen.request.deadline_ms;
            if (left_ms > needed_ms)
                return w.later(Duration::milliseconds(needed_ms), [&b, seen] { b.answer_send(seen); });
            if (!says_so) return;
            w.later(Duration::milliseconds(left_ms), [&b, seen] {
                b.answer_error(seen, Error(ErrorCode::outcome_unknown).with_outcome(Outcome::unknown));
            });
        };
        FakeBalancer one(w.b1, works);
        FakeBalancer two(w.b2, works);
        Options options = w.options(true);
        options.attempt_timeout = Duration::milliseconds(400);
        Client client(w.host.env(), options);
        EXPECT_TRUE(send_ok(client, Duration::seconds(3))) << says_so;
        // Each balancer got the usual time once before one of them got more.
        EXPECT_EQ(one.seen.size() + two.seen.size(), 3u) << says_so;
        EXPECT_FALSE(one.seen.empty() || two.seen.empty()) << says_so;
        w.world.run_for(Duration::seconds(1));
    }
}

// A balancer that cannot reach any node still answers, and says so.
TEST_F(Failover, a_balancer_that_finds_no_answer_is_left_for_another) {
    const auto finds_none = [](FakeBalancer& b, const Seen& seen) {
        b.answer_error(seen, Error(ErrorCode::outcome_unknown).with_outcome(Outcome::unknown));
    };
    for (const bool first_finds_none : {false, true}) {  // a client draws the balancer with which it begins
        FakeBalancer one(w.b1, first_finds_none ? FakeBalancer::Behaviour(finds_none) : answer_send);
        FakeBalancer two(w.b2, first_finds_none ? FakeBalancer::Behaviour(answer_send) : finds_none);
        Client client(w.host.env(), w.options(true));
        for (int i = 0; i < 4; ++i) EXPECT_TRUE(send_ok(client, Duration::seconds(2))) << first_finds_none;
        EXPECT_LE((first_finds_none ? one : two).seen.size(), 1u);
        w.world.run_for(Duration::seconds(1));
    }
}

TEST_F(Failover, a_retry_waits_a_moment_for_the_next_balancer_but_not_for_one_that_stands_still) {
    const auto finds_none_at_first = [](FakeBalancer& b, const Seen& seen) {
        if (b.seen.size() > 1) return b.answer_send(seen);
        b.answer_error(seen, Error(ErrorCode::outcome_unknown).with_outcome(Outcome::unknown));
    };
    for (const bool stands_still : {false, true}) {
        FakeBalancer one(w.b1, finds_none_at_first);
        FakeBalancer two(w.b2, finds_none_at_first);
        Options options = w.options(true);
        options.backoff_min = Duration::microseconds(2);  // the retry is due before a handshake can end
        Client client(w.host.env(), options);
        send(client);
        ASSERT_TRUE(w.wait([&] { return one.seen.size() + two.seen.size() == 1; }, Duration::seconds(1)));
        FakeBalancer& first = one.seen.empty() ? two : one;
        FakeBalancer& second = one.seen.empty() ? one : two;
        sim::Machine& other = one.seen.empty() ? w.b1 : w.b2;
        second.behaviour_ = answer_send;
        if (stands_still) other.pause();
        EXPECT_TRUE(w.wait([&] { return sent.done(); }, Duration::milliseconds(250)));
        EXPECT_EQ(first.seen.size(), stands_still ? 2u : 1u);
        if (stands_still) other.resume();
        w.world.run_for(Duration::seconds(1));
    }
}

// The token counts only in the queue to which it was sent, not in another one of the same name.
TEST_F(Failover, what_may_be_done_in_a_queue_is_not_asked_of_its_successor) {
    FakeBalancer balancer(w.b1, answer_send);
    Client client(w.host.env(), w.options());
    ASSERT_TRUE(send_ok(client, Duration::seconds(1)));  // this shows the queue's id to the client
    balancer.behaviour_ = [](FakeBalancer& b, const Seen& seen) {
        if (b.seen.size() == 2) return b.drop_connections();
        if (seen.request.queue) return b.answer_error(seen, Error(ErrorCode::queue_does_not_exist));
        b.answer_send(seen);
    };
    send(client);
    ASSERT_TRUE(w.wait([&] { return sent.done(); }));
    ASSERT_FALSE(sent.result->has_value());
    EXPECT_EQ(sent.result->error().outcome, Outcome::unknown);
    EXPECT_EQ(balancer.seen.size(), 3u);
    send(client);  // the outcome of this one is not in doubt
    ASSERT_TRUE(w.wait([&] { return sent.done(); }));
    EXPECT_TRUE(sent.result->has_value());
}

TEST_F(Failover, a_balancer_that_does_not_answer_is_left) {
    const auto silent = [](FakeBalancer&, const Seen&) {};
    FakeBalancer one(w.b1, silent);
    FakeBalancer two(w.b2, silent);
    Client client(w.host.env(), w.options(true));
    send(client);
    ASSERT_TRUE(w.wait([&] { return one.seen.size() + two.seen.size() == 1; }));
    (one.seen.empty() ? one : two).behaviour_ = answer_send;
    ASSERT_TRUE(w.wait([&] { return sent.done(); }, Duration::seconds(10)));
    EXPECT_TRUE(*sent.result);
    EXPECT_EQ((one.seen.empty() ? two : one).seen[0].request.token,
              (one.seen.empty() ? one : two).seen[0].request.token);
}

TEST_F(Failover, a_call_that_reached_nobody_does_not_say_that_it_may_have_been_done) {
    Client client(w.host.env(), w.options());
    send(client);
    ASSERT_TRUE(w.wait([&] { return sent.done(); }));
    EXPECT_EQ(sent.error().outcome, Outcome::not_applied);
    EXPECT_EQ(sent.error().to_string().find("may have been applied"), std::string::npos) << sent.error().to_string();
}

TEST_F(Failover, a_poll_with_the_wait_of_its_queue_is_repeated_so_that_it_ends_in_time) {
    FakeBalancer balancer(w.b1, [](FakeBalancer&, const Seen&) {});
    Options options = w.options();
    options.request_timeout = Duration::seconds(5);
    Client client(w.host.env(), options);
    wire::ReceiveRequest poll;
    poll.wait_ms = -1;
    client.receive("q", poll, [](const auto&) {});
    const auto next_wait_ms = [&](Duration parked) {
        w.world.run_for(parked);
        balancer.drop_connections();
        w.world.run_for(Duration::milliseconds(100));
        return std::get<wire::ReceiveRequest>(balancer.seen.back().request.operation).wait_ms;
    };
    EXPECT_EQ(next_wait_ms(Duration::seconds(1)), -1);
    EXPECT_EQ(next_wait_ms(Duration::seconds(14)) / 1000, 4);  // the rest of 20 s
    const auto& repeated = std::get<wire::ReceiveRequest>(balancer.seen.back().request.operation);
    EXPECT_EQ(repeated.wait_ms_in(1'000), 1'000);
    EXPECT_EQ(repeated.wait_ms_in(20'000), repeated.wait_ms);
}

// One balancer is dead and the other has no majority. The error of the second one says more.
TEST_F(Failover, the_reason_given_is_what_a_balancer_said) {
    FakeBalancer one(w.b1, answer_send);
    one.no_login = Error(ErrorCode::unavailable, "no majority");
    Options options = w.options(true);
    options.request_timeout = Duration::seconds(3);
    for (int i = 0; i < 6; ++i) {  // a client draws the balancer with which it begins
        Client client(w.host.env(), options);
        send(client);
        ASSERT_TRUE(w.wait([&] { return sent.done(); }, Duration::milliseconds(3'100)));
        EXPECT_EQ(sent.result->error().code, ErrorCode::unavailable);
        EXPECT_NE(sent.result->error().detail.find("no majority"), std::string::npos);
    }
}

// The poll would wait 20 seconds for messages, but only three for a balancer that accepts it.
TEST_F(Failover, a_long_poll_that_nobody_takes_ends_like_any_request) {
    FakeBalancer one(w.b1, [](FakeBalancer& b, const Seen& seen) {
        b.answer_error(seen, Error(ErrorCode::unavailable).with_outcome(Outcome::not_applied));
    });
    Options options = w.options();
    options.request_timeout = Duration::seconds(3);
    Client client(w.host.env(), options);
    Answer<wire::ReceiveResponse> received;
    client.receive("q", {.messages_max = 1, .wait_ms = 20'000}, received.callback());
    EXPECT_TRUE(w.wait([&] { return received.done(); }, Duration::milliseconds(3'100)));
}

// Too many messages are leased. That is no failure, and ends with a lease.
TEST_F(Failover, a_long_poll_waits_for_room_as_long_as_for_messages) {
    FakeBalancer one(w.b1, [](FakeBalancer& b, const Seen& seen) {
        b.answer_error(seen, Error(ErrorCode::over_limit).with_outcome(Outcome::not_applied));
    });
    Options options = w.options();
    options.request_timeout = Duration::seconds(3);
    Client client(w.host.env(), options);
    Answer<wire::ReceiveResponse> received;
    client.receive("q", {.messages_max = 1, .wait_ms = 20'000}, received.callback());
    w.world.run_for(Duration::seconds(10));
    ASSERT_FALSE(received.done());
    one.behaviour_ = [](FakeBalancer& b, const Seen& seen) { b.answer_body(seen, wire::ReceiveResponse{}); };
    ASSERT_TRUE(w.wait([&] { return received.done(); }, Duration::seconds(2)));
    EXPECT_TRUE(received.result->has_value());
}

// So many polls use up the budget for retries.
TEST_F(Failover, long_polls_that_find_no_room_end_with_their_wait) {
    FakeBalancer one(w.b1, [](FakeBalancer& b, const Seen& seen) {
        b.answer_error(seen, Error(ErrorCode::over_limit).with_outcome(Outcome::not_applied));
    });
    Client client(w.host.env(), w.options());
    std::vector<Answer<wire::ReceiveResponse>> polls(100);
    for (auto& poll : polls) client.receive("q", {.messages_max = 1, .wait_ms = 5'000}, poll.callback());
    w.world.run_for(Duration::milliseconds(4'990));
    EXPECT_EQ(client.calls_under_way(), polls.size());
    w.world.run_for(Duration::milliseconds(20));
    for (auto& poll : polls) {
        ASSERT_TRUE(poll.done());
        EXPECT_EQ(poll.result->error().code, ErrorCode::over_limit);
    }
}

TEST_F(Failover, a_long_poll_goes_on_after_its_balancer_was_lost) {
    const auto park = [](FakeBalancer&, const Seen&) {};
    FakeBalancer one(w.b1, park);
    Options options = w.options();
    options.request_timeout = Duration::seconds(3);
    Client client(w.host.env(), options);
    Answer<wire::ReceiveResponse> received;
    client.receive("q", {.messages_max = 1, .wait_ms = 20'000}, received.callback());
    w.world.run_for(Duration::seconds(10));
    one.drop_connections();
    w.world.run_for(Duration::seconds(1));
    EXPECT_EQ(one.seen.size(), 2u);
    EXPECT_FALSE(received.done());
}

// For example, its machine stands still. With the usual time limit of an attempt the client would wait for five
// seconds.
TEST_F(Failover, a_balancer_from_which_nothing_comes_is_left_at_once) {
    const auto silent = [](FakeBalancer&, const Seen&) {};
    FakeBalancer one(w.b1, silent);
    FakeBalancer two(w.b2, silent);
    Client client(w.host.env(), w.options(true));
    send(client);
    ASSERT_TRUE(w.wait([&] { return one.seen.size() + two.seen.size() == 1; }));
    FakeBalancer& still = one.seen.empty() ? two : one;
    still.frozen = true;
    still.stop_listening();
    (one.seen.empty() ? one : two).behaviour_ = answer_send;
    const sim::SimTime began = w.world.now();
    ASSERT_TRUE(w.wait([&] { return sent.done(); }, Duration::seconds(10)));
    EXPECT_LT(w.world.now() - began, Duration::milliseconds(450));
    EXPECT_TRUE(*sent.result);
}

// It had answered another request a moment before.
TEST_F(Failover, a_balancer_that_stops_in_the_midst_of_its_work_is_left_as_soon) {
    FakeBalancer one(w.b1, answer_send);
    FakeBalancer two(w.b2, answer_send);
    Client client(w.host.env(), w.options(true));
    ASSERT_TRUE(send_ok(client, Duration::seconds(1)));
    w.world.run_for(Duration::milliseconds(10));
    FakeBalancer& still = one.seen.empty() ? two : one;
    still.frozen = true;
    still.behaviour_ = [](FakeBalancer&, const Seen&) {};
    still.stop_listening();
    EXPECT_TRUE(send_ok(client, Duration::milliseconds(450)));
}

TEST_F(Failover, a_balancer_that_stops_between_two_answers_is_left_as_soon) {
    const auto stops = [](FakeBalancer& b, const Seen& seen) {
        if (b.seen.size() == 1) return b.answer_send(seen);
        b.frozen = true;
        b.stop_listening();
    };
    FakeBalancer one(w.b1, stops);
    FakeBalancer two(w.b2, stops);
    Client client(w.host.env(), w.options(true));
    Answer<queue::MessageId> other;
    client.send("q", OutgoingMessage::of(Buffer::copy_of("x")), other.callback());
    send(client);
    ASSERT_TRUE(w.wait([&] { return other.done(); }, Duration::seconds(1)));
    (one.seen.empty() ? one : two).behaviour_ = answer_send;
    EXPECT_TRUE(w.wait([&] { return sent.done(); }, Duration::milliseconds(700)));
}

// It was slow long ago, and has answered at once ever since.
TEST_F(Failover, a_balancer_that_was_slow_once_is_left_as_soon) {
    bool slow = true;
    const auto answers = [&](FakeBalancer& b, const Seen& seen) {
        if (!slow) return b.answer_send(seen);
        w.later(Duration::milliseconds(450), [&b, seen] { b.answer_send(seen); });
    };
    FakeBalancer one(w.b1, answers);
    FakeBalancer two(w.b2, answers);
    Client client(w.host.env(), w.options(true));
    for (int i = 0; i < 6; ++i) ASSERT_TRUE(send_ok(client, Duration::seconds(2)));
    slow = false;
    for (int i = 0; i < 20; ++i) ASSERT_TRUE(send_ok(client, Duration::seconds(1)));
    FakeBalancer& still = one.seen.empty() ? two : one;
    still.frozen = true;
    still.behaviour_ = [](FakeBalancer&, const Seen&) {};
    still.stop_listening();
    EXPECT_TRUE(send_ok(client, Duration::milliseconds(450)));
}

// The client wants to wait 20 seconds for messages, but not for a dead balancer.
TEST_F(Failover, a_long_poll_leaves_a_balancer_that_stands_still) {
    const auto park = [](FakeBalancer&, const Seen&) {};
    FakeBalancer one(w.b1, park);
    FakeBalancer two(w.b2, park);
    Client client(w.host.env(), w.options(true));
    Answer<wire::ReceiveResponse> received;
    client.receive("q", {.messages_max = 1, .wait_ms = 20'000}, received.callback());
    w.world.run_for(Duration::seconds(6));
    ASSERT_EQ(one.seen.size() + two.seen.size(), 1u);  // pings are answered, so the client waits
    FakeBalancer& still = one.seen.empty() ? two : one;
    FakeBalancer& other = one.seen.empty() ? one : two;
    still.frozen = true;
    still.stop_listening();
    EXPECT_TRUE(w.wait([&] { return other.seen.size() == 1; }, Duration::milliseconds(2'500)));
}

TEST_F(Failover, a_half_open_connection_is_dropped_and_dialled_again) {
    FakeBalancer one(w.b1, answer_send);
    Client client(w.host.env(), w.options());
    ASSERT_TRUE(send_ok(client, Duration::seconds(1)));
    bool answers = false;
    one.frozen = true;
    one.behaviour_ = [&](FakeBalancer& b, const Seen& seen) {
        if (answers) b.answer_send(seen);
    };
    send(client);
    w.world.run_for(Duration::seconds(6));
    answers = true;
    ASSERT_TRUE(w.wait([&] { return sent.done(); }, Duration::seconds(10)));
    EXPECT_TRUE(*sent.result);
    EXPECT_GE(one.sessions_begun, 2u);
}

TEST_F(Failover, a_pinned_call_asks_its_endpoint_alone) {
    FakeBalancer one(w.b1, answer_send);
    FakeBalancer two(w.b2, answer_send);
    Client client(w.host.env(), w.options(true));
    for (size_t endpoint : {size_t{1}, size_t{0}, size_t{1}}) {
        Answer<wire::Response> answer;
        wire::Request request;
        request.queue_name = "q";
        request.operation = wire::QueueStatusRequest{};
        one.behaviour_ = two.behaviour_ = [](FakeBalancer& b, const Seen& seen) {
            b.answer_body(seen, wire::QueueStatusResponse{});
        };
        client.call(std::move(request), answer.callback(), {.endpoint = endpoint});
        ASSERT_TRUE(w.wait([&] { return answer.done(); }, Duration::seconds(1)));
    }
    EXPECT_EQ(one.seen.size(), 1u);
    EXPECT_EQ(two.seen.size(), 2u);
}

TEST_F(Failover, clients_spread_over_the_balancers) {
    FakeBalancer one(w.b1, answer_send);
    FakeBalancer two(w.b2, answer_send);
    std::vector<std::unique_ptr<Client>> clients;
    for (int i = 0; i < 20; ++i) {
        clients.push_back(std::make_unique<Client>(w.host.env(), w.options(true)));
        ASSERT_TRUE(send_ok(*clients.back(), Duration::seconds(1)));
    }
    EXPECT_GT(one.seen.size(), 2u);
    EXPECT_GT(two.seen.size(), 2u);
}

}  // namespace
}  // namespace quern::client
