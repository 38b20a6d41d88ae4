// Long backlogs in lanes, and what labels, ids and dead letters cost their owner.
#include "system/queue/label.h"
#include "tests/unit/queue/group_fixture.h"

namespace quern::queue::test {
namespace {

struct Labelled : GroupFixture {
    using GroupFixture::GroupFixture;

    SendResult send_to(const Label& label, size_t body_bytes = 1) {
        std::string text(body_bytes, 'x');
        const uint32_t label_bytes = append_label(label, text);
        contents.replace(0, text.size(), text);
        SendEntry entry{content(text.size()), static_cast<uint32_t>(body_bytes), -1, label_bytes};
        hash_label(entry, *group.attributes(orders));
        this->entry();
        return std::get<SendReply>(group.apply({orders, version, alice, {}, Send{{entry}}}, payload()).result)
            .results[0];
    }
};

// S98. SQS looks at the first 120,000 messages only.
TEST_AT_EACH_LEVEL(Lanes, a_backlog_of_200000_in_one_group_holds_up_no_other) {
    Labelled f(level, {.fifo = true});
    for (int i = 0; i < 200'000; ++i) f.send_to({"long", std::to_string(i)});
    EXPECT_EQ(seqs(f.receive()), std::vector<uint64_t>{1});
    EXPECT_FALSE(f.group.has_ready(orders));
    f.send_to({"short", "a"});
    EXPECT_EQ(f.group.ready_count(orders), 1u);
    EXPECT_EQ(seqs(f.receive(10)), std::vector<uint64_t>{200'001});
}

TEST_AT_EACH_LEVEL(Lanes, ids_count_for_their_owner_until_they_are_freed_without_any_command) {
    Labelled f(level, {.fifo = true});
    for (int i = 0; i < 1500; ++i) f.send_to({"g", std::to_string(i)});
    EXPECT_EQ(f.group.usage(UserId{}).messages, 3 * 1500u + 1);
    for (int round = 0; round < 2; ++round) {
        Delete all;
        for (const Delivery& one : f.receive(1000)) all.receipts.push_back(f.receipt(one));
        f.apply(orders, all);
    }
    EXPECT_EQ(f.group.messages(), 1500u);
    EXPECT_LE(f.group.next_deadline().ms, f.now + 310'000);
    f.now = f.group.next_deadline().ms;
    f.tick();
    EXPECT_EQ(f.group.messages(), 500u) << "one entry frees a slice";
    f.tick();
    EXPECT_EQ(f.group.messages(), 0u);
    EXPECT_EQ(f.group.next_deadline(), ClusterTime::never());
}

TEST_AT_EACH_LEVEL(Deduplication, an_id_counts_in_its_group_after_it_has_ended_in_another) {
    Labelled f(level, {.fifo = true, .group_deduplication = 1});
    f.send_to({"a", "id"});
    f.now += 200'000;
    const MessageSeq first = f.send_to({"b", "id"}).seq;
    f.now += 200'000;
    EXPECT_EQ(f.send_to({"b", "id"}).seq, first);
    EXPECT_GT(f.send_to({"a", "id"}).seq, first);
}

TEST_AT_EACH_LEVEL(DeadLetters, are_ready_at_once_in_a_queue_that_delays_sends) {
    Labelled f(level, {.delay_ms = 5000});
    const SendEntry entry{.content = f.content(1), .body_bytes = 1};
    f.apply(orders, AdmitTransfer{QueueId{8}, 1, ClusterTime{f.now}, "source", {MessageSeq{1}}, {entry}});
    EXPECT_EQ(f.receive().size(), 1u);
}

// S94.
TEST_AT_EACH_LEVEL(DeadLetters, one_receive_passes_over_a_bounded_number_and_says_so) {
    GroupFixture f(level, {.receives_max = 1});
    f.send_many(257);
    ASSERT_EQ(f.receive(257, 0).size(), 257u);
    f.send();
    const auto first = std::get<ReceiveReply>(f.receive_reply().result);
    EXPECT_TRUE(first.cut_short && first.deliveries.empty());
    EXPECT_EQ(first.passed.size(), 256u);
    EXPECT_EQ(f.group.take_courier_queues(), std::vector{orders});
    EXPECT_EQ(seqs(f.receive()), std::vector<uint64_t>{258});
}

TEST_AT_EACH_LEVEL(Redrives, that_go_round_a_long_group_still_take_the_dead_letters_of_one_source_at_a_time) {
    Labelled f(level, {.fifo = true});
    for (size_t i = 0; i <= limits::batch_entries_max; ++i) f.send_to({"long", std::to_string(i)});
    ASSERT_EQ(f.receive().size(), 1u);
    const QueueId first{8};
    for (const QueueId source : {first, QueueId{9}}) {
        const SendEntry entry{.content = f.content(1), .body_bytes = 1, .group = 1 << 10};
        f.apply(orders, AdmitTransfer{source, 1, ClusterTime{f.now}, "source", {MessageSeq{1}}, {entry}});
    }
    f.apply(orders, StartRedrive{});
    ASSERT_EQ(f.group.transfer_work(orders).source, first);
    f.apply(orders, BeginTransfer{first, 1, first});
    EXPECT_EQ(seqs(f.group.batch(orders)), std::vector<uint64_t>{limits::batch_entries_max + 2});
}

TEST_AT_EACH_LEVEL(Redrives, go_round_a_group_that_has_only_newer_messages) {
    Labelled f(level, {.fifo = true});
    for (size_t i = 0; i <= limits::batch_entries_max; ++i) f.send_to({"long", std::to_string(i)});
    ASSERT_EQ(f.receive().size(), 1u);
    f.send_to({"old", "old"});
    ASSERT_EQ(f.receive(1, 1000).size(), 1u);
    f.apply(orders, StartRedrive{"to"});
    f.send_to({"new", "new"});
    f.now += 1000;
    f.apply(orders, BeginTransfer{QueueId{8}, 1});
    EXPECT_EQ(seqs(f.group.batch(orders)), std::vector<uint64_t>{limits::batch_entries_max + 2});
}

TEST_AT_EACH_LEVEL(DeadLetters, are_refused_beforehand_by_a_queue_that_would_have_to_drop) {
    Labelled f(level, {.queue_bytes_max = 2048, .overflow = Overflow::drop_oldest});
    f.send_to({}, 1500);
    EXPECT_EQ(f.group.obstacle(orders, 548), ErrorCode::ok);
    EXPECT_EQ(f.group.obstacle(orders, 549), ErrorCode::queue_full);
}

TEST_AT_EACH_LEVEL(Lanes, end_with_the_last_message_that_has_a_label) {
    Labelled f(level);
    f.send_to({"tenant"});
    for (int i = 0; i < 10; ++i) f.send_to({});
    f.apply(orders, Delete{{f.receipt(f.receive().at(0))}});
    EXPECT_EQ(f.group.usage(orders).messages, 10u);
}

TEST_AT_EACH_LEVEL(Labels, do_not_count_for_the_size_of_a_message_and_have_their_limits) {
    Labelled f(level, {.message_bytes_max = 1024, .priority_levels = 32});
    const std::string longest(128, 'g');
    EXPECT_EQ(f.send_to({longest, {}, 31}, 1024).error, ErrorCode::ok);
    EXPECT_EQ(f.send_to({longest}, 1025).actual, 1025);
    const std::string too_long = longest + 'g';
    for (const Label& wrong : {Label{too_long}, Label{"a b"}, Label{{}, {}, 32}, Label{.sender = "1234567890123"},
                               Label{.origin = Origin{"forged"}}}) {
        EXPECT_EQ(f.send_to(wrong).error, ErrorCode::invalid_argument);
    }
}

}  // namespace
}  // namespace quern::queue::test
