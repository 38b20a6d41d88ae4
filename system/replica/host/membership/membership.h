// This node's part in a cluster whose nodes come and go. It only puts its parts together, and calls them when the view
// has changed, with each round of pings, and often while one of them has something under way:
//   view          what is known of nodes and groups                     cluster_view.h
//   book          the address at which each node is dialled             address_book.h
//   search        finds nodes whose addresses have changed              address_search.h
//   calls         the way to the leader of group 0                      catalogue_calls.h
//   watch         reads that keep the view fresh                        placement_watch.h
//   registration  what the catalogue has to know of this node           registration.h
//   placing       replicas that start here, or are erased               placing.h
//   moves         groups that this node leads to their targets          replica_moves.h
//   meter         this node's load, for the planner                     load_meter.h
//   seat          the planner, while this node leads group 0            planner_seat.h
//   news          tells links, file and peers of the nodes              node_news.h
#pragma once

#include "system/replica/host/membership/address_search.h"
#include "system/replica/host/membership/node_news.h"
#include "system/replica/host/membership/placing.h"
#include "system/replica/host/membership/planner_seat.h"
#include "system/replica/host/membership/registration.h"
#include "system/replica/host/membership/replica_moves.h"

namespace quern::replica {

class Membership {
public:
    // All arguments outlive this object. `nodes_changed` runs when the view has other nodes, or other records of them.
    Membership(GroupHost& host, const HostOptions& options, HostedGroups& groups, PeerLinks& links,
               SnapshotExchange& snapshots, Callback<void()> nodes_changed);

    // Begins, once the links are connected and the groups on disk have started. `process` is HelloReply::process.
    void start(uint64_t process);
    // Does nothing more, since the node stops.
    void stop() { running_ = false; }
    void every_ping();
    void on_pong() { registration_.bootstrap_if_needed(); }
    void on_peer_met(NodeId peer) { news_.tell(peer); }
    void session_began(NodeId peer) { search_.session_began(peer); }
    void on_stranger(const link::Link& link);
    void status_changed(GroupId group);
    void catalogue_changed();
    // Answers a Meet query. already_exists: it claims an address for a node that is running at another one.
    // unavailable: see check_addresses().
    Result<AddressBook::Records> meet(const AddressBook::Records& nodes);
    // Fails while the recorded addresses must not be passed on, since they may be those of another copy of the cluster.
    Result<void> check_addresses() const;

    const ClusterView& view() const { return view_; }
    AddressBook::Records addresses() const { return book_.nodes(); }
    const PlannerSeat& seat() const { return seat_; }
    PlannerSeat& seat() { return seat_; }
    const LoadMeter& meter() const { return meter_; }
    NodeId catalogue_leader() const { return calls_.leader(); }
    CatalogueCalls& calls() { return calls_; }
    // Adds what the planner and the groups that this node leads are doing.
    void describe(wire::GroupStatusAnswer& status) const;

private:
    Result<void> take(AddressBook::Records nodes);
    void view_taken(bool changed);
    void act_soon(Duration after);
    void act();

    GroupHost& host_;
    HostedGroups& groups_;
    PeerLinks& links_;
    const uint32_t level_max_;
    ClusterView view_;
    AddressBook book_;
    AddressSearch search_;
    CatalogueCalls calls_;
    PlacementWatch watch_;
    Registration registration_;
    Placing placing_;
    ReplicaMoves moves_;
    LoadMeter meter_;
    PlannerSeat seat_;
    NodeNews news_;
    SeldomLog refusals_;
    bool running_ = false;
    OwnedTimer timer_;
    LifeGuard guard_;
};

}  // namespace quern::replica
