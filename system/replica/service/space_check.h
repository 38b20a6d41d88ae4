// Decides whether a group takes a new message. There must be room at its leader and at a majority of its replicas, and
// nobody may take the room of all others. Requests that free room are always served.
#pragma once

#include <optional>

#include "system/metadata/observation.h"
#include "system/queue/group_state.h"
#include "system/replica/group/group_replica.h"
#include "system/replica/service/message_room.h"

namespace quern::replica {

class SpaceCheck {
public:
    // All arguments outlive this object. `room` is the node's, and counts the group's messages from now on.
    SpaceCheck(const GroupHost& host, const queue::GroupState& state, MessageRoom& room);
    ~SpaceCheck();
    void set_replica(const GroupReplica& replica) { replica_ = &replica; }

    // Returns why this queue gets no new message now; nothing if it does.
    std::optional<Error> refusal(QueueId queue) const;
    // Likewise for a queue that is to come from another group.
    std::optional<Error> refusal_of_image(UserId owner, uint64_t bytes) const;
    // Returns why the group takes no new message at all.
    std::optional<Error> check_disks() const;
    // These two are for status reports, and also work on a follower that has started. The first says what refusal()
    // would complain of at the leader. The second returns the worst answer for the first `queues_max` queues.
    metadata::Shortage shortage(QueueId queue) const;
    metadata::Shortage worst_shortage(size_t queues_max) const;
    // Counts the group's messages anew. Call it after each change of the state.
    void count_messages();

private:
    std::optional<Error> check_shares(const Room& room, UserId owner, queue::Usage held) const;
    std::optional<Error> check_majority() const;
    bool disks_are_full() const;
    Room least_room() const;

    const GroupHost& host_;
    const queue::GroupState& state_;
    MessageRoom& room_;
    const GroupReplica* replica_ = nullptr;
    uint64_t counted_ = 0;  // how many messages of this group `room_` counts
};

}  // namespace quern::replica
