// Q16: a message that goes to another queue has never two live copies, and never none. The judges of both groups meet in
// Effects::batches. Q30: a redrive takes what it was asked to take, in order, and no faster.
#include <fmt/format.h>

#include "harness/model/group_judge.h"
#include "system/base/checksum.h"

namespace quern::harness {

namespace {

using Leaving = ReferenceQueue::Message::Leaving;

// Returns a queue's name without its account and region; empty if no node can tell.
std::string bare_name(const Journal& journal, QueueId id) {
    const std::optional<JournalName> known = id && journal.name_of ? journal.name_of(id) : std::nullopt;
    return known ? known->name.substr(known->name.rfind(':') + 1) : "";
}

bool is_chosen(const ReferenceQueue& queue, MessageSeq seq) {
    const queue::Choice& choice = queue.redrive.asked.choice;
    const auto origin = queue.origins.find(seq);
    if (origin == queue.origins.end()) return !choice;
    return (choice.source.empty() || choice.source == origin->second.source) &&
           (!choice.error || choice.error == origin->second.error);
}

}  // namespace

void GroupJudge::transfer(QueueId id, ReferenceQueue& queue, const queue::Command& command, const queue::Reply& reply) {
    if (const auto* begin = std::get_if<queue::BeginTransfer>(&command.operation)) {
        const auto& begun = std::get<queue::BeginReply>(reply.result);
        begin->subscription ? begin_delivery(id, queue, *begin, begun) : begin_transfer(id, queue, *begin, begun);
    } else if (const auto* admit = std::get_if<queue::AdmitTransfer>(&command.operation)) {
        admit_transfer(id, queue, *admit, std::get<queue::AdmitReply>(reply.result));
    } else if (const auto* end = std::get_if<queue::EndTransfer>(&command.operation)) {
        end->subscription ? end_delivery(id, queue, *end) : end_transfer(id, queue, *end);
    } else if (const auto* discard = std::get_if<queue::DiscardBacklog>(&command.operation)) {
        discard_backlog(id, queue, *discard, std::get<queue::PurgeReply>(reply.result));
    } else if (const auto* start = std::get_if<queue::StartRedrive>(&command.operation)) {
        queue.redrive = {std::get<queue::RedriveReply>(reply.result).id, *start, queue.next_seq(), time_.ms};
    } else if (const auto* take = std::get_if<queue::TakeShare>(&command.operation)) {
        if (take->redrive > queue.last_share) {
            queue.last_share = take->redrive;
            queue.redrive = {take->redrive, {take->destination, take->per_second}, take->end, time_.ms};
        }
        if (take->cancels && take->redrive == queue.redrive.id) queue.redrive = {};
    } else if (!std::holds_alternative<queue::NoteShare>(command.operation)) {
        if (std::get<queue::CancelRedrive>(command.operation).id != queue.redrive.id)
            found("Q30", "another redrive was cancelled");
        queue.redrive = {};
    }
}

void GroupJudge::begin_transfer(QueueId id, ReferenceQueue& queue, const queue::BeginTransfer& begin,
                                const queue::BeginReply& reply) {
    const auto is_dead = [&queue](MessageSeq seq) {
        return queue.find(seq) != nullptr && queue.find(seq)->leaving == Leaving::dead && !queue.batch.contains(seq);
    };
    for (const MessageSeq seq : reply.revived) {
        if (!is_dead(seq)) return found("Q16", fmt::format("message {} is revived, but may not be", seq.value));
        queue.set_leaving(seq, Leaving::no);
    }
    if (reply.taken.empty()) return;
    if (!queue.batch.empty()) found("Q16", "a batch begins while another is under way");
    if (begin.redrive != 0) check_redriven(queue, begin, reply.taken);
    Effects::Batch& batch = effects_.batches[{id, ++queue.batches}] = {begin.target};
    for (const MessageSeq seq : reply.taken) {
        if (begin.redrive != 0 ? !queue.ready().contains(seq) : !is_dead(seq)) {
            return found("Q16", fmt::format("message {} is in a batch, but may not leave", seq.value));
        }
        if (begin.redrive != 0) queue.set_leaving(seq, Leaving::redriven);
        queue.batch.insert(seq);
        batch.messages[seq] = *queue.find(seq);
    }
}

void GroupJudge::check_redriven(ReferenceQueue& queue, const queue::BeginTransfer& begin,
                                const std::vector<MessageSeq>& taken) {
    ReferenceQueue::Redrive& redrive = queue.redrive;
    if (redrive.id != begin.redrive) return found("Q30", "a redrive that is over takes messages");
    const std::string& destination = redrive.asked.destination;
    const std::string wanted = destination.empty() ? bare_name(effects_.journal, begin.source) : destination;
    const std::string target = bare_name(effects_.journal, begin.target);
    if (!wanted.empty() && !target.empty() && target != wanted)
        found("Q30", fmt::format("a redrive takes messages to {} instead of {}", target, wanted));
    if (const int64_t rate = redrive.asked.per_second; rate != 0) {
        const bool is_early = time_.ms < redrive.due_ms;
        redrive.due_ms = std::max(redrive.due_ms, time_.ms - 3000) + std::ssize(taken) * 1000 / rate;
        if (is_early || (taken.size() > 1 && redrive.due_ms > time_.ms + 100)) found("Q30", "a redrive is too fast");
    }
    std::set<MessageSeq> before;
    for (const MessageSeq seq : taken) {
        const ReferenceQueue::Message* message = queue.find(seq);
        if (seq >= redrive.end) found("Q30", "a redrive takes a message that came after it had begun");
        if (message != nullptr && redrive.asked.destination.empty() && message->source != begin.source) {
            found("Q30", "a redrive takes a dead letter back to a queue from which it did not come");
        }
        if (!is_chosen(queue, seq)) found("Q30", "a redrive takes a message that its filter excludes");
        if (queue.attributes.fifo) check_turn(queue, seq, before);
        before.insert(seq);
    }
}

void GroupJudge::admit_transfer(QueueId id, ReferenceQueue& queue, const queue::AdmitTransfer& admit,
                                const queue::AdmitReply& reply) {
    const auto known = effects_.batches.find({admit.source, admit.batch});
    const bool is_of_topic =
        known == effects_.batches.end() ? admit.like_sends : static_cast<bool>(known->second.topic);
    const char* invariant = is_of_topic ? "Q37" : "Q16";
    if (known == effects_.batches.end() || known->second.target != id) {
        return found(invariant, "a queue takes a batch that was not made for it");
    }
    for (auto later = std::next(known); later != effects_.batches.end() && later->first.first == admit.source;
         ++later) {
        if (later->second.target == id && later->second.judged)
            return found(invariant, "a batch is judged after a later one");
    }
    Effects::Batch& batch = known->second;
    if (admit.like_sends != (is_of_topic && !batch.diverts))
        found(invariant, "only what a topic delivers may be delayed or make room, and all of that must");
    if (!batch.judged) {
        queue::AdmitReply& expected = batch.judged.emplace();
        if ((queue.attributes.paused & sends_paused) != 0) expected.obstacle = ErrorCode::queue_paused;
        is_of_topic ? admit_delivery(id, queue, admit, batch) : admit_messages(id, queue, admit, batch);
    }
    if (reply.through != batch.judged->through || reply.obstacle != batch.judged->obstacle) {
        found(invariant, fmt::format("a queue says that it has taken a batch up to message {}, but has up to {}",
                                     reply.through.value, batch.judged->through.value));
    }
}

void GroupJudge::admit_messages(QueueId id, ReferenceQueue& queue, const queue::AdmitTransfer& admit,
                                Effects::Batch& batch) {
    queue::AdmitReply& expected = *batch.judged;
    for (size_t i = 0; i < admit.entries.size() && expected.obstacle == ErrorCode::ok; ++i) {
        const queue::SendEntry& entry = admit.entries[i];
        expected.obstacle =
            queue.admit(entry.content.size(), time_.ms, removals_left_, effects_.bounds.removals_per_message_min, true);
        if (expected.obstacle != ErrorCode::ok) break;
        const MessageSeq seq = store(id, queue, entry, 0, admit.source_name.empty() ? QueueId{} : admit.source);
        const ReferenceQueue::Message& copy = *queue.find(seq);
        if (copy.source) {
            const queue::Label label = queue::decode_label(entry.content, entry.label_bytes).value_or(queue::Label{});
            queue.origins[seq] = {admit.source_name, std::string(label.origin.value_or(queue::Origin{}).error)};
        }
        const auto original = batch.messages.find(expected.through = admit.numbers[i]);
        if (original == batch.messages.end() || original->second.body_hash != copy.body_hash ||
            original->second.group != copy.group) {
            found("Q12", "a message has changed on its way to another queue");
        } else {
            check_label(admit, i, original->second);
        }
        batch.taken.insert(expected.through);
    }
}

// A dead letter records its first id and times, all its receives and its last error. A redriven message records nothing.
void GroupJudge::check_label(const queue::AdmitTransfer& admit, size_t entry,
                             const ReferenceQueue::Message& original) const {
    const QueueJournal* source = effects_.journal.find(admit.source);
    const queue::MessageId id{admit.source, admit.numbers[entry]};
    if (source == nullptr || source->message(id.seq) == nullptr) return;
    const queue::Label label =
        queue::decode_label(admit.entries[entry].content, admit.entries[entry].label_bytes).value_or(queue::Label{});
    const queue::Label sent = label_from(source->message(id.seq)->label);
    queue::Origin origin =
        sent.origin.value_or(queue::Origin{{}, id, {original.sent_ms}, {original.first_received_ms}});
    origin.queue = source->name ? std::string_view(source->name->name) : admit.source_name;
    origin.queue.remove_prefix(origin.queue.rfind(':') + 1);
    origin.receive_count += original.epoch;
    const queue::Origin told = label.origin.value_or(queue::Origin{});
    const bool has_new_error = original.error_hash != 0;
    if (has_new_error) origin.error = told.error;
    const bool error_is_right = !has_new_error || queue::hash_error(told.error) == original.error_hash;
    const bool origin_is_right = original.leaving == Leaving::dead ? told == origin && error_is_right : !label.origin;
    if (!origin_is_right || label.group != sent.group || label.deduplication != sent.deduplication ||
        label.priority != sent.priority || label.sender != sent.sender) {
        found("Q16", fmt::format("message {} of queue {} arrives with wrong metadata", id.seq.value, id.queue.value));
    }
}

void GroupJudge::end_transfer(QueueId id, ReferenceQueue& queue, const queue::EndTransfer& end) {
    if (end.batch != queue.batches || queue.batch.empty()) return;
    const Effects::Batch& batch = effects_.batches.at({id, end.batch});
    const bool target_is_gone = effects_.dropped.contains(batch.target);
    for (const MessageSeq seq : std::exchange(queue.batch, {})) {
        const bool is_there = batch.taken.contains(seq);
        if (seq <= end.through) {
            if (!is_there) found("Q16", fmt::format("message {} has left, and no queue has taken it", seq.value));
            queue.remove(seq, &queue::Counters::deleted);
            continue;
        }
        if ((is_there || !batch.judged) && !target_is_gone) {
            found("Q16",
                  fmt::format("message {} stays, though the other queue has it, or may still take it", seq.value));
        }
        if (queue.find(seq)->leaving == Leaving::redriven) queue.set_leaving(seq, Leaving::no);
    }
}

}  // namespace quern::harness
