// Drives one replica of one Raft group: passes the core's outputs to the WAL, to peers and to the state machine, and
// their completions back to the core.
//
// All groups of a node share one turn of the loop. An input marks its group dirty. At the end of the turn the host's
// flush collects the outputs of all dirty groups into one WAL write and a few frames to each peer (docs/internals/architecture.md).
#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "system/base/open_work.h"
#include "system/replica/group/activities.h"
#include "system/replica/group/applier.h"
#include "system/replica/group/group_bodies.h"
#include "system/replica/group/group_host.h"
#include "system/replica/group/group_service.h"
#include "system/replica/group/own_snapshots.h"
#include "system/replica/group/peer_repair.h"
#include "system/replica/group/pending_reads.h"
#include "system/replica/group/recovered_log.h"
#include "system/replica/group/state_machine.h"

namespace quern::replica {

// What a group has to do once a WAL write is durable: report it to the core, and send these messages.
struct Completion {
    GroupReplica* group = nullptr;
    uint64_t sequence = 0;
    std::vector<raft::Message> messages;
};

class GroupReplica {
public:
    struct Options {
        raft::Options raft;
        Uuid incarnation;
        raft::Configuration initial;       // of a group that this node founds; else empty
        size_t snapshot_entries = 50'000;  // a snapshot is taken after so many applied entries
        GroupService* service = nullptr;   // outlives the replica; null: the group serves nobody
    };
    // `machine` must outlive this object.
    GroupReplica(GroupHost& host, Options options, StateMachine& machine);
    ~GroupReplica();

    // Starts from what recovery found, or from an empty RecoveredGroup for a new group, whose creation is recorded with
    // the first write. `ready` runs when snapshot and core are loaded. If the snapshot is damaged, `ready` runs at
    // once, but the group is not started until a peer has sent another one.
    void start(storage::RecoveredGroup recovered, Callback<void(Result<void>)> ready);
    bool started() const { return state_ == State::running || state_ == State::installing; }

    void receive(raft::Message message);
    // Where a proposed entry stands in the log. It will be applied, or overwritten by another leader's.
    struct Position {
        LogIndex index;
        Term term;
    };
    Result<Position> propose(Buffer payload);
    // Runs `done` when the state is at least as new as it was at this call, so that it may be read. The error is
    // not_leader.
    void read_barrier(Callback<void(Result<void>)> done);
    Result<void> transfer_leadership(NodeId target);
    // See raft::Raft::propose_configuration.
    Result<void> propose_configuration(raft::Configuration configuration);
    // True if this object may be destroyed without leaving a write or a read behind. No input may reach it meanwhile.
    bool is_idle() const;
    // True if the disk knows of the group.
    bool is_recorded() const { return !log_.is_new(); }
    // Has the service's flush() called at the end of this turn, since it has something to propose.
    void wake_up() { mark_dirty(); }
    void step_down();
    // See raft::Raft::link_changed.
    void link_changed(NodeId peer, raft::LinkChange change);
    // See raft::Raft::leader_sought. Called when a request was refused without asking the core.
    void leader_sought();
    void set_patience(Duration patience) { raft_->set_patience(patience); }
    void set_unfit(std::vector<NodeId> peers) { raft_->set_unfit(std::move(peers)); }

    // --- called by the host's flush -------------------------------------------------------------
    void collect(std::vector<storage::GroupChange>& changes, std::vector<Completion>& completions);
    // Applies committed entries: one, and more until the time `until`. What is left is applied in later turns.
    void apply_some(Instant until);
    void persisted(Completion& completion);
    void clear_dirty() {
        QUERN_ASSERT(dirty_);
        dirty_ = false;
    }

    // --- damage (group_repair.cc) -----------------------------------------------------------------
    // True while the snapshot on which the log builds is damaged here. Until a peer's has taken its place, the log is of
    // no use.
    bool lacks_snapshot() const { return state_ == State::lacking_snapshot || state_ == State::replacing_snapshot; }
    std::pair<LogIndex, Term> lost_snapshot() const { return {log_.snapshot_index(), log_.snapshot_term()}; }
    // Notes that the entries up to `index` are committed, since some replica had a snapshot of them
    // (Raft::known_committed).
    void known_committed(LogIndex index, Term term);
    void snapshot_arrives();
    // True if entries of the log are lost here, and peers can still give them back (raft::Status::damaged_from).
    bool log_damaged() const;
    // Writes lost entries to the log again. `done` gets false if storage did not take them.
    void write_repaired(std::vector<raft::Entry> entries, Callback<void(bool)> done);
    // Continues after storage has no lost entries left: gives the repaired log to the core.
    void log_repaired();

    // --- snapshots (group_snapshots.cc) -----------------------------------------------------------
    // True if the state holds all entries up to `index`.
    bool has_applied(LogIndex index) const { return started() && index <= applier_.applied(); }
    bool wants_snapshot(const raft::SnapshotMeta& meta, NodeId from, Term term) const;
    // Drops those bodies that the state does not need. They came with a snapshot that was not installed. Does nothing
    // while this replica's own snapshot is lost, since it may need all of them.
    void drop_unless_live(const std::vector<BodyRef>& bodies);
    // Replaces the state by a peer's snapshot, whose chunks are all durable. The error is `cancelled` if it is no
    // longer wanted.
    void install_snapshot(const raft::SnapshotMeta& meta, NodeId from, Term term, std::vector<Buffer> chunks,
                          Callback<void(Result<void>)> done);
    void snapshot_sent(NodeId peer, LogIndex index, bool ok);
    // Does the same for a snapshot that could not begin, from the loop.
    void snapshot_put_off(NodeId peer);
    // Takes a local snapshot, so that the log can be cut. Does nothing if one is under way, has just failed, or would
    // hold nothing new. While a backup needs the log it does nothing either, unless the disk is short of space: then
    // the backup gives way.
    void take_snapshot();
    // Does the same also if nothing is new, since the present snapshot is damaged.
    void replace_snapshot();
    void set_snapshot_fits(bool fits) { snapshots_.set_fits(fits); }
    // Drops the bodies that a failed local snapshot has copied. The log still has them.
    void drop_copies_of_log();
    BodyHold& body_hold() { return snapshots_.hold(); }
    const raft::SnapshotMeta& applied_meta() const { return applier_.meta(); }

    // Drops the body of a message that the state machine no longer holds.
    void drop_body(const BodyRef& body) { body_hold().drop(body); }
    // True if bodies of live messages are known to be missing or damaged here.
    bool lacks_bodies() const { return !host_.storage().missing_bodies(group()).empty(); }
    // Returns what was known to be committed when the replica started.
    LogIndex commit_at_start() const { return commit_at_start_; }
    GroupBodies& bodies() { return bodies_; }
    // Reports to the observer that a snapshot is sent without this body, which is damaged.
    void note_left_out(const BodyRef& body);
    // Reports to the observer that an activity begins or ends.
    void set_activity(Activity activity, bool on) { activities_.set(activity, on); }
    void end_activities() { activities_.end_all(); }

    GroupId group() const { return options_.raft.group; }
    const Uuid& incarnation() const { return options_.incarnation; }
    raft::Status status() const { return started() ? raft_->status() : raft::Status{}; }
    const raft::Raft& core() const { return *raft_; }
    std::vector<raft::PeerStatus> peers() const { return raft_->peers(); }
    StateMachine& machine() { return applier_.machine(); }
    const raft::Configuration& configuration() const { return raft_->configuration(); }
    // Returns the network's round trip from here to the nearest majority of the voters; very long if that is not known.
    Duration majority_round_trip() const;

    void list_work(OpenWork& work) const {
        work.add("replicas to flush", dirty_);
        activities_.list_work(work);
        reads_.list_work(work);
        repair_.list_work(work);
        applier_.list_work(work);
        bodies_.list_work(work);
        snapshots_.list_work(work);
    }

private:
    bool is_caught_up() const;
    // These are the states of a replica and the transitions between them:
    //
    //   loading_snapshot ────────────────────────────→ loading_log ─→ running ←─→ installing
    //          │                                            ↑
    //          └─→ lacking_snapshot ─→ replacing_snapshot ──┘
    enum class State : uint8_t {
        loading_snapshot,    // from the start on; a group without a snapshot leaves this state at once
        lacking_snapshot,    // the snapshot is damaged; peers are asked for theirs
        replacing_snapshot,  // a peer's snapshot is being recorded in its place, and read back
        loading_log,         // the state machine is restored; the core does not exist yet
        running,             // the core takes part in the group
        installing,          // a peer's snapshot is being recorded; until it is durable the core stands still
    };
    // Changes the state. Asserts that the drawing above has this transition.
    void set_state(State next);

    Instant now() const { return host_.env().clock.now(); }
    void mark_dirty();
    bool has_room_for(const raft::Message& message) const;
    void restore_snapshot(Callback<void(Result<void>)> ready);
    void start_core(Callback<void(Result<void>)> ready);
    void install_first(std::vector<storage::GroupChange> changes, Callback<void(Result<void>)> done);
    void note_restored();
    void report_forgotten_entries();
    void stop_for_salvage();
    void take_output(raft::Output output, std::vector<storage::GroupChange>& changes,
                     std::vector<Completion>& completions);
    void send(std::vector<raft::Message> messages);
    storage::GroupChange to_change(raft::Output& output);
    void arm_timer();
    void run_reads(Instant until);
    void note_status();
    void serve_load(const raft::LoadRequest& load);

    GroupHost& host_;
    Options options_;
    RecoveredLog log_;
    State state_ = State::loading_snapshot;
    std::unique_ptr<raft::Raft> raft_;  // null until started()
    OwnedTimer timer_;
    LogIndex commit_at_start_;
    LogIndex heard_commit_;  // the highest that a leader has sent, whether or not this log reaches it
    bool dirty_ = false;
    raft::Status last_status_;
    Activities activities_;
    PendingReads reads_;
    PeerRepair repair_;
    Applier applier_;
    GroupBodies bodies_;
    OwnSnapshots snapshots_;
    LifeGuard guard_;
};

}  // namespace quern::replica
