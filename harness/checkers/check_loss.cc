// Q1: no message is lost, also not on its way through dead-letter queues and redrives.
#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "harness/checkers/checkers.h"
#include "harness/checkers/checkers_internal.h"

namespace quern::harness {

namespace {

// The attempts of an SDK's delete are separate requests, so the last one's refusal says nothing about the others.
bool message_may_be_deleted(const HistoryIndex& index, const MessageStory& story) {
    return std::any_of(story.deletes.begin(), story.deletes.end(), [&](const OpPart& deletion) {
        const Operation& op = *deletion.op;
        const bool refused = op.ok() && deletion.use().result != ErrorCode::ok && !was_retried(op);
        return op.possible() && !refused && !certainly_late_and_ignored(index, story, deletion);
    });
}

class LossCheck {
public:
    explicit LossCheck(const HistoryIndex& index) : index_(index) {
        for (const auto& [key, story] : index.messages()) {
            if (story.sends.empty() && story.sighting() != nullptr) {
                copies_.emplace(story.sighting()->seen().hash, &story);
            } else if (story.sends.empty()) {
                add_unseen_copy(story);
            }
        }
        for (const auto& [name, queue] : index.queues()) {
            // The drain purges and deletes only empty queues.
            for (const Operation* op : queue.purges) {
                if (!op->draining) purges_[name].push_back(op);
            }
            for (const Operation* op : queue.deletions) {
                if (!op->draining) deletions_[name].push_back(op);
            }
        }
    }

    bool is_lost(MessageKey key, const MessageStory& story) const {
        if (story.queue.empty() || message_may_be_deleted(index_, story)) return false;
        const Life life = life_of(story);
        const ClusterTime sent = sent_at_least(story);
        if (may_be_removed(story.queue, key.first, sent, life)) return false;
        if (!may_have_left(story.queue, life)) return true;
        const int64_t alive_ns = life.alive_ns;
        for (const std::string& name : index_.queue(story.queue).reachable) {
            if (may_be_removed(name, {}, sent, {alive_ns, alive_ns})) return false;
        }
        if (story.sighting() != nullptr) return !has_later_copy(story, story.sighting()->seen().hash, alive_ns);
        return std::ranges::none_of(index_.possible_senders(story), [&](const OpPart& send) {
            return has_later_copy(story, send.sent().hash, alive_ns);
        });
    }

    // A hostile client's responses are not recorded, so the content of what it deletes is unknown. If it deleted a
    // message that nobody sent, that may be this one's copy. Each accounts for one message.
    bool claim_unseen_copy(const MessageStory& story) {
        const Life life = life_of(story);
        if (!may_have_left(story.queue, life)) return false;
        const std::set<std::string>& reachable = index_.queue(story.queue).reachable;
        const auto copy = std::find_if(unseen_copies_.upper_bound(life.alive_ns), unseen_copies_.end(),
                                       [&](const auto& entry) { return reachable.contains(entry.second); });
        if (copy == unseen_copies_.end()) return false;
        unseen_copies_.erase(copy);
        return true;
    }

private:
    void add_unseen_copy(const MessageStory& story) {
        const auto by_hostile = [](const OpPart& deletion) { return deletion.op->hostile; };
        const auto found = std::ranges::find_if(story.deletes, by_hostile);
        if (found != story.deletes.end()) unseen_copies_.emplace(found->op->invoked_ns, found->op->queue);
    }

    // The message was stored after `born_ns`, and was still there at some time after `alive_ns`.
    struct Life {
        int64_t born_ns = 0;
        int64_t alive_ns = 0;
    };

    Life life_of(const MessageStory& story) const {
        const std::vector<OpPart> senders = index_.possible_senders(story);
        int64_t born_ns = senders.empty() ? 0 : never_ns;
        for (const OpPart& send : senders) born_ns = std::min(born_ns, send.op->invoked_ns);
        int64_t alive_ns = born_ns;
        for (const OpPart& lease : story.leases) alive_ns = std::max(alive_ns, lease.op->invoked_ns);
        return {born_ns, alive_ns};
    }

    ClusterTime sent_at_least(const MessageStory& story) const {
        if (story.sighting() != nullptr && story.sighting()->seen().sent.ms != 0) return story.sighting()->seen().sent;
        const OpPart* send = index_.sender(story);
        if (send == nullptr || send->op->is_sqs()) return index_.earliest();
        // The answer may be to a repetition, long after the request first took effect.
        return send->op->at.time.plus_ms(-(send->op->returned_ns - send->op->invoked_ns) / ms_ns - 1);
    }

    // True if the queue may have removed the message without a delete. `id` is 0 if it is not known.
    bool may_be_removed(const std::string& name, QueueId id, ClusterTime sent, Life life) const {
        const QueueStory& queue = index_.queue(name);
        const QueueTimeline& timeline = index_.timeline().queue(name);
        const Interval later{life.alive_ns, never_ns};
        const auto purges = purges_.find(name);
        if (purges != purges_.end() && index_.may_happen(purges->second, later)) return true;
        const auto deletions = deletions_.find(name);
        if (deletions != deletions_.end() && index_.may_happen(deletions->second, later)) return true;
        const queue::Counters* totals = final_totals(queue, id, life.alive_ns);
        const bool limited = timeline.most(Attribute::queue_messages_max, later) != 0 ||
                             timeline.most(Attribute::queue_bytes_max, later) != 0;
        const bool drops = limited && timeline.may_be(Attribute::overflow, 1, later);
        if (drops && (totals == nullptr || totals->dropped > 0)) return true;
        if (totals != nullptr && totals->expired == 0) return false;
        const int64_t retention_ms = timeline.least(Attribute::retention_ms, later);
        if (id && !queue.over_sqs && !queue.partitioned) return index_.latest(id).ms - sent.ms >= retention_ms;
        return index_.latest().ms - sent.ms >= retention_ms ||
               (index_.history().ended_ns - life.born_ns) / ms_ns >= retention_ms;
    }

    // Returns the counters of a status that found the queue empty after `alive_ns`; null if there is none.
    static const queue::Counters* final_totals(const QueueStory& queue, QueueId id, int64_t alive_ns) {
        if (queue.partitioned || queue.statuses.empty()) return nullptr;
        const Operation& last = *queue.statuses.back();
        const bool tells = last.ok() && last.draining && !last.is_sqs() && last.at.queue == id &&
                           last.invoked_ns > alive_ns && last.counters.live() == 0;
        return tells ? &last.counters : nullptr;
    }

    // A redrive takes only the messages that were there when it began.
    bool may_have_left(const std::string& name, Life life) const {
        return index_.timeline().queue(name).most(Attribute::receives_max, {life.alive_ns, never_ns}) > 0 ||
               index_.may_happen(index_.queue(name).redrives, {life.born_ns, never_ns});
    }

    // That copy is checked in its turn.
    bool has_later_copy(const MessageStory& story, uint64_t hash, int64_t alive_ns) const {
        const std::set<std::string>& reachable = index_.queue(story.queue).reachable;
        const auto [begin, end] = copies_.equal_range(hash);
        return std::any_of(begin, end, [&](const auto& entry) {
            const MessageStory& copy = *entry.second;
            return &copy != &story && reachable.contains(copy.queue) && copy.known_ns() > alive_ns;
        });
    }

    const HistoryIndex& index_;
    std::multimap<uint64_t, const MessageStory*> copies_;  // by hash: the messages that no send's response names
    std::multimap<int64_t, std::string> unseen_copies_;    // their queues, by the time of the delete
    std::map<std::string, std::vector<const Operation*>> purges_;
    std::map<std::string, std::vector<const Operation*>> deletions_;
};

}  // namespace

void check_no_loss(const HistoryIndex& index, Verdict& verdict) {
    if (!index.history().drained) return;
    LossCheck check(index);
    for (const auto& [key, story] : index.messages()) {
        // Only the queues that the history creates are drained.
        if (story.sends.empty() && !index.timeline().queue(story.queue).known()) continue;
        if (!check.is_lost(key, story) || check.claim_unseen_copy(story)) continue;
        const bool sent = !story.sends.empty();
        verdict.add("Q1",
                    fmt::format("{} is lost: {} by {}; received {} times, and nobody deleted it", name_of(key),
                                sent ? "accepted" : "seen", to_string(*(sent ? story.sends[0] : *story.sighting()).op),
                                story.leases.size()),
                    index.history().ended_ns);
    }
}

}  // namespace quern::harness
