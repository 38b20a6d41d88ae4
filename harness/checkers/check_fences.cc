// Fences and order: Q17 purge, Q18 incarnations, Q19 revoked permissions, Q20 and R13 positions.
#include <algorithm>

#include <fmt/format.h>

#include "harness/checkers/application_errors.h"
#include "harness/checkers/check_sqs.h"
#include "harness/checkers/checkers.h"

namespace quern::harness {

namespace {

// Q17, Q18: a message that existed before a purge or deletion began is not seen by clients that ask after its end.
void check_removals(const MessageStory& story, const std::vector<const Operation*>& removals, Verdict& verdict) {
    if (removals.empty() || story.sighting() == nullptr) return;
    const Operation* last = story.sighting()->op;
    for (const auto* parts : {&story.leases, &story.peeks}) {
        for (const OpPart& seen : *parts) last = seen.op->invoked_ns > last->invoked_ns ? seen.op : last;
    }
    for (auto at = std::ranges::upper_bound(removals, story.known_ns(), {}, &Operation::invoked_ns);
         at != removals.end() && (*at)->invoked_ns < last->invoked_ns; ++at) {
        const Operation& removal = **at;
        if (!removal.ok() || last->invoked_ns <= removal.returned_ns) continue;
        const bool purge = removal.kind == OpKind::purge;
        return verdict.add(
            purge ? "Q17" : "Q18",
            fmt::format("a {} came back: {}; removed by {}", purge ? "purged message" : "message of a deleted queue",
                        to_string(*last), to_string(removal)),
            last->returned_ns);
    }
}

// Returns for each incarnation the earliest answer that says it was deleted.
std::map<QueueId, const Operation*> deletions(const HistoryIndex& index) {
    std::map<QueueId, const Operation*> deleted;
    for (const auto& [name, story] : index.queues()) {
        for (const Operation* op : story.deletions) {
            if (!op->ok() || !op->at.queue) continue;
            auto [found, fresh] = deleted.try_emplace(op->at.queue, op);
            if (!fresh && op->returned_ns < found->second->returned_ns) found->second = op;
        }
    }
    return deleted;
}

// True if the answer shows which incarnation has the name. Answers without an index did not come from a group; of
// those only the ones from the catalogue and SQS's message ids count. Further partitions have ids of their own.
bool names_incarnation(const HistoryIndex& index, const Operation& op) {
    if (!op.ok() || !op.at.queue || op.queue.empty()) return false;
    if (op.kind == OpKind::create_queue || op.kind == OpKind::delete_queue || op.kind == OpKind::set_attributes) {
        return true;
    }
    if (index.queue(op.queue).partitioned)
        return op.at.index && (op.kind == OpKind::status || op.kind == OpKind::purge);
    return op.at.index || (op.is_sqs() && (op.kind == OpKind::send || op.kind == OpKind::receive));
}

// Returns for each incarnation of each name when an answer first showed that one or a later one. The ids of a name
// rise.
std::map<std::string, std::map<QueueId, int64_t>> successions(const HistoryIndex& index) {
    std::map<std::string, std::map<QueueId, int64_t>> seen;
    for (const Operation& op : index.history().operations) {
        if (!names_incarnation(index, op)) continue;
        int64_t& first = seen[op.queue].try_emplace(op.at.queue, never_ns).first->second;
        first = std::min(first, op.returned_ns);
    }
    for (auto& [name, incarnations] : seen) {
        int64_t first = never_ns;
        for (auto at = incarnations.rbegin(); at != incarnations.rend(); ++at) {
            at->second = first = std::min(first, at->second);
        }
    }
    return seen;
}

// Q18: an older incarnation takes no effect after a newer one of its name was seen.
void check_succession(const HistoryIndex& index, Verdict& verdict) {
    const auto seen = successions(index);
    for (const Operation& op : index.history().operations) {
        if (!names_incarnation(index, op)) continue;
        const auto& incarnations = seen.at(op.queue);
        const auto later = incarnations.upper_bound(op.at.queue);
        if (later == incarnations.end() || later->second >= op.invoked_ns) continue;
        verdict.add("Q18",
                    fmt::format("an older incarnation took effect although queue {} or a later one of its name had "
                                "answered before this was asked: {}",
                                later->first.value, to_string(op)),
                    op.returned_ns);
    }
}

void check_incarnations(const HistoryIndex& index, Verdict& verdict) {
    const std::map<QueueId, const Operation*> deleted = deletions(index);
    std::map<QueueId, std::string> names;
    for (const Operation& op : index.history().operations) {
        if (!op.ok() || !op.at.queue || op.queue.empty()) continue;
        const auto [name, fresh] = names.try_emplace(op.at.queue, op.queue);
        if (name->second != op.queue) {
            verdict.add("Q11",
                        fmt::format("queue id {} names both {} and {}: {}", op.at.queue.value, name->second, op.queue,
                                    to_string(op)),
                        op.returned_ns);
        }
        const auto gone = deleted.find(op.at.queue);
        if (gone == deleted.end() || op.invoked_ns <= gone->second->returned_ns) continue;
        verdict.add("Q18",
                    fmt::format("a deleted incarnation took effect: {}; deleted by {}", to_string(op),
                                to_string(*gone->second)),
                    op.returned_ns);
    }
}

}  // namespace

void check_fences(const HistoryIndex& index, Verdict& verdict) {
    for (const auto& [key, story] : index.messages()) {
        check_removals(story, index.queue(story.queue).purges, verdict);
        check_removals(story, index.queue(story.queue).deletions, verdict);
    }
    check_incarnations(index, verdict);
    check_succession(index, verdict);
}

namespace {

// Judges a refusal, which the catalogue decides: what was granted before the request still holds.
void check_granted(const Operation& op, const std::vector<const Operation*>& changes, Verdict& verdict) {
    if (op.error != ErrorCode::access_denied || op.outcome == OpOutcome::ok) return;
    // The latest time at which a permission may have been revoked. A revocation of unknown outcome may come late.
    int64_t revoked_ns = -1;
    for (const Operation* change : changes) {
        if (change->invoked_ns >= op.returned_ns) break;
        if (change->kind != OpKind::revoke || !change->possible()) continue;
        revoked_ns = std::max(revoked_ns, change->ok() ? change->returned_ns : never_ns);
    }
    const Operation* last = nullptr;
    for (const Operation* change : changes) {
        const bool granted = change->kind == OpKind::grant && change->ok() && change->invoked_ns >= revoked_ns &&
                             change->returned_ns < op.invoked_ns;
        if (granted) last = change;
    }
    if (last == nullptr) return;
    verdict.add("Q19", fmt::format("refused though it was granted: {}; granted by {}", to_string(op), to_string(*last)),
                op.returned_ns);
}

}  // namespace

// Judges access. Each grant and each revocation covers all that the user may do. If two overlap, either may be the
// last.
void check_access(const HistoryIndex& index, const CheckOptions& options, Verdict& verdict) {
    if (options.revocation_ms == 0) return;
    std::map<std::string, std::vector<const Operation*>> changes;
    for (const Operation& op : index.history().operations) {
        if (op.kind == OpKind::grant || op.kind == OpKind::revoke) changes[op.subject].push_back(&op);
    }
    for (const Operation& op : index.history().operations) {
        const auto found = changes.find(op.user);
        if (found == changes.end() || op.kind == OpKind::bad_request) continue;
        check_granted(op, found->second, verdict);
        if (!op.ok() || has_only_malformed_receipts(op)) continue;
        const Operation* last = nullptr;
        bool may_be_granted = false;  // by a grant of unknown outcome
        for (const Operation* change : found->second) {
            if (change->invoked_ns >= op.returned_ns) break;
            if (change->ok()) last = change;
            may_be_granted |= change->kind == OpKind::grant && change->possible() && !change->ok();
        }
        if (may_be_granted) continue;
        if (last == nullptr || last->kind != OpKind::revoke) continue;
        const int64_t bound = last->returned_ns + options.revocation_ms * 1'000'000;
        if (op.invoked_ns <= bound) continue;
        const bool overlapped = std::any_of(found->second.begin(), found->second.end(), [&](const Operation* change) {
            return change->kind == OpKind::grant && change->ok() && change->invoked_ns < last->returned_ns &&
                   change->returned_ns > last->invoked_ns;
        });
        if (overlapped) continue;
        verdict.add("Q19",
                    fmt::format("{} ms after its permission was revoked: {}; revoked by {}",
                                (op.invoked_ns - last->returned_ns) / 1'000'000, to_string(op), to_string(*last)),
                    op.returned_ns);
    }
}

void check_positions(const HistoryIndex& index, Verdict& verdict) {
    for (const Operation& op : index.history().operations) {
        if (!op.ok() || !op.at.index || op.at.index >= index.after(op)) continue;
        verdict.add(
            "Q20",
            fmt::format("index {} had been answered before this was asked: {}", index.after(op).value, to_string(op)),
            op.returned_ns);
    }
}

void check_history(const History& history, const CheckOptions& options, Verdict& verdict) {
    check_history(HistoryIndex(history), options, verdict);
}

void check_history(const HistoryIndex& index, const CheckOptions& options, Verdict& verdict) {
    const History& history = index.history();
    check_no_loss(index, verdict);
    check_origin(index, verdict);
    check_deleted(index, verdict);
    check_leases(index, options, verdict);
    check_receipts(index, verdict);
    check_counters(index, options, verdict);
    check_time(index, options, verdict);
    check_fences(index, verdict);
    const AttributeTimeline& timeline = index.timeline();
    check_existence(history, timeline, options, verdict);
    if (options.changes_recorded) {
        check_application_errors(history, timeline, options, verdict);
        check_listings(history, timeline, options, verdict);
        check_redrives(history, timeline, verdict);
        check_readback(history, timeline, verdict);
    }
    check_access(index, options, verdict);
    check_positions(index, verdict);
    check_fifo(index, options, verdict);
    check_deduplication(index, options, verdict);
    check_dead_letters(index, verdict);
    check_answered(index, verdict);
    check_drained(index, options, verdict);
    check_emptiness(index, options, verdict);
    check_phases(index, verdict);
    check_sqs(history, options, verdict);
}

}  // namespace quern::harness
