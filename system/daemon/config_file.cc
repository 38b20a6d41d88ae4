#include "system/daemon/config_file.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <filesystem>

#include "system/base/secret_text.h"
#include "system/base/typed_words.h"
#include "system/daemon/config_reader.h"
#include "system/daemon/emulator.h"
#include "system/daemon/encryption.h"
#include "system/daemon/memory_limits.h"
#include "system/daemon/proxy_settings.h"
#include "system/daemon/test_fields.h"
#include "system/os/secret_file.h"
#include "system/os/toml.h"

namespace quern::daemon {

namespace {

void complain_of_file(ConfigReader& reader, std::string_view field, const Error& cause) {
    reader.complain(field, "names a file that cannot be used: " + cause.detail,
                    cause.code == ErrorCode::not_found ? cause.code : ErrorCode::invalid_argument);
}

std::vector<std::string> read_lines(ConfigReader& reader, std::string_view field) {
    Result<std::vector<std::string>> lines = os::read_secret_file(reader.path(field));
    if (lines) return std::move(*lines);
    complain_of_file(reader, field, lines.error());
    return {};
}

// Reads the cluster's secrets, one per line. The first is used; the others are accepted as well.
std::vector<std::vector<uint8_t>> read_cluster_secrets(ConfigReader& reader) {
    Result<std::vector<std::vector<uint8_t>>> secrets = os::read_cluster_secrets(reader.path("secret_file"));
    if (secrets) return std::move(*secrets);
    complain_of_file(reader, "secret_file", secrets.error());
    return {};
}

std::string read_admin_secret(ConfigReader& reader) {
    const std::vector<std::string> lines = read_lines(reader, "admin_secret_file");
    return lines.empty() ? std::string() : lines.front();
}

node::Role parse_role(ConfigReader& reader) {
    const std::string_view role = reader.choice("role", {"all", "balancer", "storage"});
    if (role == "balancer") return node::Role::balancer;
    return role == "storage" ? node::Role::storage : node::Role::all;
}

LogLevel parse_level(ConfigReader& reader) {
    const std::string_view level = reader.choice("log_level", {"debug", "info", "warning", "error"}, 1);
    if (level == "debug") return LogLevel::debug;
    if (level == "warning") return LogLevel::warning;
    return level == "error" ? LogLevel::error : LogLevel::info;
}

os::LogFormat parse_log_format(ConfigReader& reader) {
    return reader.choice("log_format", {"text", "json"}) == "json" ? os::LogFormat::json : os::LogFormat::text;
}

AuditLevel parse_audit_level(ConfigReader& reader) {
    const std::string_view level = reader.choice("audit_level", {"changes", "refusals", "off"});
    if (level == "off") return AuditLevel::off;
    return level == "refusals" ? AuditLevel::refusals : AuditLevel::changes;
}

ClusterId parse_cluster(ConfigReader& reader) {
    const std::string text(trim_blanks(reader.text("cluster")));
    ClusterId id;
    const bool ok = text.size() == 32 &&
                    std::from_chars(text.data(), text.data() + 16, id.high, 16).ptr == text.data() + 16 &&
                    std::from_chars(text.data() + 16, text.data() + 32, id.low, 16).ptr == text.data() + 32;
    if (!ok && !text.empty()) reader.complain("cluster", "must be 32 hexadecimal digits");
    return id;
}

// Every envelope has it, and consumers parse it.
std::string read_signing_cert_url(ConfigReader& reader) {
    constexpr std::string_view field = "sns_signing_cert_url";
    std::string url(trim_blanks(reader.text(field, "")));
    const bool is_url = (url.starts_with("https://") || url.starts_with("http://")) && url.size() <= 512 &&
                        std::ranges::all_of(url, [](char c) { return c > ' ' && c <= '~' && c != '"' && c != '\\'; });
    if (!url.empty() && !is_url) reader.complain(field, "must be an http or https URL of at most 512 characters");
    return url;
}

// Reads who and where the node is, and whom it asks.
void read_place(ConfigReader& reader, bool joins, node::Config& config) {
    const std::optional<int64_t> no_id = joins ? std::optional<int64_t>(0) : std::nullopt;
    config.self = NodeId(static_cast<uint32_t>(reader.number("node", 1, 1'000'000, no_id)));
    config.join = reader.endpoints("join");
    config.advertised_host = trim_blanks(reader.text("advertise", ""));
    config.announce = reader.flag("announce", true);
    config.zone = reader.text("zone", "");
}

// Reads the address of a port that only some roles have.
Endpoint port_of_role(ConfigReader& reader, std::string_view field, bool needed) {
    if (needed) return reader.endpoint(field);
    if (reader.has(field)) reader.complain(field, "does not apply to this role; remove it");
    return {};
}

void read_node(ConfigReader& reader, DaemonConfig& daemon) {
    node::Config& config = daemon.node;
    config.role = parse_role(reader);
    const bool joins = !reader.has("nodes") && reader.has("join");
    read_place(reader, joins, config);
    config.cluster = parse_cluster(reader);
    config.client_at = port_of_role(reader, "client", config.role != node::Role::storage);
    config.peer_at = port_of_role(reader, "peer", config.role != node::Role::balancer);
    if (reader.has("admin")) config.admin_at = reader.endpoint("admin");
    if (reader.has("sqs")) config.sqs_at = reader.endpoint("sqs");
    config.sqs_region = reader.text("sqs_region", "");
    config.sns_signing_cert_url = read_signing_cert_url(reader);
    config.data_groups = static_cast<uint32_t>(reader.number("data_groups", 1, node::data_groups_max, 4));
    config.replication = static_cast<uint32_t>(reader.number("replication", 1, 7, 3));
    config.admin_key_id = reader.text("admin_key_id", "admin");
    config.cluster_secrets = read_cluster_secrets(reader);
    if (!joins || reader.has("admin_secret_file")) daemon.admin_secret_line = read_admin_secret(reader);
    config.admin_secret = secret_to_store(daemon.admin_secret_line);
    constexpr auto ms = Duration::milliseconds;
    config.election_timeout = reader.duration("election_timeout_ms", ms(100), ms(60'000), ms(1000));
    config.heartbeat_interval = reader.duration("heartbeat_interval_ms", ms(10), ms(10'000), ms(100));
    config.founding_pause = reader.duration("founding_pause_ms", ms(0), ms(60'000), config.founding_pause);
    config.audit_level = parse_audit_level(reader);
    constexpr Duration day = Duration::seconds(86'400);
    config.scrub.interval = reader.duration("scrub_interval_ms", ms(0), day * 365, day * 7);
    config.hold_expiry = reader.flag("hold_expiry", false);
    constexpr uint64_t mib = uint64_t{1} << 20;
    config.scrub.bytes_per_second = reader.size("scrub_mib_per_second", mib, 100'000 * mib, 16 * mib);
    read_proxy_settings(reader, config);
    read_test_fields(reader, config);
}

// Needs the node's identity and the list of nodes.
void read_data_directory(ConfigReader& reader, DaemonConfig& config) {
    const Result<PathChoice> choice = choose_data_directory(reader.places("data"), config);
    if (!choice) return reader.complain("data", choice.error().detail);
    config.data_directory = reader.choose("data", *choice);
}

void read_process(ConfigReader& reader, DaemonConfig& config) {
    config.cores = static_cast<uint32_t>(reader.number("cores", 0, cores_max, 1));
    config.log_level = parse_level(reader);
    config.log_format = parse_log_format(reader);
    config.log_file = reader.output_path("log_file");
    config.audit_file = reader.output_path("audit_file");
    config.trace_file = reader.output_path("trace_file");
    config.core_files = reader.flag("core_files", false);
    config.wall_uncertainty = reader.duration("clock_uncertainty_ms", Duration::milliseconds(1), Duration::seconds(10),
                                              config.wall_uncertainty);
}

Result<std::vector<metadata::NodeRecord>> parse_nodes(const std::string& path, ConfigReader& top,
                                                      const toml::table& table) {
    std::vector<metadata::NodeRecord> nodes;
    const toml::array* list = table["nodes"].as_array();
    if (!top.has("nodes") && top.has("join")) return nodes;
    if (list == nullptr) {
        return fail(ErrorCode::invalid_argument,
                    path + ": [[nodes]] is missing; to add this node to a running cluster, set `join` instead");
    }
    for (const toml::node& item : *list) {
        const toml::table* entry = item.as_table();
        if (entry == nullptr) return fail(ErrorCode::invalid_argument, path + ": nodes must be tables");
        ConfigReader reader = top.within("nodes", *entry);
        metadata::NodeRecord node;
        node.id = NodeId(static_cast<uint32_t>(reader.number("id", 1, 1'000'000)));
        node.host = trim_blanks(reader.text("host"));
        node.peer_port = static_cast<uint16_t>(reader.number("peer_port", 1, 65535));
        node.client_port = static_cast<uint16_t>(reader.number("client_port", 0, 65535, 0));
        if (Result<void> right = reader.finish(); !right) return fail(std::move(right.error()));
        nodes.push_back(std::move(node));
    }
    return nodes;
}

// A restored cluster has other addresses and certificates, so of those only the presence counts.
std::map<std::string, std::string> settings_to_compare(const DaemonConfig& daemon) {
    const node::Config& config = daemon.node;
    const auto flag = [](bool value) { return value ? "true" : "false"; };
    const auto presence = [](bool value) { return value ? "set" : "unset"; };
    return {{"sqs_region_in_urls", flag(config.sqs_region_in_urls && !config.sqs_region.empty())},
            {"sqs_retry_recognition", flag(config.sqs_retry_recognition)},
            {"trusted_proxies", presence(!config.trusted_proxies.empty())},
            {"proxy_terminates_tls", flag(daemon.client_tls.proxy_terminates_tls)},
            {"tls", presence(daemon.tls || daemon.client_tls.on_sqs)}};
}

}  // namespace

Result<DaemonConfig> load_config(const std::string& path, const Overrides& overrides) {
    std::error_code unreadable;
    if (!std::filesystem::exists(path, unreadable)) {
        return fail(ErrorCode::invalid_argument,
                    unreadable ? "the configuration file " + path + " cannot be read: " + unreadable.message()
                               : "the configuration file " + path + " does not exist; `quern init` writes one");
    }
    const Result<toml::table> table = os::read_toml(path);
    if (!table && table.error().code == ErrorCode::not_found)
        return fail(ErrorCode::invalid_argument, table.error().detail);
    if (!table) return fail(table.error());
    DaemonConfig config;
    config.file = path;
    config.overrides = overrides;
    ConfigReader reader(path, "", *table, overrides, config.settings);
    read_node(reader, config);
    read_process(reader, config);
    read_memory_limits(reader, config);
    const bool unencrypted = reader.flag("unencrypted", false);
    Result<std::optional<os::TlsFiles>> tls = parse_tls(reader, *table);
    Result<ClientTls> client_tls = parse_client_tls(reader, *table, config.node);
    Result<std::vector<metadata::NodeRecord>> nodes = parse_nodes(path, reader, *table);
    if (nodes) config.node.nodes = std::move(*nodes);
    read_data_directory(reader, config);
    read_emulator(reader, config);
    Result<void> valid = reader.finish();
    if (!valid) return fail(std::move(valid.error()));
    if (!nodes) return fail(std::move(nodes.error()));
    if (!tls) return fail(std::move(tls.error()));
    if (!client_tls) return fail(std::move(client_tls.error()));
    config.tls = std::move(*tls);
    config.client_tls = std::move(*client_tls);
    config.node.compared_settings = settings_to_compare(config);
    valid = node::validate(config.node);
    if (valid) valid = check_encryption(config, unencrypted);
    if (!valid) return fail(ErrorCode::invalid_argument, path + ": " + valid.error().detail);
    return config;
}

}  // namespace quern::daemon
