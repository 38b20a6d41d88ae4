#include "system/daemon/encryption.h"

#include <fmt/format.h>

#include <algorithm>

namespace quern::daemon {

namespace {

// Returns the first address, of this node or of others, that is not a loopback address; empty if there is none.
std::string open_address(const node::Config& config) {
    std::vector<Endpoint> all;
    if (config.role != node::Role::storage) all.push_back(config.client_at);
    if (config.role != node::Role::balancer) all.push_back(config.peer_at);
    if (config.sqs_at) all.push_back(*config.sqs_at);
    if (config.admin_at) all.push_back(*config.admin_at);
    for (const metadata::NodeRecord& node : config.nodes) all.push_back({node.host, node.peer_port});
    all.insert(all.end(), config.join.begin(), config.join.end());
    const auto open = std::find_if(all.begin(), all.end(), [](const Endpoint& at) { return !is_loopback(at.host); });
    return open == all.end() ? std::string() : open->to_string();
}

}  // namespace

Result<std::optional<os::TlsFiles>> parse_tls(ConfigReader& top, const toml::table& table) {
    if (!top.has("tls")) return std::optional<os::TlsFiles>();
    const toml::table none;
    const toml::table* entry = table["tls"].as_table();
    if (entry == nullptr && table.contains("tls")) top.complain("tls", "must be a table");
    ConfigReader reader = top.within("tls", entry != nullptr ? *entry : none);
    os::TlsFiles files;
    files.certificate = reader.path("certificate");
    files.key = reader.path("key");
    files.authority = reader.path("authority");
    files.certificate_required = reader.flag("clients_need_certificates", false);
    files.host_checked = false;  // nodes are identified by number (wire/node_name.h), wherever they are
    if (Result<void> right = reader.finish(); !right) return fail(std::move(right.error()));
    return std::optional<os::TlsFiles>(std::move(files));
}

Result<void> check_encryption(const DaemonConfig& config, bool unencrypted) {
    if (config.tls && unencrypted) {
        return fail(ErrorCode::invalid_argument, "both [tls] and unencrypted = true are set; remove one of them");
    }
    if (config.tls || unencrypted) return {};
    const std::string address = open_address(config.node);
    if (address.empty()) return {};
    return fail(ErrorCode::invalid_argument,
                fmt::format("other machines can connect to {}, but TLS is not set up. Either create certificates "
                            "(`quern certificate --help`) and set them under [tls], or, if the network between nodes "
                            "and clients is private and trusted, set unencrypted = true, or QUERND_UNENCRYPTED=true in "
                            "the environment, which still allows a rollback to the first release",
                            address));
}

}  // namespace quern::daemon
