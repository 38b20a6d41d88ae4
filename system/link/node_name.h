// Names nodes at peer ports. One name goes with the proof of the cluster's secret. The other one must be in the node's
// certificate when the port speaks TLS. Balancers are nodes, too.
//
// A certificate names a node by its number within the cluster, as the DNS name "node-3.<32 digits of the cluster
// id>.quern". Every PKI can write a name of that kind. The cluster id in it keeps out nodes of other clusters that
// trust the same authority. A node keeps its name when it moves to another host. A wildcard names nobody. A node
// that joins gets its id from the cluster, so its record says which number its certificate has.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "system/base/cluster_keys.h"
#include "system/base/ids.h"
#include "system/io/network.h"

namespace quern::link {

struct NodeName {
    NodeId id;             // 0: it has yet to get one, and may show the certificate of any node
    NodeUuid uuid;         // of its disk; a pure balancer has none
    NodeId certificate{};  // the number in its certificate's name; 0: its id

    NodeId certificate_number() const { return certificate ? certificate : id; }
};

// Returns "node:<id>:<uuid>", or "node:<id>/<certificate>:<uuid>" if these numbers differ.
std::string to_string(const NodeName& name);
std::optional<NodeName> parse_node_name(std::string_view text);

// Returns the secrets that prove this name at a peer port; none if it is no node's name.
std::vector<std::vector<uint8_t>> node_secrets(const ClusterKeys& keys, std::string_view name);

// With node 0 the name stands for any node of the cluster.
std::string certificate_name(const ClusterId& cluster, NodeId node);

// Returns the number of the node that one of these names of a certificate stands for; 0 if none fits `wanted`.
NodeId certified_node(const std::vector<std::string>& names, std::string_view wanted);

// Checks the peer's certificate. The error is certificate_refused if the stream speaks TLS and no certificate with this
// name was shown.
Result<void> check_certificate(const Channel& channel, const std::string& name);

}  // namespace quern::link
