// Exchanges claims (address_book.h) with nodes that the catalogue does not lead to, and stops this process if another
// one runs as the same node.
//
// It logs in without the node's id, so nothing but Meet passes before the other side has accepted the claim. It dials:
// * while this node must claim its address: the addresses in the configuration, and those that other nodes claim;
// * while it has not reached all peers since its start: the configured addresses that no record names;
// * while it reaches peers and none has dialled it: its own address, to see which process answers there.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>

#include "system/base/telemetry/seldom_log.h"
#include "system/replica/group/group_host.h"
#include "system/replica/host/membership/address_book.h"
#include "system/replica/peers/peer_links.h"

namespace quern::replica {

class AddressSearch final : private link::LinkHandler {
public:
    // All arguments outlive this object. `met` gets a responding node's own claim, and its records if it sent any.
    AddressSearch(GroupHost& host, const HostOptions& options, const PeerLinks& links, const ClusterView& view,
                  const AddressBook& book, Callback<void(const AddressBook::Records&)> met)
        : host_(host),
          options_(options),
          links_(links),
          view_(view),
          book_(book),
          met_(std::move(met)),
          log_(host.env().log) {}

    // `process` is what this node's peer port sends as HelloReply::process.
    void start(uint64_t process);
    void every_ping();
    void session_began(NodeId peer) { dialled_by_.insert(peer); }
    metadata::NodeRecord own_claim() const;

private:
    struct Contact {
        std::unique_ptr<link::Link> link;
        NodeId node;                           // who answers there; 0: nobody who can be asked
        std::optional<int64_t> refuses_since;  // by its own clock
    };
    std::set<Endpoint> wanted() const;
    void dial(const Endpoint& at);
    void ask(Contact& contact);
    void on_answer(const Endpoint& at, const Result<wire::Frame>& frame);
    void on_refusal(Contact& contact, const Error& refusal);
    void explain_wait();
    void on_link_up(link::Link& link, const wire::HelloReply& server) override;
    void on_link_down(link::Link& link, const Error& reason) override;
    void on_link_frame(link::Link& /*link*/, wire::Frame /*frame*/) override {}

    GroupHost& host_;
    const HostOptions& options_;
    const PeerLinks& links_;
    const ClusterView& view_;
    const AddressBook& book_;
    Callback<void(const AddressBook::Records&)> met_;
    uint64_t process_ = 0;
    Instant links_due_;  // by then the links of a starting node are normally up
    bool has_moved_ = false;
    bool has_reached_all_ = false;
    std::set<NodeId> dialled_by_;
    std::map<NodeId, Endpoint> hearsay_;  // claims that were made to other nodes
    std::map<Endpoint, Contact> contacts_;
    SeldomLog log_;
    LifeGuard guard_;
};

// Returns the refusal of a claim for a node that is running at this other address. A peer adds two readings of its
// monotonic clock: the present as `limit`, and the last time at which that node was surely alive as `actual`.
Error runs_elsewhere(NodeId node, const Endpoint& at);

}  // namespace quern::replica
