// Takes the commands of one data group through its log. At the leader they wait for the next entry, leave together, and
// get their replies when that entry is applied. Commands that cannot go are refused with an honest outcome.
#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "system/base/open_work.h"
#include "system/replica/group/group_replica.h"
#include "system/replica/group/proposed_entries.h"
#include "system/replica/peers/cluster_clock.h"
#include "system/replica/service/entry_pace.h"
#include "system/replica/service/large_commands.h"
#include "system/replica/service/pending_commands.h"
#include "system/replica/service/refusals.h"

namespace quern::replica {

class Proposals {
public:
    using Applied = Callback<void(Result<queue::Reply>)>;

    Proposals(Env& env, ClusterClock& clock)
        : env_(env),
          clock_(clock),
          pending_(env.tuning),
          pace_(env.tuning),
          large_(env.tuning),
          pace_timer_(env.timers),
          refusals_(env),
          commit_times_(env.metrics.histogram("commit_seconds")) {}
    // Must be called before the first command.
    void set_replica(GroupReplica& replica) { replica_ = &replica; }

    // Sets whether this node leads the group and may answer for it. All commands are refused while it does not.
    void set_leading(bool leading) { leading_ = leading; }
    bool leading() const { return leading_; }

    // Proposes a command. `keep` holds the bytes that its spans refer to. After `deadline` it is refused instead.
    // `applied` runs from the loop, once, never inside the call.
    void submit(queue::Command command, Buffer keep, Instant deadline, Applied applied);
    // Proposes a command that is never refused because too many wait. The caller bounds how many there are.
    void submit_reserved(queue::Command command, Applied applied);
    // Answers with this error, from the loop.
    void refuse(Applied applied, Error error) { refusals_.add(std::move(applied), std::move(error)); }
    // Lets no entry leave for a moment after the cut of a backup, until the other leaders' clocks have passed it, too. So
    // what a client does here after the cut cannot lead to something that another group has before it.
    void pause_after(ClusterTime cut) { cut_ = cut; }
    // Makes the next entries raise the group's feature level; 0 for none.
    void announce_level(uint32_t level) { level_ = level; }
    // Notes the time and the feature level of the group's state.
    void set_applied(ClusterTime time, uint32_t level) {
        applied_time_ = time;
        applied_level_ = level;
    }
    bool any_waits() const { return !pending_.empty(); }

    // Gets the commands of an entry that is about to leave while no other command waits. What it submits comes after
    // them in the log, and joins their entry as far as that has room.
    using LastCall = std::function<void(const std::vector<queue::Command>&)>;
    // Proposes the commands that may leave now. Called at the end of a turn of the loop.
    void flush(const LastCall& last_call = {});
    // Answers the commands of an applied entry, if they were proposed here. `replies` are theirs.
    void resolve(LogIndex index, Term term, std::vector<queue::Reply>& replies);
    // Refuses all commands, since leadership was lost. The outcome of those already proposed is unknown.
    void give_up();

    void list_work(OpenWork& work) const {
        pending_.list_work(work);
        proposed_.list_work(work);
        pace_.list_work(work);
        refusals_.list_work(work);
    }

private:
    // The next entry, while its commands are gathered.
    struct Batch {
        Instant begun;
        std::optional<ClusterTime> time;  // at `begun`, if a majority agrees on it
        std::vector<queue::Command> commands;
        std::vector<Buffer> keep;
        std::vector<Applied> applied;
        EntryPace::Load load;
    };
    bool next_is_too_large(const Batch& batch) const;
    void put(Batch& batch, PendingCommand next);
    void gather(Batch& batch, size_t commands_max);
    void gather_light(Batch& batch);
    void fill(Batch& batch);
    Result<void> spare_from_jump(ClusterTime now);
    bool propose_batch(const LastCall& last_call);
    void check_invariants() const;

    Env& env_;
    ClusterClock& clock_;
    GroupReplica* replica_ = nullptr;
    bool leading_ = false;
    uint32_t level_ = 0;
    ClusterTime cut_;
    ClusterTime applied_time_;
    uint32_t applied_level_ = 0;
    ClusterTime retention_restarted_;  // in this term
    PendingCommands pending_;
    ProposedEntries<queue::Reply> proposed_;
    EntryPace pace_;
    LargeCommands large_;
    OwnedTimer pace_timer_;
    Refusals refusals_;
    TimeBuckets& commit_times_;
};

}  // namespace quern::replica
