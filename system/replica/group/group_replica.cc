#include "system/replica/group/group_replica.h"

#include <algorithm>

#include "system/base/planted/planted_bug.h"
#include "system/base/tuning.h"
#include "system/raft/quorum.h"
#include "system/replica/group/local_snapshot.h"
#include "system/replica/group/wal_entry.h"
#include "system/storage/damage.h"

namespace quern::replica {

GroupReplica::GroupReplica(GroupHost& host, Options options, StateMachine& machine)
    : host_(host),
      options_(std::move(options)),
      log_(host, group()),
      timer_(host.env().timers),
      activities_(host.observer(), host.self(), group()),
      repair_(host, *this),
      applier_(host, group(), machine, options_.initial, [this] { mark_dirty(); }),
      bodies_(host, group(), machine, repair_, [this] { return is_caught_up(); }),
      snapshots_(host, group(), bodies_, repair_, activities_, [this](const raft::SnapshotMeta& taken) {
          raft_->compacted(taken);
          mark_dirty();
      }) {}

GroupReplica::~GroupReplica() = default;

void GroupReplica::set_state(State next) {
    bool allowed = false;
    switch (state_) {
        case State::loading_snapshot: allowed = next == State::loading_log || next == State::lacking_snapshot; break;
        case State::lacking_snapshot: allowed = next == State::replacing_snapshot; break;
        case State::replacing_snapshot: allowed = next == State::loading_log; break;
        case State::loading_log: allowed = next == State::running; break;
        case State::running: allowed = next == State::installing; break;
        case State::installing: allowed = next == State::running; break;
    }
    QUERN_ASSERT(allowed);
    state_ = next;
}

void GroupReplica::start(storage::RecoveredGroup recovered, Callback<void(Result<void>)> ready) {
    Result<void> sound = log_.take(std::move(recovered));
    if (!sound) return ready(std::move(sound));
    if (log_.snapshot_index()) return restore_snapshot(std::move(ready));
    start_core(std::move(ready));
}

void GroupReplica::restore_snapshot(Callback<void(Result<void>)> ready) {
    read_local_snapshot(
        host_.storage(), group(), guard_.wrap([this, ready = std::move(ready)](Result<LoadedSnapshot> found) mutable {
            const bool damaged = !found && found.error().code == ErrorCode::corrupt;
            if (damaged && state_ == State::loading_snapshot) {
                // The log builds on this snapshot. So the group takes no part until a peer sends its
                // state; then everything is as it was.
                storage::report_damage(host_.env(), {"replica", "snapshot_damaged", {.group = group().value}},
                                       "snapshot of group " + std::to_string(group().value) +
                                           " is damaged, fetching it from peers: " + found.error().to_string());
                set_state(State::lacking_snapshot);
                set_activity(Activity::repairing, true);
                repair_.start();
                return ready({});
            }
            if (!found) return ready(fail(std::move(found.error())));
            Result<void> restored = machine().restore(found->chunks);
            if (!restored) return ready(fail(std::move(restored.error())));
            set_activity(Activity::repairing, false);
            QUERN_ASSERT(machine().index() == log_.snapshot_index());
            applier_.restored(found->meta);
            bodies_.retain_live(machine().index());
            note_restored();
            start_core(std::move(ready));
        }));
}

void GroupReplica::start_core(Callback<void(Result<void>)> ready) {
    set_state(State::loading_log);
    log_.load(LogIndex{},
              guard_.wrap([this, ready = std::move(ready)](Result<std::vector<raft::Entry>> entries) mutable {
                  if (!entries) return ready(fail(std::move(entries.error())));
                  raft::Restored restored = log_.state();
                  restored.snapshot.configuration = applier_.configuration();
                  restored.entries = std::move(*entries);
                  snapshots_.restored(log_.snapshot_index());
                  if (ReplicaObserver* observer = host_.observer())
                      observer->recovered(host_.self(), group(), restored);
                  raft_ = std::make_unique<raft::Raft>(options_.raft, std::move(restored), now());
                  set_state(State::running);
                  // Otherwise a leader could replace these entries unnoticed.
                  const storage::CommittedEntry committed = host_.storage().committed(group());
                  known_committed(committed.index, committed.term);
                  commit_at_start_ = raft_->status().commit;
                  mark_dirty();
                  if (log_damaged()) repair_.start();
                  ready({});
              }));
}

void GroupReplica::note_restored() {
    ReplicaObserver* observer = host_.observer();
    if (observer == nullptr) return;
    observer->restored(host_.self(), group(), machine().index(), machine().rolling_hash());
}

void GroupReplica::mark_dirty() {
    if (ReplicaObserver* observer = host_.observer(); observer != nullptr && raft_)
        observer->stepped(host_.self(), group(), *raft_);
    if (dirty_) return;
    dirty_ = true;
    host_.mark_dirty(*this);
}

// Entries that wait for room on the disk would also hold up the record of a received snapshot, which may be the only
// way to get room: the deletes that it includes come after those entries.
bool GroupReplica::has_room_for(const raft::Message& message) const {
    if (message.entries.empty()) return true;
    uint64_t bytes = 0;
    for (const raft::Entry& entry : message.entries) bytes += entry.payload.size();
    return host_.storage().log_has_room_for(bytes);
}

void GroupReplica::receive(raft::Message message) {
    if (state_ != State::running || raft_->contradicted() || !has_room_for(message)) return;  // lost, as on a network
    if (ReplicaObserver* observer = host_.observer()) observer->message_arrives(host_.self(), message);
    raft_->set_lacks_bodies(lacks_bodies());
    if (message.kind == raft::MessageKind::append_request) heard_commit_ = std::max(heard_commit_, message.commit);
    const bool was_recovering = raft_->recovering();
    raft_->step(std::move(message), now());
    if (raft_->contradicted()) stop_for_salvage();
    if (raft_->recovering() && !was_recovering) report_forgotten_entries();
    mark_dirty();
}

Result<GroupReplica::Position> GroupReplica::propose(Buffer payload) {
    // Storage takes no larger entry, and an entry that it refuses stops the node.
    if (payload.size() > limits::entry_bytes_max) {
        return fail(Error(ErrorCode::invalid_argument, "an entry of the log would be too large",
                          limits::entry_bytes_max, static_cast<int64_t>(payload.size())));
    }
    Result<LogIndex> index = raft_->propose(std::move(payload), now());
    if (!index) return fail(std::move(index.error()));
    mark_dirty();
    return Position{*index, raft_->term()};
}

Result<void> GroupReplica::propose_configuration(raft::Configuration configuration) {
    Result<LogIndex> index = raft_->propose_configuration(std::move(configuration), now());
    mark_dirty();
    if (!index) return fail(std::move(index.error()));
    return {};
}

Duration GroupReplica::majority_round_trip() const {
    // quorum_value() finds the largest value that a majority reaches, so times are counted downwards.
    const uint64_t nearness = raft::quorum_value(raft_->configuration(), [this](NodeId voter) {
        if (voter == host_.self()) return uint64_t{INT64_MAX};
        const std::optional<Duration> round_trip = host_.round_trip(voter);
        return static_cast<uint64_t>(round_trip ? INT64_MAX - round_trip->ns : 0);
    });
    return Duration{INT64_MAX - static_cast<int64_t>(nearness)};
}

// Only an entry of the present term shows that the leader knows all that is committed.
bool GroupReplica::is_caught_up() const {
    if (state_ != State::running) return false;
    const raft::Status status = raft_->status();
    return status.leader && applier_.meta().term == status.term &&
           applier_.applied() >= std::max(heard_commit_, status.commit);
}

bool GroupReplica::is_idle() const {
    if (state_ == State::lacking_snapshot) return true;
    return state_ == State::running && !dirty_ && !raft_->persisting() && reads_.empty() && !snapshots_.writes();
}

void GroupReplica::read_barrier(Callback<void(Result<void>)> done) {
    if (!started()) {
        host_.env().loop.post([done = std::move(done)]() mutable { done(fail(ErrorCode::not_leader)); });
        return;
    }
    if (ReplicaObserver* observer = host_.observer()) {
        done = guard_.wrap([this, observer, number = observer->read_begins(group()),
                            inner = std::move(done)](Result<void> read) mutable {
            if (read) observer->read_ends(host_.self(), group(), number, applier_.applied());
            inner(std::move(read));
        });
    }
    const std::optional<uint64_t> number = reads_.add(std::move(done));
    if (number) raft_->read_index(*number, now());
    mark_dirty();
}

Result<void> GroupReplica::transfer_leadership(NodeId target) {
    if (!started()) return fail(ErrorCode::not_leader);
    mark_dirty();
    return raft_->transfer_leadership(target, now());
}

void GroupReplica::link_changed(NodeId peer, raft::LinkChange change) {
    if (!started()) return;
    raft_->link_changed(peer, change, now());
    mark_dirty();
}

void GroupReplica::leader_sought() {
    if (!started() || !raft_->status().hibernating) return;
    raft_->leader_sought(now());
    mark_dirty();
}

void GroupReplica::step_down() {
    raft_->step_down(now());
    mark_dirty();
}

void GroupReplica::collect(std::vector<storage::GroupChange>& changes, std::vector<Completion>& completions) {
    if (state_ != State::running) return;
    if (options_.service != nullptr) options_.service->flush();
    reads_.end_turn();
    while (raft_->has_output()) take_output(raft_->take_output(), changes, completions);
    arm_timer();
    note_status();
    // No peer lacks anything, and thousands of groups may sleep on a node.
    if (last_status_.hibernating) raft_->drop_payloads(applier_.applied());
}

void GroupReplica::take_output(raft::Output output, std::vector<storage::GroupChange>& changes,
                               std::vector<Completion>& completions) {
    if (PLANTED(promise_before_write)) send(std::exchange(output.messages_after_persist, {}));
    if (output.sequence != 0) {
        changes.push_back(to_change(output));
        completions.push_back({this, output.sequence, std::move(output.messages_after_persist)});
    } else {
        QUERN_ASSERT(output.messages_after_persist.empty());
    }
    send(std::move(output.messages));
    applier_.add(std::move(output.committed));
    for (const raft::ReadState& read : output.reads) reads_.proved(read.context, read.index);
    for (const uint64_t number : output.reads_failed) reads_.refused(number);
    for (const raft::LoadRequest& load : output.loads) serve_load(load);
    for (NodeId peer : output.snapshots_wanted) host_.send_snapshot(*this, peer);
}

void GroupReplica::send(std::vector<raft::Message> messages) {
    for (raft::Message& message : messages) host_.outbox().add(options_.incarnation, std::move(message));
}

storage::GroupChange GroupReplica::to_change(raft::Output& output) {
    storage::GroupChange change;
    change.group = group();
    if (log_.is_new()) {
        change.create = true;
        change.incarnation = options_.incarnation;
        log_.creation_recorded();
    }
    change.truncate_from = output.truncate_from;
    if (output.truncate_from) activities_.truncates(output.sequence);
    for (const raft::Entry& entry : output.entries) change.entries.push_back(to_wal(group(), entry));
    if (output.hard_state && !PLANTED(vote_not_persisted)) {
        change.has_hard_state = true;
        change.term = output.hard_state->term;
        change.voted_for = output.hard_state->voted_for;
    }
    return change;
}

void GroupReplica::persisted(Completion& completion) {
    raft_->persisted(completion.sequence, now());
    activities_.written(completion.sequence);
    // Messages of an earlier term may promise entries that the same write has cut off.
    std::erase_if(completion.messages,
                  [term = raft_->term()](const raft::Message& message) { return message.term < term; });
    send(std::move(completion.messages));
    mark_dirty();
}

void GroupReplica::apply_some(Instant until) {
    if (state_ != State::running) return;
    // A snapshot beyond the durable entries would wait behind them, though it is what makes room for them. So when the
    // log runs out, entries are applied one at a time, and only once they are durable here.
    const bool log_runs_out = raft_->persisting() && !host_.storage().log_has_room_for(0);
    const bool awaits_write = log_runs_out && applier_.applied() >= raft_->status().persisted;
    if (!awaits_write && !applier_.apply(log_runs_out ? now() : until)) return;
    const LogIndex applied = applier_.applied();
    raft_->applied(applied);
    if (applied) host_.storage().note_committed({group(), applied, applier_.meta().term});
    // Followers far behind are served from the WAL.
    if (raft_->cached_bytes() > host_.env().tuning.raft_payload_bytes_max) raft_->drop_payloads(applied);
    run_reads(until);
    note_status();
    QUERN_ASSERT(applied >= snapshots_.index());
    const bool early = applied > snapshots_.index() && host_.env().faults.fire(FaultPoint::snapshot_early);
    if (early || applied.value - snapshots_.index().value >= options_.snapshot_entries) take_snapshot();
    if ((applier_.waits() && !awaits_write && !PLANTED(rest_of_entries_forgotten)) || raft_->has_output()) mark_dirty();
}

void GroupReplica::serve_load(const raft::LoadRequest& load) {
    host_.storage().load_entries(
        group(), load.from, load.to, host_.env().tuning.loaded_bytes_max,
        guard_.wrap([this, from = load.from, peer = load.peer](Result<std::vector<storage::WalEntry>> loaded) {
            // Applied entries can be replaced by a snapshot. Other entries may exist here alone, so the node stops:
            // after a restart it knows that it has lost them, and another node leads.
            if (!loaded && loaded.error().code == ErrorCode::corrupt && from > applier_.applied()) {
                return host_.storage_failed(loaded.error());
            }
            std::vector<raft::Entry> entries;
            if (loaded) {
                for (storage::WalEntry& entry : *loaded) entries.push_back(from_wal(std::move(entry)));
            }
            raft_->entries_loaded(peer, std::move(entries), now());
            mark_dirty();
        }));
}

// Runs reads that are ready, a slice in each turn: one proof may release thousands, and some reads list a thousand
// queues.
void GroupReplica::run_reads(Instant until) {
    for (size_t n = 0; reads_.any_ready(applier_.applied()); ++n) {
        if (n >= host_.env().tuning.reads_per_turn || (n > 0 && now() >= until)) return mark_dirty();
        reads_.run_next();
    }
}

void GroupReplica::note_status() {
    const raft::Status status = raft_->status();
    const bool changed = status.role != last_status_.role || status.leader != last_status_.leader ||
                         status.term != last_status_.term || status.leader_ready != last_status_.leader_ready;
    last_status_ = status;
    const bool electing = status.role == raft::Role::candidate || status.role == raft::Role::pre_candidate;
    if (electing) host_.probe_links();
    set_activity(Activity::electing, electing);
    set_activity(Activity::transferring, status.transfer_to != NodeId{});
    set_activity(Activity::repairing, status.recovering);
    if (host_.observer() != nullptr) {
        set_activity(Activity::catching_up, status.joining || raft::contains(configuration().learners, host_.self()));
        set_activity(Activity::joint, configuration().joint());
    }
    if (!changed) return;
    if (options_.service != nullptr) options_.service->status_changed(status);
    host_.status_changed(*this);
}

void GroupReplica::arm_timer() {
    const Instant deadline = raft_->next_deadline();
    if (deadline == Instant::never()) return timer_.cancel();
    // Most messages move the deadline later. The timer is then not moved, but set again when it expires.
    timer_.start_by(deadline, [this] {
        if (state_ == State::running) {
            if (now() < raft_->next_deadline()) return arm_timer();
            raft_->on_deadline(now());
        }
        mark_dirty();
    });
}

}  // namespace quern::replica
