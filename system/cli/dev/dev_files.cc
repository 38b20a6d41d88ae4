#include "system/cli/dev/dev_files.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>
#include <fstream>
#include <utility>

#include "system/cli/dev/dev_record.h"
#include "system/files/private_file.h"
#include "system/metadata/validate.h"
#include "system/sdk/client_file.h"

namespace quern::cli {

namespace {

namespace fs = std::filesystem;

constexpr uint64_t restart_bytes = 300ull << 20;  // with less free space nodes refuse sends

Failure not_usable(const std::string& directory, const std::error_code& error) {
    const bool denied = error == std::errc::permission_denied || error == std::errc::read_only_file_system;
    return fail(denied ? ErrorCode::permission_denied : ErrorCode::not_found,
                fmt::format("cannot use directory {}: {}", directory, error.message()));
}

// Returns the directory, or the nearest one above it that exists.
fs::path existing_part(fs::path path) {
    std::error_code ignored;
    while (!fs::exists(path, ignored) && path.has_parent_path() && path != path.parent_path())
        path = path.parent_path();
    return path;
}

Result<void> check_space(const DevCluster& cluster, size_t nodes, uint64_t needed) {
    std::error_code error;
    const fs::space_info space = fs::space(existing_part(cluster.directory), error);
    if (error) return not_usable(cluster.directory, error);
    if (space.available >= needed) return {};
    return fail(
        Error(ErrorCode::no_space,
              fmt::format("{} {} {} MiB free in {}, but {} MiB are", nodes, nodes == 1 ? "node needs" : "nodes need",
                          needed >> 20, cluster.directory, space.available >> 20),
              static_cast<int64_t>(needed), static_cast<int64_t>(space.available)));
}

Result<void> check_unchanged(const DevRequest& request, const DevCluster& cluster) {
    // The command line that made the cluster starts it again, however it has changed.
    const size_t members = cluster.members().size();
    if (request.nodes != 0 && request.nodes != cluster.nodes && request.nodes != members) {
        return fail(Error(ErrorCode::invalid_argument,
                          fmt::format("{} holds a cluster of {} nodes, not {}; omit --nodes and use `quern dev add` or "
                                      "`quern dev remove`, or choose another --data",
                                      cluster.directory, members, request.nodes)));
    }
    if (!request.region.empty() && request.region != cluster.region) {
        return fail(ErrorCode::invalid_argument,
                    cluster.directory + " holds a cluster of another region; omit --region, or choose another --data");
    }
    if (request.port != 0 && request.port != cluster.port) {
        return fail(Error(ErrorCode::invalid_argument,
                          fmt::format("{} holds a cluster at port {}, not {}; omit --port, or choose another --data",
                                      cluster.directory, cluster.port, request.port)));
    }
    return {};
}

std::string random_hex(Entropy& entropy, int words) {
    std::string text;
    for (int i = 0; i < words; ++i) text += fmt::format("{:016x}", entropy.next());
    return text;
}

Result<void> write_secret_once(const std::string& path, Entropy& entropy) {
    if (fs::exists(path)) return {};
    return files::write_whole_file(path, random_hex(entropy, 4) + "\n", 0600);
}

// Returns the first, second or third address of a node.
Endpoint nth_endpoint(const DevCluster& cluster, uint32_t node, uint32_t nth) {
    const uint32_t port =
        node > cluster.nodes ? cluster.added.at(node) + nth : cluster.port + nth * cluster.nodes + node - 1;
    return {"127.0.0.1", static_cast<uint16_t>(port)};
}

// Returns the last line near the end of a file that begins so; empty if there is none.
std::string last_line_with(const std::string& path, std::string_view beginning) {
    constexpr std::streamoff tail_bytes = 4096;
    std::ifstream log(path, std::ios::binary | std::ios::ate);
    const std::streamoff size = log.tellg();
    log.seekg(std::max<std::streamoff>(0, size - tail_bytes));
    std::string line;
    std::string last;
    while (std::getline(log, line)) {
        if (!line.empty() && line.starts_with(beginning)) last = line;
    }
    return last;
}

}  // namespace

std::vector<uint32_t> DevCluster::members() const {
    std::vector<uint32_t> numbers;
    for (uint32_t node = 1; node <= nodes; ++node) {
        if (!removed.contains(node)) numbers.push_back(node);
    }
    for (const auto& node : added) numbers.push_back(node.first);
    return numbers;
}

void DevCluster::remove(uint32_t node) {
    added.erase(node);
    removed.insert(node);
}

Endpoint DevCluster::client_endpoint(uint32_t node) const { return nth_endpoint(*this, node, 0); }
Endpoint DevCluster::peer_endpoint(uint32_t node) const { return nth_endpoint(*this, node, 1); }
Endpoint DevCluster::admin_endpoint(uint32_t node) const { return nth_endpoint(*this, node, 2); }
std::string DevCluster::data_directory(uint32_t node) const { return fmt::format("{}/node{}", directory, node); }
std::string DevCluster::config_file(uint32_t node) const { return fmt::format("{}/node{}.toml", directory, node); }
std::string DevCluster::log_file(uint32_t node) const { return fmt::format("{}/node{}.log", directory, node); }
std::string DevCluster::secret_file() const { return directory + "/admin.secret"; }
std::string DevCluster::client_file() const { return directory + "/client.toml"; }
std::string DevCluster::record_file() const { return directory + "/dev.toml"; }
std::string DevCluster::emulator_file() const { return directory + "/emulator.toml"; }

Result<void> check_writable(const std::string& directory) {
    const fs::path there = existing_part(directory);
    std::error_code error;
    if (!fs::is_directory(there, error)) {
        return fail(ErrorCode::not_found, fmt::format("{} is not a directory", there.string()));
    }
    if (::access(there.c_str(), W_OK | X_OK) == 0) return {};
    return fail(ErrorCode::permission_denied, fmt::format("directory {} is not writable", there.string()));
}

Result<void> check_not_emulator(const DevCluster& cluster) {
    if (std::error_code ignored; !fs::exists(cluster.emulator_file(), ignored)) return {};
    return fail(Error(ErrorCode::data_foreign, cluster.directory +
                                                   " holds an emulator, which is always a single node; start it with "
                                                   "--emulator, or choose another --data")
                    .with_advice());
}

Result<DevCluster> inspect_dev_directory(const DevRequest& request) {
    DevCluster cluster;
    std::error_code error;
    cluster.directory = fs::absolute(request.directory, error).lexically_normal().string();
    if (error) return not_usable(request.directory, error);
    if (cluster.directory.size() > 1 && cluster.directory.ends_with('/')) cluster.directory.pop_back();
    Result<void> writable = check_writable(cluster.directory);
    if (writable) writable = check_not_emulator(cluster);
    if (!writable) return fail(std::move(writable.error()));

    const std::string record = cluster.record_file();
    if (fs::exists(record, error)) {
        cluster.fresh = false;
        Result<void> read = read_dev_record(record, cluster);
        if (read) read = check_unchanged(request, cluster);
        if (!read) return fail(std::move(read.error()));
    } else {
        for (const fs::directory_entry& entry : fs::directory_iterator(cluster.directory, error)) {
            // An earlier start that was interrupted may have left these files.
            const std::string name = entry.path().filename().string();
            if (name == "cluster.secret" || name == "admin.secret" || name.ends_with(".new")) continue;
            return fail(
                Error(ErrorCode::data_foreign, fmt::format("{} holds other files ({}) but no `quern dev` cluster; "
                                                           "choose an empty or new directory with --data",
                                                           cluster.directory, name))
                    .with_advice());
        }
        if (request.nodes != 0) cluster.nodes = request.nodes;
        if (request.port != 0) cluster.port = request.port;
        cluster.region = request.region.empty() ? "us-east-1" : request.region;
        if (Result<void> valid = metadata::validate_region(cluster.region); !valid)
            return fail(std::move(valid.error()));
    }
    if (cluster.port + 3 * cluster.nodes > 65536) {
        const int64_t most = 65536 - 3 * static_cast<int64_t>(cluster.nodes);
        return fail(
            Error(ErrorCode::invalid_argument,
                  fmt::format("the port is too high to fit the ports of all nodes: it must be from 1 to {}", most),
                  most, cluster.port));
    }
    Result<void> space =
        check_space(cluster, cluster.members().size(), cluster.fresh ? dev_disk_bytes(cluster.nodes) : restart_bytes);
    if (!space) return fail(std::move(space.error()));
    return cluster;
}

Result<void> write_dev_secrets(const DevCluster& cluster, Entropy& entropy) {
    const Result<void> done = write_secret_once(cluster.directory + "/cluster.secret", entropy);
    return done ? write_secret_once(cluster.secret_file(), entropy) : done;
}

Result<void> write_dev_files(DevCluster& cluster, Entropy& entropy) {
    std::error_code error;
    fs::create_directories(cluster.directory, error);
    if (error) return not_usable(cluster.directory, error);
    while (!cluster.id) cluster.id = ClusterId{entropy.next(), entropy.next()};
    Result<void> done = write_dev_secrets(cluster, entropy);
    sdk::ClientFile client{{}, "admin", cluster.secret_file(), {}};
    for (const uint32_t node : cluster.members()) {
        if (done) done = files::write_whole_file(cluster.config_file(node), node_config(cluster, node), 0640);
        client.endpoints.push_back(cluster.client_endpoint(node).to_string());
    }
    if (done) done = files::write_whole_file(cluster.client_file(), sdk::to_toml(client), 0640);
    if (done && std::exchange(cluster.fresh, false)) done = write_dev_record(cluster);
    return done;
}

Result<void> write_dev_record(const DevCluster& cluster) {
    return files::write_whole_file(cluster.record_file(), dev_record(cluster), 0640);
}

Result<void> erase_dev_node(const DevCluster& cluster, uint32_t node) {
    std::error_code error;
    fs::remove_all(cluster.data_directory(node), error);
    if (!error) fs::remove(cluster.config_file(node), error);
    if (error) return not_usable(cluster.data_directory(node), error);
    return {};
}

Result<void> check_space_for_node(const DevCluster& cluster) { return check_space(cluster, 1, dev_disk_bytes(1)); }

std::string last_error_line(const DevCluster& cluster, uint32_t node) {
    constexpr std::string_view program = "quernd: ";
    const std::string line = last_line_with(cluster.log_file(node), program);
    return line.empty() ? line : line.substr(program.size());
}

std::string last_log_line(const DevCluster& cluster, uint32_t node) {
    const std::string line = last_line_with(cluster.log_file(node), "");
    return line.empty() ? "(nothing in its log)" : line;
}

}  // namespace quern::cli
