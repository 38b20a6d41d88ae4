// A batch of messages goes from one queue to another, in three commands:
//
//   source: BeginTransfer   numbers the batch, and fixes its target. Its messages are out of reach from now on.
//   target: AdmitTransfer   takes it in, unless it has judged this or a later batch of that source.
//   source: EndTransfer     removes what the target took, and keeps the rest.
//
// A source has one batch at a time, so the target needs one number for each source, however long a step is delayed.
#include "system/base/planted/planted_bug.h"
#include "system/queue/label.h"
#include "system/queue/messages/queue_state.h"

namespace quern::queue {

namespace {

bool is_sound(const AdmitTransfer& command, const Attributes& attributes) {
    const auto fits = [&](const SendEntry& entry) {
        return decode_label(entry.content, entry.label_bytes) &&
               entry.body_bytes <= entry.content.size() - entry.label_bytes && (entry.group != 0 || !attributes.fifo);
    };
    return command.numbers.size() == command.entries.size() && std::ranges::all_of(command.entries, fits);
}

}  // namespace

TransferWork transfer_work(const QueueData& data, ClusterTime now) {
    TransferWork work;
    if (!data.extras) return work;
    const QueueExtras& extras = *data.extras;
    if (const std::optional<Batch>& batch = extras.batch) {
        work = {extras.batches, batch->target, batch->begun, batch->of_redrive};
    }
    if (!extras.dead.empty()) {
        const bool stays_dead = data.stays_dead(*data.table.find(extras.dead.first()->key), now);
        work.dead_letters = stays_dead ? TransferWork::DeadLetters::to_move : TransferWork::DeadLetters::to_revive;
        work.obstacle = extras.obstacle;
    }
    if (!extras.redrives.empty()) work.last_redrive = extras.redrives.back();
    if (const RedriveShare* share = extras.current_share()) work.share = *share;
    const Redrive* redrive = extras.active_redrive();
    if (redrive == nullptr) return work;
    work.redrive = redrive->id;
    work.redrive_due = extras.redrive_due;
    work.starter = extras.redrive_starter;
    work.destination = redrive->destination;
    const std::vector<MessageSeq> next = next_to_redrive(data, std::nullopt, 1, now);
    work.redrive_has_message = !next.empty();
    if (next.empty() || !work.destination.empty()) return work;
    work.source = data.mark_of(next[0]).source;
    if (const Arrival* arrival = extras.arrivals.find(work.source, now)) work.destination = arrival->source_name;
    return work;
}

// Puts a ready message out of reach.
void QueueState::set_aside(MessageSeq seq, int64_t due_ms) {
    QueueData& d = data_.edit();
    d.table.edit(seq, MessageState::delayed).due_ms = due_ms;
    --d.counters.ready;
    ++d.counters.delayed;
    d.edit_extras().follow(d.table, seq, Stage::ready, stage_of(d.table, seq));
}

void QueueState::open_batch(ApplyContext& ctx, Batch batch) {
    QueueExtras& own = extras();
    ctx.hash.add(++own.batches);
    ctx.hash.add(batch.target.value);
    for (const MessageSeq seq : batch.messages) ctx.hash.add(seq.value);
    own.batch = std::move(batch);
}

Reply QueueState::begin_transfer(ApplyContext& ctx, const BeginTransfer& command) {
    if (command.target == id_) return {Error(ErrorCode::invalid_argument, "a queue cannot be its own target")};
    if (command.subscription) return {begin_delivery(ctx, command)};
    if (!data_->extras) return {BeginReply{}};
    if (data_->extras->batch &&
        (!PLANTED(batch_begun_again) || data_->extras->batch->of_redrive || command.redrive != 0)) {
        return {BeginReply{}};
    }
    return {command.redrive == 0 ? take_dead_letters(ctx, command.target) : take_for_redrive(ctx, command)};
}

ErrorCode QueueState::obstacle(uint64_t bytes, bool may_drop) const {
    if ((data_->attributes.paused & sends_paused) != 0) return ErrorCode::queue_paused;
    if ((may_drop || PLANTED(transfer_drops_oldest)) && can_drop_for(bytes)) return ErrorCode::ok;
    const bool gets_in = data_->is_lossless() && data_->counters.live() == 0;
    return full(bytes) && !gets_in ? ErrorCode::queue_full : ErrorCode::ok;
}

// A queue's maximum message size and its delay are rules for senders, so they do not apply here. From lossless_level on
// a transfer drops nothing, and an empty queue takes one message of any size, which could else never move. What a
// topic delivers is delayed, and makes room, as if it were sent.
Reply QueueState::admit_transfer(ApplyContext& ctx, const AdmitTransfer& command) {
    if (!command.source || command.batch == 0 || command.source_name.size() > limits::queue_name_bytes_max ||
        command.entries.size() > limits::batch_entries_max) {
        return {Error(ErrorCode::invalid_argument, "that is no batch")};
    }
    const Arrival* last = data_->extras ? data_->extras->arrivals.find(command.source, ctx.time) : nullptr;
    if (last != nullptr && last->batch == command.batch && !PLANTED(batch_admitted_twice)) return {last->reply};
    const bool is_overtaken = last != nullptr && last->batch > command.batch && !PLANTED(late_batch_admitted);
    if (is_overtaken || command.begun < ctx.time.plus_ms(-batch_life_ms)) {
        return {Error(ErrorCode::cancelled, "that batch is over")};
    }
    const bool are_dead = !command.source_name.empty();
    Arrival arrival{command.batch, {}, are_dead || last == nullptr ? command.source_name : last->source_name};
    AdmitReply& reply = arrival.reply;
    if ((data_->attributes.paused & sends_paused) != 0) reply.obstacle = ErrorCode::queue_paused;
    if (!is_sound(command, data_->attributes)) reply.obstacle = ErrorCode::invalid_argument;
    for (size_t i = 0; i < command.entries.size() && reply.obstacle == ErrorCode::ok; ++i) {
        const bool lossless = data_->is_lossless() && !PLANTED(transfer_drops_oldest);
        const bool fits = make_room(ctx, command.entries[i].content.size(), !lossless || command.like_sends);
        if (!fits && !(lossless && data_->counters.live() == 0)) {
            reply.obstacle = ErrorCode::queue_full;
            if (PLANTED(full_target_says_taken)) reply.through = command.numbers.back();
            break;
        }
        append(ctx, command.entries[i], command.like_sends ? data_->attributes.delay_ms : 0,
               are_dead ? command.source : QueueId{});
        reply.through = command.numbers[i];
        extras().dead_letters_taken += are_dead ? 1 : 0;
    }
    ctx.hash.add(command.source.value);
    ctx.hash.add(command.batch);
    extras().arrivals.put(command.source, arrival, ctx.time.plus_ms(arrival_life_ms));
    return {reply};
}

Reply QueueState::end_transfer(ApplyContext& ctx, const EndTransfer& command) {
    if (command.subscription) end_delivery(ctx, command);
    if (command.subscription || !data_->extras) return {Done{}};
    QueueExtras& own = extras();
    const bool is_present = own.batch && (command.batch == own.batches || PLANTED(late_end_taken));
    if (command.batch != 0 && !is_present) return {Done{}};
    Redrive* redrive = own.active_redrive() == nullptr ? nullptr : &own.redrives.back();
    const bool of_redrive = command.batch != 0 ? own.batch->of_redrive : command.redrive != 0;
    if (of_redrive && (redrive == nullptr || (command.batch == 0 && redrive->id != command.redrive))) return {Done{}};
    if (of_redrive && own.current_share() != nullptr) return {Done{}};
    if (command.batch != 0) {
        const std::vector<MessageSeq> messages = std::move(own.batch->messages);
        own.close_batch();
        for (const MessageSeq seq : messages) {
            if (seq > command.through) {
                if (of_redrive) make_ready(seq, MessageState::delayed);
                continue;
            }
            take_out(ctx, seq, data_.edit().counters.deleted);
            ++own.moved;
            if (of_redrive) redrive->to_move = std::max(redrive->to_move, ++redrive->moved);
        }
    }
    ctx.hash.add(static_cast<uint64_t>(command.obstacle));
    if (!of_redrive) {
        if (!own.dead.empty()) own.obstacle = command.obstacle;
        return {Done{}};
    }
    redrive->obstacle = command.obstacle;
    if (own.batch && own.batch->of_redrive) return {Done{}};
    if (command.fails && redrive->is_active()) {
        redrive->state = RedriveState::failed;
        own.shares.clear();
    }
    end_redrive_if_done(ctx.time);
    return {Done{}};
}

}  // namespace quern::queue
