// Receives and long polls of one data group at its leader. A receive becomes a command only when there is a message to
// hand out; until then it is parked here and costs no log entry. The parked receives of a queue are served in the order
// in which they came. The check for messages and the parking happen in one turn of the loop, and every change that
// makes a message ready calls wake(), so no wake-up is lost (S82).
//
// A send that will make messages ready has receives of parked polls proposed right behind it (hand_off()), so one commit
// takes a message from its sender to a waiting consumer. If such a receive finds nothing after all, its poll is parked
// again in its old place, and its token is still unused.
//
// An empty answer is given only after the log, or a read barrier, has shown that nothing was ready. A receive that was
// applied before goes to the log again, whatever is ready and whoever waits: its first answer may hold leases, and it
// takes nothing new.
//
// A question (wire::ReceiveRequest) waits in the same line, but takes nothing and costs no log entry.
//
// Work that concerns many polls at once (a lost leader, a dropped queue, a change of permissions, deadlines, many new
// messages) is done in work(), a slice in each turn of the loop. So no call from outside wakes or answers other polls
// before it returns, and no turn is long, however many polls are parked.
#pragma once

#include <deque>
#include <map>
#include <set>
#include <tuple>
#include <vector>

#include "system/base/open_work.h"
#include "system/io/env.h"
#include "system/queue/group_state.h"
#include "system/replica/service/outdated_polls.h"
#include "system/replica/service/parked_polls.h"
#include "system/replica/service/queue_turns.h"
#include "system/replica/service/spoken_for.h"

namespace quern::replica {

// What long polls need of their group's service.
class LongPollsHost {
public:
    using Applied = Callback<void(Result<queue::Reply>)>;

    virtual ~LongPollsHost() = default;
    virtual const queue::GroupState& state() const = 0;
    // True if somebody still waits for the answer to this request.
    virtual bool awaited(uint64_t request) const = 0;
    // Proposes a receive. `applied` runs from the loop, once, never inside the call. A `reserved` command is never
    // refused because too many wait.
    virtual void propose_receive(queue::Command command, bool reserved, Applied applied) = 0;
    // See GroupReplica::read_barrier.
    virtual void read_barrier(Callback<void(Result<void>)> done) = 0;
    // Answers with these messages and their contents. Messages that were deleted or have expired since are left out; if
    // that is all of them, the receive begins anew.
    virtual void deliver(PollPtr poll, std::vector<queue::Delivery> deliveries) = 0;
    // Refuses a request that was not applied.
    virtual void respond_error(uint64_t request, QueueId queue, Error error) = 0;
    // Answers with the error that the state machine returned.
    virtual void respond_refusal(uint64_t request, QueueId queue, Error error) = 0;
    // Reports whether any poll is parked.
    virtual void polls_parked(bool any) = 0;
};

class LongPolls {
public:
    LongPolls(Env& env, LongPollsHost& host, size_t parked_max = limits::waiters_max);

    // Answers the receive with messages. If none is ready, it waits for them until the poll's deadline.
    void receive(PollPtr poll);
    // Forgets the poll, since nobody wants its answer any more.
    void cancel(uint64_t request);
    // Notes that messages of this queue became ready, or that leases of it ended.
    void wake(QueueId queue);
    // Proposes receives for the messages that these commands will make ready. They are about to leave as one entry.
    void hand_off(const std::vector<queue::Command>& entry);
    // Has the polls of a queue answered that was dropped or closed.
    void queue_dropped(QueueId queue);
    // Has all polls answered with not_leader, since this node does not lead any more.
    void leadership_lost();
    // Notes that the catalogue took a permission away at this version. Polls that were authorised before are answered
    // with stale_catalogue, so that their balancers judge them anew.
    void permissions_changed(CatalogueVersion policy_version);
    size_t parked() const { return polls_.size(); }
    bool has_parked(QueueId queue) const { return polls_.first_of(queue) != 0; }
    // Checks the parked polls between two turns of the loop. Returns what is wrong with them, or nullptr.
    const char* violated() const;

    void list_work(OpenWork& work) const {
        work.add("polls whose receives are under way", asked_.size() + woken_);
        work.add("polls to end or to wake", dropped_.size() + !to_wake_.empty() + repeated_.size());
        work.add("polls at their barrier", unconfirmed_.size() + confirmed_.size());
        polls_.list_work(work);
    }

private:
    using AppliedToken = std::tuple<UserId, SessionId, uint64_t>;
    struct Confirmed {
        PollPtr poll;
        bool leads = false;  // else the read barrier failed
    };

    const queue::GroupState& state() const { return host_.state(); }
    Instant now() const { return env_.clock.now(); }
    bool repeats(const Poll& poll) const;
    bool unasked(QueueId queue) const;
    bool may_wake() const;
    Error gone(const Poll& poll) const;
    PollPtr take(uint64_t request);
    void park(PollPtr poll);
    void confirm_empty(PollPtr poll);
    void propose(PollPtr poll, bool reserved);
    void answer_question(PollPtr poll);
    void applied(PollPtr poll, Result<queue::Reply> reply);
    void note_repetitions(const Poll& poll);
    void refused(PollPtr poll, Error error);
    void finish(PollPtr poll, queue::Reply reply);

    // Work that is done in slices. Each function that returns a bool does one slice; true: it has more to do at once.
    void schedule();
    void work();
    bool send_back();
    bool end_dropped();
    bool expire();
    bool answer_confirmed();
    bool wake_repetitions();
    bool wake_some();
    void ask_barrier();
    void arm_timer();

    Env& env_;
    LongPollsHost& host_;
    ParkedPolls polls_;
    SpokenFor asked_;
    size_t woken_ = 0;  // how many commands under way have a reserved place
    OutdatedPolls outdated_;
    std::set<QueueId> dropped_;
    QueueTurns to_wake_;
    // Tokens that were applied, and that parked polls have as well; for each, the last poll that was looked at.
    std::map<AppliedToken, uint64_t> repeated_;
    std::vector<PollPtr> unconfirmed_;  // wait for the next read barrier
    std::deque<Confirmed> confirmed_;
    bool work_posted_ = false;
    OwnedTimer deadline_timer_;
    OwnedTimer pause_timer_;  // nobody is woken while it runs
    LifeGuard guard_;
};

}  // namespace quern::replica
