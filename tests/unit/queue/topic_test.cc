// A topic stores a message once, and keeps it until each recipient is done with it.
#include "tests/heap.h"
#include "tests/unit/queue/topic_fixture.h"

namespace quern::queue::test {
namespace {

using Numbers = std::vector<uint64_t>;

constexpr SubscriptionId billing{20};
constexpr SubscriptionId shipping{21};
constexpr QueueId inbox{8};

TEST(Topic, frees_a_body_only_after_its_last_recipient) {
    TopicFixture f;
    f.publish_to({billing, shipping});
    EXPECT_EQ(f.begin(billing), Numbers{1});
    f.end(billing, f.work(billing).batch, 1);
    EXPECT_TRUE(f.group.take_dead_bodies().empty());
    EXPECT_EQ(f.group.backlogs_to_deliver(orders), std::vector{shipping});
    EXPECT_EQ(f.begin(shipping), Numbers{1});
    f.end(shipping, f.work(shipping).batch, 1);
    EXPECT_EQ(f.group.take_dead_bodies().size(), 1U);
    EXPECT_EQ(f.group.transfers(orders), Transfers{.moved = 2});
    EXPECT_TRUE(f.group.courier_queues().empty());
}

TEST(Topic, gives_a_message_without_recipients_only_a_number_and_a_deduplication_id) {
    TopicFixture f({.fifo = true});
    const Label label{.group = "g", .deduplication = "d"};
    EXPECT_EQ(f.publish({}, {}, label).seq, MessageSeq(1));
    EXPECT_EQ(f.publish({{{billing}}}, {}, label).seq, MessageSeq(1));
    EXPECT_EQ(f.counters().live(), 0U);
    EXPECT_EQ(f.group.take_dead_bodies().size(), 1U);
}

TEST(Topic, recognises_a_retry_that_has_other_recipients_or_is_refused_for_them) {
    TopicFixture f;
    const Token token{SessionId(9), 1, 0, ClusterTime{f.now + 500}};
    const Route refused{.refusal = {ErrorCode::message_too_large, {}, 3, 4}};
    EXPECT_EQ(f.publish({{{billing}}}, token).seq, MessageSeq(1));
    EXPECT_EQ(f.publish({{{shipping}}}, token).seq, MessageSeq(1));
    EXPECT_EQ(f.publish(refused, token).seq, MessageSeq(1));
    EXPECT_EQ(f.group.backlogs_to_deliver(orders), std::vector{billing});
    const SendResult result = f.publish(refused);
    EXPECT_EQ(std::tuple(result.error, result.limit, result.actual), std::tuple(ErrorCode::message_too_large, 3, 4));
    EXPECT_EQ(f.counters().sent, 1U);
}

TEST(Topic, never_lets_a_message_expire_and_refuses_publishes_at_its_limit) {
    TopicFixture f({.queue_messages_max = 1});
    f.publish_to({billing});
    f.now += 100 * batch_life_ms;
    EXPECT_EQ(f.publish_to({shipping}).error, ErrorCode::queue_full);
    EXPECT_EQ(f.begin(billing), Numbers{1});
}

TEST(Topic, begins_no_batch_while_its_deliveries_are_paused) {
    TopicFixture f({.paused = receives_paused});
    f.publish_to({billing});
    EXPECT_TRUE(f.begin(billing).empty());
    EXPECT_TRUE(f.group.take_courier_queues().empty());
    f.set_attributes(as_topic());
    EXPECT_EQ(f.group.take_courier_queues(), std::vector{orders});
    EXPECT_EQ(f.begin(billing), Numbers{1});
}

TEST(Topic, calls_a_courier_for_a_batch_in_flight_during_a_pause) {
    TopicFixture f;
    f.publish_to({billing, shipping});
    f.begin(billing);
    f.set_attributes(as_topic({.paused = receives_paused}));
    EXPECT_EQ(f.group.courier_queues(), std::set{orders});
    EXPECT_EQ(f.group.backlogs_to_deliver(orders), std::vector{billing});
    f.end(billing, f.work(billing).batch, 0);
    EXPECT_TRUE(f.group.courier_queues().empty());
}

TEST(Topic, is_no_queue) {
    TopicFixture f;
    f.publish_to({billing});
    const auto refuses = [&f](QueueId queue, decltype(Command::operation) operation) {
        return error_of(f.apply(queue, std::move(operation))) == ErrorCode::invalid_argument;
    };
    EXPECT_TRUE(refuses(orders, Receive{}));
    EXPECT_TRUE(refuses(orders, Purge{}));
    EXPECT_TRUE(refuses(orders, StartRedrive{"elsewhere"}));
    EXPECT_TRUE(refuses(orders, AdmitTransfer{inbox, 1, ClusterTime{f.now}}));
    EXPECT_TRUE(refuses(orders, Send{{{f.content(4), 4}}}));
    f.ensure(inbox, {});
    EXPECT_TRUE(refuses(inbox, Send{{{f.content(4), 4}}, false, encode_routes(std::vector<Route>(1))}));
    EXPECT_EQ(f.group.message_counts(), MessageCounts{});
    EXPECT_EQ(f.group.take_events().sent, 0U);
    EXPECT_EQ(f.group.topics(), std::set{orders});
}

TEST(Topic, delivers_with_the_delay_and_the_overflow_rule_of_the_queue) {
    GroupFixture f(newest_level, {.queue_messages_max = 1, .overflow = Overflow::drop_oldest, .delay_ms = 1000});
    const auto admit = [&f](uint64_t batch, bool like_sends) {
        const Reply reply = f.apply(orders, AdmitTransfer{QueueId(billing.value),
                                                          batch,
                                                          ClusterTime{f.now},
                                                          "",
                                                          {MessageSeq(batch)},
                                                          {{f.content(4), 4, 0}},
                                                          like_sends});
        return std::get<AdmitReply>(reply.result).obstacle;
    };
    EXPECT_EQ(admit(1, true), ErrorCode::ok);
    EXPECT_EQ(f.counters().delayed, 1U);
    EXPECT_EQ(f.group.obstacle(orders, 4), ErrorCode::queue_full);
    EXPECT_EQ(f.group.obstacle(orders, 4, true), ErrorCode::ok);
    EXPECT_EQ(admit(2, false), ErrorCode::queue_full);
    EXPECT_EQ(admit(3, true), ErrorCode::ok);
    EXPECT_EQ(f.counters().dropped, 1U);
}

TEST(Topic, keeps_long_backlogs_through_a_snapshot) {
    TopicFixture f;
    const std::vector<SendEntry> entries(1000, {f.content(4), 4});
    const std::string routes = encode_routes(std::vector<Route>(1000, {{{billing, true}, {shipping, false}}}));
    for (int i = 0; i < 20; ++i) f.apply(orders, Send{entries, false, routes});
    const Transfers before = f.group.transfers(orders);
    f.restart();
    EXPECT_EQ(f.group.transfers(orders), before);
    EXPECT_EQ(before.leaving, 40'000U);
}

// One subscription in `spread` gets each message. The messages themselves are those of any queue.
size_t heap_for_deliveries(uint64_t subscriptions, uint64_t spread, uint64_t messages) {
    const size_t before = tests::heap_bytes();
    Backlogs backlogs;
    for (uint64_t seq = 1; seq <= messages; ++seq) {
        for (uint64_t id = 1 + seq % spread; id <= subscriptions; id += spread)
            backlogs.add(MessageSeq(seq), {SubscriptionId(id)});
    }
    return (tests::heap_bytes() - before + backlogs.pending() - 1) / backlogs.pending();
}

TEST(Topic, takes_few_bytes_for_a_pending_delivery) {
    if (!tests::heap_is_known) GTEST_SKIP() << "a sanitizer has replaced the heap";
    for (const auto& [subscriptions, spread] : {std::pair(1U, 1U), {10, 1}, {200, 1}, {200, 10}, {200, 200}}) {
        const size_t bytes = heap_for_deliveries(subscriptions, spread, spread == 1 ? 6400 : 64'000);
        std::cout << subscriptions << " subscriptions, each gets 1 in " << spread << ": " << bytes << " bytes\n";
        EXPECT_LE(bytes, 16U);
    }
    // Messages without recipients leave gaps, so each delivery also has a block of counts to itself.
    EXPECT_LE(heap_for_deliveries(1, 16, 64'000), 32U);
}

TEST(Routes, that_are_cut_off_or_miscounted_are_refused) {
    const std::vector<Route> routes{{{{billing, true}, {shipping}}}, {}, {{{shipping}}}};
    const std::string bytes = encode_routes(routes);
    const std::vector<Route> decoded = decode_routes(bytes, 3).value_or(std::vector<Route>());
    EXPECT_TRUE(std::ranges::equal(decoded, routes, {}, &Route::recipients, &Route::recipients));
    EXPECT_FALSE(decode_routes(bytes, 2));
    EXPECT_FALSE(decode_routes(bytes, 4));
    for (size_t size = 0; size < bytes.size(); ++size) EXPECT_FALSE(decode_routes(bytes.substr(0, size), 3));
    EXPECT_FALSE(decode_routes(bytes.substr(0, bytes.size() - 1) + '\x04', 3));  // a third recipient
}

}  // namespace
}  // namespace quern::queue::test
