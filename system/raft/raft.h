// One replica of one Raft group: a pure state machine, faithful to Ongaro's thesis ("Consensus:
// Bridging Theory and Practice", 2014), with pre-vote and check-quorum (9.6), leader no-op, read index
// (6.4), leadership transfer (3.10), batched and pipelined appends with flow control (10.2), parallel
// disk write of the leader (10.2.1) and snapshots (chapter 5).
//
// No I/O, no clock, no threads. The driver (system/replica) feeds inputs, then takes one Output and
//   1. writes `truncate_from`, `entries` and `hard_state` to the WAL, all in one batch;
//   2. sends `messages` at once, without waiting for 1;
//   3. sends `messages_after_persist` and calls persisted(sequence) once 1 is durable;
//   4. applies `committed` entries in order and calls applied().
// Outputs must be persisted in the order they were taken. An output that has a sequence but nothing
// to write is durable as soon as those before it are. Messages that promise durability (vote requests,
// vote responses with a grant, append responses with success) are only ever in messages_after_persist.
// `committed` may run ahead of this server's own disk: a majority of the others may have been faster.
//
// Member functions are spread by topic over core.cc, election.cc, replication.cc, leading.cc, sending.cc,
// read_index.cc, transfer.cc, snapshot.cc, configuration.cc, joining.cc, durability.cc, hibernation.cc, succession.cc
// and invariants.cc.
//
// Time comes as `now` with each input; deadlines, not ticks: next_deadline() says when on_deadline()
// wants to be called. Heartbeat deadlines fall on multiples of the heartbeat interval, so that all
// groups of a node beat in one turn and share frames.
#pragma once

#include <deque>
#include <optional>
#include <vector>

#include "system/base/fault_point.h"
#include "system/base/prng.h"
#include "system/base/result.h"
#include "system/base/time.h"
#include "system/raft/configuration.h"
#include "system/raft/log.h"
#include "system/raft/progress.h"
#include "system/raft/quorum.h"
#include "system/raft/read_rounds.h"
#include "system/raft/types.h"

namespace quern::raft {

struct Options {
    GroupId group;
    NodeId self;
    Duration election_timeout = Duration::milliseconds(1000);  // drawn from [t, 2t)
    Duration heartbeat_interval = Duration::milliseconds(100);
    Duration hibernate_after;          // without activity; zero: never (hibernation.cc)
    uint64_t seed = 0;                 // for the timeouts' jitter
    size_t append_bytes_max = 0;       // 0: limits.h
    size_t inflight_messages_max = 0;  // 0: limits.h
    size_t inflight_bytes_max = 0;     // 0: limits.h
    size_t uncommitted_bytes_max = 0;  // 0: limits.h
    size_t committed_entries_max = 0;  // 0: limits.h
    size_t load_entries_max = 0;       // 0: limits.h
    size_t reads_pending_max = 0;      // 0: limits.h
    // When a leader is gone (succession.cc):
    Duration pre_vote_repetition = Duration::milliseconds(10);
    Duration successor_head_start = Duration::milliseconds(30);
    Duration hurried_vote_patience = Duration::milliseconds(100);  // a vote has to be written to disk
    // Who comes so late to a timeout first reads for this long what has arrived meanwhile.
    Duration late_timer_grace = Duration::milliseconds(20);
    // For a newcomer: where the group was last settled, without it. It takes only a later snapshot (joining.cc).
    LogIndex settled_at;
    FaultPoints* faults = nullptr;  // outlives this object; null: none
};

// What recovery found on disk. The log is the entries (snapshot.index, last]; each position's term is
// known, payloads may be absent (then loaded on demand, see Output::loads).
struct Restored {
    HardState hard_state;
    // Index 0: none. Its configuration is then that of a new group. It may be empty if there are entries, since the
    // first one is that configuration. A server with neither is a newcomer (joining.cc).
    SnapshotMeta snapshot;
    std::vector<Entry> entries;
    // The entry at this index is damaged (0: none): `entries` end just before it, though the log went on to lost_last
    // and this server may have acknowledged all of it. It then replicates as ever but does not campaign, and votes only
    // for candidates whose log reaches the lost position, until its durable log is what it would be without the damage
    // (R11; FAST'18; why: durability.cc), or until repaired(). Storage keeps what it knows of the lost entries: what
    // this server writes from here on replaces them one by one, without a truncation, so a restart meets the same
    // damage or less. A heartbeat whose commit index lies behind the end of the log has the same effect: entries that
    // this server had acknowledged were lost without a trace.
    LogIndex faulty_from;
    // The end of the log, with faulty_from only. Term 0: not known; then this server votes for nobody
    // while it recovers.
    LogIndex lost_last;
    Term lost_last_term;
};

struct ReadState {
    uint64_t context = 0;
    LogIndex index;  // serve the read once this index is applied
};

// The driver must load entries [from, to] of the log for `peer` and answer entries_loaded().
struct LoadRequest {
    NodeId peer;
    LogIndex from;
    LogIndex to;
};

struct Output {
    uint64_t sequence = 0;   // 0: nothing to persist and nothing waits for it
    LogIndex truncate_from;  // 0: none; else all entries at and after it are replaced by `entries`
                             // (by nothing after a snapshot that discards the log)
    std::vector<Entry> entries;
    std::optional<HardState> hard_state;
    std::vector<Message> messages;
    std::vector<Message> messages_after_persist;
    // To apply, in order. A command whose payload is empty was not in memory: read it from the log.
    std::vector<Entry> committed;
    std::vector<ReadState> reads;        // confirmed
    std::vector<uint64_t> reads_failed;  // contexts that must be asked again elsewhere
    std::vector<LoadRequest> loads;
    std::vector<NodeId> snapshots_wanted;  // peers that need a snapshot; answer snapshot_sent()
};

struct Status {
    Role role = Role::follower;
    Term term;
    NodeId leader;   // none: 0
    LogIndex first;  // first index still in the log (snapshot.index + 1)
    LogIndex last;
    LogIndex commit;
    LogIndex applied;
    LogIndex persisted;         // this server's own durable last index
    bool leader_ready = false;  // leader whose own no-op is committed and applied: may serve
    bool recovering = false;    // see Restored::faulty_from
    LogIndex damaged_from;      // Restored::faulty_from while repaired() can help; else 0
    NodeId transfer_to;
    bool joining = false;      // a newcomer that waits for its snapshot
    bool hibernating = false;  // sends nothing and has no deadline until something happens
};

struct PeerStatus {
    NodeId id;
    LogIndex match;
    LogIndex next;
    bool active = false;  // heard from within the last election timeout
    bool learner = false;
    bool snapshotting = false;
    bool recovering = false;    // see Restored::faulty_from
    bool lacks_bodies = false;  // see Message
};

class Raft {
public:
    Raft(const Options& options, Restored restored, Instant now);
    Raft(const Raft&) = delete;
    Raft& operator=(const Raft&) = delete;

    // --- inputs ---------------------------------------------------------------------------------
    // A message from a peer; messages of other groups or to other nodes are our own mistake. A
    // message that makes no sense (unknown sender, impossible index) is ignored.
    void step(Message message, Instant now);
    // Appends to the leader's log; `payload` is not empty. Errors: not_leader (also while
    // transferring away), overloaded (uncommitted_bytes_max reached). Success promises nothing but
    // the index within this term.
    Result<LogIndex> propose(Buffer payload, Instant now);
    // As propose, for a membership change; not_leader, or unavailable while another change is
    // uncommitted, no entry of this term is committed yet, or no majority of the old or of the new
    // voters has answered within an election timeout; invalid_argument. `target` has no
    // voters_old: joint consensus is entered and left by itself. A leader that is not in `target`
    // steps down when it is committed.
    Result<LogIndex> propose_configuration(Configuration target, Instant now);
    // Asks for a linearizable read, which yields a ReadState, or its context in reads_failed, in a later Output.
    // `context` is unique for the life of this object. On a non-leader fails at once.
    void read_index(uint64_t context, Instant now);
    // Hands leadership to `target` (thesis 3.10); gives up by itself after an election timeout.
    // Errors: not_leader, invalid_argument (not a voter), unavailable (the target is recovering).
    Result<void> transfer_leadership(NodeId target, Instant now);
    // Steps down and lets the others go first (draining, slow disk): does not campaign for three election timeouts, or
    // until a leader speaks. Then it does, as its log may be the only one that can win.
    void step_down(Instant now);
    // Campaigns at once (tests, first start of a single-voter group).
    void campaign(Instant now);
    void on_deadline(Instant now);
    // Reports what became of the connection to `peer`. A sleeping group that depends on that node wakes. `gone` is
    // reported once for each time that the connection was up: a replica whose leader is gone does not wait for a
    // timeout (succession.cc).
    void link_changed(NodeId peer, LinkChange change, Instant now);
    // Reports that somebody asked this server for what only a leader does. A sleeping group wakes, and so notices if
    // its leader has vanished.
    void leader_sought(Instant now);
    // Sets how long a leader may be silent before it is replaced: at most Options::election_timeout, and at least a few
    // heartbeats.
    void set_patience(Duration patience);
    // Names the peers that should not be the next leader (a bad disk, few connections), sorted.
    void set_unfit(std::vector<NodeId> peers) { unfit_ = std::move(peers); }
    // Sets what this server's answers say in Message::lacks_bodies.
    void set_lacks_bodies(bool lacks) { lacks_bodies_ = lacks; }
    // Reports that the Output with this sequence, and all before it, are durable.
    void persisted(uint64_t sequence, Instant now);
    // Reports that the state machine has applied all entries up to `index`.
    void applied(LogIndex index);
    // Answers a LoadRequest, with all or the first few of its entries; an empty vector means they are
    // gone (a snapshot is wanted).
    void entries_loaded(NodeId peer, std::vector<Entry> entries, Instant now);
    // Reports that a snapshot up to `meta.index` is durable locally, so that the log before it may go. Keeps nothing at
    // or below it; payloads of entries above stay cached. meta.configuration is configuration_at(index).
    void compacted(const SnapshotMeta& meta);
    // Reports that a snapshot was received completely from `leader` of `term`, and is durable and installed in the
    // state machine; the WAL holds its record. Keeps the log's suffix iff the entry at meta.index has meta.term, else
    // discards all (thesis 5.3, R14), as must recovery from the WAL. Ask wants_snapshot() again just before installing:
    // the state machine must not go back.
    void snapshot_installed(const SnapshotMeta& meta, NodeId leader, Term term, Instant now);
    // True if a snapshot with this meta, offered by `from` in `term`, would be of use now.
    bool wants_snapshot(const SnapshotMeta& meta, NodeId from, Term term) const;
    // Reports that the transfer asked for in snapshots_wanted has ended; the peer holds the snapshot at `index` if
    // `ok`.
    void snapshot_sent(NodeId peer, LogIndex index, bool ok, Instant now);
    // Forgets cached payloads at or below `index` (they can be loaded); keeps terms, and payloads of
    // entries that are not committed or not durable here.
    void drop_payloads(LogIndex index);

    // Reports that the lost entries [Status::damaged_from, Restored::lost_last] are durable again as they were: they
    // came from peers, which hold entries of the same index and term. Payloads may be absent as in Restored. Ignored if
    // the log went another way meanwhile.
    void repaired(std::vector<Entry> entries, Instant now);
    // Reports that the entry at `index` of `term` is committed, according to a server that has applied it. Where the
    // log holds that entry it is committed up to there (log matching, thesis 3.5); otherwise nothing happens.
    void known_committed(LogIndex index, Term term, Instant now);
    // True if entries above meta.index stay when a snapshot with this meta is installed now. Storage must record this
    // with the snapshot.
    bool keeps_suffix(const SnapshotMeta& meta) const;

    // --- outputs --------------------------------------------------------------------------------
    bool has_output() const;
    Output take_output();
    // Returns when on_deadline() wants to be called. Instant::never() for a server that may not campaign (learner,
    // outside the configuration, recovering), for a leader without peers and while the group sleeps.
    Instant next_deadline() const;
    Status status() const;
    Role role() const { return role_; }  // of status(), as what follows
    Term term() const { return hard_.term; }
    bool recovering() const { return recovering_; }
    // True once a leader has called another entry committed than the one that is committed here. Only servers that
    // have forgotten what they acknowledged can elect such a leader. The caller must give this server no more input.
    bool contradicted() const { return contradicted_; }
    std::vector<PeerStatus> peers() const;  // sorted by id; leader only, else empty
    // The latest configuration in the log, committed or not.
    const Configuration& configuration() const { return configurations_.latest(); }
    // Its index, or that of the snapshot if the log no longer has it.
    LogIndex configuration_index() const { return configurations_.latest_index(); }
    // True if an Output was taken that is not durable yet.
    bool persisting() const { return !persisting_.empty(); }
    // The configuration in force at `index`, from the snapshot's index on.
    const Configuration& configuration_at(LogIndex index) const;
    Term term_at(LogIndex index) const { return log_.term_at(index); }  // 0 outside [first-1, last]
    Entry entry_at(LogIndex index) const { return log_.entry(index); }  // a command may lack its payload
    size_t cached_bytes() const { return log_.cached_bytes(); }

    // Asserts what must hold now, and against the state at the previous call (R2, R6, R8, R12).
    void check_invariants() const;

private:
    // --- core.cc ---
    void advance_time(Instant now) { now_ = now > now_ ? now : now_; }
    bool accept_newer_term(const Message& message);
    void answer_older_term(const Message& message);
    void dispatch(Message& message);
    Message make(MessageKind kind, NodeId to) const;
    void take_persistent(Output& output);
    void take_committed(Output& output);

    // --- election.cc ---
    bool is_leader() const { return role_ == Role::leader; }
    bool is_electable() const;
    bool may_campaign() const;
    bool in_lease() const;
    void arm_election_deadline();
    void arm_followers_deadline();
    void become_follower(Term term, NodeId leader);
    void become_leader();
    void pre_campaign();
    void ask_for_pre_votes();
    void start_election(bool transfer);
    void count_own_vote();
    void tally_votes();
    void on_vote_request(const Message& message);
    void on_vote_response(const Message& message);
    bool may_vote_for(const Message& message) const;
    bool goes_before(const Message& request) const;
    void heard_from_leader(NodeId leader);

    // --- replication.cc: the follower's side ---
    void on_append_request(Message& message);
    bool contradicts_commit(const Message& request) const;
    void on_heartbeat_request(const Message& message);
    void append_after(LogIndex previous, std::vector<Entry>& entries, size_t from);
    void truncate(LogIndex from);
    void append_to_log(const Entry& entry);
    void acknowledge(NodeId leader, LogIndex index, bool relayed);
    void refuse_append(const Message& message);
    void advance_commit(LogIndex index);

    // --- leading.cc: the leader's side; sending.cc: what it sends ---
    LogIndex append_own(EntryKind kind, Buffer payload);
    void reset_progress();
    Progress* find_peer(NodeId id);
    void on_append_response(const Message& message);
    void on_heartbeat_response(const Message& message);
    LogIndex last_for(const Progress& peer) const;
    void send_appends();
    bool send_append(Progress& peer, bool even_empty);
    bool cut_short();
    void emit_append(Progress& peer, std::vector<Entry> entries);
    void want_entries(Progress& peer);
    void want_snapshot(Progress& peer);
    // Sends heartbeats to all peers, except those that are caught up and were sent another request at or after
    // `spare_since`.
    void send_heartbeats(uint64_t context, Instant spare_since = Instant::never());
    void maybe_commit();
    void commit_as_leader(LogIndex index);
    // Returns when the next heartbeats are due: at the first multiple of the heartbeat interval after `now_`, which is
    // the same for all groups that this node leads.
    Instant next_heartbeat() const;
    void leader_deadline();
    Instant last_quorum_response() const;
    bool listens_before_check();
    void check_quorum();

    // --- configuration.cc ---
    void enter_configuration(LogIndex index, const Configuration& configuration);
    void configuration_committed();
    void refresh_peers();
    bool majority_answers(const Configuration& configuration);

    // --- joining.cc ---
    void step_as_newcomer(const Message& message);
    bool is_too_old_for_newcomer(const SnapshotMeta& meta) const;
    void on_newcomer_response(const Message& message);

    // --- durability.cc ---
    void clip_persisted(LogIndex last);
    bool recovering_at(LogIndex last) const;
    void maybe_recovered();
    void lost_acknowledged(LogIndex last);
    void lose_tail(LogIndex from);

    // --- hibernation.cc ---
    bool may_hibernate() const;
    void on_hibernation_accepted(Progress& peer, LogIndex at);
    bool accept_hibernation(const Message& heartbeat);
    void note_activity();
    void wake();
    bool wake_by(const Message& message);

    // --- succession.cc ---
    bool hurries() const { return now_ < hurry_until_; }
    void arm_hurried_deadline();
    void give_way();
    void stand_instead_of(const Message& request);
    void leader_is_gone();
    void nobody_leads();
    void end_hurry();
    bool listens_first();
    void name_successor();
    bool may_succeed(const Progress& peer) const;
    Duration draw_below(Duration span);

    // --- read_index.cc ---
    bool own_term_committed() const { return commit_ >= term_start_; }
    void start_read_round();
    void confirm_reads();
    void fail_reads();

    // --- transfer.cc ---
    void maybe_hand_over(const Progress& peer);
    void on_timeout_now(const Message& message);
    void resign_in_favour();

    // An Output that was taken and is not yet durable.
    struct Persisting {
        uint64_t sequence;
        LogIndex last;  // our log, as far as it stands in this output and those before
        HardState hard_state;
    };

    Options options_;  // limits filled in
    Prng prng_;
    Instant now_;

    // Thesis figure 3.1, persistent.
    HardState hard_;
    HardState hard_taken_;  // as of the last Output
    Log log_;
    ConfigurationHistory configurations_;

    Role role_ = Role::follower;
    bool joining_ = false;
    bool lacks_bodies_ = false;
    NodeId leader_;
    LogIndex commit_;
    LogIndex emitted_;  // handed out in Output::committed
    LogIndex applied_;

    // Persistence.
    uint64_t sequence_ = 0;
    LogIndex unwritten_;      // first entry not yet handed out for writing
    LogIndex truncate_from_;  // of the next output; 0: none
    LogIndex persisted_;
    HardState hard_persisted_;
    std::deque<Persisting> persisting_;

    // Recovery from a damaged log (durability.cc).
    bool recovering_ = false;
    bool contradicted_ = false;
    LogIndex damaged_from_;  // as Status::damaged_from
    LogIndex lost_last_;
    Term lost_last_term_;  // 0: not known
    Term recover_above_;   // no lost entry is of a later term

    // Elections.
    VoteTally votes_;
    Instant election_deadline_;
    Duration patience_;      // how long a leader may be silent
    bool listened_ = false;  // we were late, and have waited once for messages that lie unread
    Instant last_leader_message_;
    Instant abstains_until_;  // after step_down()
    bool hibernating_ = false;
    Instant active_;              // leading: when something happened last
    bool transfer_vote_ = false;  // this candidacy is part of a leadership transfer

    // Succession.
    bool leader_gone_ = false;  // our own link reported leader_ dead, and no message came from it since
    // The last pre-vote request that came while the leader seemed alive, and when. Its sender may only have noticed the
    // leader's death a little earlier than we do.
    std::pair<Instant, Message> early_request_;
    Term named_in_;        // the term whose leader named us its successor
    Term gave_way_for_;    // the last term for which we stopped asking for pre-votes in favour of another
    Instant hurry_until_;  // until then nobody seems to lead, and attempts follow each other quickly
    NodeId successor_;     // leading: who was named
    std::vector<NodeId> unfit_;

    // Leading.
    std::vector<Progress> peers_;  // by id, without ourselves
    LogIndex term_start_;          // our no-op
    Instant heartbeat_deadline_;
    Instant check_deadline_;
    size_t uncommitted_bytes_ = 0;
    bool appends_due_ = false;
    NodeId transfer_to_;
    Instant transfer_deadline_;

    ReadRounds reads_;

    Output out_;

    // What check_invariants() saw last.
    struct Seen {
        HardState hard;
        LogIndex commit;
        LogIndex emitted;
        LogIndex last;
        Term last_term;
        Role role = Role::follower;
        uint64_t sequence = 0;
    };
    mutable Seen seen_;
};

// Entry payload of EntryKind::configuration; fixed little-endian layout, docs/formats/raft.md.
Buffer encode_configuration(const Configuration& configuration);
Result<Configuration> decode_configuration(ByteSpan bytes);
// Returns how many of these bytes belong to the encoded configuration that they begin with.
size_t leading_configuration_bytes(ByteSpan bytes);

}  // namespace quern::raft
