#include "harness/model/group_judge.h"

#include <algorithm>

#include <fmt/format.h>

#include "harness/hostile/attack.h"

namespace quern::harness {

namespace {

// True if the answer is about the request itself, so that it is not remembered as the result of its token.
bool may_be_asked_again(ErrorCode code) {
    return code == ErrorCode::needs_attributes || code == ErrorCode::stale_catalogue ||
           code == ErrorCode::queue_moving || code == ErrorCode::session_expired ||
           code == ErrorCode::deadline_exceeded;
}

// True if a table with these bounds need not forget anything of so many honest sessions.
bool holds_all(const SessionBounds& bounds, size_t sessions) {
    constexpr uint64_t enough_bytes = 1u << 20;
    const SessionBounds usual;
    return sessions <= bounds.sessions_max && bounds.results_max == usual.results_max &&
           bounds.idle_ms_max == usual.idle_ms_max && bounds.bytes_max >= enough_bytes;
}

}  // namespace

void GroupJudge::found(const char* invariant, const std::string& text) const {
    verdict_.add(invariant, fmt::format("group {} index {}: {}", group_.value, index_.value, text), now_ns_);
}

void GroupJudge::raise_level(uint32_t level) {
    if (level <= level_) return;
    level_ = level;
    for (auto& [id, queue] : queues_) queue.lossless = level >= lossless_level;
}

void GroupJudge::begin(LogIndex index, ClusterTime time, int64_t now_ns, uint32_t level) {
    // A node that is still starting reports only entries with commands. The others have no time, but end what is due.
    while (index_ && index_.next() < index) begin(index_.next(), time_, now_ns, same_level);
    // The entry before has no end() then, nor if the node that applied it died.
    for (const QueueId id : touched_) {
        if (queues_.contains(id)) effects_.journal.add_state(id, queues_.at(id), now_ns_);
    }
    now_ns_ = now_ns;
    index_ = index;
    if (time < time_) {
        found("Q15", fmt::format("cluster time went back from {} to {}", time_.ms, time.ms));
    }
    time_ = time;
    raise_level(level);
    removals_left_ = effects_.bounds.removals_per_entry_max;
    pass_time(&ReferenceQueue::next_old, &ReferenceQueue::end_old, old_turns_);
    pass_time(&ReferenceQueue::next_due, &ReferenceQueue::end_due, due_turns_);
}

// Ends what time made due. If that is more than one entry does, queues take turns: the one that has waited longest
// since its last turn comes first.
void GroupJudge::pass_time(int64_t (ReferenceQueue::*next)() const, void (ReferenceQueue::*pass)(int64_t, size_t&),
                           std::map<QueueId, int64_t>& turns) {
    const size_t turn_max = std::max<size_t>(effects_.bounds.swept_per_entry_max / 8, 1);
    for (size_t left = effects_.bounds.swept_per_entry_max; left > 0;) {
        std::pair<int64_t, QueueId> first{INT64_MAX, {}};
        for (const auto& [id, queue] : queues_) first = std::min(first, {std::max((queue.*next)(), turns[id]), id});
        if (first.first > time_.ms) return;
        ReferenceQueue& queue = queues_.at(first.second);
        const queue::Counters before = queue.counters();
        const size_t part = std::min(left, turn_max);
        size_t unused = part;
        (queue.*pass)(time_.ms, unused);
        left -= part - unused;
        turns[first.second] = time_.ms;
        note_removed(first.second, queue);
        if (queue.counters() != before) touched_.insert(first.second);
        if (unused == part) return;  // else this queue would come again and again
    }
}

void GroupJudge::restart_retention(ClusterTime from) {
    const auto restart = [from](ReferenceQueue& queue) {
        if (!queue.live().empty()) queue.retention_from_ms = std::max(queue.retention_from_ms, from.ms);
    };
    for (auto& [id, queue] : queues_) restart(queue);
    for (auto& [id, copy] : closed_) restart(copy.queue);
    for (auto& [move, seal] : effects_.seals) {
        if (seal.judge == this) restart(seal.queue);
    }
}

void GroupJudge::note_removed(QueueId id, ReferenceQueue& queue) {
    for (const MessageSeq seq : queue.take_removed()) births_.at({id, seq}).gone = index_;
}

void GroupJudge::end(const std::function<queue::Counters(QueueId)>& counters_of) {
    for (const QueueId id : std::exchange(touched_, {})) {
        const auto queue = queues_.find(id);
        if (queue == queues_.end()) continue;
        const queue::Counters& mine = queue->second.counters();
        const queue::Counters theirs = counters_of(id);
        effects_.journal.add_state(id, queue->second, now_ns_);
        counted_[id].emplace_back(index_, mine);
        if (mine == theirs) continue;
        found("Q14", fmt::format("queue {} counts ready {} delayed {} leased {} bytes {} sent {} received "
                                 "{} deleted {} expired {} purged {} dropped {} late {}; it should be {} {} {} "
                                 "{} {} {} {} {} {} {} {}",
                                 id.value, theirs.ready, theirs.delayed, theirs.leased, theirs.live_bytes, theirs.sent,
                                 theirs.received, theirs.deleted, theirs.expired, theirs.purged, theirs.dropped,
                                 theirs.late_deletes_ignored, mine.ready, mine.delayed, mine.leased, mine.live_bytes,
                                 mine.sent, mine.received, mine.deleted, mine.expired, mine.purged, mine.dropped,
                                 mine.late_deletes_ignored));
    }
}

// Returns true if the command was carried out now, and false if it was answered from memory.
bool GroupJudge::check_token(const queue::Command& command, const queue::Reply& reply) {
    if (!command.token.session) {
        if (reply.repeated) found("Q10", "a request without a token was taken for a repetition");
        return true;
    }
    const TokenKey key{command.principal, command.token.session, command.token.seq};
    // A call that began at a lower level stays with its session.
    if (command.token.sdk_call && level_ >= lossless_level && !(reply.repeated && find_token(key, command.queue))) {
        return check_sdk_call(command, reply);
    }
    if (hostile::of_hostile(command.token.session)) return check_reuse(command, reply);
    check_same_queue(command, key);
    const Remembered* known = find_token(key, command.queue);
    const auto* sent = std::get_if<queue::SendReply>(&reply.result);
    std::vector<MessageSeq> seqs;
    if (sent != nullptr) {
        for (const queue::SendResult& result : sent->results) seqs.push_back(result.seq);
    }
    if (reply.repeated) {
        if (known == nullptr) {
            found("Q10", "a request that was never applied was taken for a repetition");
        } else if (sent != nullptr && known->sent != seqs) {
            found("Q10", "a repeated send got other ids than the first time");
        }
        return false;
    }
    uint64_t& acknowledged = acknowledged_[{command.principal, command.token.session}];
    const Error* refusal = std::get_if<Error>(&reply.result);
    const bool forgotten = refusal != nullptr && refusal->code == ErrorCode::session_expired;
    const bool honest_ones_fit = holds_all(effects_.bounds.sessions, acknowledged_.size());
    // A queue that moves in leaves expired sessions behind, so the group cannot tell of an expired token any more.
    const bool left_behind = !sources_.empty() && command.token.expires < time_;
    if (forgotten && honest_ones_fit && !left_behind && known == nullptr && command.token.seq >= acknowledged) {
        found("H1", fmt::format("session {:x} number {} was refused as if its reply had been forgotten, which nobody "
                                "gave",
                                command.token.session.value, command.token.seq));
    }
    acknowledged = std::max(acknowledged, command.token.acked_below);
    const auto* received = std::get_if<queue::ReceiveReply>(&reply.result);
    if (received != nullptr && received->deliveries.empty()) return true;
    if (const auto* error = std::get_if<Error>(&reply.result)) {
        // That answer is right if the queue was created anew, under the name of the first one.
        const bool elsewhere = known != nullptr && known->queue != command.queue;
        if (error->code == ErrorCode::invalid_argument && error->outcome == Outcome::unknown && !elsewhere) {
            found("Q10", fmt::format("session {:x} number {} was refused as the token of another request",
                                     command.token.session.value, command.token.seq));
        }
        if (!may_be_asked_again(error->code)) {
            tokens_.keep_first(key, Remembered{index_, command.queue, {}});
        }
        return true;
    }
    if (known != nullptr) {
        found("Q10", fmt::format("a request of session {:x} number {} was applied twice, first at {}",
                                 command.token.session.value, command.token.seq, known->index.value));
    }
    if (time_ > command.token.expires) {
        found("Q10",
              fmt::format("a request was applied at {}, after its expiry at {}", time_.ms, command.token.expires.ms));
    }
    const Effects::Effect& effect = effects_.by_token.keep_first(key, {command.queue, time_});
    if (effect.queue != command.queue) {
        found("Q10",
              fmt::format("a request of session {:x} number {} took effect on queue {} and on {}",
                          command.token.session.value, command.token.seq, effect.queue.value, command.queue.value));
    }
    tokens_.keep_first(key, {}) = {index_, command.queue, std::move(seqs)};
    return true;
}

// Q10: a request that may have been carried out on a queue that was deleted must not go on to a new queue of that
// name.
void GroupJudge::check_same_queue(const queue::Command& command, const TokenKey& key) {
    const Effects::Effect* effect = effects_.by_token.find(key);
    if (effect == nullptr || effect->queue == command.queue) return;
    if (effects_.created(command.queue) <= effect->time) return;
    found("Q10", fmt::format("a request of session {:x} number {} took effect on queue {} at {} and came to {}, "
                             "which was made later",
                             command.token.session.value, command.token.seq, effect->queue.value, effect->time.ms,
                             command.queue.value));
}

void GroupJudge::command(const queue::Command& command, const queue::Reply& reply) {
    ++commands_;
    if (const auto* ensure_queue = std::get_if<queue::EnsureQueue>(&command.operation)) {
        if (std::holds_alternative<queue::Done>(reply.result)) ensure(command, *ensure_queue);
        return;
    }
    if (std::holds_alternative<queue::DropQueue>(command.operation)) return drop(command);
    if (std::holds_alternative<queue::Tick>(command.operation)) return;
    if (std::holds_alternative<queue::HoldCut>(command.operation)) return;
    if (const auto* restart = std::get_if<queue::RestartRetention>(&command.operation))
        return restart_retention(restart->from);
    effects_.journal.add_command(command, reply, now_ns_);
    if (judge_move(command, reply) || !check_token(command, reply)) return;
    if (const Error* error = std::get_if<Error>(&reply.result)) return refused(command, *error);
    const auto at = queues_.find(command.queue);
    if (at == queues_.end()) {
        return found("Q18", fmt::format("a request on queue {}, which the group does not have, was "
                                        "applied",
                                        command.queue.value));
    }
    ReferenceQueue& queue = at->second;
    if (queue.version != command.record_version) {
        found("Q18", fmt::format("a request authorised at version {} was applied to version {}",
                                 command.record_version.value, queue.version.value));
    }
    touched_.insert(command.queue);
    if (std::holds_alternative<queue::Send>(command.operation)) {
        send(command, queue, std::get<queue::SendReply>(reply.result));
    } else if (const auto* r = std::get_if<queue::Receive>(&command.operation)) {
        receive(command.queue, queue, *r, std::get<queue::ReceiveReply>(reply.result));
    } else if (const auto* d = std::get_if<queue::Delete>(&command.operation)) {
        remove(command.queue, queue, *d, std::get<queue::DeleteReply>(reply.result));
    } else if (const auto* v = std::get_if<queue::ChangeVisibility>(&command.operation)) {
        change(command.queue, queue, *v, std::get<queue::ChangeVisibilityReply>(reply.result));
    } else if (!std::holds_alternative<queue::Purge>(command.operation)) {
        transfer(command.queue, queue, command, reply);
    } else {
        const uint64_t purged = queue.purge();
        const uint64_t said = std::get<queue::PurgeReply>(reply.result).purged;
        if (purged != said) {
            found("Q17", fmt::format("a purge of {} live messages says {}", purged, said));
        }
    }
    note_removed(command.queue, queue);
}

// Judges an error: it must mean that nothing was changed, and some errors need a reason.
void GroupJudge::refused(const queue::Command& command, const Error& error) {
    if (error.outcome == Outcome::applied) {
        found("Q13", "an error says that it was applied: " + error.to_string());
    }
    if (error.code == ErrorCode::deadline_exceeded && time_ <= command.token.expires) {
        found("Q13",
              fmt::format("refused as too late at {}, before its expiry at {}", time_.ms, command.token.expires.ms));
    }
    const auto at = queues_.find(command.queue);
    const bool has = at != queues_.end();
    if (error.code == ErrorCode::needs_attributes && has && at->second.version >= command.record_version) {
        found("Q13", "the group asks for a record that it has");
    }
    if (error.code == ErrorCode::over_limit && has &&
        at->second.counters().leased < at->second.attributes.leased_messages_max) {
        found("Q13", "refused as over the limit of leased messages, below it");
    }
}

void GroupJudge::ensure(const queue::Command& command, const queue::EnsureQueue& operation) {
    if (dropped_.contains(command.queue)) {
        return found("Q18", fmt::format("queue {} came back after it was dropped", command.queue.value));
    }
    if (!open(command.queue, operation.home)) return;
    const auto [at, fresh] = queues_.try_emplace(command.queue);
    at->second.lossless = level_ >= lossless_level;
    at->second.home = std::max(at->second.home, operation.home);
    if (!fresh && at->second.version >= command.record_version) return;
    at->second.version = command.record_version;
    at->second.attributes = operation.attributes;
    effects_.journal.add_attributes(command.queue, operation.attributes);
    touched_.insert(command.queue);
}

void GroupJudge::drop(const queue::Command& command) {
    dropped_.insert(command.queue);
    effects_.dropped.insert(command.queue);
    closed_.erase(command.queue);
    floor_ = std::max(floor_, command.record_version);
    const auto at = queues_.find(command.queue);
    if (at == queues_.end()) return;
    at->second.purge();
    note_removed(command.queue, at->second);
    effects_.journal.add_closing(command.queue, now_ns_);
    queues_.erase(at);
}

}  // namespace quern::harness
