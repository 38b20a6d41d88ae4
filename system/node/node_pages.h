// The pages of a node's admin endpoint: /metrics (Prometheus text), /health (200 while the process works), /ready
// (200 while requests may be sent to the node, else 503 and the reason), /drained and /safe-to-stop (likewise;
// departure.h). The node owns them.
#pragma once

#include "system/node/admin_endpoint.h"

namespace quern::replica {
class ReplicaHost;
}

namespace quern::node {

class Node;

class NodePages final : public AdminPages {
public:
    NodePages(Env& env, Node& node) : env_(env), node_(node) {}
    std::optional<HttpPage> page(const std::string& path) override;

private:
    // Returns what `reason` says of the storage role. A node without one has no reason.
    std::string of_storage(std::string (*reason)(const replica::ReplicaHost&));
    // These compute gauges when somebody asks for them.
    void take_gauges();
    void take_storage_gauges();

    Env& env_;
    Node& node_;
};

}  // namespace quern::node
