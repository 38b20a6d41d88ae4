#include "system/replica/host/membership/address_book.h"

#include <algorithm>

#include "system/base/limits.h"

namespace quern::replica {

void AddressBook::follow_view() {
    const metadata::NodeRecord* own = view_.node(options_.self);
    if (own == nullptr || !own->version || recorded_ == peer_address(*own)) return;
    // A withdrawal while this node runs comes from the cluster that it is connected to.
    const bool is_withdrawal = recorded_ && own->peer_port == 0;
    recorded_ = peer_address(*own);
    if (!is_withdrawal) confirmed_ = own->has_address_of(options_.own);
}

bool AddressBook::take_claim(const metadata::NodeRecord& claim, Instant expires) {
    const auto known = claims_.find(claim.id);
    if (claim.id == options_.self || (known == claims_.end() && claims_.size() >= limits::nodes_max)) return false;
    const bool is_new = known == claims_.end() || known->second.node != claim;
    claims_[claim.id] = {claim, expires};
    return is_new;
}

bool AddressBook::expire_claims(Instant now) {
    return std::erase_if(claims_, [now](const auto& claim) { return claim.second.expires <= now; }) > 0;
}

AddressBook::Records AddressBook::nodes() const {
    std::map<NodeId, metadata::NodeRecord> nodes = view_.nodes();
    for (auto& [id, node] : nodes) {
        if (!confirmed_) node.peer_port = 0;
    }
    const auto place = [&nodes](NodeId id, const metadata::NodeRecord& at) {
        metadata::NodeRecord& node = nodes.try_emplace(id, at).first->second;
        node.id = id;
        node.host = at.host;
        node.peer_port = at.peer_port;
    };
    for (const auto& [id, claim] : claims_) place(id, claim.node);
    place(options_.self, options_.own);
    Records list;
    list.reserve(nodes.size());
    for (auto& [id, node] : nodes) list.push_back(std::move(node));
    return list;
}

AddressBook::Records AddressBook::claims() const {
    Records list;
    list.reserve(claims_.size());
    for (const auto& [id, claim] : claims_) list.push_back(claim.node);
    return list;
}

AddressBook::Records initial_members(const HostOptions& options) {
    ClusterView view;
    view.take(options.nodes);
    view.take(options.known);
    AddressBook book(options, view);
    book.follow_view();
    AddressBook::Records nodes = book.nodes();
    std::erase_if(nodes, [&options](const metadata::NodeRecord& node) {
        return std::ranges::count(options.nodes, node.id, &metadata::NodeRecord::id) == 0;
    });
    return nodes;
}

}  // namespace quern::replica
