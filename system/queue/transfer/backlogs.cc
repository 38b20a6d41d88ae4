#include "system/queue/transfer/backlogs.h"

#include <bit>

#include "system/queue/messages/message_table.h"

namespace quern::queue {

namespace {

static_assert(limits::subscriptions_max <= UINT8_MAX, "a message counts its recipients in a byte");

constexpr uint64_t block_of(MessageSeq seq) { return seq.value / Backlog::block_messages; }
constexpr uint8_t block_bit_of(MessageSeq seq) { return uint8_t(1U << seq.value % Backlog::block_messages); }
constexpr MessageSeq lowest_in(uint64_t block, uint64_t bits) {
    return MessageSeq(block * Backlog::block_messages + static_cast<uint64_t>(std::countr_zero(bits)));
}

}  // namespace

MessageSeq Backlog::next(MessageSeq from) const {
    const auto* block = blocks.from(block_of(from));
    if (block != nullptr && block->key == block_of(from)) {
        const uint64_t later = block->value.pending & ~(block_bit_of(from) - 1);
        if (later != 0) return lowest_in(block->key, later);
        block = blocks.after(block->key);
    }
    return block == nullptr ? MessageSeq{} : lowest_in(block->key, block->value.pending);
}

MessageSeq Backlog::last() const {
    const auto* block = blocks.before(UINT64_MAX);
    return block == nullptr ? MessageSeq{} : lowest_in(block->key, std::bit_floor(block->value.pending));
}

bool Backlog::is_raw(MessageSeq seq) const {
    const Block* block = blocks.find(block_of(seq));
    return block != nullptr && (block->raw & block_bit_of(seq)) != 0;
}

std::vector<MessageSeq> Backlog::batch_messages() const {
    std::vector<MessageSeq> messages;
    if (!batch) return messages;
    for (MessageSeq seq = next({}); seq && seq <= batch->last; seq = next(seq.next())) messages.push_back(seq);
    return messages;
}

std::vector<Recipient> Backlogs::recipients_of(MessageSeq seq) const {
    std::vector<Recipient> recipients;
    for (const auto* one = all_.first(); one != nullptr; one = all_.after(one->key)) {
        if (one->value.has(seq)) recipients.push_back({one->key, one->value.is_raw(seq)});
    }
    return recipients;
}

bool Backlogs::add(MessageSeq seq, Recipient recipient) {
    return add(recipient.subscription, block_of(seq),
               {block_bit_of(seq), recipient.raw ? block_bit_of(seq) : uint8_t{0}});
}

bool Backlogs::add(SubscriptionId subscription, uint64_t number, Backlog::Block added) {
    if (!subscription || added.pending == 0 || (added.raw & ~added.pending) != 0) return false;
    if (const Counts* counts = counts_.find(number)) {
        for (uint64_t left = added.pending; left != 0; left &= left - 1) {
            if ((*counts)[static_cast<size_t>(std::countr_zero(left))] >= limits::subscriptions_max) return false;
        }
    }
    Backlog& backlog = all_.edit(subscription);
    Backlog::Block& block = backlog.blocks.edit(number);
    if ((block.pending & added.pending) != 0) return false;
    if (block.pending == 0) ++blocks_;
    block.pending |= added.pending;
    block.raw |= added.raw;
    Counts& counts = counts_.edit(number);
    for (uint64_t left = added.pending; left != 0; left &= left - 1) {
        ++counts[static_cast<size_t>(std::countr_zero(left))];
        ++backlog.size;
        ++pending_;
    }
    return true;
}

bool Backlogs::remove(MessageSeq seq, SubscriptionId subscription) {
    Backlog& backlog = all_.edit(subscription);
    Backlog::Block& block = backlog.blocks.edit(block_of(seq));
    QUERN_ASSERT((block.pending & block_bit_of(seq)) != 0);
    block.pending ^= block_bit_of(seq);
    block.raw &= block.pending;
    if (block.pending == 0) {
        backlog.blocks.erase(block_of(seq));
        --blocks_;
    }
    --pending_;
    if (--backlog.size == 0) all_.erase(subscription);
    Counts& counts = counts_.edit(block_of(seq));
    if (--counts[seq.value % Backlog::block_messages] != 0) return false;
    if (counts == Counts{}) counts_.erase(block_of(seq));
    return true;
}

void Backlogs::clear() {
    all_ = {};
    counts_ = {};
    pending_ = blocks_ = 0;
}

const char* Backlogs::violated(const MessageTable& table, uint64_t batches) const {
    uint64_t messages = 0;
    for (const auto* block = counts_.first(); block != nullptr; block = counts_.after(block->key)) {
        if (block->key >= block_of(no_message)) return "a backlog has an impossible message";
        for (uint64_t i = 0; i < Backlog::block_messages; ++i) {
            if (block->value[i] == 0) continue;
            const MessageSeq seq(block->key * Backlog::block_messages + i);
            if (table.find(seq) == nullptr) return "a backlog has outlived its message";
            if (table.state(seq) != MessageState::ready) return "a published message is delayed or leased";
            ++messages;
        }
    }
    if (messages != table.size()) return "a published message has no recipient";
    for (const auto* one = all_.first(); one != nullptr; one = all_.after(one->key)) {
        const std::optional<DeliveryBatch>& batch = one->value.batch;
        const bool sound =
            !batch || (batch->number != 0 && batch->number <= batches && batch->target && batch->last &&
                       one->value.has(batch->last) && one->value.batch_messages().size() <= limits::batch_entries_max);
        if (!sound) return "a subscription has a wrong batch";
    }
    return nullptr;
}

}  // namespace quern::queue
