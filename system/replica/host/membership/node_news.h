// Passes what this node knows of the cluster's nodes on: to its links, to its file, and to other nodes. It also checks
// what other nodes tell.
#pragma once

#include "system/base/telemetry/seldom_log.h"
#include "system/replica/group/group_host.h"
#include "system/replica/host/membership/address_book.h"
#include "system/replica/host/membership/introductions.h"
#include "system/replica/host/membership/known_nodes.h"
#include "system/replica/peers/peer_links.h"

namespace quern::replica {

class NodeNews {
public:
    // All arguments outlive this object. `nodes_changed` runs at the end of follow_view().
    NodeNews(GroupHost& host, PeerLinks& links, const ClusterView& view, const AddressBook& book,
             Callback<void()> nodes_changed)
        : host_(host),
          links_(links),
          view_(view),
          book_(book),
          nodes_changed_(std::move(nodes_changed)),
          file_(host.env()),
          introductions_(host.env(), view),
          contradictions_(host.env().log) {}

    // To be called when the view or the address book has changed.
    void follow_view();
    // A node that has not read the catalogue for long links to all nodes: group 0 may have moved to any of them.
    void every_ping(bool out_of_touch);
    // Tells a peer of all nodes, if the records are confirmed. It may not know this one yet, and its answers need a
    // link of its own.
    void tell(NodeId peer);
    // Does the same for a node without an id, which has refused this link.
    void tell_stranger(const link::Link& link);
    // Returns false if these records are of another cluster with the same id. That may stop this node.
    bool believes(const std::vector<metadata::NodeRecord>& nodes);

private:
    void set_links();

    GroupHost& host_;
    PeerLinks& links_;
    const ClusterView& view_;
    const AddressBook& book_;
    Callback<void()> nodes_changed_;
    KnownNodes file_;
    Introductions introductions_;
    SeldomLog contradictions_;
    bool out_of_touch_ = false;
};

}  // namespace quern::replica
