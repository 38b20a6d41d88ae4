// Judges FIFO groups: Q7 order, Q8 the gate. Messages are numbered in the order of commits.
#include <algorithm>

#include <fmt/format.h>

#include "harness/checkers/checkers.h"
#include "harness/checkers/lease_times.h"

namespace quern::harness {

namespace {

struct Line {                                                          // of one group of one queue
    std::vector<std::pair<MessageSeq, const MessageStory*>> messages;  // by number
    std::vector<std::pair<MessageSeq, OpPart>> leases;
};

// SQS reports a message's group only if it is asked to. Returns an empty id if nobody has seen it.
std::string fifo_group_of(const HistoryIndex& index, const MessageStory& story) {
    for (const OpPart& lease : story.leases) {
        if (!lease.seen().group_id.empty()) return lease.seen().group_id;
    }
    const OpPart* send = index.sender(story);
    return send == nullptr ? "" : send->sent().group_id;
}

// Q7: goes from the last message to the first and remembers the earliest moment at which a later one was handed out.
// Only first deliveries count, since a dead letter that becomes ready again has been overtaken.
void check_order(const std::string& name, const Line& line, Verdict& verdict) {
    const Operation* overtook = nullptr;
    for (auto it = line.messages.rbegin(); it != line.messages.rend(); ++it) {
        const OpPart& lease = it->second->leases[0];
        const Operation& first = *lease.op;
        // A repeated attempt id may show a lease that an earlier call took.
        const bool is_first = lease.seen().epoch.value == 1 && first.attempt_id.empty();
        if (is_first && overtook != nullptr && overtook->returned_ns < first.invoked_ns) {
            verdict.add("Q7",
                        fmt::format("message {} of group {} was overtaken: {}; before it came {}", it->first.value,
                                    name, to_string(first), to_string(*overtook)),
                        overtook->returned_ns);
        }
        if (overtook == nullptr || first.returned_ns < overtook->returned_ns) overtook = &first;
    }
}

void check_batches(const HistoryIndex& index, Verdict& verdict) {
    for (const Operation& op : index.history().operations) {
        if (op.seen.size() < 2 || !index.queue(op.queue).fifo) continue;
        std::map<std::string, MessageSeq> last;
        for (size_t i = 0; op.kind == OpKind::receive && op.ok() && i < op.seen.size(); ++i) {
            if (op.seen[i].group_id.empty()) continue;
            MessageSeq& before = last[op.seen[i].group_id];
            if (before && op.seen[i].seq < before) {
                verdict.add("Q7", "a batch is out of order: " + to_string(op), op.returned_ns);
            }
            before = op.seen[i].seq;
        }
    }
}

// True if somebody may have removed the leased message before `moment_ns`. Nothing else does: a FIFO queue neither
// drops nor expires it.
bool may_have_ended(const HistoryIndex& index, const MessageStory& story, const OpPart& lease, int64_t moment_ns) {
    auto before = [&](const OpPart& part) { return part.op->possible() && part.op->invoked_ns < moment_ns; };
    if (std::any_of(story.deletes.begin(), story.deletes.end(), before)) return true;
    const QueueStory& queue = index.queue(lease.op->queue);
    const Interval since{lease.op->invoked_ns, moment_ns};
    return index.may_happen(queue.purges, since) || index.may_happen(queue.deletions, since);
}

void check_gate(const HistoryIndex& index, const CheckOptions& options, const std::string& name, Line& line,
                Verdict& verdict) {
    const std::map<MessageSeq, const MessageStory*> stories(line.messages.begin(), line.messages.end());
    std::stable_sort(line.leases.begin(), line.leases.end(),
                     [](const auto& a, const auto& b) { return a.second.op->invoked_ns < b.second.op->invoked_ns; });
    for (size_t i = 0; i < line.leases.size(); ++i) {
        const auto& [held, lease] = line.leases[i];
        const ClusterTime until = ends_at_least(index, options, *stories.at(held), lease);
        for (size_t j = i + 1; j < line.leases.size(); ++j) {
            const auto& [seq, other] = line.leases[j];
            const ClusterTime taken = taken_at_most(options, other);
            if (taken == ClusterTime::never()) continue;
            if (taken >= until) break;
            if (seq <= held || !other.op->attempt_id.empty() || other.op->invoked_ns <= lease.op->returned_ns) continue;
            if (may_have_ended(index, *stories.at(held), lease, other.op->returned_ns)) continue;
            verdict.add("Q8",
                        fmt::format("message {} of group {} was handed out while {} is leased: "
                                    "{}; leased by {}",
                                    seq.value, name, held.value, to_string(*other.op), to_string(*lease.op)),
                        other.op->returned_ns);
            return;
        }
    }
}

}  // namespace

void check_fifo(const HistoryIndex& index, const CheckOptions& options, Verdict& verdict) {
    std::map<std::pair<QueueId, std::string>, Line> lines;
    for (const auto& [key, story] : index.messages()) {
        if (story.leases.empty() || !index.queue(story.queue).fifo) continue;
        const std::string group = fifo_group_of(index, story);
        if (group.empty()) continue;
        Line& line = lines[{key.first, group}];
        line.messages.emplace_back(key.second, &story);
        for (const OpPart& lease : story.leases) line.leases.emplace_back(key.second, lease);
    }
    for (auto& [key, line] : lines) {
        check_order(key.second, line, verdict);
        check_gate(index, options, key.second, line, verdict);
    }
    if (!lines.empty()) check_batches(index, verdict);
}

}  // namespace quern::harness
