// Counts for each queue how many of its ready messages somebody is about to take, so that no more polls are woken than
// there are messages for. Receives that are on their way through the log count. So do those that should follow the
// answer to a question, but only for a moment: they may never come. Once one has not come, none is expected for a
// while, or until some receive shows that consumers are there. Otherwise each abandoned question would hold messages up.
// Pure.
#pragma once

#include <algorithm>
#include <map>
#include <set>

#include "system/base/assert.h"
#include "system/base/ids.h"
#include "system/base/time.h"

namespace quern::replica {

class SpokenFor {
public:
    uint64_t of(QueueId queue) const {
        const auto proposed = proposed_.find(queue);
        const auto expected = expected_.find(queue);
        return (proposed == proposed_.end() ? 0 : proposed->second) +
               (expected == expected_.end() ? 0 : expected->second.messages);
    }
    size_t size() const { return proposed_.size() + expected_.size(); }

    void proposed(QueueId queue, uint64_t messages) { proposed_[queue] += messages; }
    void applied(QueueId queue, uint64_t messages) {
        const auto found = proposed_.find(queue);
        QUERN_ASSERT(found != proposed_.end() && found->second >= messages);
        found->second -= messages;
        if (found->second == 0) proposed_.erase(found);
    }

    // All that is expected of one queue ends with the first `until`, so that new questions cannot prolong it.
    void expect(QueueId queue, uint64_t messages, Instant until) {
        const auto [at, first] = expected_.try_emplace(queue, Expected{0, until});
        if (first || at->second.messages > 0) at->second.messages += messages;
        if (first) ends_.emplace(until, queue);
    }
    // Notes that a receive has come. Returns true if one was expected.
    bool followed_up(QueueId queue, uint64_t messages) {
        const auto found = expected_.find(queue);
        if (found == expected_.end()) return false;
        const bool was_expected = found->second.messages > 0;
        found->second.messages -= std::min(found->second.messages, messages);
        if (found->second.messages == 0) forget(queue);
        return was_expected;
    }
    Instant earliest_end() const { return ends_.empty() ? Instant::never() : ends_.begin()->first; }
    // Expects nothing more of a queue whose time is over, and returns it; 0 if there is none.
    QueueId take_overdue(Instant now, Duration distrust) {
        if (earliest_end() > now) return {};
        const QueueId queue = ends_.begin()->second;
        const bool has_not_come = expected_.at(queue).messages > 0;
        forget(queue);
        if (has_not_come) expect(queue, 0, now + distrust);
        return queue;
    }

private:
    struct Expected {
        uint64_t messages = 0;  // 0: nothing is to be expected until then
        Instant until;
    };

    void forget(QueueId queue) {
        ends_.erase({expected_.at(queue).until, queue});
        expected_.erase(queue);
    }

    std::map<QueueId, uint64_t> proposed_;
    std::map<QueueId, Expected> expected_;
    std::set<std::pair<Instant, QueueId>> ends_;
};

}  // namespace quern::replica
