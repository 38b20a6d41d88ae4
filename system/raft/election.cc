// Elections: thesis 3.4, 3.6.1; pre-vote and check-quorum 9.6; stickiness 4.2.3.
#include "system/base/planted/planted_bug.h"
#include "system/raft/raft.h"

namespace quern::raft {

// Servers outside the configuration do not start elections, except that one whose removal may not be
// committed still does (thesis 4.2.2): it may be the only one whose log can win. It does not count its
// own vote. Nor do servers that may have lost entries they acknowledged, or whose committed entries were
// contradicted.
bool Raft::is_electable() const {
    if (contradicted_) return false;
    if (recovering_ && !PLANTED(damaged_replica_campaigns)) return false;
    if (is_voter(configuration(), options_.self)) return true;
    if (PLANTED(learner_campaigns) && contains(configuration().learners, options_.self)) return true;
    if (PLANTED(removed_voter_never_campaigns) && !is_leader()) return false;
    return configurations_.latest_index() > commit_ && configurations_.voter_since(commit_, options_.self);
}

bool Raft::may_campaign() const { return now_ >= abstains_until_ && is_electable(); }

// True if a leader is presumed alive: we are it, or heard from it within the shortest election timeout and have no
// evidence that it died since.
bool Raft::in_lease() const {
    if (is_leader()) return true;
    if (PLANTED(one_witness_is_enough)) return false;
    return leader_ && !leader_gone_ && now_ < last_leader_message_ + patience_;
}

void Raft::arm_election_deadline() {
    if (hurries()) return arm_hurried_deadline();
    if (role_ == Role::follower && leader_) return arm_followers_deadline();
    // A vote takes two writes to disk, however soon a silent leader is missed.
    const auto span = static_cast<uint64_t>(options_.election_timeout.ns);
    const auto jitter = static_cast<int64_t>(prng_.below(span));
    election_deadline_ =
        now_ + Duration::nanoseconds(jitter) +
        options_.election_timeout * (PLANTED(elections_slow_down) && role_ == Role::pre_candidate ? 20 : 1);
}

// The vote is forgotten only when the term grows; a leader that steps down, a candidate that meets
// the leader of its own term, keep it (R8).
void Raft::become_follower(Term term, NodeId leader) {
    QUERN_ASSERT(term >= hard_.term);
    // An election has begun, and gets its time, even if we were about to stand.
    if (term > hard_.term && !leader && role_ == Role::follower && hurries()) arm_hurried_deadline();
    if (term > hard_.term || PLANTED(vote_cleared_on_step_down)) hard_ = {term, NodeId{}};
    if (role_ != Role::follower) {
        if (is_leader()) fail_reads();
        hibernating_ = false;
        role_ = Role::follower;
        peers_.clear();
        transfer_to_ = NodeId{};
        appends_due_ = false;
        arm_election_deadline();
    }
    leader_ = leader;
    if (leader) heard_from_leader(leader);
}

void Raft::heard_from_leader(NodeId leader) {
    leader_ = leader;
    last_leader_message_ = now_;
    abstains_until_ = Instant{};
    hibernating_ = false;
    listened_ = false;
    end_hurry();
    arm_election_deadline();
}

void Raft::step_down(Instant now) {
    advance_time(now);
    if (hibernating_) wake();  // the others must know that nobody leads
    if (role_ != Role::follower) become_follower(hard_.term, NodeId{});
    constexpr int64_t timeouts = 3;  // the others miss us within two
    abstains_until_ = now_ + options_.election_timeout * timeouts;
}

void Raft::campaign(Instant now) {
    advance_time(now);
    if (hibernating_) wake();
    if (!is_leader() && is_electable()) pre_campaign();
}

// Asks whether an election could be won before disturbing anyone with a new term.
void Raft::pre_campaign() {
    role_ = Role::pre_candidate;
    leader_ = NodeId{};
    transfer_vote_ = false;
    votes_.clear();
    votes_.record(options_.self, true);
    arm_election_deadline();
    ask_for_pre_votes();
    tally_votes();
}

void Raft::ask_for_pre_votes() {
    for (NodeId id : members(configuration())) {
        if (id == options_.self || !is_voter(configuration(), id)) continue;
        Message request = make(MessageKind::pre_vote_request, id);
        request.term = hard_.term.next();
        request.index = log_.last();
        request.log_term = log_.last_term();
        out_.messages.push_back(std::move(request));
    }
}

// Requests leave only when the new term, our vote and the log we boast of are durable: were they
// forgotten in a crash, a late answer to them could elect us again in the same term with less log.
void Raft::start_election(bool transfer) {
    if (is_leader()) become_follower(hard_.term, NodeId{});
    role_ = Role::candidate;
    leader_ = NodeId{};
    transfer_vote_ = transfer;
    hard_ = {hard_.term.next(), options_.self};
    votes_.clear();
    arm_election_deadline();
    for (NodeId id : members(configuration())) {
        if (id == options_.self || !is_voter(configuration(), id)) continue;
        Message request = make(MessageKind::vote_request, id);
        request.index = log_.last();
        request.log_term = log_.last_term();
        request.transfer = transfer;
        out_.messages_after_persist.push_back(std::move(request));
    }
}

// Counts our own vote once it is durable. Called whenever something became durable.
void Raft::count_own_vote() {
    if (role_ != Role::candidate || hard_persisted_ != hard_) return;
    votes_.record(options_.self, true);
    tally_votes();
}

void Raft::tally_votes() {
    switch (votes_.result(configuration())) {
        case VoteResult::pending: return;
        case VoteResult::won: return role_ == Role::pre_candidate ? start_election(false) : become_leader();
        case VoteResult::lost: return become_follower(hard_.term, NodeId{});
    }
}

// True if the candidate's log is at least as up to date as ours was before our disk lost entries.
bool Raft::may_vote_for(const Message& request) const {
    if (PLANTED(vote_ignores_log)) return true;
    if (!log_.is_up_to_date(request.index, request.log_term)) return false;
    if (!recovering_ || PLANTED(damaged_replica_votes)) return true;
    if (!lost_last_term_) return false;
    return request.log_term > lost_last_term_ || (request.log_term == lost_last_term_ && request.index >= lost_last_);
}

// True if we shall stand before the sender of this request. Two servers that miss the same leader ask each other. If
// both said yes, both would vote for themselves.
bool Raft::goes_before(const Message& request) const {
    return role_ == Role::pre_candidate && hurries() && options_.self < request.from &&
           request.log_term == log_.last_term() && request.index == log_.last();
}

// Answers whoever asks: the candidate's configuration decides whose votes count (thesis 4.1).
void Raft::on_vote_request(const Message& request) {
    const bool pre = request.kind == MessageKind::pre_vote_request;
    const bool free = hard_.voted_for == request.from || (!hard_.voted_for && !leader_);
    const bool newer = pre && request.term > hard_.term;
    const bool granted = (free || newer) && may_vote_for(request) && !(pre && goes_before(request));
    const MessageKind kind = pre ? MessageKind::pre_vote_response : MessageKind::vote_response;
    Message answer = make(kind, request.from);
    answer.reject = !granted;
    if (granted && pre) answer.term = request.term;
    if (!granted || pre) {
        out_.messages.push_back(std::move(answer));
        if (newer && hurries()) granted ? give_way() : stand_instead_of(request);
        return;
    }
    hard_.voted_for = request.from;
    if (role_ == Role::pre_candidate) role_ = Role::follower;  // or we would go on asking for the term after this one
    arm_election_deadline();
    out_.messages_after_persist.push_back(std::move(answer));
}

void Raft::on_vote_response(const Message& response) {
    const bool pre = response.kind == MessageKind::pre_vote_response;
    if (role_ != (pre ? Role::pre_candidate : Role::candidate)) return;
    const Term expected = pre && !response.reject ? hard_.term.next() : hard_.term;
    if (response.term != expected && !PLANTED(stale_vote_counted)) return;
    if (!is_voter(configuration(), response.from)) return;
    votes_.record(response.from, !response.reject);
    tally_votes();
}

void Raft::become_leader() {
    QUERN_ASSERT(role_ == Role::candidate);
    QUERN_ASSERT(hard_persisted_ == hard_);
    role_ = Role::leader;
    active_ = now_;
    leader_ = options_.self;
    end_hurry();
    transfer_to_ = NodeId{};
    reset_progress();
    // The first entry of a log is its initial configuration, so that a founder finds it there after a restart. It
    // serves as the no-op of its term.
    if (!log_.last()) {
        term_start_ = append_own(EntryKind::configuration, encode_configuration(configuration()));
    } else {
        term_start_ = PLANTED(no_entry_at_term_start) ? commit_ : append_own(EntryKind::noop, Buffer());
    }
}

}  // namespace quern::raft
