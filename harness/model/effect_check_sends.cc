// The effects of sends: each accepted entry is in the log as it was given, each refusal has its cause, and nothing else
// was stored.
#include <fmt/format.h>

#include "harness/model/effect_check.h"

namespace quern::harness {

namespace {

// Returns in what the log's entry differs from the client's; empty if in nothing.
std::string send_difference(const Operation& op, const SentMessage& sent, const QueueJournal::Send& logged, bool fifo) {
    const queue::Label label = label_from(logged.message.label);
    // In a FIFO queue SQS accepts a delay of 0, and ignores it.
    const int64_t delay_ms = op.is_sqs() && fifo && sent.delay_ms == 0 ? -1 : sent.delay_ms;
    if (logged.delay_ms != delay_ms) return fmt::format("delay {} ms, not {}", logged.delay_ms, delay_ms);
    if (label.group != sent.group_id) return fmt::format("group '{}', not '{}'", label.group, sent.group_id);
    if (label.deduplication != sent.dedup_id) {
        return fmt::format("deduplication id '{}', not '{}'", label.deduplication, sent.dedup_id);
    }
    if (label.priority != sent.priority) return fmt::format("priority {}, not {}", label.priority, sent.priority);
    return {};
}

// True if a queue in this state may refuse the entry. A leader does that without a log entry if it refuses a whole batch.
bool state_refuses(const QueueAttributes& a, const queue::Counters& counters, const Operation& op,
                   const SentMessage& sent, ErrorCode error) {
    constexpr uint64_t trace_bytes_max = 276;
    switch (error) {
        case ErrorCode::message_too_large: return sent.size_bytes > a.message_bytes_max;
        case ErrorCode::queue_paused: return (a.paused & sends_paused) != 0;
        case ErrorCode::queue_full: {
            std::string label;
            queue::append_label({sent.group_id, sent.dedup_id, sent.priority}, label);
            const uint64_t bytes = sent.size_bytes + label.size() + (op.is_sqs() ? trace_bytes_max : 0);
            return (a.queue_messages_max != 0 && counters.live() >= a.queue_messages_max) ||
                   (a.queue_bytes_max != 0 && counters.live_bytes + bytes > a.queue_bytes_max);
        }
        case ErrorCode::invalid_argument: {
            const bool lacks_id = sent.group_id.empty() || (sent.dedup_id.empty() && a.content_deduplication == 0);
            const int64_t delay_ms = sent.delay_ms < 0 ? a.delay_ms : sent.delay_ms;
            return sent.priority >= a.priority_levels || (a.fifo ? lacks_id : !sent.dedup_id.empty()) ||
                   (op.is_sqs() ? a.fifo && sent.delay_ms > 0 : delay_ms >= a.retention_ms);
        }
        default: return false;
    }
}

}  // namespace

void EffectCheck::check_send(const Operation& op) {
    if (!op.ok()) {
        // SQS reports the refusal of a single message as the error of its call.
        const bool is_of_entry = op.error == ErrorCode::message_too_large || op.error == ErrorCode::queue_paused ||
                                 op.error == ErrorCode::queue_full;
        const auto causes = [&](const SentMessage& sent) { return has_cause(op, sent, op.error); };
        if (is_of_entry && std::ranges::none_of(op.sent, causes)) {
            report("Q32", "a send was refused without a cause", op);
        }
        return;
    }
    const QueueJournal::Send* previous = nullptr;
    for (size_t i = 0; i < op.sent.size(); ++i) {
        const SentMessage& sent = op.sent[i];
        if (sent.error == ErrorCode::ok) {
            check_accepted(op, sent, previous);
        } else if (!has_cause(op, sent, sent.error)) {
            report("Q32", fmt::format("entry {} got {} without a cause", i, error_name(sent.error)), op);
        }
    }
}

// `previous` is the log's record of the last entry of this batch that was stored.
void EffectCheck::check_accepted(const Operation& op, const SentMessage& sent, const QueueJournal::Send*& previous) {
    Partition* own = partition(op.at.queue);
    if (own == nullptr) return report("Q1", "a send was acknowledged by a queue that never had this name", op);
    std::string difference;
    for (const QueueJournal::Send* logged : own->sends.find(sent.hash, during(op))) {
        if (logged->error != ErrorCode::ok || logged->seq != sent.seq) continue;
        difference = send_difference(op, sent, *logged, story_.fifo);
        if (!difference.empty()) continue;
        own->claimed[static_cast<size_t>(logged - own->journal->sends.data())] = true;
        note_served(*own, logged->attributes, op);
        // Concurrent sends of a short body to a FIFO queue cannot be told apart.
        if (!logged->stored || index_.contents().at({name_, sent.hash}).size() > 1) return;
        if (previous != nullptr && logged < previous) report("Q32", "a batch was stored out of order", op);
        previous = logged;
        return;
    }
    if (!difference.empty()) return report("Q32", "a message was stored with " + difference, op);
    report("Q1", fmt::format("message {} was acknowledged, but no log took it during the call", sent.seq.value), op);
}

bool EffectCheck::has_cause(const Operation& op, const SentMessage& sent, ErrorCode error) const {
    if (error == ErrorCode::message_too_large && sent.size_bytes > limits::message_bytes_max) return true;
    for (const auto& [id, own] : partitions_) {
        for (const QueueJournal::Send* logged : own.sends.find(sent.hash, during(op))) {
            if (logged->error == error && send_difference(op, sent, *logged, story_.fifo).empty()) return true;
        }
        for (const QueueJournal::State& state : states_during(*own.journal, during(op))) {
            const QueueAttributes& attributes = own.journal->attributes[state.attributes];
            if (state.open && state_refuses(attributes, state.counters, op, sent, error)) return true;
        }
    }
    return false;
}

// Finds the call that stored a message which no response accounts for. An SDK's retried call may be stored once in each
// incarnation of the queue, and once more in a partition that was added after it began.
void EffectCheck::check_was_sent(const QueueJournal& journal, const QueueJournal::Send& send, Homes& homes) const {
    const std::string what = fmt::format("message {} of queue {}", send.seq.value, journal.id.value);
    auto attempts = index_.contents().find({name_, send.message.hash.without_trace});
    if (attempts == index_.contents().end()) attempts = index_.contents().find({name_, send.message.hash.whole});
    if (attempts == index_.contents().end()) return report_at("Q2", what + " was stored, but never sent", send.at_ns);
    const auto first_of = [](const QueueJournal& one) { return one.name ? one.name->first : one.id; };
    const OpPart* best = nullptr;
    std::pair<const char*, std::string> wrong{"Q13", "though its send was refused"};
    const Operation* blamed = attempts->second.front().op;
    for (const OpPart& attempt : attempts->second) {
        const Operation& op = *attempt.op;
        if (op.invoked_ns > send.at_ns || (!attempt.accepted() && !attempt.in_doubt() && !(op.ok() && was_retried(op))))
            continue;
        std::vector<const QueueJournal*> earlier = homes[{&op, attempt.part}];
        const auto acknowledged = partitions_.find(op.at.queue);
        if (op.ok() && !attempt.in_doubt() && acknowledged != partitions_.end()) {
            earlier.push_back(acknowledged->second.journal);
        }
        const bool is_new = journal.id != first_of(journal) && send.sdk_call &&
                            (journal.states.empty() || journal.states.front().at_ns > op.invoked_ns);
        const bool may_store = std::ranges::all_of(earlier, [&](const QueueJournal* other) {
            return was_retried(op) && other != &journal && (is_new || first_of(*other) != first_of(journal));
        });
        const std::string difference = op.hostile ? "" : send_difference(op, attempt.sent(), send, story_.fifo);
        if (may_store && difference.empty()) {
            if (best == nullptr || best->op->hostile) best = &attempt;
        } else if (attempt.accepted() || attempt.in_doubt()) {
            wrong = may_store ? std::pair{"Q32", "with " + difference}
                              : std::pair{"Q10", std::string("as a further copy of one send")};
            blamed = &op;
        }
    }
    if (best != nullptr) return homes[{best->op, best->part}].push_back(&journal);
    verdict_.add(wrong.first, fmt::format("{} was stored {}: {}", what, wrong.second, to_string(*blamed)), send.at_ns);
}

}  // namespace quern::harness
