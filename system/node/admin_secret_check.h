// Warns if the administrator's secret in a node's configuration is not the one that the cluster has. That secret is only
// used when the cluster is created, or by a reset (admin_reset.h), so editing the file has no effect by itself.
#pragma once

#include <string>

#include "system/node/node.h"
#include "system/wire/peer_messages.h"

namespace quern::node {

class AdminSecretCheck {
public:
    // The node outlives this object.
    AdminSecretCheck(Env& env, Node& node) : env_(env), node_(node), timer_(env.timers) {}

    // Compares these with the catalogue, as soon as its leader answers. Does nothing for an empty secret, or on a node
    // without storage.
    void check(std::string key_id, std::string secret);

private:
    void ask();
    void ask_later();
    void on_reply(const Result<wire::QueryReply>& reply);

    Env& env_;
    Node& node_;
    std::string key_id_;
    std::string secret_;
    uint64_t checks_ = 0;  // responses for an earlier one are ignored
    OwnedTimer timer_;
    LifeGuard guard_;
};

}  // namespace quern::node
