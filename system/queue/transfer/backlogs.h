// Which messages of a topic each subscription has yet to get. A message is stored once, and a subscription has two bits
// for it. Copies share all that neither has changed.
#pragma once

#include <array>
#include <bit>
#include <optional>
#include <vector>

#include "system/base/shared_map.h"
#include "system/queue/routes.h"

namespace quern::queue {

class MessageTable;

// Messages of one backlog on their way to a queue. They stay in the backlog until the batch ends.
struct DeliveryBatch {
    uint64_t number = 0;  // from the topic's counter, so it rises even if the backlog was empty in between
    QueueId target{};
    bool diverts = false;  // the target is the subscription's dead-letter queue
    ClusterTime begun{};
    MessageSeq last{};  // it consists of the backlog's messages up to this one
};

struct Backlog {
    // Blocks are small and have no padding, since a selective filter leaves only one message in each.
    static constexpr uint64_t block_messages = 8;
    struct Block {
        uint8_t pending = 0;  // never 0
        uint8_t raw = 0;      // a subset
    };
    class BlockNumber {
    public:
        BlockNumber(uint64_t number) : bytes_(std::bit_cast<Bytes>(number)) {}  // NOLINT: is one
        operator uint64_t() const { return std::bit_cast<uint64_t>(bytes_); }   // NOLINT: is one

    private:
        using Bytes = std::array<uint8_t, sizeof(uint64_t)>;
        Bytes bytes_;
    };

    // Returns its first message from `from` on, or 0.
    MessageSeq next(MessageSeq from) const;
    MessageSeq last() const;
    bool has(MessageSeq seq) const { return next(seq) == seq; }
    bool is_raw(MessageSeq seq) const;
    bool is_in_batch(MessageSeq seq) const { return batch && seq <= batch->last && has(seq); }
    std::vector<MessageSeq> batch_messages() const;

    SharedMap<BlockNumber, Block> blocks;  // by sequence number / block_messages
    uint64_t size = 0;
    std::optional<DeliveryBatch> batch;
    ErrorCode obstacle = ErrorCode::ok;
};

class Backlogs {
public:
    // No backlog is empty.
    const SharedMap<SubscriptionId, Backlog>& all() const { return all_; }
    const Backlog* find(SubscriptionId subscription) const { return all_.find(subscription); }
    // Returns who has yet to get the message. O(subscriptions).
    std::vector<Recipient> recipients_of(MessageSeq seq) const;
    uint64_t pending() const { return pending_; }
    // Returns its size in records of messages; see Usage.
    uint64_t weight() const { return 4 * all_.size() + (blocks_ + 2 * counts_.size() + 7) / 8; }

    // Returns false, and does nothing, if that recipient has the message already or the message has too many.
    bool add(MessageSeq seq, Recipient recipient);
    bool add(SubscriptionId subscription, uint64_t number, Backlog::Block added);  // likewise, for a block
    // The backlog has the message, and vanishes with its last one. Returns true if no other backlog has the message.
    bool remove(MessageSeq seq, SubscriptionId subscription);
    // These two need a backlog.
    void set_batch(SubscriptionId subscription, std::optional<DeliveryBatch> batch) {
        all_.edit(subscription).batch = batch;
    }
    void set_obstacle(SubscriptionId subscription, ErrorCode obstacle) { all_.edit(subscription).obstacle = obstacle; }
    // Keeps only the totals.
    void clear();

    // Returns what does not fit the topic's messages and its last batch number, or null. O(pending deliveries).
    const char* violated(const MessageTable& table, uint64_t batches) const;

    uint64_t diverted = 0;
    uint64_t discarded = 0;

private:
    using Counts = std::array<uint8_t, Backlog::block_messages>;

    SharedMap<SubscriptionId, Backlog> all_;
    SharedMap<uint64_t, Counts> counts_;  // how many backlogs have each message; no block is all zeros
    uint64_t pending_ = 0;
    uint64_t blocks_ = 0;
};

}  // namespace quern::queue
