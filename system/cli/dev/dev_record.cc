#include "system/cli/dev/dev_record.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <sstream>

#include "system/os/toml.h"

namespace quern::cli {

namespace {

// A cluster whose nodes never changed keeps the first format, which older versions read.
constexpr int64_t first_format = 1;
constexpr int64_t format_version = 2;

bool has_changed(const DevCluster& cluster) { return !cluster.added.empty() || !cluster.removed.empty(); }

std::string id_text(const ClusterId& id) { return fmt::format("{:016x}{:016x}", id.high, id.low); }

std::string to_text(const toml::table& table) {
    std::ostringstream text;
    text << toml::toml_formatter(table) << '\n';
    return std::move(text).str();
}

// Reads the nodes that were added and removed. Returns false if they make no sense.
bool read_changes(const toml::table& table, DevCluster& cluster) {
    cluster.added.clear();
    cluster.removed.clear();
    for (const char* list : {"added", "removed"}) {
        if (table.contains(list) && !table[list].is_array()) return false;
    }
    for (size_t i = 0; table["removed"][i]; ++i) {
        const int64_t node = table["removed"][i].value_or(int64_t{0});
        if (node < 1 || node > INT32_MAX) return false;
        cluster.removed.insert(static_cast<uint32_t>(node));
    }
    for (size_t i = 0; table["added"][i]; ++i) {
        const int64_t node = table["added"][i]["node"].value_or(int64_t{0});
        const int64_t port = table["added"][i]["port"].value_or(int64_t{0});
        if (node <= cluster.nodes || node > INT32_MAX || port < 1 || port > dev_first_port_max) return false;
        if (cluster.removed.contains(static_cast<uint32_t>(node))) return false;
        cluster.added[static_cast<uint32_t>(node)] = static_cast<uint16_t>(port);
    }
    return !cluster.members().empty() && cluster.members().size() <= dev_nodes_max;
}

toml::array founder_list(const DevCluster& cluster) {
    toml::array nodes;
    for (uint32_t i = 1; i <= cluster.nodes; ++i) {
        nodes.push_back(toml::table{{"id", int64_t{i}},
                                    {"host", cluster.client_endpoint(i).host},
                                    {"peer_port", int64_t{cluster.peer_endpoint(i).port}},
                                    {"client_port", int64_t{cluster.client_endpoint(i).port}}});
    }
    return nodes;
}

}  // namespace

bool parse_cluster_id(const std::string& text, ClusterId& id) {
    const char* begin = text.data();
    return text.size() == 32 && std::from_chars(begin, begin + 16, id.high, 16).ptr == begin + 16 &&
           std::from_chars(begin + 16, begin + 32, id.low, 16).ptr == begin + 32;
}

Result<void> read_dev_record(const std::string& path, DevCluster& cluster) {
    const Result<toml::table> read = os::read_toml(path);
    if (!read) return fail(read.error());
    const toml::table& table = *read;
    const int64_t format = table["format"].value_or(int64_t{0});
    if (format < first_format || format > format_version) {
        return fail(Error(ErrorCode::data_version_unknown,
                          fmt::format("{} was written in format {}, but this version supports format {}", path, format,
                                      format_version)));
    }
    const int64_t nodes = table["nodes"].value_or(int64_t{0});
    const int64_t port = table["port"].value_or(int64_t{0});
    const bool ok = parse_cluster_id(table["cluster"].value_or(std::string()), cluster.id) && nodes >= 1 &&
                    nodes <= dev_nodes_max && port >= 1 && port <= 65535;
    if (!ok) return fail(ErrorCode::corrupt, path + " does not describe a cluster");
    cluster.nodes = static_cast<uint32_t>(nodes);
    cluster.port = static_cast<uint16_t>(port);
    cluster.region = table["region"].value_or(std::string());
    if (!read_changes(table, cluster)) return fail(ErrorCode::corrupt, path + " does not describe a cluster's nodes");
    return {};
}

std::string dev_record(const DevCluster& cluster) {
    toml::table table{{"format", has_changed(cluster) ? format_version : first_format},
                      {"cluster", id_text(cluster.id)},
                      {"nodes", int64_t{cluster.nodes}},
                      {"port", int64_t{cluster.port}}};
    toml::array added;
    for (const auto& [node, port] : cluster.added) {
        added.push_back(toml::table{{"node", int64_t{node}}, {"port", int64_t{port}}});
    }
    toml::array removed;
    for (const uint32_t node : cluster.removed) removed.push_back(int64_t{node});
    if (!cluster.region.empty()) table.insert("region", cluster.region);
    if (!added.empty()) table.insert("added", std::move(added));
    if (!removed.empty()) table.insert("removed", std::move(removed));
    return to_text(table);
}

std::string node_config(const DevCluster& cluster, uint32_t node) {
    toml::table table{
        {"role", "all"},
        {"cluster", id_text(cluster.id)},
        {"client", cluster.client_endpoint(node).to_string()},
        {"peer", cluster.peer_endpoint(node).to_string()},
        {"admin", cluster.admin_endpoint(node).to_string()},
        {"sqs", cluster.sqs_endpoint(node).to_string()},
        {"data", cluster.data_directory(node)},
        {"secret_file", cluster.directory + "/cluster.secret"},
        {"audit_file", fmt::format("{}/node{}.audit", cluster.directory, node)},
    };
    if (!cluster.region.empty()) table.insert("sqs_region", cluster.region);
    if (node <= cluster.nodes) {
        table.insert("node", int64_t{node});
        table.insert("admin_secret_file", cluster.secret_file());
        table.insert("replication", int64_t{std::min<uint32_t>(3, cluster.nodes)});
        table.insert("nodes", founder_list(cluster));
    }
    // A founder that loses its data needs these too, since the other founders may be gone.
    toml::array join;
    for (const uint32_t member : cluster.members()) join.push_back(cluster.peer_endpoint(member).to_string());
    if (has_changed(cluster)) table.insert("join", std::move(join));
    return to_text(table);
}

}  // namespace quern::cli
