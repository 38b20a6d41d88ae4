#include "system/daemon/emulator.h"

#include <fmt/format.h>

#include <csignal>

#include "system/balancer/balancer.h"
#include "system/base/emulator_id.h"
#include "system/daemon/child_data.h"
#include "system/metadata/validate.h"

namespace quern::daemon {

namespace {

// Returns why this node cannot be an emulator; empty if it can.
std::string obstacle_to_emulating(ConfigReader& reader, const DaemonConfig& config) {
    const node::Config& node = config.node;
    if (!is_emulator_id(node.cluster)) return "its cluster ID is that of a real cluster";
    if (node.role != node::Role::all || node.nodes.size() != 1 || !node.join.empty() || config.cores != 1)
        return "an emulator is a single node with the role all, one core and no `join`";
    if (reader.has("tls") || reader.has("public_tls")) return "an emulator has no TLS";
    const bool is_local = is_loopback(node.client_at.host) && is_loopback(node.peer_at.host) &&
                          (!node.admin_at || is_loopback(node.admin_at->host));
    if (!is_local) return "an emulator has `client`, `peer` and `admin` on loopback addresses";
    const Result<storage::Superblock> found = first_identity_below(config.data_directory);
    if (found && found->node && !is_emulator_id(found->cluster))
        return config.data_directory + " holds the data of a real cluster";
    return {};
}

// An emulator has no peers to wait for or to hand its groups to, and little data.
void tune_for_tests(DaemonConfig& config) {
    constexpr uint64_t mib = uint64_t{1} << 20;
    config.node.founding_pause = Duration::zero();
    config.drain_limit = Duration::milliseconds(20);
    storage::Options& storage = config.node.storage;
    storage.segment_bytes = storage.body_segment_bytes = 4 * mib;
    storage.hard_free_bytes = 16 * mib;
    storage.soft_free_bytes = 32 * mib;
}

}  // namespace

void read_emulator(ConfigReader& reader, DaemonConfig& config) {
    if (!reader.has("emulator") || !reader.flag("emulator", false)) {
        if (is_emulator_id(config.node.cluster))
            reader.complain("cluster", "is the ID of an emulator, which no other node can join or take over");
        return;
    }
    config.node.sqs_enforces_policies = !reader.flag("emulator_ignores_policies", false);
    config.node.admin_account = reader.text("emulator_account", metadata::default_account);
    if (!metadata::validate_account(config.node.admin_account))
        reader.complain("emulator_account", "must be 12 digits");
    if (const std::string obstacle = obstacle_to_emulating(reader, config); !obstacle.empty()) {
        return reader.complain("emulator",
                               fmt::format("cannot be set for this node: {}; use `quern dev --emulator`", obstacle));
    }
    config.node.emulator = config.node.sqs_deferred = true;
    tune_for_tests(config);
}

EmulatorGate::EmulatorGate(os::OsEnv& os, node::Node& node, Callback<void(const Error&)> failed) {
    if (!node.config().sqs_deferred) return;
    signal_.emplace(os, std::vector<int>{SIGUSR1}, [&node, failed = std::move(failed)](int) mutable {
        if (node.balancer() == nullptr || node.door() != nullptr) return;
        if (const Result<void> opened = node.start_door(); !opened) failed(opened.error());
    });
}

}  // namespace quern::daemon
