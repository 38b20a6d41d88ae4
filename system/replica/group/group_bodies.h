// The stored bodies of a group's messages. Reads them, gets damaged ones from peers, and drops those that the group's
// state no longer needs. Bodies that are known to be missing are fetched in the background, so that a message that waits
// in its queue has all its copies again.
#pragma once

#include <set>
#include <vector>

#include "system/base/open_work.h"
#include "system/replica/group/dropped_bodies.h"
#include "system/replica/group/group_host.h"
#include "system/replica/group/state_machine.h"

namespace quern::replica {

class PeerRepair;

class GroupBodies {
public:
    using Found = Callback<void(std::vector<Result<Buffer>>)>;
    // `is_caught_up` says whether the replica has applied all that it knows its leader to have committed.
    GroupBodies(GroupHost& host, GroupId group, StateMachine& machine, PeerRepair& repair,
                Callback<bool()> is_caught_up)
        : host_(host),
          group_(group),
          machine_(machine),
          repair_(repair),
          is_caught_up_(std::move(is_caught_up)),
          suspects_timer_(host.env().timers),
          timer_(host.env().timers) {}

    // Reads bodies as NodeStorage::read_bodies does, and asks peers for those that are damaged here. With `keep` it
    // also stores these here again; their messages must then be live.
    void gather(const std::vector<BodyRef>& bodies, storage::BodyReader reader, bool keep, Found done);
    // Reads bodies for a peer that repairs its own. No other peer is asked for those that are damaged here, too.
    void read_for_peer(const std::vector<BodyRef>& bodies, Found done);
    // True if the body was dropped while a gather() was under way that has not ended yet.
    bool was_dropped(const BodyRef& body) const { return dropped_while_gathering_.contains(body); }

    // Drops the body of a message that the state machine no longer holds.
    void drop(const BodyRef& body);
    // Drops the bodies in this list that the state does not need.
    void drop_unless_live(const std::vector<BodyRef>& bodies);
    // Drops stored bodies of entries up to `through` that the state does not need. None of these entries may be in the
    // log any more. Storage does not remember which bodies were dropped before a restart; the state does.
    void retain_live(LogIndex through);
    // Begins to fetch the missing bodies, if there are any. Called after reads that may have found damage.
    void repair_later();
    // Returns whether bodies are missing that a peer may have. Waiting does not help with those that no peer had.
    bool awaits_repair() const { return host_.storage().missing_bodies(group_).size() > lost_; }

    void list_work(OpenWork& work) const {
        work.add("repairs of bodies", repairs_);
        dropped_while_gathering_.list_work(work);
    }

private:
    std::vector<BodyRef> live() const;  // sorted
    void judge_suspects(bool was_caught_up);
    void repair();
    bool ask_for_next();
    void repaired(const std::vector<BodyRef>& bodies, std::vector<Result<Buffer>> found, Callback<void()> done);

    GroupHost& host_;
    GroupId group_;
    StateMachine& machine_;
    PeerRepair& repair_;
    DroppedBodies dropped_while_gathering_;
    Callback<bool()> is_caught_up_;
    std::set<BodyRef> suspects_;  // were missing after a restore, and have not been reported
    OwnedTimer suspects_timer_;
    OwnedTimer timer_;
    size_t repairs_ = 0;         // requests in flight, or being stored
    uint64_t repair_bytes_ = 0;  // of their bodies
    BodyRef asked_last_;         // the repair goes round, so that bodies which nobody has hold up no others
    size_t not_found_ = 0;       // bodies that no peer has had in this round
    size_t lost_ = 0;            // the same for the last whole round
    LifeGuard guard_;
};

}  // namespace quern::replica
