#include "system/replica/service/proposals.h"

#include <algorithm>

#include "system/base/planted/planted_bug.h"
#include "system/base/tuning.h"
#include "system/metadata/held_expiry.h"
#include "system/wire/command_codec.h"

namespace quern::replica {

namespace {

constexpr int64_t pause_after_cut_ms = 50;

size_t messages_of(const queue::Command& command) {
    if (auto* send = std::get_if<queue::Send>(&command.operation)) return send->entries.size();
    if (auto* admit = std::get_if<queue::AdmitTransfer>(&command.operation)) return admit->entries.size();
    if (auto* receive = std::get_if<queue::Receive>(&command.operation)) return receive->messages_max;
    if (auto* removal = std::get_if<queue::Delete>(&command.operation)) return removal->receipts.size();
    if (auto* change = std::get_if<queue::ChangeVisibility>(&command.operation)) return change->changes.size();
    const bool of_batch = std::holds_alternative<queue::BeginTransfer>(command.operation) ||
                          std::holds_alternative<queue::EndTransfer>(command.operation) ||
                          std::holds_alternative<queue::RestoreMessages>(command.operation);
    return of_batch ? limits::batch_entries_max : 1;
}

}  // namespace

void Proposals::submit(queue::Command command, Buffer keep, Instant deadline, Applied applied) {
    if (!leading_) return refuse(std::move(applied), Error(ErrorCode::not_leader));
    const bool asked_by_client = deadline != Instant::never();
    if (asked_by_client && env_.faults.fire(FaultPoint::request_refused)) {
        return refuse(std::move(applied), Error(ErrorCode::overloaded, "one request too many"));
    }
    const size_t bytes = wire::encoded_bytes_estimate(command);
    if (asked_by_client) large_.came(command.principal, bytes, env_.clock.now());
    for (PendingCommand& refused :
         pending_.add({std::move(command), std::move(keep), bytes, deadline, std::move(applied)})) {
        const uint64_t waiting = pending_.waiting_bytes(refused.command.principal);
        refuse(std::move(refused.applied),
               Error(ErrorCode::overloaded,
                     "too many requests are waiting at the group's leader, and most bytes are this user's",
                     static_cast<int64_t>(waiting), static_cast<int64_t>(waiting + refused.bytes)));
    }
    replica_->wake_up();
}

void Proposals::submit_reserved(queue::Command command, Applied applied) {
    if (!leading_) return refuse(std::move(applied), Error(ErrorCode::not_leader));
    const size_t bytes = wire::encoded_bytes_estimate(command);
    pending_.add_reserved({std::move(command), {}, bytes, Instant::never(), std::move(applied)});
    replica_->wake_up();
}

void Proposals::flush(const LastCall& last_call) {
    while (leading_ && !pending_.empty()) {
        if (PLANTED(one_command_at_a_time) && !proposed_.empty()) break;
        if (!propose_batch(last_call)) break;
    }
}

// True if the next command must wait instead of joining `batch`.
bool Proposals::next_is_too_large(const Batch& batch) const {
    return large_.must_wait(pending_.next().bytes, pace_.load().bytes + batch.load.bytes, batch.begun);
}

// Adds a command to the batch, or refuses it if it is too late or there is no time.
void Proposals::put(Batch& batch, PendingCommand next) {
    if (next.deadline <= batch.begun) {
        return refuse(std::move(next.applied), Error(ErrorCode::deadline_exceeded, "the request waited too long"));
    }
    if (!batch.time) return refuse(std::move(next.applied), no_time_yet());
    ++batch.load.commands;
    batch.load.bytes += next.bytes;
    batch.load.messages += messages_of(next.command);
    batch.commands.push_back(std::move(next.command));
    batch.keep.push_back(std::move(next.keep));
    batch.applied.push_back(std::move(next.applied));
}

void Proposals::gather(Batch& batch, size_t commands_max) {
    const bool short_batch = env_.faults.fire(FaultPoint::batch_short) || PLANTED(one_command_at_a_time);
    for (size_t taken = batch.commands.size(); !pending_.empty() && taken < commands_max; ++taken) {
        const bool full = batch.load.bytes >= env_.tuning.entry_bytes_target ||
                          batch.load.messages >= env_.tuning.entry_messages_target || next_is_too_large(batch);
        if (full || (short_batch && !batch.commands.empty())) break;
        put(batch, pending_.take());
    }
}

void Proposals::gather_light(Batch& batch) {
    EntryPace::Load room = pace_.light();
    room.bytes -= std::min(room.bytes, batch.load.bytes);
    room.messages -= std::min(room.messages, batch.load.messages);
    std::vector<PendingCommand> light = pending_.take_if([&room](const PendingCommand& next) {
        const size_t messages = messages_of(next.command);
        if (next.bytes > room.bytes || messages > room.messages) return false;
        room.bytes -= next.bytes;
        room.messages -= messages;
        return true;
    });
    for (PendingCommand& next : light) put(batch, std::move(next));
}

// Adds the commands that may leave now. The others go on gathering until the next entry is due, or one under way has
// ended.
void Proposals::fill(Batch& batch) {
    const Duration round_trip = replica_->majority_round_trip();
    Instant next = pace_.next(round_trip);
    if (batch.commands.empty() && pending_.fits_next_entry())
        next = std::max(next, pace_.gathers_until(pending_.size(), round_trip));
    const bool due = next <= batch.begun;
    const bool too_large = next_is_too_large(batch);
    if (due && !too_large && !pace_.only_light()) return gather(batch, env_.tuning.entry_commands_target);
    const bool extra = pace_.under_way() < env_.tuning.entries_at_once + env_.tuning.entries_extra_max;
    if (extra && !too_large && pending_.users_wait()) return gather(batch, env_.tuning.extra_commands_max);
    // A user who asks for little need not wait until the entries of others are written. On a slow disk he would miss
    // the next write as well.
    if (due) return gather_light(batch);
    pace_timer_.start_by(next, [this] {
        if (!pending_.empty()) replica_->wake_up();
    });
}

// An entry's sweep comes before its commands, so retention is restarted by an entry of its own that lets no time pass.
Result<void> Proposals::spare_from_jump(ClusterTime now) {
    const ClusterTime jump = clock_.correction().jumped_after();
    const ClusterTime last = std::max(applied_time_, retention_restarted_);
    // A peer may report a jump that this node has not made yet, or a start that it puts a little earlier.
    if (last >= jump || (now < jump && now.ms - last.ms < TimeCorrection::jump_min.to_milliseconds())) return {};
    if (std::max(level_, applied_level_) < evidence_level) {
        if (!clock_.correction().holds_expiry()) return {};
        return fail(ErrorCode::unavailable, metadata::held_expiry_advice);
    }
    queue::Command restart;
    restart.operation = queue::RestartRetention{now};
    return replica_->propose(wire::encode_commands(applied_time_, {restart}, level_)).map([&](GroupReplica::Position) {
        retention_restarted_ = now;
    });
}

// Proposes the next entry. Returns false if nothing more can be proposed now.
bool Proposals::propose_batch(const LastCall& last_call) {
    Batch batch;
    batch.begun = env_.clock.now();
    batch.time = clock_.time(batch.begun);
    if (PLANTED(leader_trusts_its_clock)) batch.time = ClusterTime{env_.clock.wall().latest.ns / 1'000'000};
    if (cut_.ms != 0 && batch.time && *batch.time > cut_ && batch.time->ms - cut_.ms <= pause_after_cut_ms) {
        const Duration rest = Duration::milliseconds(cut_.ms + pause_after_cut_ms + 1 - batch.time->ms);
        pace_timer_.start(batch.begun + rest, [this] { replica_->wake_up(); });
        return false;
    }
    const size_t waiting = pending_.size();
    fill(batch);
    if (batch.commands.empty()) return pending_.size() < waiting;
    QUERN_ASSERT(batch.time.has_value());  // else all of them were refused
    if (last_call && pending_.empty()) {
        last_call(batch.commands);
        if (!pending_.empty()) fill(batch);
    }
    Result<GroupReplica::Position> position = spare_from_jump(*batch.time).and_then([&] {
        return replica_->propose(wire::encode_commands(*batch.time, batch.commands, level_));
    });
    if (!position) {
        for (Applied& applied : batch.applied) refuse(std::move(applied), position.error());
        return false;
    }
    pace_.left(batch.begun, batch.load);
    proposed_.add(position->index, position->term, std::move(batch.applied));
    check_invariants();
    return true;
}

void Proposals::resolve(LogIndex index, Term term, std::vector<queue::Reply>& replies) {
    if (!proposed_.has(index)) return;
    commit_times_.record(env_.clock.now() - pace_.ended());
    proposed_.resolve(index, term, replies,
                      [this](Applied applied) { refuse(std::move(applied), Error(ErrorCode::not_leader)); });
    check_invariants();
    if (!pending_.empty()) replica_->wake_up();
}

void Proposals::give_up() {
    while (!pending_.empty()) refuse(pending_.take().applied, Error(ErrorCode::not_leader));
    pace_.forget_all();
    retention_restarted_ = {};
    proposed_.give_up([this](Applied applied) {
        refuse(std::move(applied),
               Error(PLANTED(lost_leadership_is_refusal) ? ErrorCode::not_leader : ErrorCode::outcome_unknown,
                     "leadership was lost while the request was in flight"));
    });
    check_invariants();
}

// The pace counts the same entries as `proposed_` holds.
void Proposals::check_invariants() const { QUERN_ASSERT(proposed_.empty() == (pace_.under_way() == 0)); }

}  // namespace quern::replica
