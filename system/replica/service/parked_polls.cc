#include "system/replica/service/parked_polls.h"

#include <algorithm>

#include "system/base/planted/planted_bug.h"

namespace quern::replica {

PollPtr ParkedPolls::add(PollPtr poll) {
    const UserId principal = poll->command.principal;
    const Shares<UserId>::Claim claim = shares_.claim(principal, 1);
    PollPtr displaced;
    if (claim.decision != Shares<UserId>::Claim::Decision::granted) {
        if (PLANTED(room_goes_to_the_first)) return poll;
        const auto oldest = by_user_.lower_bound({claim.who, 0});
        if (oldest == by_user_.end() || oldest->first != claim.who) return poll;  // the asker has none to give
        displaced = take(oldest->second);
    }
    const uint64_t request = poll->request;
    by_queue_.emplace(poll->command.queue, request);
    by_user_.emplace(principal, request);
    deadlines_.add(poll->deadline, request);
    const Token& token = poll->command.token;
    if (token.session) by_token_.emplace(principal, token.session, token.seq, request);
    shares_.add(principal, 1);
    const bool parked = polls_.emplace(request, std::move(poll)).second;
    QUERN_ASSERT(parked);
    check_invariants();
    return displaced;
}

PollPtr ParkedPolls::take(uint64_t request) {
    const auto found =
        PLANTED(polls_found_one_by_one)
            ? std::find_if(polls_.begin(), polls_.end(), [request](const auto& p) { return p.first == request; })
            : polls_.find(request);
    if (found == polls_.end()) return nullptr;
    PollPtr poll = std::move(found->second);
    polls_.erase(found);
    const UserId principal = poll->command.principal;
    by_queue_.erase({poll->command.queue, request});
    by_user_.erase({principal, request});
    deadlines_.remove(poll->deadline, request);
    const Token& token = poll->command.token;
    const size_t tokens = by_token_.erase({principal, token.session, token.seq, request});
    QUERN_ASSERT(tokens == (token.session ? 1 : 0));
    shares_.remove(principal, 1);
    check_invariants();
    return poll;
}

// Each poll is in all indexes, and nothing else is. Some polls have no token or no deadline.
void ParkedPolls::check_invariants() const {
    QUERN_ASSERT(by_queue_.size() == polls_.size());
    QUERN_ASSERT(by_user_.size() == polls_.size());
    QUERN_ASSERT(shares_.total() == polls_.size());
    QUERN_ASSERT(shares_.total() <= shares_.total_max());
    QUERN_ASSERT(by_token_.size() <= polls_.size());
    QUERN_ASSERT(deadlines_.size() <= polls_.size());
}

const Poll* ParkedPolls::next_after(uint64_t request) const {
    const auto next = polls_.upper_bound(request);
    return next == polls_.end() ? nullptr : next->second.get();
}

uint64_t ParkedPolls::first_of(QueueId queue) const {
    const auto first = by_queue_.lower_bound({queue, 0});
    return first == by_queue_.end() || first->first != queue ? 0 : first->second;
}

uint64_t ParkedPolls::first_with(UserId principal, SessionId session, uint64_t seq, uint64_t after) const {
    const auto first = by_token_.upper_bound({principal, session, seq, after});
    if (first == by_token_.end()) return 0;
    const auto& [whose, its_session, its_seq, request] = *first;
    return whose == principal && its_session == session && its_seq == seq ? request : 0;
}

uint64_t ParkedPolls::first_due(Instant now) const { return deadlines_.first_due(now).value_or(0); }

Instant ParkedPolls::earliest_deadline() const { return deadlines_.earliest(); }

QueueId ParkedPolls::next_queue(QueueId after) const {
    const auto next = by_queue_.lower_bound({after.next(), 0});
    return next == by_queue_.end() ? QueueId{} : next->first;
}

}  // namespace quern::replica
