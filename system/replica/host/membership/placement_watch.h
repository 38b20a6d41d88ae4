// Keeps the view up to date by reads at the leader of group 0, which pass its read barrier.
//
// Nobody may act on an old record: a node that starts applies old commands again, and a new leader may be behind its
// predecessor. So each of them takes a mark(), and acts only once a read has confirmed() it.
//
// A node whose own replica follows group 0 reads only now and then. All others read several times a second.
#pragma once

#include "system/replica/host/registry/catalogue_calls.h"
#include "system/replica/host/registry/cluster_view.h"

namespace quern::replica {

class PlacementWatch {
public:
    // `taken` runs after each read that succeeded, and is told whether a node or a group has changed.
    PlacementWatch(GroupHost& host, const HostedGroups& groups, CatalogueCalls& calls, ClusterView& view,
                   Callback<void(bool changed)> taken)
        : host_(host),
          groups_(groups),
          calls_(calls),
          view_(view),
          taken_(std::move(taken)),
          last_read_(host.env().clock.now()),
          timer_(host.env().timers) {}

    // Has the catalogue read as soon as possible, and again until that succeeds. Returns a number for confirmed().
    uint64_t mark();
    // True if the view is at least as new as the catalogue was at that mark.
    bool confirmed(uint64_t mark) const { return confirmed_ >= mark; }
    // Reads now if a mark is waiting, since a leader may just have been found.
    void hurry();
    // True if no read has succeeded for much longer than reads are apart.
    bool is_out_of_touch() const;

private:
    void read();
    void on_reply(uint64_t number, const Result<wire::QueryReply>& reply);
    void rest();
    bool follows_group() const;

    GroupHost& host_;
    const HostedGroups& groups_;
    CatalogueCalls& calls_;
    ClusterView& view_;
    Callback<void(bool)> taken_;
    // Reads are numbered from 1.
    uint64_t begun_ = 0;
    uint64_t wanted_ = 0;
    uint64_t confirmed_ = 0;
    bool reading_ = false;
    bool far_behind_ = true;  // all records cost less than the changes since
    Instant last_read_;
    OwnedTimer timer_;
    LifeGuard guard_;
};

}  // namespace quern::replica
