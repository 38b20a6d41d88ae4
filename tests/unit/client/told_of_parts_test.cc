// What the client does when a balancer tells it of parts at a bad moment, or lies about them.
#include <gtest/gtest.h>

#include "tests/unit/client/fake_balancer.h"

namespace quern::client {
namespace {

struct ToldOfParts : testing::Test {
    using Seen = FakeBalancer::Seen;
    void serve(const Seen& seen) {
        if (is_deleted) return balancer.answer_error(seen, Error(ErrorCode::queue_does_not_exist));
        if (script && seen.request.parts_known == parts.version && script(seen)) return;
        if (std::exchange(drops, false)) return w.later({}, [this] { balancer.drop_connections(); });
        if (seen.request.parts_known == parts.version) {
            wire::ReceiveResponse body;
            if (seen.request.queue == QueueId(9)) body.ready = 1;
            if (body.ready > 0 && !std::get<wire::ReceiveRequest>(seen.request.operation).question)
                body.messages.emplace_back();
            if (body.ready == 0 && std::get<wire::ReceiveRequest>(seen.request.operation).wait_ms > 0) return;
            return balancer.answer_body(seen, body, seen.request.queue);
        }
        wire::Response response;
        response.error = Error(ErrorCode::parts_changed).with_outcome(Outcome::not_applied);
        response.queue = QueueId(5);
        response.body = wire::PartsResponse{parts, parts.version};
        balancer.answer(seen, response);
    }
    // Gives the queue its second part, if it lacks it.
    bool grow() {
        if (parts.all.size() > 1) return false;
        parts = {CatalogueVersion(11), {{QueueId(5)}, {QueueId(9)}}};
        return true;
    }
    wire::Response call(wire::Operation operation, const CallOptions& how = {}) {
        wire::Request request;
        request.queue_name = "q";
        request.operation = std::move(operation);
        Answer<wire::Response> answer;
        client.call(std::move(request), answer.callback(), how);
        EXPECT_TRUE(w.wait([&] { return answer.done(); }));
        wire::Response response = answer.result.value().value_or(wire::Response{});
        if (!*answer.result) response.error = answer.error();
        return response;
    }
    static wire::SendRequest one() { return {{queue::SendEntry{as_bytes(std::string_view("x")), 1}}}; }

    std::function<bool(const Seen&)> script;  // for requests that know the parts; returns true if it has dealt with one
    bool is_deleted = false;
    ClientWorld w;
    FakeBalancer balancer{w.b1, [this](FakeBalancer&, const FakeBalancer::Seen& seen) { serve(seen); }};
    Client client{w.host.env(), w.options()};
    metadata::Parts parts{CatalogueVersion(10), {{QueueId(5)}, {QueueId(9)}}};
    bool drops = false;
    Answer<wire::ReceiveResponse> received;
};

TEST_F(ToldOfParts, a_receive_that_was_in_doubt_asks_its_own_part_and_then_the_others) {
    drops = true;
    client.receive("q", {1, 20'000}, received.callback());
    ASSERT_TRUE(w.wait([&] { return received.done(); }, Duration::seconds(2)));
    EXPECT_EQ(received.result->value().messages.size(), 1u);
    EXPECT_EQ(balancer.seen.at(2).request.queue, QueueId(5));
    EXPECT_EQ(balancer.seen.at(2).request.token.seq, balancer.seen.at(0).request.token.seq);
}

TEST_F(ToldOfParts, an_sdk_retry_that_was_in_doubt_finds_its_reply_before_it_takes_new_messages) {
    drops = true;
    script = [&](const Seen& seen) {
        if (seen.request.queue == QueueId(5) && seen.request.token.only_looks_up()) {
            balancer.answer_error(seen, Error(ErrorCode::not_found));
        } else {
            wire::ReceiveResponse body;
            body.messages.emplace_back();
            balancer.answer_body(seen, body, seen.request.queue);
        }
        return true;
    };
    CallOptions retry;
    retry.session = SessionId(7);
    retry.repeats = retry.sdk_call = true;
    EXPECT_EQ(call(wire::ReceiveRequest{1, 0}, retry).queue, QueueId(9));
    EXPECT_TRUE(balancer.seen.back().request.token.only_looks_up());
}

TEST_F(ToldOfParts, a_receive_that_was_in_doubt_goes_on_if_its_own_part_has_too_many_leases) {
    drops = true;
    script = [&](const Seen& seen) {
        if (seen.request.queue != QueueId(5)) return false;
        balancer.answer_error(seen, Error(ErrorCode::over_limit).with_outcome(Outcome::not_applied), LogIndex(3));
        return true;
    };
    EXPECT_EQ(call(wire::ReceiveRequest{1, 20'000}).queue, QueueId(9));
}

TEST_F(ToldOfParts, a_refusal_after_an_empty_retry_has_an_unknown_outcome) {
    bool loses_response = false;
    Outcome of_balancer = Outcome::not_applied;
    script = [&](const Seen& seen) {
        if (seen.request.queue == QueueId(9)) {
            balancer.answer_error(seen, Error(ErrorCode::over_limit), LogIndex(3));
        } else if (std::exchange(loses_response, false)) {
            w.later({}, [this] { balancer.drop_connections(); });
        } else {
            wire::Response empty;
            empty.error.outcome = of_balancer;
            empty.queue = QueueId(5);
            empty.body = wire::ReceiveResponse{};
            balancer.answer(seen, empty);
        }
        return true;
    };
    const auto outcome = [&] {
        const Error error = call(wire::ReceiveRequest{1, 0}).error;
        EXPECT_EQ(error.code, ErrorCode::over_limit);
        return error.outcome;
    };
    drops = true;
    EXPECT_EQ(outcome(), Outcome::unknown) << "retried before the client knew of partitions";
    EXPECT_EQ(outcome(), Outcome::not_applied);
    loses_response = true;
    EXPECT_EQ(outcome(), Outcome::unknown) << "retried by the client";
    of_balancer = Outcome::unknown;
    EXPECT_EQ(outcome(), Outcome::unknown) << "retried by the balancer";
}

TEST_F(ToldOfParts, a_receive_stays_in_doubt_when_its_queue_is_deleted) {
    script = [&](const Seen& seen) {
        wire::Response empty;
        empty.error.outcome = Outcome::unknown;
        empty.queue = seen.request.queue;
        empty.body = wire::ReceiveResponse{};
        balancer.answer(seen, empty);
        return is_deleted = true;
    };
    const Error error = call(wire::ReceiveRequest{1, 0}).error;
    EXPECT_EQ(error.code, ErrorCode::queue_does_not_exist);
    EXPECT_EQ(error.outcome, Outcome::unknown);
}

TEST_F(ToldOfParts, a_partition_is_forgotten_only_on_a_newer_list) {
    int refusals = 2;
    bool removes = false;
    script = [&](const Seen& seen) {
        if (seen.request.queue == QueueId(9) && (removes || refusals-- > 0)) {
            balancer.answer_error(seen, Error(ErrorCode::queue_does_not_exist));
            if (removes) parts = {parts.version.next(), {{QueueId(5)}}};
        } else {
            balancer.answer_body(seen, wire::PurgeResponse{1}, seen.request.queue);
        }
        return true;
    };
    const auto purged = [this] { return std::get<wire::PurgeResponse>(call(wire::PurgeRequest{}).body).purged; };
    EXPECT_EQ(purged(), 2U);
    EXPECT_EQ(purged(), 2U);
    removes = true;
    EXPECT_EQ(purged(), 1U);
}

TEST_F(ToldOfParts, a_retry_learns_that_the_queue_was_deleted_between_two_partitions) {
    script = [&](const Seen& seen) {
        balancer.answer_body(seen, wire::PeekResponse{}, seen.request.queue);
        return is_deleted = true;
    };
    const Error error = call(wire::PeekRequest{}, {.repeats = true}).error;
    EXPECT_EQ(error.code, ErrorCode::queue_does_not_exist);
    EXPECT_EQ(error.outcome, Outcome::not_applied);
}

TEST_F(ToldOfParts, a_send_in_doubt_does_not_begin_anew_by_name) {
    int attempts = 0;
    script = [&](const Seen& seen) {
        if (++attempts == 1) w.later({}, [this] { balancer.drop_connections(); });
        if (attempts > 1) balancer.answer_error(seen, Error(ErrorCode::queue_does_not_exist));
        return true;
    };
    EXPECT_EQ(call(one()).error.outcome, Outcome::unknown);
    EXPECT_EQ(std::ranges::count_if(balancer.seen, [](const Seen& seen) { return !seen.request.queue; }), 1);
}

TEST_F(ToldOfParts, sends_use_the_first_part_until_its_group_knows_the_others) {
    script = [&](const Seen& seen) {
        balancer.answer_send(seen);
        return true;
    };
    for (const QueueId part : {QueueId(5), QueueId(9)}) {
        call(one());
        EXPECT_EQ(balancer.seen.back().request.queue, part);
    }
}

struct ManyPartitions : ToldOfParts {
    ManyPartitions() {
        for (uint64_t id = 10; parts.all.size() < 48; ++id) parts.all.push_back({QueueId(id)});
        script = [this](const Seen& seen) {
            if (responds) balancer.answer_send(seen);
            return true;
        };
    }
    // Returns the partition that got the send, once the balancer has it.
    QueueId send(Client& sender) {
        sender.send("q", OutgoingMessage::of(Buffer::copy_of("x")), [](const Result<queue::MessageId>&) {});
        w.wait([] { return false; }, Duration::milliseconds(20));
        return balancer.seen.back().request.queue;
    }
    bool responds = true;
};

TEST_F(ManyPartitions, sends_in_flight_gather_at_a_few_but_none_gets_more_than_a_quarter) {
    send(client);
    responds = false;
    std::map<QueueId, int> sends;
    for (int i = 0; i < 40; ++i) ++sends[send(client)];
    EXPECT_LE(sends.size(), 16u);
    for (const auto& [partition, count] : sends) EXPECT_LE(count, 10);
}

TEST_F(ManyPartitions, single_sends_reach_all_in_turn) {
    send(client);
    std::set<QueueId> used;
    for (int i = 0; i < 48; ++i) used.insert(send(client));
    EXPECT_EQ(used.size(), 48u);
}

TEST_F(ManyPartitions, producers_start_at_different_ones) {
    std::set<QueueId> used;
    for (int i = 0; i < 10; ++i) {
        Client other(w.host.env(), w.options());
        send(other);  // to the first partition, which confirms the others
        used.insert(send(other));
    }
    EXPECT_GE(used.size(), 5u);
}

TEST_F(ManyPartitions, consumers_start_at_different_ones) {
    script = [this](const Seen& seen) {
        wire::ReceiveResponse body{.messages = {}, .ready = 1};
        if (!std::get<wire::ReceiveRequest>(seen.request.operation).question) body.messages.emplace_back();
        balancer.answer_body(seen, body, seen.request.queue);
        return true;
    };
    std::set<QueueId> used;
    for (int i = 0; i < 10; ++i) {
        Client other(w.host.env(), w.options());
        // During the first receive all partitions report messages.
        for (int receive = 0; receive < 2; ++receive) {
            other.receive("q", {1, 1000}, [](const Result<wire::ReceiveResponse>&) {});
            w.wait([] { return false; }, Duration::milliseconds(20));
        }
        used.insert(balancer.seen.back().request.queue);
    }
    EXPECT_GE(used.size(), 5u);
}

TEST_F(ToldOfParts, a_purge_that_one_part_has_done_is_of_unknown_outcome) {
    script = [&](const Seen& seen) {
        const Error refusal = Error(ErrorCode::invalid_argument).with_outcome(Outcome::not_applied);
        seen.request.queue == QueueId(5) ? balancer.answer_body(seen, wire::PurgeResponse{3})
                                         : balancer.answer_error(seen, refusal);
        return true;
    };
    EXPECT_EQ(call(wire::PurgeRequest{}).error.outcome, Outcome::unknown);
}

TEST_F(ToldOfParts, a_receipt_of_a_new_part_gets_the_answer_of_that_part) {
    parts.all.pop_back();
    script = [&](const Seen& seen) {
        if (grow()) return false;
        const ErrorCode code = seen.request.queue == QueueId(9) ? ErrorCode::ok : ErrorCode::receipt_invalid;
        balancer.answer_body(seen, wire::ChangeVisibilityResponse{{code}}, seen.request.queue);
        return true;
    };
    wire::ReceiptBytes receipt{};
    receipt[8] = 9;  // the id of its part
    const wire::Response got = call(wire::ChangeVisibilityRequest{{{receipt, 1000}}});
    EXPECT_EQ(std::get<wire::ChangeVisibilityResponse>(got.body).results.at(0), ErrorCode::ok);
}

TEST_F(ToldOfParts, a_receive_asks_a_part_that_it_learns_of_on_its_way) {
    parts.all.pop_back();
    script = [&](const Seen&) {
        grow();
        return false;
    };
    EXPECT_EQ(std::get<wire::ReceiveResponse>(call(wire::ReceiveRequest{1, 0}).body).messages.size(), 1u);
}

TEST_F(ToldOfParts, a_part_without_an_id_is_an_error_of_the_protocol) {
    parts.all = {{QueueId{}}};
    client.receive("q", {1, 0}, received.callback());
    ASSERT_TRUE(w.wait([&] { return received.done(); }));
    EXPECT_EQ(received.error().code, ErrorCode::protocol_error);
}

TEST_F(ToldOfParts, a_request_that_is_not_on_messages_goes_to_no_parts) {
    Answer<metadata::QueueRecord> created;
    client.create_queue("q", {}, created.callback());
    ASSERT_TRUE(w.wait([&] { return created.done(); }));
    EXPECT_EQ(created.error().code, ErrorCode::parts_changed);
}

// The last part of a call may have only a millisecond left, and the thread may lose more between two looks at the clock.
TEST_F(ToldOfParts, a_call_whose_time_is_over_at_once_still_ends_from_the_loop) {
    struct JumpingClock : Clock {
        explicit JumpingClock(Clock& real) : base(real) {}
        Instant now() const override { return base.now() + (ahead = ahead + step); }
        WallReading wall() const override { return base.wall(); }
        Clock& base;
        Duration step;
        mutable Duration ahead;
    } clock(w.host.env().clock);
    Env& real = w.host.env();
    Env env{clock, real.timers, real.network, real.disk, real.entropy, real.loop, real.log, real.metrics, real.faults};
    Client hurried(env, w.options());
    Answer<wire::Response> answer;
    clock.step = Duration::milliseconds(2);
    hurried.call({}, answer.callback(), {Duration::milliseconds(1)});
    clock.step = {};
    EXPECT_FALSE(answer.done());
    EXPECT_TRUE(w.wait([&] { return answer.done(); }));
}

}  // namespace
}  // namespace quern::client
