#include "system/daemon/encryption.h"

#include <fmt/format.h>

#include <algorithm>

#include "system/base/typed_words.h"

namespace quern::daemon {

namespace {

// Returns the first address without TLS, of this node or of others, that is not a loopback address; empty if there is
// none.
std::string open_address(const node::Config& config, const ClientTls& client_tls) {
    std::vector<Endpoint> all;
    if (config.role != node::Role::storage && !client_tls.on_client) all.push_back(config.client_at);
    if (config.role != node::Role::balancer) all.push_back(config.peer_at);
    if (config.sqs_at && !client_tls.on_sqs) all.push_back(*config.sqs_at);
    if (config.admin_at && !client_tls.on_admin) all.push_back(*config.admin_at);
    for (const metadata::NodeRecord& node : config.nodes) all.push_back({node.host, node.peer_port});
    all.insert(all.end(), config.join.begin(), config.join.end());
    const auto open = std::find_if(all.begin(), all.end(), [](const Endpoint& at) { return !is_loopback(at.host); });
    return open == all.end() ? std::string() : open->to_string();
}

// Returns a reader for a table that is in the file, or only in overrides.
ConfigReader tls_table_reader(ConfigReader& top, const toml::table& table, std::string_view name) {
    static const toml::table none;
    const toml::table* entry = table[name].as_table();
    if (entry == nullptr && table.contains(name)) top.complain(name, "must be a table");
    return top.within(name, entry != nullptr ? *entry : none);
}

void read_public_ports(ConfigReader& reader, const node::Config& config, bool has_tls, ClientTls& client_tls) {
    // Without [tls], native clients are set up for plaintext, which a port with TLS would refuse.
    std::vector<std::string> ports = {"sqs", "admin"};
    if (has_tls) ports.emplace_back("client");
    if (reader.has("ports")) ports = reader.list("ports");
    for (const std::string& given : ports) {
        const std::string port = to_lower_ascii(given);
        if (port == "sqs") {
            client_tls.on_sqs = config.sqs_at.has_value();
        } else if (port == "admin") {
            client_tls.on_admin = config.admin_at.has_value();
        } else if (port == "client") {
            client_tls.on_client = config.role != node::Role::storage;
        } else {
            reader.complain("ports", R"(must be a list of "sqs", "admin" and "client")");
        }
    }
    if (client_tls.on_sqs || client_tls.on_admin || client_tls.on_client) return;
    reader.complain("ports", "names no port that this node has; set `sqs` or `admin`, or add \"client\" to the list");
}

}  // namespace

Result<std::optional<os::TlsFiles>> parse_tls(ConfigReader& top, const toml::table& table) {
    if (!top.has("tls")) return std::optional<os::TlsFiles>();
    ConfigReader reader = tls_table_reader(top, table, "tls");
    os::TlsFiles files;
    files.certificate = reader.path("certificate");
    files.key = reader.path("key");
    files.authority = reader.path("authority");
    files.certificate_required = reader.flag("clients_need_certificates", false);
    files.use = os::TlsFiles::Use::node;
    files.host_checked = false;  // nodes are identified by number (wire/node_name.h), wherever they are
    if (Result<void> right = reader.finish(); !right) return fail(std::move(right.error()));
    return std::optional<os::TlsFiles>(std::move(files));
}

Result<ClientTls> parse_client_tls(ConfigReader& top, const toml::table& table, const node::Config& config) {
    ClientTls client_tls;
    client_tls.http_allows_tls12 = top.choice("http_tls_min_version", {"1.3", "1.2"}) == "1.2";
    client_tls.proxy_terminates_tls = top.flag("proxy_terminates_tls", false);
    if (client_tls.proxy_terminates_tls && config.trusted_proxies.empty())
        top.complain("proxy_terminates_tls", "needs the proxy's address in trusted_proxies");
    if (!top.has("public_tls")) return client_tls;
    ConfigReader reader = tls_table_reader(top, table, "public_tls");
    os::TlsFiles& files = client_tls.public_files.emplace();
    files.certificate = reader.path("certificate");
    files.key = reader.path("key");
    files.use = os::TlsFiles::Use::public_server;
    read_public_ports(reader, config, top.has("tls"), client_tls);
    if (Result<void> right = reader.finish(); !right) return fail(std::move(right.error()));
    return client_tls;
}

os::ClientPorts client_ports_of(const DaemonConfig& config) {
    os::ClientPorts ports;
    const ClientTls& client_tls = config.client_tls;
    if (client_tls.on_sqs) ports.public_at.insert(*config.node.sqs_at);
    if (client_tls.on_admin) ports.public_at.insert(*config.node.admin_at);
    if (client_tls.on_client) ports.public_at.insert(config.node.client_at);
    ports.http_allows_tls12 = client_tls.http_allows_tls12;
    ports.trusted_proxies = config.node.trusted_proxies;
    ports.proxy_idle_time = config.node.http_idle_time;
    ports.proxy_terminates_tls = client_tls.proxy_terminates_tls;
    return ports;
}

Result<void> check_encryption(const DaemonConfig& config, bool unencrypted) {
    if (config.tls && unencrypted) {
        return fail(ErrorCode::invalid_argument, "both [tls] and unencrypted = true are set; remove one of them");
    }
    if (config.tls || unencrypted) return {};
    const std::string address = open_address(config.node, config.client_tls);
    if (address.empty()) return {};
    return fail(ErrorCode::invalid_argument,
                fmt::format("other machines can connect to {}, but TLS is not set up. Either create certificates "
                            "(`quern certificate --help`) and set them under [tls], or, if the network between nodes "
                            "and clients is private and trusted, set unencrypted = true, or QUERND_UNENCRYPTED=true in "
                            "the environment, which still allows a rollback to the first release",
                            address));
}

}  // namespace quern::daemon
