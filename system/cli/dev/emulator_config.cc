#include "system/cli/dev/emulator_config.h"

#include <fmt/format.h>

#include <filesystem>
#include <sstream>

#include "system/base/emulator_id.h"
#include "system/files/private_file.h"
#include "system/io/endpoint_text.h"
#include "system/metadata/types.h"
#include "system/os/toml.h"
#include "system/sdk/client_file.h"

namespace quern::cli {

namespace {

Result<EmulatorPorts> reserve_emulator_ports(const Endpoint& sqs, const toml::table& earlier) {
    EmulatorPorts ports;
    Result<std::unique_ptr<os::PortReservation>> reserved = os::PortReservation::open(sqs);
    if (!reserved) {
        Error error = std::move(reserved.error());
        error.detail += error.code == ErrorCode::address_in_use
                            ? "; stop what listens there, or choose another with --port (0: any free port)"
                            : "; check --listen and --port";
        return fail(std::move(error).with_advice());
    }
    ports.sqs = std::move(*reserved);
    for (const auto& [key, port] :
         {std::pair{"client", &ports.client}, {"peer", &ports.peer}, {"admin", &ports.admin}}) {
        const uint16_t before = parse_endpoint(earlier[key].value_or(std::string())).value_or(Endpoint{}).port;
        reserved = os::PortReservation::open({"127.0.0.1", before});
        if (!reserved) reserved = os::PortReservation::open({"127.0.0.1", 0});
        if (!reserved) return fail(std::move(reserved.error()));
        *port = std::move(*reserved);
    }
    return ports;
}

std::string emulator_config(const DevCluster& layout, const std::string& id, const EmulatorPorts& ports,
                            const EmulatorSettings& settings) {
    const Endpoint& peer = ports.peer->endpoint();
    toml::array nodes;
    nodes.push_back(toml::table{{"id", int64_t{1}},
                                {"host", peer.host},
                                {"peer_port", int64_t{peer.port}},
                                {"client_port", int64_t{ports.client->endpoint().port}}});
    toml::table table{
        {"emulator", true},
        {"cluster", id},
        {"node", int64_t{1}},
        {"replication", int64_t{1}},
        {"client", ports.client->endpoint().to_string()},
        {"peer", peer.to_string()},
        {"admin", ports.admin->endpoint().to_string()},
        {"sqs", ports.sqs->endpoint().to_string()},
        {"unencrypted", true},
        {"trusted_proxies", toml::array{"127.0.0.0/8", "::1"}},
        {"data", layout.data_directory(1)},
        {"secret_file", layout.directory + "/cluster.secret"},
        {"admin_secret_file", layout.secret_file()},
        {"audit_level", "off"},
        {"nodes", std::move(nodes)},
    };
    if (!settings.region.empty()) table.insert("sqs_region", settings.region);
    if (settings.account != metadata::default_account) table.insert("emulator_account", settings.account);
    if (settings.ignores_policies) table.insert("emulator_ignores_policies", true);
    std::ostringstream text;
    text << "# `quern dev --emulator` writes this file at each start.\n" << toml::toml_formatter(table) << '\n';
    return std::move(text).str();
}

}  // namespace

Result<EmulatorPorts> configure_emulator(const DevCluster& layout, EmulatorSettings& settings, Entropy& entropy) {
    std::error_code ignored;
    Result<toml::table> earlier = toml::table();
    if (std::filesystem::exists(layout.data_directory(1), ignored)) earlier = os::read_toml(layout.emulator_file());
    if (!earlier) return fail(std::move(earlier.error()));
    const std::string account = (*earlier)["emulator_account"].value_or(metadata::default_account);
    if (settings.account.empty()) settings.account = account;
    if (!earlier->empty() && settings.account != account) {
        const std::string text = fmt::format(
            "{} holds the queues of account {}; omit --account, or choose another --data", layout.directory, account);
        return fail(Error(ErrorCode::invalid_argument, text).with_advice());
    }
    Result<EmulatorPorts> ports = reserve_emulator_ports(settings.sqs, *earlier);
    if (!ports) return ports;
    const std::string id =
        (*earlier)["cluster"].value_or(fmt::format("{:016x}{:016x}", emulator_id_prefix, entropy.next()));
    const sdk::ClientFile client{{ports->client->endpoint().to_string()}, "admin", layout.secret_file(), {}};
    // The configuration comes first, since it marks the directory as an emulator's.
    Result<void> done =
        files::write_whole_file(layout.emulator_file(), emulator_config(layout, id, *ports, settings), 0640);
    if (done) done = write_dev_secrets(layout, entropy);
    if (done) done = files::write_whole_file(layout.client_file(), sdk::to_toml(client), 0640);
    if (!done) return fail(std::move(done.error()));
    return ports;
}

}  // namespace quern::cli
