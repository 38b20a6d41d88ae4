#include "system/client/consumer.h"

#include <gtest/gtest.h>

#include "tests/unit/client/fake_balancer.h"

namespace quern::client {
namespace {

using Seen = FakeBalancer::Seen;

// A queue of numbered messages behind the fake balancer, in the world's time.
struct ConsumerTest : testing::Test, ConsumerHandler {
    ClientWorld w;
    std::deque<uint64_t> ready;
    std::vector<Seen> parked;
    std::vector<uint8_t> deleted, released, extended;
    size_t receives = 0;
    uint32_t asked_max = 0;
    int64_t lease_ms = 30'000;
    uint32_t receive_count = 1;
    bool has_groups = false;  // messages 10 to 19 are one group, 20 to 29 the next
    ErrorCode extend_result = ErrorCode::ok;
    FakeBalancer balancer{w.b1, [this](FakeBalancer&, const Seen& seen) { serve(seen); }};
    Client client{w.host.env(), w.options()};

    std::vector<uint64_t> got;
    std::vector<uint64_t> lost;
    size_t on_deleted_ok = 0;
    std::vector<Error> errors;
    std::function<void(Consumer&, uint64_t)> handle = [](Consumer& c, uint64_t seq) { c.done({{}, MessageSeq(seq)}); };

    ConsumerTest() {
        balancer.on_cancel = [this](uint64_t id) {
            std::erase_if(parked, [id](const Seen& seen) { return seen.id == id; });
        };
        keep_time();
    }
    // Polls stay unanswered here, so the client connects again. The greeting must not bring it an old time.
    void keep_time() {
        balancer.time = now();
        w.later(Duration::milliseconds(100), [this] { keep_time(); });
    }
    ClusterTime now() const { return {1'000'000 + w.world.now().ns / 1'000'000}; }

    void serve(const Seen& seen) {
        balancer.time = now();
        if (const auto* receive = std::get_if<wire::ReceiveRequest>(&seen.request.operation)) {
            ++receives;
            asked_max = std::max(asked_max, receive->messages_max);
            if (ready.empty()) return parked.push_back(seen);
            return hand_out(seen, receive->messages_max);
        }
        if (const auto* deletion = std::get_if<wire::DeleteRequest>(&seen.request.operation)) {
            wire::DeleteResponse body;
            for (const auto& receipt : deletion->receipts) {
                deleted.push_back(receipt[0]);
                body.results.push_back(ErrorCode::ok);
            }
            return balancer.answer_body(seen, body);
        }
        const auto& change = std::get<wire::ChangeVisibilityRequest>(seen.request.operation);
        wire::ChangeVisibilityResponse body;
        for (const auto& entry : change.entries) {
            (entry.visibility_ms == 0 ? released : extended).push_back(entry.receipt[0]);
            body.results.push_back(extend_result);
        }
        balancer.answer_body(seen, body);
    }
    void hand_out(const Seen& seen, uint32_t messages_max) {
        wire::ReceiveResponse body;
        while (!ready.empty() && body.messages.size() < messages_max) {
            wire::ReceivedMessage message;
            message.seq = MessageSeq(ready.front());
            message.receipt[0] = static_cast<uint8_t>(ready.front());
            message.leased_until = now().plus_ms(lease_ms);
            std::string content = "body";
            if (has_groups) message.label_bytes = queue::append_label({std::to_string(ready.front() / 10)}, content);
            message.content = Buffer::copy_of(content);
            message.body_bytes = 4;
            message.receive_count = receive_count;
            body.messages.push_back(message);
            ready.pop_front();
        }
        balancer.answer_body(seen, body);
    }
    void add(uint64_t from, uint64_t to) {
        for (uint64_t seq = from; seq <= to; ++seq) ready.push_back(seq);
        balancer.time = now();
        for (const Seen& seen : std::exchange(parked, {})) {
            hand_out(seen, std::get<wire::ReceiveRequest>(seen.request.operation).messages_max);
        }
    }
    static ConsumerOptions options() {
        ConsumerOptions o;
        o.queue = "q";
        return o;
    }

    void on_message(Consumer& consumer, const wire::ReceivedMessage& message) override {
        EXPECT_EQ(message.body(), "body");
        got.push_back(message.seq.value);
        handle(consumer, message.seq.value);
    }
    void on_lease_lost(Consumer&, queue::MessageId id) override { lost.push_back(id.seq.value); }
    void on_deleted(Consumer&, queue::MessageId, const Result<void>& result) override {
        on_deleted_ok += result ? 1 : 0;
    }
    void on_error(Consumer&, const Error& error) override { errors.push_back(error); }
};

TEST_F(ConsumerTest, receives_handles_and_deletes_in_batches) {
    add(1, 20);
    Consumer consumer(client, options(), *this);
    consumer.start();
    ASSERT_TRUE(w.wait([&] { return on_deleted_ok == 20; }));
    EXPECT_EQ(got.size(), 20u);
    EXPECT_EQ(deleted.size(), 20u);
    size_t deletes = 0;
    for (const Seen& seen : balancer.seen) {
        deletes += std::holds_alternative<wire::DeleteRequest>(seen.request.operation) ? 1 : 0;
    }
    EXPECT_LE(deletes, 2u);
    EXPECT_EQ(consumer.held(), 0u);
}

TEST_F(ConsumerTest, a_parked_poll_brings_what_comes_later) {
    Consumer consumer(client, options(), *this);
    consumer.start();
    w.world.run_for(Duration::seconds(3));
    EXPECT_EQ(receives, 1u);  // one long poll, no busy loop
    add(1, 1);
    ASSERT_TRUE(w.wait([&] { return on_deleted_ok == 1; }, Duration::seconds(1)));
}

TEST_F(ConsumerTest, never_holds_more_than_its_bound) {
    handle = [](Consumer&, uint64_t) {};
    ConsumerOptions o = options();
    o.messages_held_max = 7;
    o.receive_messages_max = 5;
    o.polls_max = 3;
    add(1, 50);
    Consumer consumer(client, o, *this);
    consumer.start();
    w.world.run_for(Duration::seconds(1));
    EXPECT_EQ(consumer.held(), 7u);
    EXPECT_EQ(got.size(), 7u);
    EXPECT_EQ(asked_max, 5u);
    consumer.done({{}, MessageSeq(3)});
    w.world.run_for(Duration::seconds(1));
    EXPECT_EQ(got.size(), 8u);
}

struct FifoConsumerTest : ConsumerTest {
    using Numbers = std::vector<uint64_t>;
    FifoConsumerTest() {
        has_groups = true;
        handle = [](Consumer&, uint64_t) {};
        ready = {11, 12, 13, 14, 21, 22};
        consumer.start();
    }
    Numbers handed_over() {
        w.world.run_for(Duration::seconds(1));
        return got;
    }
    Consumer consumer{client, {.queue = "q.fifo"}, *this};
};

TEST_F(FifoConsumerTest, the_rest_of_a_group_goes_back_with_a_message_that_is_given_back) {
    EXPECT_EQ(handed_over(), (Numbers{11, 21}));
    consumer.done({{}, MessageSeq(11)});
    EXPECT_EQ(handed_over(), (Numbers{11, 21, 12}));
    consumer.give_back({{}, MessageSeq(12)});
    consumer.done({{}, MessageSeq(21)});
    EXPECT_EQ(handed_over(), (Numbers{11, 21, 12, 22}));
    EXPECT_EQ(released, (std::vector<uint8_t>{12, 13, 14}));
    EXPECT_EQ(consumer.held(), 1u);
}

TEST_F(FifoConsumerTest, a_group_does_not_go_on_after_a_lost_lease) {
    ASSERT_TRUE(w.wait([&] { return !lost.empty(); }));
    consumer.done({{}, MessageSeq(11)});
    EXPECT_EQ(handed_over(), (Numbers{11, 21}));
    EXPECT_EQ(consumer.held(), 0u);
}

TEST_F(ConsumerTest, gives_back) {
    handle = [](Consumer& c, uint64_t seq) { c.give_back({{}, MessageSeq(seq)}); };
    add(4, 4);
    Consumer consumer(client, options(), *this);
    consumer.start();
    ASSERT_TRUE(w.wait([&] { return released.size() == 1; }));
    EXPECT_EQ(released[0], 4);
    EXPECT_TRUE(deleted.empty());
}

TEST_F(ConsumerTest, a_lease_that_ends_is_told_and_done_changes_nothing_then) {
    handle = [](Consumer&, uint64_t) {};
    add(1, 1);
    Consumer consumer(client, options(), *this);
    consumer.start();
    ASSERT_TRUE(w.wait([&] { return lost.size() == 1; }, Duration::seconds(31)));
    EXPECT_EQ(consumer.held(), 0u);
    consumer.done({{}, MessageSeq(1)});
    w.world.run_for(Duration::seconds(1));
    EXPECT_TRUE(deleted.empty());
}

// A consumer holds one message for 14 s of its 30. Empty answers have carried the times of old entries meanwhile.
struct ConsumerWithOldTimes : ConsumerTest {
    void SetUp() override {
        handle = [](Consumer&, uint64_t) {};
        old.body = wire::ReceiveResponse{};
        add(1, 1);
        consumer.start();
        w.world.run_for(Duration::seconds(1));
        const ClusterTime delivered = now();
        for (int entry = 1; entry <= 2; ++entry) {
            w.world.run_for(Duration::seconds(6));
            old.time = delivered.plus_ms(entry);
            for (const Seen& poll : std::exchange(parked, {})) balancer.answer(poll, old);
        }
        w.world.run_for(Duration::seconds(1));
        ASSERT_LT(client.cluster_time().plus_ms(5'000), now());
    }
    void expect_extension_at_half_time() {
        w.world.run_for(Duration::milliseconds(800));
        EXPECT_EQ(extended.size(), 0u);
        w.world.run_for(Duration::milliseconds(400));
        EXPECT_EQ(extended.size(), 1u);
    }
    static ConsumerOptions extending() {
        ConsumerOptions o = options();
        o.extend_leases = true;
        return o;
    }

    Consumer consumer{client, extending(), *this};
    wire::Response old;
};

TEST_F(ConsumerWithOldTimes, extends_its_lease_in_time) { expect_extension_at_half_time(); }

TEST_F(ConsumerWithOldTimes, extends_its_lease_in_time_after_another_message_came) {
    wire::ReceivedMessage second;
    second.seq = MessageSeq(2);
    second.leased_until = now().plus_ms(lease_ms);
    second.content = Buffer::copy_of("body");
    second.body_bytes = 4;
    std::get<wire::ReceiveResponse>(old.body).messages.push_back(second);
    balancer.answer(parked.at(0), old);
    expect_extension_at_half_time();
    EXPECT_EQ(consumer.held(), 2u);
}

TEST_F(ConsumerTest, extends_leases_at_half_time) {
    handle = [](Consumer&, uint64_t) {};
    ConsumerOptions o = options();
    o.extend_leases = true;
    add(1, 1);
    Consumer consumer(client, o, *this);
    consumer.start();
    w.world.run_for(Duration::seconds(100));
    EXPECT_TRUE(lost.empty());
    EXPECT_EQ(consumer.held(), 1u);
    EXPECT_GE(extended.size(), 6u);
    EXPECT_LE(extended.size(), 7u);
    extend_result = ErrorCode::receipt_stale;
    ASSERT_TRUE(w.wait([&] { return lost.size() == 1; }, Duration::seconds(31)));
}

// A lease lasts at most 12 hours after the receive. Extensions beyond that are refused.
TEST_F(ConsumerTest, a_lease_that_is_not_extended_stands_until_its_end) {
    handle = [](Consumer&, uint64_t) {};
    ConsumerOptions o = options();
    o.extend_leases = true;
    extend_result = ErrorCode::invalid_argument;
    add(1, 1);
    Consumer consumer(client, o, *this);
    consumer.start();
    w.world.run_for(Duration::seconds(29));
    EXPECT_TRUE(lost.empty());
    EXPECT_LE(extended.size(), 5u);
    ASSERT_TRUE(w.wait([&] { return lost.size() == 1; }, Duration::seconds(2)));
}

TEST_F(ConsumerTest, reports_each_delete_of_a_message_that_came_twice) {
    ConsumerOptions o = options();
    o.receive_messages_max = 1;
    o.delete_linger = Duration::seconds(1);
    ready = {1, 1};
    Consumer consumer(client, o, *this);
    consumer.start();
    w.world.run_for(Duration::seconds(2));
    EXPECT_EQ(got.size(), 2u);
    EXPECT_EQ(on_deleted_ok, 2u);
}

TEST_F(ConsumerTest, ignores_an_answer_whose_lease_is_long_over) {
    Consumer consumer(client, options(), *this);
    consumer.start();
    for (const uint64_t ago_ms : {300, 200}) {
        lease_ms = -static_cast<int64_t>(ago_ms);
        add(ago_ms, ago_ms);
        w.world.run_for(Duration::milliseconds(100));
    }
    EXPECT_EQ(got, std::vector<uint64_t>{200});
    EXPECT_EQ(errors.size(), 1u);
}

TEST_F(ConsumerTest, keeps_a_lease_when_the_answer_with_an_older_one_comes_later) {
    handle = [](Consumer&, uint64_t) {};
    Consumer consumer(client, options(), *this);
    consumer.start();
    for (receive_count = 2; receive_count > 0; --receive_count, lease_ms = -100) {
        add(1, 1);
        w.world.run_for(Duration::milliseconds(100));
    }
    EXPECT_EQ(got.size(), 1u);
    EXPECT_EQ(consumer.held(), 1u);
}

TEST_F(ConsumerTest, pauses_after_an_error) {
    balancer.behaviour_ = [](FakeBalancer& b, const Seen& seen) {
        b.answer_error(seen, Error(ErrorCode::access_denied));
    };
    Consumer consumer(client, options(), *this);
    consumer.start();
    w.world.run_for(Duration::milliseconds(3500));
    EXPECT_EQ(errors.size(), 4u);
    balancer.behaviour_ = [this](FakeBalancer&, const Seen& seen) { serve(seen); };
    add(1, 1);
    ASSERT_TRUE(w.wait([&] { return on_deleted_ok == 1; }, Duration::seconds(2)));
}

TEST_F(ConsumerTest, stop_ends_receiving_and_a_handler_may_destroy_it) {
    add(1, 3);
    auto consumer = std::make_unique<Consumer>(client, options(), *this);
    handle = [&](Consumer&, uint64_t) { consumer.reset(); };
    consumer->start();
    ASSERT_TRUE(w.wait([&] { return consumer == nullptr; }));
    w.world.run_for(Duration::seconds(1));
    EXPECT_EQ(got.size(), 1u);
    EXPECT_TRUE(parked.empty());  // the consumer has cancelled its long poll

    handle = [](Consumer&, uint64_t) {};
    add(8, 8);
    Consumer second(client, options(), *this);
    second.start();
    w.world.run_for(Duration::seconds(1));
    const size_t before = receives;
    EXPECT_EQ(parked.size(), 1u);
    second.stop();
    w.world.run_for(Duration::seconds(1));
    EXPECT_TRUE(parked.empty());
    second.done({{}, MessageSeq(8)});  // messages that are held may still be finished
    ASSERT_TRUE(w.wait([&] { return on_deleted_ok == 1; }));
    EXPECT_EQ(receives, before);
}

}  // namespace
}  // namespace quern::client
