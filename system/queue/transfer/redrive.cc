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
    QueueExtras& own = extras();
    const uint64_t id = own.redrives.empty() ? 1 : own.redrives.back().id + 1;
    if (own.redrives.size() == limits::redrives_max) own.redrives.erase(own.redrives.begin());
    own.redrives.push_back({.id = id,
                            .destination = command.destination,
                            .per_second = command.per_second,
                            .to_move = data_->counters.ready,
                            .started = ctx.time});
    own.redrive_end = PLANTED(redrive_without_end) ? no_message : data_->next_seq();
    own.redrive_due = ctx.time;
    own.redrive_starter = starter;
    own.sieve = choice ? std::optional(Sieve{choice.source}) : std::nullopt;
    if (choice.error) own.sieve->error = hash_error(*choice.error);
    ctx.hash.add(id);
    return {RedriveReply{id, 0}};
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
    redrive.state = own.batch && own.batch->of_redrive ? RedriveState::cancelling : RedriveState::cancelled;
    return {RedriveReply{redrive.id, redrive.moved}};
}

void QueueState::end_redrive_if_done(ClusterTime now) {
    const Redrive* redrive = data_->extras->active_redrive();
    if (redrive == nullptr || first_left(*data_, now) != no_message) return;
    Redrive& done = extras().redrives.back();
    done.state = RedriveState::completed;
    done.obstacle = ErrorCode::ok;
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
    if (redrive == nullptr || redrive->id != command.redrive) return {};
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
