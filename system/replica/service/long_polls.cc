#include "system/replica/service/long_polls.h"

#include "system/base/planted/planted_bug.h"
#include "system/base/tuning.h"

namespace quern::replica {

namespace {

// Returns what a receive is going to hand out if nothing else is applied before it. Only a planted bug asks.
std::vector<queue::Delivery> foreseen(const queue::GroupState& state, const Poll& poll) {
    const QueueId queue = poll.command.queue;
    const queue::Receive& receive = poll.receive();
    std::vector<queue::Delivery> deliveries;
    const int64_t visibility_ms =
        receive.visibility_ms < 0 ? state.attributes(queue)->visibility_ms : receive.visibility_ms;
    for (const auto& peeked : state.peek(queue, MessageSeq{}, limits::receive_entries_max)) {
        if (peeked.state != queue::MessageState::ready) continue;
        if (deliveries.size() == receive.messages_max) break;
        queue::Delivery& delivery = deliveries.emplace_back(peeked.message);
        delivery.epoch = delivery.epoch.next();
        ++delivery.receive_count;
        delivery.leased_until = state.time().plus_ms(visibility_ms);
    }
    return deliveries;
}

// Returns how much of a queue's ready count a receive takes. It may well be filled by one message group, so each open
// group is worth one.
uint32_t claim_of(const queue::GroupState& state, QueueId queue, const queue::Receive& receive) {
    const queue::Attributes* attributes = state.attributes(queue);
    return attributes != nullptr && attributes->fifo ? 1 : receive.messages_max;
}

}  // namespace

LongPolls::LongPolls(Env& env, LongPollsHost& host, size_t parked_max)
    : env_(env), host_(host), polls_(parked_max), deadline_timer_(env.timers), pause_timer_(env.timers) {}

void LongPolls::receive(PollPtr poll) {
    const QueueId queue = poll->command.queue;
    outdated_.came(poll->request);
    const bool others_wait = polls_.first_of(queue) != 0;
    if (repeats(*poll)) return propose(std::move(poll), false);
    // Whoever follows up on a question has waited in the line already.
    if (!poll->question && asked_.followed_up(queue, poll->receive().messages_max)) {
        wake(queue);
        if (state().has_ready(queue)) return propose(std::move(poll), false);
    }
    if (PLANTED(parked_too_late) && state().oldest_sent(queue) == state().time()) return park(std::move(poll));
    const bool has_messages = poll->question ? unasked(queue) : state().has_ready(queue);
    if (has_messages && !others_wait) return propose(std::move(poll), false);
    if (poll->deadline <= now()) return confirm_empty(std::move(poll));
    park(std::move(poll));
    if (others_wait) wake(queue);
}

void LongPolls::cancel(uint64_t request) { take(request); }

void LongPolls::wake(QueueId queue) {
    if (polls_.first_of(queue) == 0) return;
    if (PLANTED(refusals_recurse) && unasked(queue)) return propose(take(polls_.first_of(queue)), false);
    to_wake_.add(queue);
    schedule();
}

// Receives that are in the log already cannot take these messages, so `asked_` does not count here.
void LongPolls::hand_off(const std::vector<queue::Command>& entry) {
    if (polls_.size() == 0) return;
    struct Arrivals {
        uint64_t unclaimed = 0;  // by a later receive of the entry
        std::set<uint64_t> lanes;
    };
    std::map<QueueId, Arrivals> arrivals;
    for (const queue::Command& command : entry) {
        if (std::holds_alternative<queue::Send>(command.operation) && has_parked(command.queue)) {
            Arrivals& own = arrivals[command.queue];
            own.unclaimed += state().would_make_ready(command, own.lanes);
        }
        const auto* receive = std::get_if<queue::Receive>(&command.operation);
        if (receive != nullptr && arrivals.contains(command.queue)) {
            uint64_t& unclaimed = arrivals.at(command.queue).unclaimed;
            unclaimed -= std::min<uint64_t>(unclaimed, claim_of(state(), command.queue, *receive));
        }
    }
    size_t left = env_.tuning.polls_per_turn;
    for (const auto& [queue, own] : arrivals) {
        for (uint64_t claimed = 0; claimed < own.unclaimed && left > 0 && may_wake() && has_parked(queue); --left) {
            const Poll& first = polls_.at(polls_.first_of(queue));
            // These are answered without a log entry, and no other poll may overtake them.
            if (first.question || outdated_.why(first)) break;
            claimed += claim_of(state(), queue, first.receive());
            propose(take(first.request), true);
        }
    }
}

void LongPolls::queue_dropped(QueueId queue) {
    if (polls_.first_of(queue) == 0) return;
    dropped_.insert(queue);
    schedule();
}

void LongPolls::leadership_lost() {
    outdated_.leadership_lost();
    schedule();
}

void LongPolls::permissions_changed(CatalogueVersion policy_version) {
    if (outdated_.permissions_changed(policy_version)) schedule();
}

const char* LongPolls::violated() const {
    const bool work_left = !dropped_.empty() || !unconfirmed_.empty() || !confirmed_.empty() ||
                           (may_wake() && (!repeated_.empty() || !to_wake_.empty()));
    if (work_left && !work_posted_) return "polls wait for a turn that is not going to come";
    for (QueueId queue = polls_.next_queue({}); queue; queue = polls_.next_queue(queue)) {
        if (dropped_.contains(queue)) continue;
        if (!state().has_queue(queue)) return "a poll is parked for a queue that is gone";
        if (!host_.awaited(polls_.first_of(queue))) return "a poll is parked that nobody waits for";
        if (to_wake_.contains(queue) || outdated_.any_left()) continue;  // it will be looked at
        if (unasked(queue)) return "a poll is parked beside messages that nobody asks for";
    }
    return nullptr;
}

// --- one poll

bool LongPolls::repeats(const Poll& poll) const {
    if (PLANTED(repeated_poll_waits)) return false;
    return state().remembers(poll.command) || state().remembers(poll.command.queue, poll.receive().attempt);
}

// True if more messages are ready than commands under way ask for.
bool LongPolls::unasked(QueueId queue) const {
    if (!state().has_ready(queue)) return false;
    return asked_.of(queue) < state().ready_count(queue);
}

bool LongPolls::may_wake() const { return woken_ < env_.tuning.woken_polls_max && !pause_timer_.pending(); }

Error LongPolls::gone(const Poll& poll) const {
    return Error(state().absence(poll.command.queue))
        .with_outcome(repeats(poll) ? Outcome::unknown : Outcome::not_applied);
}

PollPtr LongPolls::take(uint64_t request) {
    PollPtr poll = polls_.take(request);
    if (poll != nullptr) host_.polls_parked(polls_.size() > 0);
    return poll;
}

void LongPolls::park(PollPtr poll) {
    // Its client may have left before the poll came here, so that cancel() did not find it.
    if (!host_.awaited(poll->request) && !PLANTED(left_poll_parked)) return;
    if (std::optional<Error> error = outdated_.why(*poll)) {
        return host_.respond_error(poll->request, poll->command.queue, std::move(*error));
    }
    // The queue may have been dropped while the poll's command was under way, so that queue_dropped() found no poll.
    if (!state().has_queue(poll->command.queue)) {
        return host_.respond_error(poll->request, poll->command.queue, gone(*poll));
    }
    if (PollPtr displaced = polls_.add(std::move(poll))) confirm_empty(std::move(displaced));
    host_.polls_parked(polls_.size() > 0);
    arm_timer();
}

// Answers that there is no message, after a read barrier has shown that this node still leads.
void LongPolls::confirm_empty(PollPtr poll) {
    QUERN_ASSERT(poll != nullptr);
    unconfirmed_.push_back(std::move(poll));
    schedule();
}

void LongPolls::propose(PollPtr poll, bool reserved) {
    QUERN_ASSERT(poll != nullptr);
    if (!host_.awaited(poll->request)) return;
    if (std::optional<Error> error = outdated_.why(*poll)) {
        return host_.respond_error(poll->request, poll->command.queue, std::move(*error));
    }
    if (poll->question) return answer_question(std::move(poll));
    if (PLANTED(receive_before_commit)) host_.deliver(std::make_unique<Poll>(*poll), foreseen(state(), *poll));
    poll->spoken_for = claim_of(state(), poll->command.queue, poll->receive());
    asked_.proposed(poll->command.queue, poll->spoken_for);
    poll->reserved = reserved;
    poll->proposed = now();
    if (reserved) ++woken_;
    QUERN_ASSERT(woken_ <= env_.tuning.woken_polls_max);
    queue::Command command = poll->command;
    host_.propose_receive(std::move(command), reserved,
                          [this, poll = std::move(poll)](Result<queue::Reply> reply) mutable {
                              applied(std::move(poll), std::move(reply));
                          });
}

// The answer is only a hint, so it needs no read barrier.
void LongPolls::answer_question(PollPtr poll) {
    const QueueId queue = poll->command.queue;
    const uint64_t ready = state().counters(queue).ready;
    poll->ready = std::max<uint64_t>(1, ready - std::min(ready, asked_.of(queue)));
    asked_.expect(queue, poll->receive().messages_max, now() + env_.tuning.follow_up_time);
    arm_timer();
    host_.deliver(std::move(poll), {});
}

void LongPolls::applied(PollPtr poll, Result<queue::Reply> reply) {
    const QueueId queue = poll->command.queue;
    asked_.applied(queue, poll->spoken_for);
    QUERN_ASSERT(!poll->reserved || woken_ > 0);
    if (poll->reserved && woken_-- == env_.tuning.woken_polls_max) schedule();
    if (!reply) {
        refused(std::move(poll), std::move(reply.error()));
        if (PLANTED(refused_poll_sleeps)) return;
    } else {
        note_repetitions(*poll);
        finish(std::move(poll), std::move(*reply));
    }
    wake(queue);  // the receive may have taken less than it asked for
}

// Wakes parked polls with the same token: the request may have been sent again, through another balancer, before it was
// applied.
void LongPolls::note_repetitions(const Poll& poll) {
    const UserId principal = poll.command.principal;
    const Token& token = poll.command.token;
    if (!token.session || polls_.first_with(principal, token.session, token.seq) == 0) return;
    if (!repeats(poll)) return;
    repeated_[{principal, token.session, token.seq}] = 0;
    schedule();
}

// Handles a receive that the group did not take. A poll that was parked goes on waiting, and no other is woken for a
// while.
void LongPolls::refused(PollPtr poll, Error error) {
    if (poll->reserved) {
        if (!pause_timer_.pending()) {
            pause_timer_.start(now() + env_.tuning.poll_refusal_pause, [this] { schedule(); });
        }
        if (error.outcome == Outcome::not_applied && poll->deadline > now()) return park(std::move(poll));
    }
    host_.respond_error(poll->request, poll->command.queue, std::move(error));
}

void LongPolls::finish(PollPtr poll, queue::Reply reply) {
    const uint64_t request = poll->request;
    const QueueId queue = poll->command.queue;
    if (auto* error = std::get_if<Error>(&reply.result)) {
        // Without its token, the refusal says nothing about earlier attempts, which may have leased messages.
        if (!poll->command.token.session) return host_.respond_error(request, queue, std::move(*error));
        return host_.respond_refusal(request, queue, std::move(*error));
    }
    if (!host_.awaited(request)) return;
    auto& received = std::get<queue::ReceiveReply>(reply.result);
    // A repeated receive returns what its first application has left. If that is nothing, for example because the
    // leases have ended, it goes on as a new receive without a token, since the token is used up.
    if (reply.repeated && received.deliveries.empty()) {
        if (!state().has_queue(queue)) return host_.respond_refusal(request, queue, gone(*poll));
        poll->command.token = {};
        if (state().has_ready(queue)) return propose(std::move(poll), false);
    }
    poll->passed = poll->passed || !received.passed.empty();
    if (received.cut_short && received.deliveries.empty() && !PLANTED(passing_receive_gives_up)) {
        return propose(std::move(poll), false);
    }
    // Applying an empty receive shows that nothing was ready at that index.
    if (!received.deliveries.empty() || poll->deadline <= now()) {
        return host_.deliver(std::move(poll), std::move(received.deliveries));
    }
    park(std::move(poll));
}

// --- a slice each turn

void LongPolls::schedule() {
    if (work_posted_) return;
    work_posted_ = true;
    env_.loop.post(guard_.wrap([this] { work(); }));
}

void LongPolls::work() {
    work_posted_ = false;
    bool more = send_back();
    more |= end_dropped();
    more |= expire();
    ask_barrier();
    more |= answer_confirmed();
    more |= wake_repetitions();
    more |= wake_some();
    arm_timer();
    if (more) PLANTED(polls_end_in_one_turn) ? work() : schedule();
}

bool LongPolls::send_back() {
    for (size_t n = 0; outdated_.any_left() && n < env_.tuning.polls_per_turn; ++n) {
        const Poll* poll = outdated_.next(polls_);
        if (poll == nullptr) break;
        std::optional<Error> error = outdated_.why(*poll);
        if (!error) continue;
        const PollPtr ended = take(poll->request);
        QUERN_ASSERT(ended != nullptr);
        host_.respond_error(ended->request, ended->command.queue, std::move(*error));
    }
    return outdated_.any_left();
}

bool LongPolls::end_dropped() {
    for (size_t n = 0; !dropped_.empty() && n < env_.tuning.polls_per_turn; ++n) {
        const QueueId queue = *dropped_.begin();
        if (const uint64_t request = polls_.first_of(queue)) {
            const PollPtr poll = take(request);
            QUERN_ASSERT(poll != nullptr);
            host_.respond_error(request, queue, gone(*poll));
        } else {
            dropped_.erase(queue);
        }
    }
    return !dropped_.empty();
}

bool LongPolls::expire() {
    for (size_t n = 0; n < env_.tuning.polls_per_turn; ++n) {
        if (const QueueId queue = asked_.take_overdue(now(), env_.tuning.question_wait)) {
            wake(queue);
            continue;
        }
        const uint64_t request = polls_.first_due(now());
        if (request == 0) return false;
        confirm_empty(take(request));
    }
    return true;
}

// Asks for one read barrier for all polls that have come so far.
void LongPolls::ask_barrier() {
    if (unconfirmed_.empty()) return;
    host_.read_barrier(guard_.wrap([this, polls = std::exchange(unconfirmed_, {})](const Result<void>& read) mutable {
        for (PollPtr& poll : polls) confirmed_.push_back({std::move(poll), read.has_value()});
        schedule();
    }));
}

bool LongPolls::answer_confirmed() {
    for (size_t n = 0; !confirmed_.empty() && n < env_.tuning.polls_per_turn; ++n) {
        Confirmed next = std::move(confirmed_.front());
        confirmed_.pop_front();
        const uint64_t request = next.poll->request;
        const QueueId queue = next.poll->command.queue;
        if (!next.leads) {
            host_.respond_error(request, queue, Error(ErrorCode::not_leader));
        } else if (!state().has_queue(queue)) {
            host_.respond_error(request, queue, gone(*next.poll));
        } else if (state().has_ready(queue) || repeats(*next.poll)) {
            propose(std::move(next.poll), false);
        } else {
            host_.deliver(std::move(next.poll), {});
        }
    }
    return !confirmed_.empty();
}

bool LongPolls::wake_repetitions() {
    for (size_t n = 0; !repeated_.empty() && n < env_.tuning.polls_per_turn; ++n) {
        if (!may_wake()) return false;
        const auto [principal, session, seq] = repeated_.begin()->first;
        uint64_t& request = repeated_.begin()->second;
        request = polls_.first_with(principal, session, seq, request);
        if (request == 0) {
            repeated_.erase(repeated_.begin());
        } else if (repeats(polls_.at(request))) {  // else it is another call with the same invocation ID
            propose(take(request), true);
        }
    }
    return !repeated_.empty();
}

// Wakes parked polls, as many as there are messages for; more would only write empty receives. Queues take turns.
bool LongPolls::wake_some() {
    for (size_t n = 0; !to_wake_.empty() && n < env_.tuning.polls_per_turn; ++n) {
        if (!may_wake()) return false;
        const QueueId queue = to_wake_.next();
        const uint64_t request = polls_.first_of(queue);
        if (request != 0 && unasked(queue)) {
            propose(take(request), true);
        } else {
            to_wake_.remove(queue);
        }
    }
    return !to_wake_.empty();
}

void LongPolls::arm_timer() {
    deadline_timer_.start_by(std::min(polls_.earliest_deadline(), asked_.earliest_end()), [this] { schedule(); });
}

}  // namespace quern::replica
