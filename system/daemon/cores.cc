#include "system/daemon/cores.h"

#include <fmt/format.h>

#include <algorithm>

namespace quern::daemon {

namespace {

struct PortRange {
    std::string field;
    uint32_t first = 0;
    uint32_t last = 0;

    bool meets(const PortRange& other) const { return first <= other.last && other.first <= last; }
    std::string text() const {
        return first == last ? fmt::format("port {}", first) : fmt::format("ports {} to {}", first, last);
    }
};

// Returns null unless the file describes a founder.
const metadata::NodeRecord* listed_record(const node::Config& config) {
    const auto listed = std::ranges::find(config.nodes, config.self, &metadata::NodeRecord::id);
    return config.role == node::Role::balancer || listed == config.nodes.end() ? nullptr : &*listed;
}

std::vector<PortRange> port_ranges(const node::Config& config, uint32_t count) {
    std::vector<PortRange> ranges;
    const auto add = [&](const char* field, uint32_t first, uint32_t size) {
        ranges.push_back({field, first, first + size - 1});
    };
    if (config.role != node::Role::storage) add("client", config.client_at.port, 1);
    if (config.role != node::Role::balancer) add("peer", config.peer_at.port, count);
    if (config.sqs_at) add("sqs", config.sqs_at->port, 1);
    if (config.admin_at) add("admin", config.admin_at->port, count);
    return ranges;
}

// Says what keeps the children of a founder from their peer ports; empty if nothing does. A child that joined at the
// address of another founder would replace it.
std::string conflict_with_list(const node::Config& config, uint32_t count) {
    const metadata::NodeRecord* own = listed_record(config);
    if (own == nullptr) return {};
    if (own->peer_port != config.peer_at.port) {
        return fmt::format("`peer` must use the port that [[nodes]] lists for this node, {}", own->peer_port);
    }
    const PortRange peers{"peer", own->peer_port, own->peer_port + count - 1};
    for (const metadata::NodeRecord& other : config.nodes) {
        if (&other == own || other.host != own->host || !peers.meets({"", other.peer_port, other.peer_port})) continue;
        return fmt::format("`peer` uses {}, which overlaps the port of node {} in [[nodes]]", peers.text(),
                           other.id.value);
    }
    return {};
}

std::string port_conflict(const node::Config& config, uint32_t count) {
    const std::vector<PortRange> ranges = port_ranges(config, count);
    for (auto range = ranges.begin(); range != ranges.end(); ++range) {
        if (range->first == 0) return fmt::format("`{}` needs a fixed port", range->field);
        if (range->last > UINT16_MAX) {
            return fmt::format("`{}` uses {}, but the highest port is {}", range->field, range->text(), UINT16_MAX);
        }
        const auto met = std::find_if(ranges.begin(), range, [&](const PortRange& one) { return one.meets(*range); });
        if (met == range) continue;
        return fmt::format("`{}` uses {} and `{}` uses {}; they must not overlap", met->field, met->text(),
                           range->field, range->text());
    }
    return conflict_with_list(config, count);
}

uint16_t port_of_child(uint16_t first, uint32_t child) { return static_cast<uint16_t>(first + child - 1); }

// Turns the configuration into that of a node which gets its number from the cluster, or draws one.
void make_joiner(node::Config& config, ChildPlace place) {
    if (const metadata::NodeRecord* own = listed_record(config)) config.advertised_host = own->host;
    for (const metadata::NodeRecord& node : config.nodes) config.join.push_back({node.host, node.peer_port});
    if (config.role != node::Role::balancer) {
        // The nodes of this host know the cluster, also when those that the file names have left it.
        const std::string& host = config.advertised_host.empty() ? config.peer_at.host : config.advertised_host;
        const uint32_t asked = place.child == 1 ? place.count : 1;
        for (uint32_t other = 1; other <= asked; ++other) {
            const Endpoint at{host, port_of_child(config.peer_at.port, other)};
            if (std::ranges::count(config.join, at) == 0) config.join.push_back(at);
        }
    }
    if (config.self) config.certificate = config.self;
    config.self = {};
    config.nodes.clear();
}

}  // namespace

uint32_t child_count(uint32_t configured, uint32_t usable) {
    // One core is left to the kernel's work for network and disks.
    return configured != 0 ? configured : std::clamp(usable, 2u, cores_max + 1) - 1;
}

Result<void> check_child_ports(const DaemonConfig& config, uint32_t count) {
    const std::string conflict = count > 1 ? port_conflict(config.node, count) : std::string();
    if (conflict.empty()) return {};
    return fail(Error(ErrorCode::invalid_argument, fmt::format("{}: with {} cores {}", config.file, count, conflict))
                    .with_advice());
}

std::string child_directory(const std::string& data, uint32_t child) {
    return child == 1 ? data : fmt::format("{}/child-{}", data, child);
}

DaemonConfig child_config(const DaemonConfig& config, ChildPlace place) {
    DaemonConfig own = config;
    own.data_directory = child_directory(config.data_directory, place.child);
    node::Config& node = own.node;
    if (place.child > 1 || place.first_joins) make_joiner(node, place);
    if (node.role != node::Role::balancer) node.peer_at.port = port_of_child(node.peer_at.port, place.child);
    if (node.admin_at) node.admin_at->port = port_of_child(node.admin_at->port, place.child);
    return own;
}

}  // namespace quern::daemon
