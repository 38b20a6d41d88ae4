// A redrive takes the messages that a queue had when it began, oldest first. It is over when none of these is ready; so
// it leaves alone what consumers hold then. In a FIFO queue no message overtakes another of its group.
#include "system/base/planted/planted_bug.h"
#include "system/queue/label.h"
#include "system/queue/messages/queue_state.h"

namespace quern::queue {

namespace {

// A redrive with a rate works a little ahead, and makes up for a courier that has come late.
constexpr int64_t ahead_ms = 100;
constexpr int64_t made_up_ms = 3000;
constexpr int64_t blocked_pause_ms = 1000;
// Far more than a queue holds, and too few for a sum to wrap.
constexpr uint64_t share_messages_max = uint64_t{1} << 48;

MessageSeq first_left(const QueueData& data, ClusterTime now) {
    const MessageSeq current = data.first_current(now);
    const std::optional<Sieve>& sieve = data.extras->sieve;
    const MessageSeq from = sieve ? std::max(current, sieve->from) : current;
    const MessageSeq first = current == no_message ? no_message : data.table.next_ready(from);
    return first < data.extras->redrive_end ? first : no_message;
}

bool is_chosen(const QueueData& data, const Mark& mark, ClusterTime now) {
    const std::optional<Sieve>& sieve = data.extras->sieve;
    if (!sieve || PLANTED(redrive_ignores_choice)) return true;
    if (!mark.source || (sieve->error && *sieve->error != mark.error)) return false;
    const Arrival* arrival = data.extras->arrivals.find(mark.source, now);
    return sieve->source.empty() || (arrival != nullptr && arrival->source_name == sieve->source);
}

// Returns messages from the front of a group that is free. So a long group that is held up stops no other.
std::vector<MessageSeq> front_of_line(const QueueData& data, std::optional<QueueId> source, size_t count_max,
                                      ClusterTime now) {
    const Lanes& lanes = data.extras->lanes;
    std::vector<MessageSeq> found;
    const auto may_go = [&](MessageSeq seq) {
        return seq < data.extras->redrive_end && data.table.state(seq) == MessageState::ready &&
               !data.past_retention(*data.table.find(seq), now) && (!source || lanes.mark_of(seq).source == *source);
    };
    for (MessageSeq seq = lanes.next_that(data.table, limits::batch_entries_max, may_go);
         found.size() < count_max && may_go(seq); seq = lanes.member_after(lanes.mark_of(seq).lane, seq)) {
        found.push_back(seq);
    }
    return found;
}

}  // namespace

std::vector<MessageSeq> next_to_redrive(const QueueData& data, std::optional<QueueId> source, size_t count_max,
                                        ClusterTime now) {
    std::vector<MessageSeq> found;
    MessageSeq seq = first_left(data, now);
    for (size_t seen = 0;
         seq < data.extras->redrive_end && seen < limits::batch_entries_max && found.size() < count_max;
         ++seen, seq = data.table.next_ready(seq.next())) {
        const Mark mark = data.mark_of(seq);
        if (source && mark.source != *source && !PLANTED(redrive_mixes_sources)) continue;
        if (!is_chosen(data, mark, now)) continue;
        const MessageSeq ahead = data.attributes.fifo ? data.extras->lanes.member_before(mark.lane, seq) : no_message;
        if (ahead == no_message || std::ranges::binary_search(found, ahead) || PLANTED(redrive_overtakes)) {
            found.push_back(seq);
        }
    }
    return found.empty() && data.attributes.fifo ? front_of_line(data, source, count_max, now) : found;
}

Reply QueueState::start_redrive(ApplyContext& ctx, const StartRedrive& command, UserId starter) {
    if (command.destination.size() > limits::queue_name_bytes_max) return {Error(ErrorCode::invalid_name)};
    const Choice& choice = command.choice;
    if (choice.source.size() > limits::queue_name_bytes_max) return {Error(ErrorCode::invalid_name)};
    if (choice && data_->attributes.fifo) {
        return {Error(ErrorCode::invalid_argument,
                      "in a FIFO queue no message may overtake another, so none can be chosen")};
    }
    if (data_->extras && data_->extras->active_redrive() != nullptr) {
        return {Error(ErrorCode::already_exists, "a redrive of this queue is under way; wait for it, or cancel it")};
    }
    if (command.shares.size() >= limits::parts_max) return {Error(ErrorCode::invalid_argument, "too many partitions")};
    QueueExtras& own = extras();
    const uint64_t id = own.redrives.empty() ? 1 : own.redrives.back().id + 1;
    begin_redrive(ctx, {.id = id, .destination = command.destination, .per_second = command.per_second},
                  PLANTED(redrive_without_end) ? no_message : data_->next_seq(), starter);
    if (choice) own.sieve = Sieve{choice.source};
    if (choice.error) own.sieve->error = hash_error(*choice.error);
    // A choice takes only dead letters, and those are all in the first partition.
    if (choice || PLANTED(redrive_of_one_partition)) return {RedriveReply{id, 0}};
    for (const RedriveShare& share : command.shares) {
        own.shares.push_back({share.partition, share.end, std::min(share.to_move, share_messages_max)});
        own.redrives.back().to_move += own.shares.back().to_move;
        ctx.hash.add(share.partition.value);
        ctx.hash.add(share.end.value);
    }
    return {RedriveReply{id, 0}};
}

void QueueState::begin_redrive(ApplyContext& ctx, Redrive redrive, MessageSeq end, UserId starter) {
    QueueExtras& own = extras();
    if (own.redrives.size() == limits::redrives_max) own.redrives.erase(own.redrives.begin());
    ctx.hash.add(redrive.id);
    redrive.to_move = data_->counters.ready;
    redrive.started = ctx.time;
    own.redrives.push_back(std::move(redrive));
    own.redrive_end = end;
    own.redrive_due = ctx.time;
    own.redrive_starter = starter;
    own.sieve.reset();
}

Reply QueueState::take_share(ApplyContext& ctx, const TakeShare& command) {
    if (command.redrive == 0 || command.redrive > share_messages_max ||
        command.destination.size() > limits::queue_name_bytes_max)
        return {Error(ErrorCode::invalid_argument, "that is not a share of a redrive")};
    QueueExtras& own = extras();
    if (own.redrives.empty() || own.redrives.back().id < command.redrive) {
        if (own.active_redrive() != nullptr) return {Error(ErrorCode::already_exists)};
        begin_redrive(ctx,
                      {.id = command.redrive, .destination = command.destination, .per_second = command.per_second},
                      std::min(command.end, data_->next_seq()), command.starter);
    }
    if (command.cancels) cancel_redrive({command.redrive});
    return {Done{}};
}

Reply QueueState::note_share(ApplyContext& ctx, const NoteShare& command) {
    const RedriveShare* current = data_->extras ? data_->extras->current_share() : nullptr;
    if (current == nullptr || current->partition != command.partition ||
        data_->extras->redrives.back().id != command.redrive)
        return {Done{}};
    QueueExtras& own = extras();
    Redrive& redrive = own.redrives.back();
    uint64_t& counted = own.shares.front().moved;
    const uint64_t moved = std::clamp(command.moved, counted, std::max(counted, share_messages_max));
    redrive.moved += moved - std::exchange(counted, moved);
    redrive.to_move = std::max(redrive.to_move, redrive.moved);
    redrive.obstacle = command.obstacle;
    ctx.hash.add(moved);
    ctx.hash.add(static_cast<uint64_t>(command.state));
    if (command.state <= RedriveState::cancelling) return {Done{}};
    own.shares.erase(own.shares.begin());
    // The share's last batch was ahead of the rate.
    if (redrive.per_second != 0 && moved > 0)
        own.redrive_due = ctx.time.plus_ms(std::max<int64_t>(ahead_ms, 1000 / redrive.per_second));
    if (redrive.state == RedriveState::cancelling) {
        redrive.state = RedriveState::cancelled;
    } else if (command.state != RedriveState::completed || own.shares.empty()) {
        redrive.state = command.state;
    }
    if (!redrive.is_active()) own.shares.clear();
    return {Done{}};
}

Reply QueueState::cancel_redrive(const CancelRedrive& command) {
    if (!data_->extras || std::ranges::count(data_->extras->redrives, command.id, &Redrive::id) == 0) {
        return {Error(ErrorCode::not_found, "the queue has no such redrive")};
    }
    const Redrive& last = data_->extras->redrives.back();
    if (last.id != command.id || last.state != RedriveState::running) {
        return {Error(ErrorCode::invalid_argument, "only a redrive that runs can be cancelled")};
    }
    QueueExtras& own = extras();
    Redrive& redrive = own.redrives.back();
    if (own.current_share() == nullptr) own.shares.clear();
    const bool goes_on = (own.batch && own.batch->of_redrive) || !own.shares.empty();
    redrive.state = goes_on ? RedriveState::cancelling : RedriveState::cancelled;
    return {RedriveReply{redrive.id, redrive.moved}};
}

void QueueState::end_redrive_if_done(ClusterTime now) {
    const Redrive* redrive = data_->extras->active_redrive();
    if (redrive == nullptr || data_->extras->current_share() != nullptr || first_left(*data_, now) != no_message)
        return;
    QueueExtras& own = extras();
    own.redrives.back().obstacle = ErrorCode::ok;
    if (own.shares.empty()) {
        own.redrives.back().state = RedriveState::completed;
    } else {
        own.redrive_end = {};
    }
}

// Passes some of the messages at the front that were not chosen, and takes them off the number that is to be moved.
// Returns false if there are none.
bool QueueState::sift(ClusterTime now) {
    if (!data_->extras->sieve || data_->extras->active_redrive() == nullptr) return false;
    size_t passed = 0;
    for (; passed < limits::batch_entries_max; ++passed) {
        const MessageSeq seq = first_left(*data_, now);
        if (seq == no_message || is_chosen(*data_, data_->mark_of(seq), now)) break;
        extras().sieve->from = seq.next();
        Redrive& redrive = extras().redrives.back();
        if (redrive.to_move > redrive.moved) --redrive.to_move;
    }
    return passed > 0;
}

BeginReply QueueState::take_for_redrive(ApplyContext& ctx, const BeginTransfer& command) {
    const bool has_sifted = sift(ctx.time);
    end_redrive_if_done(ctx.time);
    const Redrive* redrive = data_->extras->active_redrive();
    if (redrive == nullptr || redrive->id != command.redrive || data_->extras->current_share() != nullptr) return {};
    if (ctx.time < data_->extras->redrive_due && !PLANTED(rate_ignored)) return {};
    const uint32_t rate = redrive->per_second;
    size_t count_max = ctx.bounds.transfer_messages_max;
    const ClusterTime due = std::max(data_->extras->redrive_due, ctx.time.plus_ms(-made_up_ms));
    const auto span_ms = static_cast<uint64_t>(std::max<int64_t>(0, ctx.time.ms - due.ms) + ahead_ms);
    if (rate != 0) count_max = std::clamp<size_t>(rate * span_ms / 1000, 1, count_max);
    if (redrive->obstacle != ErrorCode::ok) count_max = 1;  // enough to see whether the obstacle has gone
    const auto source = redrive->destination.empty() ? std::optional(command.source) : std::nullopt;
    BeginReply reply;
    uint64_t bytes = 0;
    for (const MessageSeq seq : next_to_redrive(*data_, source, command.target ? count_max : 0, ctx.time)) {
        bytes += data_->table.find(seq)->size_bytes;
        if (!reply.taken.empty() && bytes > ctx.bounds.transfer_bytes_max) break;
        reply.taken.push_back(seq);
    }
    if (reply.taken.empty()) {
        if (!has_sifted) extras().redrive_due = ctx.time.plus_ms(blocked_pause_ms);
        return reply;
    }
    for (const MessageSeq seq : reply.taken) set_aside(seq, redriven_due_ms);
    if (rate != 0) extras().redrive_due = due.plus_ms((std::ssize(reply.taken) * 1000 + rate - 1) / rate);
    open_batch(ctx, {command.target, true, ctx.time, reply.taken});
    return reply;
}

}  // namespace quern::queue
