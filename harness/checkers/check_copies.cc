// How many messages there are of one that was sent: Q9 deduplication, Q16 dead letters and redrives, L11 poison.
#include <algorithm>

#include <fmt/format.h>

#include "harness/checkers/checkers.h"
#include "harness/checkers/checkers_internal.h"

namespace quern::harness {

namespace {

// Compares two accepted sends that have the same deduplication id. The first use of the id began at `first_use_ns`.
class DedupCheck {
public:
    DedupCheck(const HistoryIndex& index, const CheckOptions& options, Verdict& verdict)
        : index_(index), options_(options), verdict_(verdict) {}

    void compare(const OpPart& first, const OpPart& second, int64_t first_use_ns) const {
        const Operation& a = *first.op;
        const Operation& b = *second.op;
        if (a.at.queue != b.at.queue) return;
        const Interval both{first_use_ns, std::max(a.returned_ns, b.returned_ns)};
        const char* wrong =
            first.sent().seq == second.sent().seq ? why_not_one(first, second, both) : why_not_two(first, second, both);
        if (wrong == nullptr) return;
        verdict_.add("Q9", fmt::format("{}: {} and {}", wrong, to_string(a), to_string(b)), both.until_ns);
    }

private:
    const char* why_not_one(const OpPart& first, const OpPart& second, Interval both) const {
        const Operation& a = *first.op;
        const Operation& b = *second.op;
        const QueueStory& queue = index_.queue(a.queue);
        if (first.sent().group_id != second.sent().group_id &&
            !index_.timeline().queue(a.queue).may_be(Attribute::group_deduplication, 0, both)) {
            return "a deduplication id that counts within its group stopped a send to another group";
        }
        for (const Operation* purge : queue.purges) {
            if (purge->ok() && purge->invoked_ns > a.returned_ns && purge->returned_ns < b.invoked_ns) {
                return "a deduplication id survived a purge";
            }
        }
        const int64_t window_ms = queue.dedup_window_ms + options_.clock_slack_ms;
        const bool long_apart = (b.invoked_ns - a.returned_ns) / ms_ns > window_ms;
        const bool by_cluster_time = !a.is_sqs() && !b.is_sqs() && b.at.time.ms - a.at.time.ms > window_ms;
        return long_apart && (by_cluster_time || options_.started_wall_ms_at(b.returned_ns) != 0)
                   ? "a deduplication id counted after its window"
                   : nullptr;
    }

    const char* why_not_two(const OpPart& first, const OpPart& second, Interval both) const {
        const QueueStory& queue = index_.queue(first.op->queue);
        const QueueTimeline& timeline = index_.timeline().queue(first.op->queue);
        const bool by_group = timeline.may_be(Attribute::group_deduplication, 1, both);
        const bool by_queue = timeline.may_be(Attribute::group_deduplication, 0, both);
        if (by_group && (by_queue || first.sent().group_id != second.sent().group_id)) return nullptr;
        const int64_t begun_ns = std::min(first.op->invoked_ns, second.op->invoked_ns);
        if (index_.may_happen(queue.purges, {begun_ns, both.until_ns})) return nullptr;
        const int64_t window_ms = queue.dedup_window_ms - options_.clock_slack_ms;
        const bool clocks_may_have_jumped = options_.started_wall_ms_at(both.until_ns) == 0 &&
                                            (queue.over_sqs || index_.latest().ms - index_.earliest().ms >= window_ms);
        if (clocks_may_have_jumped || (both.until_ns - both.from_ns) / ms_ns >= window_ms) return nullptr;
        return "one deduplication id made two messages within its window";
    }

    const HistoryIndex& index_;
    const CheckOptions& options_;
    Verdict& verdict_;
};

// One of the messages that come from the same send.
struct Relative {
    MessageKey key;
    const MessageStory* story = nullptr;
};

// True if the message was deleted during its lease, so that it cannot have moved on.
bool deleted_while_leased(const HistoryIndex& index, const MessageStory& story) {
    if (story.leases.empty() || !story.changes.empty()) return false;
    const OpPart& lease = story.leases.back();
    if (lease.op->is_sqs() || !lease.op->attempt_id.empty()) return false;
    return std::ranges::any_of(story.deletes, [&](const OpPart& deletion) {
        const Operation& op = *deletion.op;
        const bool has_its_time = !op.is_sqs() && (op.receipts.size() == 1 || !index.queue(op.queue).partitioned);
        return op.ok() && deletion.use().result == ErrorCode::ok && has_its_time &&
               deletion.use().receipt.epoch == lease.seen().epoch && op.at.time < lease.seen().leased_until;
    });
}

// True if `later` can be what became of `earlier`.
bool may_follow(const HistoryIndex& index, const MessageStory& earlier, const MessageStory& later) {
    if (!later.sends.empty() || !index.queue(earlier.queue).reachable.contains(later.queue)) return false;
    const int64_t there_ns = later.known_ns();
    return std::ranges::none_of(earlier.leases, [&](const OpPart& lease) { return lease.op->invoked_ns > there_ns; }) &&
           !deleted_while_leased(index, earlier);
}

// A source keeps its batch if the target is deleted before the source has learned that the batch arrived.
bool target_may_be_deleted(const HistoryIndex& index, const std::string& source, Interval when) {
    return std::ranges::any_of(index.queue(source).reachable, [&](const std::string& target) {
        return index.may_happen(index.queue(target).deletions, when);
    });
}

const Operation& witness_of(const MessageStory& story) {
    return *(story.leases.empty() ? story.sends.empty() ? story.peeks[0] : story.sends[0] : story.leases.back()).op;
}

// Q16: the messages of one send form a chain, of which only the last can be received. That send began at `sent_ns`.
void check_chain(const HistoryIndex& index, const std::vector<Relative>& family, const std::string& sent_to,
                 int64_t sent_ns, Verdict& verdict) {
    for (size_t i = 0; i < family.size(); ++i) {
        for (size_t j = i + 1; j < family.size(); ++j) {
            const MessageStory& a = *family[i].story;
            const MessageStory& b = *family[j].story;
            if (!index.queue(a.queue).takes_transfers() && !index.queue(b.queue).takes_transfers()) continue;
            if (may_follow(index, a, b) || may_follow(index, b, a)) continue;
            const int64_t at_ns = std::max(witness_of(a).returned_ns, witness_of(b).returned_ns);
            if (target_may_be_deleted(index, sent_to, {sent_ns, at_ns})) continue;
            return verdict.add(
                "Q16",
                fmt::format("{} and {} are two live copies of one message: {} and {}", name_of(family[i].key),
                            name_of(family[j].key), to_string(witness_of(a)), to_string(witness_of(b))),
                at_ns);
        }
    }
}

// Follows each content that was sent only once by its hash, which survives redrives.
void check_chains_by_content(const HistoryIndex& index, Verdict& verdict) {
    std::map<uint64_t, std::vector<OpPart>> sends;
    for (const auto& [content, attempts] : index.contents()) {
        for (const OpPart& send : attempts) {
            if (send.accepted() || send.in_doubt()) sends[content.second].push_back(send);
        }
    }
    std::map<uint64_t, std::vector<Relative>> families;
    for (const auto& [key, story] : index.messages()) {
        if (story.sighting() != nullptr) {
            families[story.sighting()->seen().hash].push_back({key, &story});
        } else if (const OpPart* send = index.sender(story)) {
            families[send->sent().hash].push_back({key, &story});
        }
    }
    for (const auto& [hash, family] : families) {
        const auto found = sends.find(hash);
        if (family.size() < 2 || found == sends.end() || found->second.size() != 1) continue;
        const Operation& send = *found->second[0].op;
        if (index.may_reach_next_queue(send) || (was_retried(send) && index.queue(send.queue).partitioned)) continue;
        check_chain(index, family, send.queue, send.invoked_ns, verdict);
    }
}

// Follows dead letters by the id that they record, whatever their content.
void check_chains_by_origin(const HistoryIndex& index, Verdict& verdict) {
    std::map<MessageKey, std::vector<Relative>> families;
    for (const auto& [key, story] : index.messages()) {
        const OpPart* seen = story.sighting();
        if (seen == nullptr || !seen->seen().from_id || seen->seen().from_queue.empty()) continue;
        families[{seen->seen().from_id, seen->seen().from_seq}].push_back({key, &story});
    }
    for (auto& [key, family] : families) {
        const auto original = index.messages().find(key);
        if (original == index.messages().end() || original->second.queue.empty()) continue;
        family.push_back({key, &original->second});
        const OpPart* send = index.sender(original->second);
        check_chain(index, family, original->second.queue, send != nullptr ? send->op->invoked_ns : 0, verdict);
    }
}

void check_delivery(const HistoryIndex& index, const Operation& op, const SeenMessage& seen, Verdict& verdict) {
    const QueueTimeline& source = index.timeline().queue(seen.from_queue);
    if (source.known() && !source.dead_letter_queue().may_be(op.queue, {0, op.returned_ns})) {
        verdict.add("Q16", "a dead letter is in a queue that its source never named: " + to_string(op), op.returned_ns);
    }
    if (op.kind != OpKind::receive) return;
    // SQS adds the receives of earlier queues.
    if (!seen.from_queue.empty() && !op.is_sqs() && seen.receive_count > seen.epoch.value) {
        verdict.add("Q16", "the receive count of a dead letter does not start at zero again: " + to_string(op),
                    op.returned_ns);
    }
    // A repeated attempt id may return a lease that is older than the limit.
    if (!op.attempt_id.empty() || index.queue(op.queue).targets.empty()) return;
    const QueueTimeline& timeline = index.timeline().queue(op.queue);
    const int64_t most = timeline.most(Attribute::receives_max, during(op));
    if (seen.epoch.value <= most || timeline.may_be(Attribute::receives_max, 0, during(op)) ||
        timeline.dead_letter_queue().may_be(op.queue, during(op))) {
        return;
    }
    verdict.add("L11",
                fmt::format("message {} was delivered {} times, and its queue allows {}: {}", seen.seq.value,
                            seen.epoch.value, most, to_string(op)),
                op.returned_ns);
}

}  // namespace

void check_deduplication(const HistoryIndex& index, const CheckOptions& options, Verdict& verdict) {
    const DedupCheck check(index, options, verdict);
    for (const auto& [key, sends] : index.deduplicated()) {
        const OpPart* before = nullptr;
        std::map<std::string, const OpPart*> before_in_group;
        for (const OpPart& send : sends) {
            if (!send.accepted()) continue;
            const OpPart*& in_group = before_in_group[send.sent().group_id];
            if (before != nullptr) check.compare(*before, send, sends[0].op->invoked_ns);
            if (in_group != nullptr && in_group != before) check.compare(*in_group, send, sends[0].op->invoked_ns);
            before = in_group = &send;
        }
    }
}

void check_dead_letters(const HistoryIndex& index, Verdict& verdict) {
    for (const Operation& op : index.history().operations) {
        if (!op.ok()) continue;
        for (const SeenMessage& seen : op.seen) check_delivery(index, op, seen, verdict);
    }
    if (std::ranges::all_of(index.queues(), [](const auto& queue) { return queue.second.targets.empty(); })) return;
    check_chains_by_content(index, verdict);
    check_chains_by_origin(index, verdict);
}

}  // namespace quern::harness
