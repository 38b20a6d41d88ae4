#include "system/cli/dev/dev_members.h"

namespace quern::cli {

const wire::ClusterStatusResponse::Node* node_of_member(const DevCluster& cluster,
                                                        const wire::ClusterStatusResponse& status, uint32_t number) {
    const wire::ClusterStatusResponse::Node* last = nullptr;
    for (const auto& node : status.nodes) {
        // A node with a lower id had the address before this member was added.
        if (node.record.id.value < number) continue;
        if (Endpoint{node.record.host, node.record.peer_port} != cluster.peer_endpoint(number)) continue;
        if (last == nullptr || node.record.id > last->record.id) last = &node;
    }
    return last;
}

uint32_t member_with_id(const DevCluster& cluster, const wire::ClusterStatusResponse& status, NodeId id) {
    for (const uint32_t number : cluster.members()) {
        const auto* node = node_of_member(cluster, status, number);
        if (node != nullptr && node->record.id == id) return number;
    }
    return 0;
}

std::string endpoints_text(const DevCluster& cluster) {
    std::string text;
    for (const uint32_t node : cluster.members()) {
        text += (text.empty() ? "" : ",") + cluster.client_endpoint(node).to_string();
    }
    return text;
}

}  // namespace quern::cli
