// Decides which groups this node should lead. It hands leadership to a voter with more or faster links to the others,
// gives it up when this node's disk is bad or full or it has no cluster time, and sets how long groups wait for a silent
// leader. It is called at each round of pings. The decisions are pure (peers/successor.h, peers/leader_moves.h).
#pragma once

#include <map>
#include <vector>

#include "system/base/telemetry/seldom_log.h"
#include "system/base/tuning.h"
#include "system/replica/host/registry/hosted_groups.h"
#include "system/replica/peers/leader_moves.h"
#include "system/replica/peers/peer_links.h"
#include "system/replica/peers/successor.h"

namespace quern::replica {

class Leadership {
public:
    Leadership(GroupHost& host, const HostOptions& options, HostedGroups& groups, PeerLinks& links)
        : host_(host),
          heartbeat_interval_(options.heartbeat_interval),
          election_timeout_(options.election_timeout),
          catalogue_rest_(links.ping_patience() + options.ping_interval),
          groups_(groups),
          links_(links),
          moves_(options.ping_interval, links.ping_patience(), host.env().tuning),
          silence_timer_(host.env().timers),
          time_warnings_(host.env().log) {}

    void move_to_best_connected();
    // Hands over leadership if this node's disk is bad or full. `disk_is_bad` means that it takes no writes, or does
    // not finish them. A majority without this node then commits entries that its disk has no room for. These must not
    // pile up here, and reads from such a disk may never return (scenarios.md S119). A disk that is only full refuses new
    // messages, for which other nodes may have room.
    void hand_over_if_disk_fails(bool disk_is_bad);
    // Hands over leadership if this node has no cluster time and another voter has. A node may reach a majority of a
    // group, but no majority of good clocks. It would then lead, and refuse every command.
    void hand_over_if_time_lacks();
    // Hands leadership to another node without a reason. Only the simulator does this, since a leader may lose its
    // place at any moment.
    void inject_transfer();
    // Sets how long groups wait for their leaders, and which peers a leader should not have as its successor.
    void adapt_elections();
    // Expects answers to the pings that left at `pinged`. If a leader does not answer in time, its groups look for
    // another one. They may hibernate, and so miss no heartbeat.
    void expect_answers(Instant pinged);
    // Hands over all groups, and stops leading those that no other node can take.
    void leave_all();

private:
    struct Offer {
        NodeId to;
        Instant at;
    };

    NodeId self() const { return host_.self(); }
    Instant now() const { return host_.env().clock.now(); }
    std::vector<GroupReplica*> led() const;
    std::vector<Successor> successors(const GroupReplica& group) const;
    size_t voters_in_reach(const GroupReplica& group, NodeId node) const;
    bool has_fast_majority(const GroupReplica& group, NodeId node) const;
    NodeId with_room(const GroupReplica& group) const;
    void leave(GroupReplica& group);
    void hand_to(GroupReplica& group, NodeId better);
    Duration patience_with_leaders() const;
    void seek_silent_leaders(Instant pinged);

    GroupHost& host_;
    Duration heartbeat_interval_;
    Duration election_timeout_;
    Duration catalogue_rest_;  // between two offers for want of a time
    HostedGroups& groups_;
    PeerLinks& links_;
    LeaderMoves moves_;
    Instant last_pinged_;
    OwnedTimer silence_timer_;
    std::map<GroupId, Offer> offers_for_time_;  // the last offer of each group for want of a time
    SeldomLog time_warnings_;
};

}  // namespace quern::replica
