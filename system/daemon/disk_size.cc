#include "system/daemon/disk_size.h"

#include <fmt/format.h>

#include <filesystem>

#include "system/base/size_text.h"
#include "system/daemon/child_data.h"
#include "system/daemon/cores.h"

namespace quern::daemon {

namespace {

std::filesystem::path nearest_existing_path(const std::string& directory) {
    std::error_code error;
    std::filesystem::path path = std::filesystem::absolute(directory, error);
    while (path.has_relative_path() && !std::filesystem::exists(path, error)) path = path.parent_path();
    return path;
}

// Files that a node would not have written belong to others, who will not give the space back.
uint64_t bytes_of_node_files(const std::string& directory) {
    uint64_t bytes = 0;
    for (const char* folder : {"wal", "bodies", "snapshots"}) {
        std::error_code error;
        for (std::filesystem::directory_iterator file(directory + "/" + folder, error), end; !error && file != end;
             file.increment(error)) {
            std::error_code gone;
            const uint64_t size = file->file_size(gone);
            if (!gone) bytes += size;
        }
    }
    return bytes;
}

}  // namespace

uint64_t smallest_disk_bytes(const storage::Options& options, uint32_t nodes) {
    const uint64_t node_bytes = (uint64_t{options.reserve_segments} + 2) * options.segment_bytes;
    return nodes * node_bytes + options.hard_free_bytes + options.hard_free_bytes / 4;
}

bool holds_node_data(const DaemonConfig& config) {
    const Result<storage::Superblock> found = first_identity_below(config.data_directory);
    return !found || found->node;
}

Result<void> check_disk_size(const DaemonConfig& config, uint32_t nodes) {
    if (config.node.role == node::Role::balancer) return {};
    const uint64_t needed = smallest_disk_bytes(config.node.storage, nodes);
    std::error_code error;
    uint64_t usable = std::filesystem::space(nearest_existing_path(config.data_directory), error).available;
    if (error) return {};
    for (uint32_t child = 1; child <= nodes && usable < needed; ++child)
        usable += bytes_of_node_files(child_directory(config.data_directory, child));
    if (usable >= needed) return {};
    const std::string text = fmt::format(
        "the disk is too small: {} {} in {}, but only {} are available; with less, sends may stay refused even after "
        "all messages are deleted; free some space, {}or set `data` to a larger disk",
        nodes == 1 ? "a node needs" : fmt::format("{} cores need", nodes), size_text(needed), config.data_directory,
        size_text(usable), nodes == 1 ? "" : "use fewer `cores`, ");
    return fail(Error(ErrorCode::no_space, text).with_advice());
}

}  // namespace quern::daemon
