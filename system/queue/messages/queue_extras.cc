#include "system/queue/messages/queue_extras.h"

#include "system/base/planted/planted_bug.h"

namespace quern::queue {

namespace {

constexpr int64_t freeing_interval_ms = 10'000;

const char* violated_by_redrives(const QueueExtras& extras) {
    if (extras.redrives.size() > limits::redrives_max) return "too many redrives";
    const bool under_way = extras.batch && extras.batch->of_redrive;
    for (const Redrive& redrive : extras.redrives) {
        if (redrive.id == 0) return "a redrive without an id";
        if (redrive.is_active() && &redrive != &extras.redrives.back()) return "an earlier redrive is active";
        if (redrive.state == RedriveState::cancelling && !under_way && extras.current_share() == nullptr)
            return "a redrive is cancelled for ever";
    }
    if (!extras.shares.empty() && extras.active_redrive() == nullptr) return "shares without their redrive";
    if (under_way && extras.current_share() != nullptr) return "a batch during another partition's share";
    return under_way && extras.active_redrive() == nullptr ? "a batch without its redrive" : nullptr;
}

}  // namespace

void QueueExtras::prefetch(const Send& send) const {
    for (const SendEntry& entry : send.entries) {
        seen.prefetch(entry);
        lanes.prefetch(lane_of(entry.group, 0));
    }
}

void QueueExtras::prefetch(const Delete& deletion) const {
    for (const Receipt& receipt : deletion.receipts) lanes.prefetch(lanes.mark_of(receipt.seq).lane);
}

void QueueExtras::follow(const MessageTable& table, MessageSeq seq, Stage before, Stage after) {
    lanes.follow(table, seq, before, after);
    if (before == Stage::leased) attempts.lease_changed(seq);
    if (after == Stage::absent && !errors.empty()) errors.erase(seq);
    if (after == Stage::dead) dead.edit(seq);
    if (before == Stage::dead) dead.erase(seq);
    if (before == Stage::dead && dead.empty()) obstacle = ErrorCode::ok;
    if (batch && (before == Stage::dead || before == Stage::redriven)) {
        std::erase(batch->messages, seq);
        if (batch->messages.empty()) close_batch();
    }
}

void QueueExtras::close_batch() {
    batch.reset();
    const Redrive* redrive = active_redrive();
    if (redrive != nullptr && redrive->state == RedriveState::cancelling && shares.empty()) {
        redrives.back().state = RedriveState::cancelled;
    }
}

void QueueExtras::clear(bool fifo) {
    lanes = Lanes(fifo);
    if (!PLANTED(purge_keeps_ids)) seen = {};
    if (PLANTED(purge_forgets_arrivals)) arrivals = {};
    attempts = {};
    errors = {};
    dead = {};
    backlogs.clear();
    obstacle = ErrorCode::ok;
    close_batch();
}

Transfers QueueExtras::transfers() const {
    const uint64_t redriven = batch && batch->of_redrive ? batch->messages.size() : 0;
    return {dead.size() + redriven, moved, dead_letters_taken, obstacle, redrives};
}

uint64_t QueueExtras::weight() const {
    return lanes.weight() + seen.size() + attempts.places().size() + 2 * arrivals.size() + 5 * errors.size() +
           backlogs.weight();
}

ClusterTime QueueExtras::next_freeing() const {
    const ClusterTime first = std::min(seen.first_expiry(), arrivals.first_expiry());
    if (first == ClusterTime::never()) return first;
    return first.plus_ms(freeing_interval_ms - first.ms % freeing_interval_ms);
}

size_t QueueExtras::free_expired(ClusterTime now, size_t count_max) {
    const size_t count = seen.free(now, count_max);
    return count + arrivals.free(now, count_max - count);
}

bool QueueExtras::rebuild(const MessageTable& table) {
    for (MessageSeq seq = table.next_delayed(MessageSeq{0}); seq != no_message; seq = table.next_delayed(seq.next())) {
        if (stage_of(table, seq) == Stage::dead) dead.edit(seq);
    }
    return lanes.rebuild(table);
}

const char* QueueExtras::violated(const MessageTable& table) const {
    size_t dead_count = 0;
    size_t redriven_count = 0;
    for (MessageSeq seq = table.next_delayed(MessageSeq{0}); seq != no_message; seq = table.next_delayed(seq.next())) {
        const Stage stage = stage_of(table, seq);
        if (stage == Stage::dead && dead.find(seq) == nullptr) return "a dead letter is not listed";
        dead_count += stage == Stage::dead ? 1 : 0;
        redriven_count += stage == Stage::redriven ? 1 : 0;
    }
    if (dead_count != dead.size() || dead_count + redriven_count != transfers().leaving) {
        return "leaving messages are miscounted";
    }
    if (batch) {
        const std::vector<MessageSeq>& messages = batch->messages;
        const Stage stage = batch->of_redrive ? Stage::redriven : Stage::dead;
        const bool sound = batches > 0 && !messages.empty() && messages.size() <= limits::batch_entries_max &&
                           std::ranges::adjacent_find(messages, std::greater_equal<>()) == messages.end() &&
                           std::ranges::all_of(messages, [&](MessageSeq seq) { return stage_of(table, seq) == stage; });
        if (!sound) return "a wrong batch";
    }
    const auto& places = attempts.places();
    for (const auto* one = places.first(); one != nullptr; one = places.after(one->key)) {
        if (stage_of(table, one->key) != Stage::leased) return "an attempt has outlived its lease";
    }
    for (const auto* one = errors.first(); one != nullptr; one = errors.after(one->key)) {
        if (table.find(one->key) == nullptr) return "an error has outlived its message";
    }
    return violated_by_redrives(*this);
}

}  // namespace quern::queue
