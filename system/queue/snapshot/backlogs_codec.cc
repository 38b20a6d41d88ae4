#include "system/queue/snapshot/backlogs_codec.h"

#include "system/queue/snapshot/group_image.h"

namespace quern::queue {

namespace {

constexpr uint8_t backlog_totals_part = first_backlogs_part;
constexpr uint8_t backlog_blocks_part = first_backlogs_part + 1;
constexpr uint8_t backlog_state_part = first_backlogs_part + 2;  // follows the blocks of its subscription

constexpr size_t blocks_per_item = 512;

void write_backlog_state(ByteWriter& out, const Backlog& backlog) {
    out.varint(static_cast<uint64_t>(backlog.obstacle));
    if (!backlog.batch) return;
    out.varint(backlog.batch->number);
    out.varint(backlog.batch->target.value);
    out.u8(backlog.batch->diverts ? 1 : 0);
    out.varint(static_cast<uint64_t>(backlog.batch->begun.ms));
    out.varint(backlog.batch->last.value);
}

bool read_backlog_state(ByteReader& in, SubscriptionId subscription, Backlogs& backlogs) {
    const uint64_t obstacle = in.varint();
    if (backlogs.find(subscription) == nullptr || obstacle > UINT16_MAX) return false;
    backlogs.set_obstacle(subscription, error_code_from(static_cast<uint16_t>(obstacle)));
    if (in.left() == 0) return true;
    const DeliveryBatch batch{in.varint(), QueueId(in.varint()), in.u8() != 0,
                              ClusterTime{static_cast<int64_t>(in.varint())}, MessageSeq(in.varint())};
    backlogs.set_batch(subscription, batch);
    return batch.begun.ms >= 0 && batch.begun.ms <= cluster_time_ms_max;
}

}  // namespace

bool BacklogsWriter::write_next(const Backlogs& backlogs, ByteWriter& out) {
    if (!std::exchange(has_totals_, true) && (backlogs.diverted != 0 || backlogs.discarded != 0)) {
        out.u8(backlog_totals_part);
        out.varint(backlogs.diverted);
        out.varint(backlogs.discarded);
        return true;
    }
    const auto* one = backlogs.all().from(subscription_);
    if (one == nullptr) return false;
    const auto* block = one->value.blocks.from(block_);
    out.u8(block != nullptr ? backlog_blocks_part : backlog_state_part);
    out.varint(one->key.value);
    if (block == nullptr) {
        write_backlog_state(out, one->value);
        subscription_ = one->key.next();
        block_ = 0;
    }
    for (size_t i = 0; block != nullptr && i < blocks_per_item; ++i, block = one->value.blocks.from(block_)) {
        out.varint(block->key);
        out.u8(block->value.pending);
        out.u8(block->value.raw);
        block_ = block->key + 1;
    }
    return true;
}

bool read_backlogs_item(ByteReader& in, uint8_t part, Backlogs& backlogs) {
    // Counts and ids stay far from where they would wrap.
    constexpr uint64_t number_max = UINT64_MAX / 2;
    if (part == backlog_totals_part) {
        backlogs.diverted = in.varint();
        backlogs.discarded = in.varint();
        return backlogs.diverted <= number_max && backlogs.discarded <= number_max;
    }
    const SubscriptionId subscription(in.varint());
    if (part == backlog_state_part) return read_backlog_state(in, subscription, backlogs);
    if (part != backlog_blocks_part || subscription.value > number_max) return false;
    while (in.ok() && in.left() > 0) {
        const uint64_t number = in.varint();
        if (!backlogs.add(subscription, number, {in.u8(), in.u8()})) return false;
    }
    return true;
}

}  // namespace quern::queue
