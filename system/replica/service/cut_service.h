// A data group's part in a backup (docs/adr/0018). Each replica learns of the cut from the log, and fixes its state
// before the first entry that is later. So all have the same one, and a new leader can go on where the old one was.
// None of this is replicated state: a replica that gets a snapshot, or is short of space, has no cut, and says so.
//
//   none ─HoldCut{begin}→ ahead ─a later entry→ reached ─HoldCut{end}, or the hold on its bodies ends→ none
#pragma once

#include "system/queue/snapshot/group_cut.h"
#include "system/replica/service/answers.h"
#include "system/replica/service/proposals.h"

namespace quern::replica {

class CutService {
public:
    // All arguments outlive this object.
    CutService(const queue::GroupState& state, Proposals& proposals, Askers& askers, Answers& answers)
        : state_(state), proposals_(proposals), askers_(askers), answers_(answers) {}
    void set_replica(GroupReplica& replica) { replica_ = &replica; }

    // Every replica calls these two: before the state begins an entry of this time, and after each command.
    void before_entry(ClusterTime time) {
        if (at_.ms != 0) follow(time);
    }
    void applied(const queue::Command& command);

    // True while no batch may end at its source. Its target might take it in after its own cut, and then neither of the
    // two would have the messages.
    bool holds_batches() const { return beginning_ > 0 || is_ahead(); }
    // Answers a forward of the kind `cut`, at the leader.
    void handle(uint64_t request, const wire::CutRequest& asked, UserId user, Instant deadline);

private:
    bool has(ClusterTime cut) const { return cut.ms != 0 && cut == at_ && replica_->body_hold().holds(); }
    bool is_ahead() const { return has(at_) && cut_ == nullptr; }
    void follow(ClusterTime time);
    void end();
    void propose(uint64_t request, queue::HoldCut hold, UserId user, Instant deadline);
    void read(uint64_t request, queue::MessageId from, UserId user);
    void give(uint64_t request, wire::CutResponse body);

    const queue::GroupState& state_;
    Proposals& proposals_;
    Askers& askers_;
    Answers& answers_;
    GroupReplica* replica_ = nullptr;
    ClusterTime at_;      // 0: there is no cut
    ClusterTime latest_;  // of all that were begun, so that a late command begins none again
    LogIndex begun_;
    size_t beginning_ = 0;  // commands that this leader has yet to apply
    std::unique_ptr<queue::GroupCut> cut_;
    LifeGuard guard_;
};

}  // namespace quern::replica
