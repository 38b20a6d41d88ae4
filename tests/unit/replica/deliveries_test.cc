#include "system/replica/service/deliveries.h"

#include <gtest/gtest.h>

#include "system/queue/receipt.h"

namespace quern::replica {
namespace {

constexpr QueueId orders{7};

struct CountingLog final : Log {
    bool enabled(LogLevel) const override { return true; }
    void write(LogLevel, const LogEvent&, std::string_view) override { ++lines; }
    size_t lines = 0;
};

// Three messages of a queue, all of them handed out.
struct DeliveriesTest : testing::Test {
    void SetUp() override {
        apply(queue::EnsureQueue{});
        apply(queue::Send{std::vector<queue::SendEntry>(3)});
        deliveries = std::get<queue::ReceiveReply>(apply(queue::Receive{3, 60'000}).result).deliveries;
        ASSERT_EQ(deliveries.size(), 3u);
    }
    queue::Reply apply(decltype(queue::Command::operation) operation) {
        queue::Command command;
        command.queue = orders;
        command.record_version = CatalogueVersion(1);
        command.operation = std::move(operation);
        state.begin_entry(state.index().next(), ClusterTime{1'000'000}, newest_level);
        return state.apply(command, nullptr);
    }
    void remove(const queue::Delivery& delivery) {
        apply(queue::Delete{{queue::Receipt{orders, delivery.seq, delivery.epoch}}});
    }
    // Returns one content for each letter; a dash stands for one that cannot be read.
    static std::vector<Result<Buffer>> contents(std::string_view letters) {
        std::vector<Result<Buffer>> found;
        for (const char letter : letters) {
            found.push_back(Buffer::copy_of(std::string(1, letter)));
            if (letter == '-') found.back() = fail(ErrorCode::corrupt);
        }
        return found;
    }
    std::vector<wire::ReceivedMessage> received(std::string_view letters) {
        std::vector<Result<Buffer>> found = contents(letters);
        return received_messages(state, orders, keys, log, deliveries, found).messages;
    }

    ClusterKeys keys{{std::vector<uint8_t>(32, 0x42)}};
    CountingLog log;
    queue::GroupState state;
    std::vector<queue::Delivery> deliveries;
};

TEST_F(DeliveriesTest, each_message_has_its_content_and_a_receipt_for_its_lease) {
    const std::vector<wire::ReceivedMessage> messages = received("abc");
    ASSERT_EQ(messages.size(), 3u);
    for (size_t i = 0; i < 3; ++i) {
        EXPECT_EQ(messages[i].content.text(), std::string_view("abc").substr(i, 1));
        const Result<queue::Receipt> receipt = queue::open_receipt(keys, messages[i].receipt);
        ASSERT_TRUE(receipt.has_value());
        EXPECT_EQ(receipt->queue, orders);
        EXPECT_EQ(receipt->seq, deliveries[i].seq);
        EXPECT_EQ(receipt->epoch, deliveries[i].epoch);
    }
}

TEST_F(DeliveriesTest, a_message_without_content_is_left_out_and_logged_unless_it_was_deleted) {
    for (const size_t logged : {1, 0}) {
        log.lines = 0;
        const std::vector<wire::ReceivedMessage> messages = received("a-c");
        ASSERT_EQ(messages.size(), 2u);
        EXPECT_EQ(messages[1].seq, deliveries[2].seq);
        EXPECT_EQ(messages[1].content.text(), "c");
        EXPECT_EQ(log.lines, logged);
        remove(deliveries[1]);
    }
}

TEST_F(DeliveriesTest, in_a_fifo_queue_a_message_without_content_holds_back_the_rest_of_its_group) {
    state = queue::GroupState();
    apply(queue::EnsureQueue{{.fifo = true}, {}});
    queue::Send send;
    for (const uint64_t group : {1, 1, 1, 2}) {
        send.entries.push_back({.content = {}, .group = group << 10, .deduplication = {1, send.entries.size()}});
    }
    apply(send);
    deliveries = std::get<queue::ReceiveReply>(apply(queue::Receive{4, 60'000}).result).deliveries;
    ASSERT_EQ(deliveries.size(), 4u);
    std::string letters;
    for (const wire::ReceivedMessage& message : received("a-cd")) letters += message.content.text();
    EXPECT_EQ(letters, "ad");
}

TEST_F(DeliveriesTest, all_are_gone_when_the_last_one_is_whatever_else_is_in_the_queue) {
    EXPECT_FALSE(all_gone(state, orders, {}));
    apply(queue::Send{std::vector<queue::SendEntry>(1)});
    for (const queue::Delivery& delivery : deliveries) {
        EXPECT_FALSE(all_gone(state, orders, deliveries));
        remove(delivery);
    }
    EXPECT_TRUE(all_gone(state, orders, deliveries));
}

TEST_F(DeliveriesTest, a_peek_shows_what_can_be_read_without_a_receipt) {
    std::vector<Result<Buffer>> found = contents("-bc");
    const wire::PeekResponse shown = peeked_messages(state.peek(orders, MessageSeq{}, 10), found);
    ASSERT_EQ(shown.messages.size(), 2u);
    EXPECT_EQ(shown.messages[0].message.seq, deliveries[1].seq);
    EXPECT_EQ(shown.messages[0].message.content.text(), "b");
    EXPECT_EQ(shown.messages[0].message.receipt, wire::ReceiptBytes{});
    EXPECT_EQ(shown.messages[0].state, static_cast<uint8_t>(queue::MessageState::leased));
}

}  // namespace
}  // namespace quern::replica
