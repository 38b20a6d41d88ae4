// Brings this node's own queries and commands to the leader of group 0, wherever that is.
#pragma once

#include "system/replica/host/registry/hosted_groups.h"
#include "system/replica/peers/peer_links.h"

namespace quern::replica {

class CatalogueCalls {
public:
    CatalogueCalls(GroupHost& host, HostedGroups& groups, PeerLinks& links)
        : host_(host), groups_(groups), links_(links) {}

    // Asks once, and once more if the answer names another leader. `done` runs from the loop. Whoever gets an error
    // asks again later, and then another node is tried.
    void ask(wire::Query query, Callback<void(Result<wire::QueryReply>)> done) {
        ask(guess(), std::move(query), true, std::move(done));
    }
    // Does the same for a command. The error may be the catalogue's.
    void change(decltype(metadata::Command::operation) operation, Callback<void(Result<void>)> done);
    // Returns the node that led when it was last heard of; 0: none.
    NodeId leader() const;

private:
    NodeId guess();
    void ask(NodeId node, wire::Query query, bool follows_hint, Callback<void(Result<wire::QueryReply>)> done);

    GroupHost& host_;
    HostedGroups& groups_;
    PeerLinks& links_;
    NodeId answered_;  // the leader that answered the last call
    size_t turn_ = 0;
    LifeGuard guard_;
};

}  // namespace quern::replica
