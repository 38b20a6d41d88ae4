#include "system/daemon/founding.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>

#include "system/daemon/child_data.h"
#include "system/os/append_file.h"

namespace quern::daemon {

namespace {

constexpr Duration founding_check_interval = Duration::seconds(1);

bool is_initial_member(const node::Config& config) {
    return config.role != node::Role::balancer && !config.nodes.empty();
}

std::string order_path(const DaemonConfig& config) { return config.data_directory + "/NEW-CLUSTER"; }

bool take_order(const DaemonConfig& config, Log& log) {
    if (::unlink(order_path(config).c_str()) != 0 || !is_initial_member(config.node)) return false;
    log.write(LogLevel::warning, {"quernd", "new_cluster_ordered"},
              "--new-cluster: this node creates a new, empty cluster once a majority of the initial members answers, "
              "unless one of them knows the old cluster");
    return true;
}

// Returns the paths at which the record of membership may be, the best first.
std::vector<std::filesystem::path> membership_records(const DaemonConfig& config) {
    std::error_code error;
    const auto resolved = [&error](const std::filesystem::path& path) {
        return std::filesystem::weakly_canonical(std::filesystem::absolute(path, error) / "x", error).parent_path();
    };
    const std::filesystem::path data = resolved(config.data_directory);
    std::vector<std::filesystem::path> folders{resolved(std::filesystem::absolute(config.file, error).parent_path())};
    // systemd sets this. Its sandbox leaves nothing else writable outside the data directory.
    if (const char* logs = std::getenv("LOGS_DIRECTORY")) folders.push_back(resolved(logs));
    folders.push_back(data.parent_path());
    const std::string name = fmt::format("member-{:016x}{:016x}-{}", config.node.cluster.high, config.node.cluster.low,
                                         config.node.self.value);
    std::erase(folders, data);
    for (std::filesystem::path& folder : folders) folder /= name;
    return folders;
}

// Returns an empty path if there is none.
std::filesystem::path find_membership_record(const DaemonConfig& config) {
    std::error_code ignored;
    for (const std::filesystem::path& path : membership_records(config)) {
        if (std::filesystem::exists(path, ignored)) return path;
    }
    return {};
}

Result<void> create_durably(const std::filesystem::path& path) {
    const Result<int> file = os::open_to_append(path.string());
    if (!file) return fail(file.error());
    ::close(*file);
    // The file is empty, so only its name has to reach the disk.
    if (const int folder = ::open(path.parent_path().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC); folder >= 0) {
        ::fsync(folder);
        ::close(folder);
    }
    return {};
}

}  // namespace

Result<void> order_new_cluster(const DaemonConfig& config) {
    if (!is_initial_member(config.node)) {
        return fail(ErrorCode::invalid_argument,
                    config.file + ": only an initial member, which is listed in [[nodes]], can create a cluster");
    }
    if (const Result<storage::Superblock> found = first_identity_below(config.data_directory); !found || found->node) {
        return fail(ErrorCode::invalid_argument,
                    fmt::format("{0} is not empty, and may hold the last copy of messages. Stop the node, run "
                                "`quern-disk salvage {0} --to FOLDER`, and move the directory aside first",
                                config.data_directory));
    }
    // If this fails, creating the file says why.
    if (std::error_code error; std::filesystem::create_directories(config.data_directory, error)) {
        using std::filesystem::perms;
        std::filesystem::permissions(config.data_directory, perms::owner_all | perms::group_read | perms::group_exec,
                                     error);
    }
    return create_durably(order_path(config));
}

node::Founding take_founding(const DaemonConfig& config, Log& log) {
    if (take_order(config, log)) return node::Founding::ordered;
    if (!is_initial_member(config.node)) return node::Founding::if_all_are_empty;
    const std::filesystem::path record = find_membership_record(config);
    if (record.empty()) return node::Founding::if_all_are_empty;
    if (const Result<storage::Superblock> found = identity_in(config.data_directory); found && !found->node) {
        log.write(LogLevel::warning, {"quernd", "data_missing"},
                  fmt::format("the data directory {} is empty, but {} shows that node {} has run before",
                              config.data_directory, record.string(), config.node.self.value));
    }
    return node::Founding::never;
}

void note_membership(const DaemonConfig& config, Log& log) {
    if (!is_initial_member(config.node) || !find_membership_record(config).empty()) return;
    for (const std::filesystem::path& path : membership_records(config)) {
        if (create_durably(path)) return;
    }
    log.write(LogLevel::info, {"quernd", "membership_not_recorded"},
              "nothing outside the data directory is writable, so if all initial members ever start with empty data "
              "directories, they will create a new cluster");
}

FoundingWatch::FoundingWatch(Env& env, const DaemonConfig& config, node::Node& node)
    : env_(env), config_(config), node_(node), timer_(env.timers) {
    check_later();
}

void FoundingWatch::check_later() {
    timer_.start(env_.clock.now() + founding_check_interval, [this] {
        if (!node_.is_joining()) return;
        if (take_order(config_, env_.log)) node_.order_new_cluster();
        node_.explain_wait();
        check_later();
    });
}

}  // namespace quern::daemon
