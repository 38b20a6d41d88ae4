// Judges where messages came from: Q2, Q10, Q11, Q12, Q13.
#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "harness/checkers/checkers.h"
#include "harness/checkers/checkers_internal.h"

namespace quern::harness {

namespace {

class OriginCheck {
public:
    OriginCheck(const HistoryIndex& index, Verdict& verdict) : index_(index), verdict_(verdict) {}

    void run() {
        for (const auto& [key, story] : index_.messages()) {
            check_unique(key, story);
            for (const OpPart& lease : story.leases) check_seen(key, story, lease);
            for (const OpPart& peek : story.peeks) check_seen(key, story, peek);
        }
        for (const auto& [content, ids] : unclaimed_) check_budget(content, ids);
    }

private:
    void check_unique(MessageKey key, const MessageStory& story) {
        for (size_t i = 1; i < story.sends.size(); ++i) {
            if (index_.queue(story.queue).fifo &&
                HistoryIndex::dedup_key(story.sends[i]) == HistoryIndex::dedup_key(story.sends[0])) {
                continue;
            }
            verdict_.add("Q11",
                         fmt::format("{} is the answer to two sends: {} and {}", name_of(key),
                                     to_string(*story.sends[0].op), to_string(*story.sends[i].op)),
                         story.sends[i].op->returned_ns);
        }
        for (size_t i = 1; i < story.leases.size(); ++i) {
            const OpPart& a = story.leases[i - 1];
            const OpPart& b = story.leases[i];
            if (a.seen().epoch != b.seen().epoch) continue;
            if (a.op != b.op && !a.op->attempt_id.empty() && a.op->attempt_id == b.op->attempt_id) continue;
            verdict_.add("Q11",
                         fmt::format("lease {} of {} was handed out twice: {} and {}", a.seen().epoch.value,
                                     name_of(key), to_string(*a.op), to_string(*b.op)),
                         std::max(a.op->returned_ns, b.op->returned_ns));
        }
    }

    void check_seen(MessageKey key, const MessageStory& story, const OpPart& seen) {
        const uint64_t hash = seen.seen().hash;
        const int64_t at = seen.op->returned_ns;
        if (hash != story.sighting()->seen().hash) {
            return verdict_.add("Q12",
                                fmt::format("the bytes of {} changed: {}; seen before by {}", name_of(key),
                                            to_string(*seen.op), to_string(*story.sighting()->op)),
                                at);
        }
        if (!story.sends.empty()) {
            const auto sent_it = [hash](const OpPart& send) { return send.sent().hash == hash; };
            const bool intact = sent_it(story.sends[0]) || std::ranges::any_of(index_.possible_senders(story), sent_it);
            if (!intact || story.sends[0].op->queue != seen.op->queue) {
                verdict_.add("Q12",
                             fmt::format("{} holds other bytes than were sent: {}; sent by {}", name_of(key),
                                         to_string(*seen.op), to_string(*story.sends[0].op)),
                             at);
            }
            return;
        }
        if (may_be_transferred(seen)) return;  // Q16 counts such copies
        const auto found = index_.contents().find({seen.op->queue, hash});
        if (found == index_.contents().end()) {
            verdict_.add("Q2",
                         fmt::format("{} holds bytes that nobody sent to {}: {}", name_of(key), seen.op->queue,
                                     to_string(*seen.op)),
                         at);
            return;
        }
        auto [first, fresh] = unclaimed_[found->first].try_emplace(key, seen.op);
        if (!fresh && seen.op->returned_ns < first->second->returned_ns) first->second = seen.op;
    }

    // True if the content may have been stored in a queue whose messages can have moved here.
    bool may_be_transferred(const OpPart& seen) const {
        const Operation& op = *seen.op;
        const QueueStory& here = index_.queue(op.queue);
        const bool may_be_dead_letter = here.takes_dead_letters && (op.is_sqs() || !seen.seen().from_queue.empty());
        if (!may_be_dead_letter && !here.takes_redrives) return false;
        return std::ranges::any_of(index_.queues(), [&](const auto& source) {
            if (!source.second.reachable.contains(op.queue)) return false;
            const auto found = index_.contents().find({source.first, seen.seen().hash});
            return found != index_.contents().end() && std::ranges::any_of(found->second, [&op](const OpPart& send) {
                       return (send.accepted() || send.in_doubt()) && send.op->invoked_ns < op.returned_ns;
                   });
        });
    }

    // Returns how many of the messages the retries of an SDK may have stored beside the first: one in each queue that was
    // created again, or in each partition that was added, after the call began.
    size_t stored_by_retries(const Operation& send, const std::map<MessageKey, const Operation*>& ids) const {
        if (!was_retried(send) || !send.possible()) return 0;
        std::set<QueueId> places;
        for (const auto& [key, op] : ids) {
            const Operation* first = index_.first_naming(key.first);
            const bool added =
                index_.queue(send.queue).partitioned && first != nullptr && first->returned_ns > send.invoked_ns;
            if (key.first != send.at.queue && (added || index_.may_reach_next_queue(send))) places.insert(key.first);
        }
        return places.size();
    }

    // Judges a content that is held by messages without a known sender: there may be as many of them as sends with an
    // open outcome.
    void check_budget(const ContentKey& content, const std::map<MessageKey, const Operation*>& ids) {
        const std::vector<OpPart>& attempts = index_.contents().at(content);
        size_t open = 0;
        size_t refused = 0;
        for (const OpPart& attempt : attempts) {
            open += (attempt.in_doubt() ? 1 : 0) + stored_by_retries(*attempt.op, ids);
            refused += attempt.in_doubt() || attempt.accepted() ? 0 : 1;
        }
        if (ids.size() > open) {
            const auto& [key, op] = *ids.begin();
            const bool lied = refused > 0 && open == 0;
            verdict_.add(lied ? "Q13" : "Q10",
                         fmt::format("{} ({} ids, {} sends of unknown outcome) was stored {}: {}; "
                                     "sent by {}",
                                     name_of(key), ids.size(), open,
                                     lied ? "though its send was refused" : "more often than sent", to_string(*op),
                                     to_string(*attempts[0].op)),
                         op->returned_ns);
            return;
        }
        for (const auto& [key, op] : ids) {
            const bool sent_before = std::any_of(attempts.begin(), attempts.end(), [op = op](const OpPart& attempt) {
                return attempt.op->invoked_ns < op->returned_ns;
            });
            if (sent_before) continue;
            verdict_.add("Q2", fmt::format("{} was seen before it was sent: {}", name_of(key), to_string(*op)),
                         op->returned_ns);
        }
    }

    const HistoryIndex& index_;
    Verdict& verdict_;
    // Messages that no answer to a send named, by content, with the first to see them.
    std::map<ContentKey, std::map<MessageKey, const Operation*>> unclaimed_;
};

}  // namespace

void check_origin(const HistoryIndex& index, Verdict& verdict) { OriginCheck(index, verdict).run(); }

}  // namespace quern::harness
