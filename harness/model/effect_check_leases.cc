// The effects of receives, deletes and visibility changes.
#include <fmt/format.h>

#include "harness/history/disturbances.h"
#include "harness/model/effect_check.h"
#include "system/base/client_limits.h"

namespace quern::harness {

namespace {

const queue::Delivery* delivery_of(const QueueJournal::Receive& receive, const SeenMessage& seen) {
    const auto found = std::ranges::find(receive.deliveries, seen.seq, &queue::Delivery::seq);
    return found != receive.deliveries.end() && found->epoch == seen.epoch ? &*found : nullptr;
}

// These return in what the log differs from what the client asked or was told; empty if in nothing.

std::string request_difference(const Operation& op, const queue::Receive& logged, bool fifo) {
    if (logged.messages_max != op.messages_max) return fmt::format("was for {} messages", logged.messages_max);
    if (logged.visibility_ms != op.visibility_ms) return fmt::format("had visibility {} ms", logged.visibility_ms);
    if (logged.attempt != (fifo ? queue::hash_id(op.attempt_id) : queue::IdHash{})) return "had another attempt id";
    return {};
}

// SQS reports a dead letter's first times, and adds its receives in earlier queues. It reports only what it is asked for.
std::string delivery_difference(const Operation& op, const SeenMessage& seen, const queue::Delivery& logged,
                                const QueueJournal::Message* message) {
    queue::Origin past{{}, {}, logged.sent, logged.first_received};
    if (op.is_sqs() && message != nullptr) past = label_from(message->label).origin.value_or(past);
    const auto differs = [&op](int64_t told, int64_t real) { return told != real && (told != 0 || !op.is_sqs()); };
    const int64_t count = int64_t{past.receive_count} + logged.receive_count;
    if (differs(seen.receive_count, count)) return fmt::format("had receive count {}", count);
    if (differs(seen.sent.ms, past.sent.ms)) return fmt::format("had sent time {}, not {}", past.sent.ms, seen.sent.ms);
    if (differs(seen.first_received.ms, past.first_received.ms)) {
        return fmt::format("had first-received time {}, not {}", past.first_received.ms, seen.first_received.ms);
    }
    if (differs(seen.leased_until.ms, logged.leased_until.ms)) {
        return fmt::format("leased until {}", logged.leased_until.ms);
    }
    return {};
}

std::string response_difference(const QueueJournal& journal, const Operation& op, const QueueJournal::Receive& logged,
                                bool may_leave_out) {
    const queue::Delivery* previous = nullptr;
    for (const SeenMessage& seen : op.seen) {
        const queue::Delivery* delivery = delivery_of(logged, seen);
        if (delivery == nullptr) return fmt::format("did not lease message {}", seen.seq.value);
        if (previous != nullptr && delivery <= previous) return "had its messages in another order";
        previous = delivery;
        std::string difference = delivery_difference(op, seen, *delivery, journal.message(seen.seq));
        if (!difference.empty()) return difference;
    }
    if (logged.deliveries.size() == op.seen.size() || may_leave_out) return {};
    return fmt::format("leased {} messages", logged.deliveries.size());
}

std::string use_difference(const HistoryIndex& index, const QueueJournal::Use& logged, const Operation& op,
                           const ReceiptUse& use) {
    if (logged.visibility_ms) {
        if (logged.visibility_ms != use.visibility_ms)
            return fmt::format("got visibility {} ms", *logged.visibility_ms);
        if (logged.lenient == op.is_sqs()) return {};
        return logged.lenient ? "may renew an expired lease" : "may not renew an expired lease";
    }
    const LateDeleteRules rules = index.late_deletes(op.queue, during(op));
    if (logged.lenient ? rules.may_accept : rules.may_ignore) return {};
    return logged.lenient ? "may delete late, though the queue ignores that"
                          : "may not delete late, though the queue accepts that";
}

bool is_use_of(const QueueJournal::Use& logged, const Operation& op, const ReceiptUse& use) {
    return logged.receipt.queue == use.receipt.queue && logged.receipt.epoch == use.receipt.epoch &&
           logged.visibility_ms.has_value() == (op.kind == OpKind::change_visibility);
}

}  // namespace

bool EffectCheck::may_leave_out(const Operation& op) const {
    const Disturbances* disturbances = options_.history.disturbances;
    return disturbances != nullptr ? disturbances->excuse(op, Excuse::damage) : options_.history.damage;
}

// True if all leased messages other than `returned` may have left the queue before the call returned. A leader reads
// the bodies after it has taken the leases, and leaves out those that are gone by then.
bool EffectCheck::may_be_gone(const Partition& own, const QueueJournal::Receive& logged, const Operation& op,
                              std::span<const SeenMessage> returned) {
    const Interval when{logged.at_ns, op.returned_ns};
    const auto states = states_during(*own.journal, when);
    if (states.empty()) return false;
    if (!std::ranges::all_of(states.subspan(1), &QueueJournal::State::open)) return true;
    const queue::Counters& before = (states.front().open ? states.front() : states[states.size() > 1 ? 1 : 0]).counters;
    const queue::Counters& after = states.back().counters;
    const auto discarded = [](const queue::Counters& c) { return c.purged + c.expired + c.dropped; };
    const bool transfers = std::ranges::any_of(states, [](const auto& state) { return state.leaving > 0; });
    uint64_t missing = 0;
    uint64_t deletable = 0;
    for (const queue::Delivery& delivery : logged.deliveries) {
        if (std::ranges::count(returned, delivery.seq, &SeenMessage::seq) > 0) continue;
        ++missing;
        deletable += transfers || !own.uses.find(delivery.seq.value, when).empty() ? 1 : 0;
    }
    return missing <= discarded(after) - discarded(before) + std::min(deletable, after.deleted - before.deleted);
}

// The call must have taken its leases itself. Its response is that of the command, or of a repetition, which leaves out
// the leases that have ended since.
void EffectCheck::check_receive(const Operation& op) {
    Partition* own = partition(op.at.queue);
    if (own == nullptr) return report("Q2", "messages came from a queue that never had this name", op);
    std::string difference;
    bool taken = false;
    bool agrees = false;
    for (const QueueJournal::Receive* logged : own->receives.find(op.seen[0].seq.value, during(op))) {
        if (delivery_of(*logged, op.seen[0]) == nullptr || (logged->repeated && !taken)) continue;
        difference = request_difference(op, logged->request, story_.fifo);
        if (!difference.empty()) continue;
        taken = true;
        own->delivered[static_cast<size_t>(logged - own->journal->receives.data())] = true;
        if (agrees) continue;  // another call with the same attempt id, or a repetition
        const bool fewer = logged->deliveries.size() > op.seen.size();
        const bool excused = fewer && (may_leave_out(op) || may_be_gone(*own, *logged, op, op.seen));
        difference = response_difference(*own->journal, op, *logged, excused);
        agrees = difference.empty();
        if (agrees) note_served(*own, logged->attributes, op);
    }
    if (agrees) return;
    if (difference.empty()) return report("Q4", "no log gave this lease during the call", op);
    report("Q32", "in the log this receive " + difference, op);
}

void EffectCheck::check_wait(const Operation& op) const {
    constexpr int64_t ms_ns = 1'000'000;
    // A client waits in a partitioned queue for as long as the queue said when it learned of the partitions.
    const Interval when{story_.partitioned ? 0 : op.invoked_ns, op.returned_ns};
    const int64_t wait_ms = op.default_wait ? timeline_.least(Attribute::receive_wait_ms, when) : op.wait_ms;
    // Clocks drift, and each hop rounds to milliseconds.
    const int64_t least_ms = std::min(wait_ms, limits::poll_wait_ms_max) * 99 / 100 - 3;
    if (op.returned_ns - op.invoked_ns >= least_ms * ms_ns || !options_.polls_last) return;
    const bool leased = std::ranges::any_of(partitions_, [&op](const auto& own) {
        return !applied_during(own.second.journal->receives, during(op)).empty();
    });
    if (leased && may_leave_out(op)) return;
    report("Q32", fmt::format("a receive came back empty before its wait of {} ms was over", wait_ms), op);
}

// The leases of one log entry may be gone again at its end, so those of the call count on top.
void EffectCheck::check_lease_limit(const Operation& op) const {
    for (const auto& [id, own] : partitions_) {
        uint64_t taken = 0;
        for (const QueueJournal::Receive& receive : applied_during(own.journal->receives, during(op))) {
            taken += receive.deliveries.size();
        }
        for (const QueueJournal::Use& use : applied_during(own.journal->uses, during(op))) {
            taken += use.lenient && use.visibility_ms > 0 ? 1 : 0;
        }
        for (const QueueJournal::State& state : states_during(*own.journal, during(op))) {
            if (state.counters.leased + taken >= own.journal->attributes[state.attributes].leased_messages_max) return;
        }
    }
    report("S2", "a receive was refused below the limit of leased messages", op);
}

// Leases that no response shows need a receive whose response may have been lost. Its request may come at any later time.
void EffectCheck::check_were_delivered() const {
    const auto least_wait_ms = [this](const Operation& op) {
        return op.default_wait ? timeline_.least(Attribute::receive_wait_ms, during(op)) : op.wait_ms;
    };
    const auto may_be_lost = [&](const Operation* op) {
        const Disturbances* disturbances = options_.history.disturbances;
        if (!op->ok() || op->sqs.attempts > 1) return op->possible();
        // A balancer repeats a slow attempt, with small limits after this time. An empty receive is not remembered, so
        // the slower of the two counts as a new one (docs/concepts/guarantees.md).
        constexpr int64_t least_attempt_ms = 100;
        const int64_t took_ms = (op->returned_ns - op->invoked_ns) / 1'000'000;
        if (op->seen.empty() && took_ms >= least_wait_ms(*op) + least_attempt_ms) return true;
        return may_leave_out(*op) || (disturbances != nullptr && disturbances->excuse(*op, Excuse::service));
    };
    std::vector<const Operation*> lossy;
    auto next = story_.receives.begin();
    for (const auto& [id, own] : partitions_) {
        for (size_t i = 0; i < own.delivered.size(); ++i) {
            const QueueJournal::Receive& logged = own.journal->receives[i];
            if (own.delivered[i] || logged.repeated) continue;
            const auto explains = [&](const Operation* op) {
                return op->invoked_ns <= logged.at_ns &&
                       (op->hostile || request_difference(*op, logged.request, story_.fifo).empty());
            };
            bool explained = std::ranges::any_of(lossy, explains);
            for (; !explained && next != story_.receives.end() && (*next)->invoked_ns <= logged.at_ns; ++next) {
                if (!may_be_lost(*next)) continue;
                lossy.push_back(*next);
                explained = explains(*next);
            }
            // A receive begins again if all its messages are gone before it can return them, or if its leases have
            // expired when it is repeated (docs/concepts/guarantees.md).
            const int64_t asked_ms = logged.request.visibility_ms;
            const Duration lease = Duration::milliseconds(
                asked_ms >= 0 ? asked_ms : own.journal->attributes[logged.attributes].visibility_ms);
            const auto began_again = [&, &partition = own](const Operation* op) {
                if (op->returned_ns < logged.at_ns || !explains(op)) return false;
                const Duration took = Duration::nanoseconds(op->returned_ns - op->invoked_ns);
                // An attempt's time starts after its wait. Partitions are first asked without one.
                const Duration wait = Duration::milliseconds(story_.partitioned ? 0 : least_wait_ms(*op));
                return (options_.short_attempt && took >= std::max(wait + *options_.short_attempt, lease)) ||
                       may_be_gone(partition, logged, *op, {});
            };
            if (explained || std::ranges::any_of(story_.receives, began_again)) continue;
            return report_at("Q32",
                             fmt::format("message {} of queue {} was leased, but no receive returned it",
                                         logged.deliveries[0].seq.value, id.value),
                             logged.at_ns);
        }
    }
}

void EffectCheck::check_content(const QueueJournal& journal, const Operation& op, const SeenMessage& seen) const {
    const QueueJournal::Message* message = journal.message(seen.seq);
    if (message == nullptr || !message->hash.matches(seen.hash)) {
        return report("Q12", fmt::format("message {} has other bytes in the log", seen.seq.value), op);
    }
    const queue::Label label = label_from(message->label);
    const queue::Origin origin = label.origin.value_or(queue::Origin{});
    const auto differs = [&op](std::string_view told, std::string_view real) {
        return told != real && (!told.empty() || !op.is_sqs());
    };
    const bool has_own_id = !op.is_sqs() || !label.origin;
    const char* wrong = nullptr;
    if (differs(seen.group_id, label.group)) wrong = "group";
    if (has_own_id && differs(seen.dedup_id, label.deduplication)) wrong = "deduplication id";
    if (!op.is_sqs() && seen.priority != label.priority) wrong = "priority";
    if (differs(seen.from_queue, origin.queue)) wrong = "source queue";
    if (queue::MessageId{seen.from_id, seen.from_seq} != origin.id && (seen.from_id || !op.is_sqs())) {
        wrong = "original id";
    }
    if (wrong != nullptr) report("Q32", fmt::format("message {} has another {} in the log", seen.seq.value, wrong), op);
}

void EffectCheck::check_receipt(const Operation& op, const ReceiptUse& use) {
    const Partition* own = partition(use.receipt.queue);
    if (!use.genuine || own == nullptr) return;  // check_receipts() sees to it that these are refused
    const auto which = [&use] { return fmt::format("receipt {}/{}", use.receipt.seq.value, use.receipt.epoch.value); };
    std::string difference;
    for (const QueueJournal::Use* logged : own->uses.find(use.receipt.seq.value, during(op))) {
        if (!is_use_of(*logged, op, use) || logged->result != use.result) continue;
        difference = use_difference(index_, *logged, op, use);
        if (difference.empty()) return;
    }
    if (!difference.empty()) return report("Q32", fmt::format("in the log {} {}", which(), difference), op);
    // The receipts of a deleted queue or a removed partition are invalid.
    const auto states = states_during(*own->journal, during(op));
    const bool closed = !std::ranges::all_of(states, &QueueJournal::State::open);
    if (use.result == ErrorCode::receipt_invalid && closed) return;
    report("Q32", fmt::format("no log gave {} the result {} during the call", which(), error_name(use.result)), op);
}

// A delete or change that took effect needs a call that was not told otherwise.
void EffectCheck::check_was_used(const QueueJournal::Use& use) const {
    if (use.result != ErrorCode::ok) return;
    const auto story = index_.messages().find({use.receipt.queue, use.receipt.seq});
    const Operation* refused = nullptr;
    if (story != index_.messages().end()) {
        for (const OpPart& part : use.visibility_ms ? story->second.changes : story->second.deletes) {
            const Operation& op = *part.op;
            const bool same_value = use.visibility_ms.value_or(part.use().visibility_ms) == part.use().visibility_ms;
            if (!is_use_of(use, op, part.use()) || !same_value || op.invoked_ns > use.at_ns) continue;
            const bool accepted = op.ok() && part.use().result == ErrorCode::ok && op.returned_ns >= use.at_ns;
            if (accepted || was_retried(op) || (op.possible() && !op.ok())) return;
            if (!op.ok() || part.use().result != ErrorCode::ok) refused = &op;
        }
    }
    const std::string what =
        fmt::format("receipt {}/{} of queue {} {}", use.receipt.seq.value, use.receipt.epoch.value,
                    use.receipt.queue.value, use.visibility_ms ? "changed its lease" : "was used for a delete");
    if (refused == nullptr) return report_at("Q32", what + ", though no call asked for that", use.at_ns);
    verdict_.add("Q13", fmt::format("{}, though that was refused: {}", what, to_string(*refused)), use.at_ns);
}

}  // namespace quern::harness
