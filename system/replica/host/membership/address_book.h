// Decides at which address this node dials each other node (docs/internals/membership.md#addresses). Pure.
//
// A node's configuration says where that node is, and the catalogue records it for all others. A node that is not at
// its recorded address may be part of a copy of the cluster, whose records lead to the original. So it dials no recorded
// address until the records are *confirmed*. Meanwhile nodes find each other by *claims*: records without a version, in
// which a running node states its own address.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "system/replica/host/registry/cluster_view.h"
#include "system/replica/host/registry/options.h"

namespace quern::replica {

inline Endpoint peer_address(const metadata::NodeRecord& node) { return {node.host, node.peer_port}; }
// Records from [[nodes]] have no version either, but name no disk.
inline bool is_claim(const metadata::NodeRecord& node) { return node.id && node.uuid && !node.version; }

class AddressBook {
public:
    using Records = std::vector<metadata::NodeRecord>;
    // Both arguments outlive this object.
    AddressBook(const HostOptions& options, const ClusterView& view)
        : options_(options), view_(view), confirmed_(!options.nodes.empty() || !options.known.empty()) {}

    // To be called when the view has changed.
    void follow_view();
    // These three return true if nodes() may have changed. confirm() notes that the view has taken a peer's records,
    // which a peer passes on only if they are confirmed.
    bool confirm() { return !std::exchange(confirmed_, true); }
    bool take_claim(const metadata::NodeRecord& claim, Instant expires);
    bool expire_claims(Instant now);

    bool is_confirmed() const { return confirmed_; }
    // True while other nodes cannot rely on the catalogue to find this one.
    bool must_claim() const { return !confirmed_ || (recorded_ && *recorded_ != peer_address(options_.own)); }
    // Returns all nodes, this one included, with the addresses to dial. A peer port of 0 means that there is none.
    Records nodes() const;
    Records claims() const;

private:
    struct Claim {
        metadata::NodeRecord node;
        Instant expires;
    };

    const HostOptions& options_;
    const ClusterView& view_;
    bool confirmed_;
    std::optional<Endpoint> recorded_;  // this node's address in the view
    std::map<NodeId, Claim> claims_;
};

// Returns the initial members with the addresses to dial while the node's groups are still loading.
AddressBook::Records initial_members(const HostOptions& options);

}  // namespace quern::replica
