// Makes a data group's leader's answers to its users. An answer says for which position of the group's log it holds. It
// is encoded when the user's turn comes.
#pragma once

#include "system/queue/group_state.h"
#include "system/replica/group/group_replica.h"
#include "system/replica/peers/cluster_clock.h"
#include "system/replica/service/askers.h"
#include "system/wire/client_messages.h"

namespace quern::replica {

class Answers {
public:
    // All arguments outlive this object. `status` is what this node knows of the group. In `turns` users take turns to
    // get answers.
    Answers(Env& env, NodeId self, ClusterClock& clock, const queue::GroupState& state, const raft::Status& status,
            Askers& askers, UserTurns& turns)
        : env_(env), self_(self), clock_(clock), state_(state), status_(status), askers_(askers), turns_(turns) {}
    void set_replica(GroupReplica& replica) { replica_ = &replica; }

    // Returns the cluster's time at present. That of the last entry may be much older.
    ClusterTime time() const;
    ClusterClock& clock() const { return clock_; }
    // Returns a response that lacks only its body: it says where the group's log and time stand now.
    wire::Response at_now(QueueId queue) const;
    void give(uint64_t id, wire::Response response);
    // Gives the answer without waiting. Call it in the user's turn.
    void give_now(uint64_t id, const wire::Response& response);
    // Refuses a request without asking the state machine. The answer has no position in the log, since an earlier
    // attempt of the same request may still be applied.
    void refuse(uint64_t id, QueueId queue, Error error);
    // Refuses a request with the error that the state machine returned.
    void refuse_as_applied(uint64_t id, QueueId queue, Error error);

    // Runs `ready` once it is sure that this node still leads: a leader that was deposed without knowing it may have
    // queues that are deleted. The request is refused if the node does not lead. Until then its `bytes` count for its
    // user. If it is cancelled meanwhile, `ready` does not run.
    void when_leading(uint64_t id, QueueId queue, size_t bytes, Callback<void()> ready);
    // Gives the answer that `answer` makes, once it is sure that this node still leads.
    void read(uint64_t id, QueueId queue, size_t bytes, Callback<wire::Response()> answer);
    // Answers a request that has nothing to propose.
    void unproposed(uint64_t id, QueueId queue, size_t bytes, wire::ResponseBody body);
    // Returns the response to such a request.
    wire::Response without_entry(QueueId queue, wire::ResponseBody body) const;

private:
    wire::Response error_at_now(QueueId queue, Error error) const;

    Env& env_;
    const NodeId self_;
    ClusterClock& clock_;
    const queue::GroupState& state_;
    const raft::Status& status_;
    Askers& askers_;
    UserTurns& turns_;
    GroupReplica* replica_ = nullptr;
    LifeGuard guard_;
};

}  // namespace quern::replica
