#include "system/sdk/engine.h"

#include <gtest/gtest.h>

#include "tests/unit/client/fake_balancer.h"

namespace quern::sdk {
namespace {

using client::Answer;
using client::ClientWorld;
using client::FakeBalancer;
using Seen = FakeBalancer::Seen;

// A balancer with one message, which it hands out with a new receipt each time.
struct EngineTest : testing::Test {
    ClientWorld w;
    std::vector<uint8_t> extended;
    std::vector<int64_t> lengths;
    uint8_t receipts = 0;
    FakeBalancer balancer{w.b1, [this](FakeBalancer&, const Seen& seen) { serve(seen); }};
    Engine engine{w.host.env(), {w.options(), true}};

    void serve(const Seen& seen) {
        balancer.time = {1'000'000 + w.world.now().ns / 1'000'000};
        if (std::holds_alternative<wire::SendRequest>(seen.request.operation)) return balancer.answer_send(seen);
        if (const auto* deletion = std::get_if<wire::DeleteRequest>(&seen.request.operation)) {
            wire::DeleteResponse body;
            for (const auto& receipt : deletion->receipts) {
                body.results.push_back(receipt[0] == 99 ? ErrorCode::receipt_invalid : ErrorCode::ok);
            }
            return balancer.answer_body(seen, body);
        }
        if (const auto* change = std::get_if<wire::ChangeVisibilityRequest>(&seen.request.operation)) {
            wire::ChangeVisibilityResponse body;
            for (const auto& entry : change->entries) {
                extended.push_back(entry.receipt[0]);
                lengths.push_back(entry.visibility_ms);
                body.results.push_back(ErrorCode::ok);
            }
            return balancer.answer_body(seen, body);
        }
        wire::ReceivedMessage message;
        message.seq = MessageSeq(1);
        message.receipt[0] = ++receipts;
        message.leased_until = balancer.time.plus_ms(10'000);
        balancer.answer_body(seen, wire::ReceiveResponse{{message}});
    }
    Delivery receive() {
        Answer<Engine::Received> received;
        engine.receive("q", {}, received.callback());
        EXPECT_TRUE(w.wait([&] { return received.done(); }));
        return {"q", received.result->value().messages[0].seq, received.result->value().messages[0].receipt};
    }
    void pass(Duration time) {
        w.wait([] { return false; }, time);
    }
};

TEST_F(EngineTest, sends_of_one_turn_share_a_request) {
    Answer<queue::MessageId> first, second, later;
    engine.send("q", client::OutgoingMessage::of(Buffer::copy_of("1")), first.callback());
    engine.send("q", client::OutgoingMessage::of(Buffer::copy_of("2")), second.callback());
    ASSERT_TRUE(w.wait([&] { return first.done() && second.done(); }));
    EXPECT_EQ(first.result->value().seq, MessageSeq(1));
    EXPECT_EQ(second.result->value().seq, MessageSeq(2));
    EXPECT_EQ(balancer.seen.size(), 1u);
    engine.send("q", client::OutgoingMessage::of(Buffer::copy_of("3")), later.callback());
    ASSERT_TRUE(w.wait([&] { return later.done(); }));
    EXPECT_EQ(later.result->value().seq, MessageSeq(3));
}

TEST_F(EngineTest, what_is_too_much_is_refused_at_once) {
    Answer<queue::MessageId> large;
    engine.send("q", client::OutgoingMessage::of(Buffer::copy_of(std::string(limits::message_bytes_max + 1, 'x'))),
                large.callback());
    ASSERT_TRUE(large.done());
    EXPECT_EQ(large.error().code, ErrorCode::message_too_large);
    const size_t room = client::ProducerOptions().messages_max;
    std::vector<Answer<queue::MessageId>> sent(room + 1);
    for (auto& one : sent) engine.send("q", client::OutgoingMessage::of(Buffer::copy_of("x")), one.callback());
    ASSERT_TRUE(sent.back().done());
    EXPECT_EQ(sent.back().error().code, ErrorCode::overloaded);
    ASSERT_TRUE(w.wait([&] { return sent[room - 1].done(); }));
    EXPECT_TRUE(*sent[room - 1].result);
}

TEST_F(EngineTest, a_small_fifo_message_does_not_overtake_a_large_one_that_found_no_memory) {
    const auto large = client::OutgoingMessage::of(std::string(1'000'000, 'x'), {"group"});
    std::vector<Answer<queue::MessageId>> sent(41);
    for (size_t i = 0; i < 40; ++i) engine.send("q.fifo", large, sent[i].callback());
    engine.send("q.fifo", client::OutgoingMessage::of("small", {"group"}), sent[40].callback());
    ASSERT_TRUE(sent[39].done() && sent[40].done());
    EXPECT_EQ(sent[40].error().code, ErrorCode::overloaded);
}

TEST_F(EngineTest, deletes_of_one_turn_share_a_request_and_each_has_its_result) {
    Answer<void> good, bad;
    engine.finish({"q", MessageSeq(1), {1}}, good.callback());
    engine.finish({"q", MessageSeq(2), {99}}, bad.callback());
    ASSERT_TRUE(w.wait([&] { return good.done() && bad.done(); }));
    EXPECT_TRUE(*good.result);
    EXPECT_EQ(bad.error().code, ErrorCode::receipt_invalid);
    EXPECT_EQ(balancer.seen.size(), 1u);

    std::vector<Answer<void>> many(limits::batch_entries_max + 1);
    for (auto& one : many) engine.finish({"q", MessageSeq(3), {1}}, one.callback());
    ASSERT_TRUE(w.wait([&] { return many.front().done() && many.back().done(); }));
    EXPECT_EQ(balancer.seen.size(), 3u);
}

TEST_F(EngineTest, a_lease_is_renewed_until_its_message_is_let_go) {
    const Delivery delivery = receive();
    pass(Duration::seconds(31));
    EXPECT_GE(extended.size(), 5u);
    engine.let_go(delivery);
    const size_t before = extended.size();
    pass(Duration::seconds(31));
    EXPECT_EQ(extended.size(), before);
}

TEST_F(EngineTest, an_older_delivery_does_not_let_go_of_a_newer_one) {
    const Delivery older = receive();
    const Delivery newer = receive();
    engine.let_go(older);
    pass(Duration::seconds(11));
    ASSERT_FALSE(extended.empty());
    EXPECT_EQ(extended.back(), newer.receipt[0]);
}

TEST_F(EngineTest, a_lease_that_was_changed_is_not_renewed) {
    const Delivery delivery = receive();
    Answer<void> changed;
    engine.change_lease(delivery, 60'000, "", changed.callback());
    pass(Duration::seconds(31));
    ASSERT_TRUE(changed.done());
    EXPECT_TRUE(*changed.result);
    EXPECT_EQ(lengths, std::vector<int64_t>{60'000});
}

}  // namespace
}  // namespace quern::sdk
