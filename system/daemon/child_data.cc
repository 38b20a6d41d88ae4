#include "system/daemon/child_data.h"

#include <fmt/format.h>

#include <filesystem>
#include <fstream>

#include "system/daemon/cores.h"

namespace quern::daemon {

namespace {

std::string removal_note(const std::string& directory) { return directory + "/REMOVED"; }

Result<NodeId> node_in(const std::string& directory) {
    return identity_in(directory).map([](const storage::Superblock& found) { return found.node; });
}

}  // namespace

Result<storage::Superblock> identity_in(const std::string& directory) {
    const std::string path = directory + "/" + storage::superblock_path;
    std::error_code error;
    // Where the directory itself cannot be seen, the node that is started says why.
    if (!std::filesystem::is_directory(directory, error)) return storage::Superblock{};
    if (!std::filesystem::exists(path, error) && !error) {
        if (!std::filesystem::exists(directory + "/wal", error) || std::filesystem::is_empty(directory + "/wal", error))
            return storage::Superblock{};
        return fail(ErrorCode::corrupt, "there is a log, but no superblock");
    }
    if (std::filesystem::is_other(path, error)) return fail(ErrorCode::corrupt, "the superblock is not a regular file");
    std::ifstream file(path, std::ios::binary);
    std::vector<uint8_t> bytes(storage::superblock_file_bytes);
    file.read(reinterpret_cast<char*>(bytes.data()), std::ssize(bytes));
    bytes.resize(static_cast<size_t>(file.gcount()));
    const Result<storage::PickedSuperblock> picked = storage::pick_superblock(bytes);
    if (!picked) return fail(picked.error());
    return picked->superblock;
}

Result<storage::Superblock> first_identity_below(const std::string& data) {
    for (uint32_t child = 1; child <= cores_max; ++child) {
        Result<storage::Superblock> found = identity_in(child_directory(data, child));
        if (!found || found->node) return found;
    }
    return storage::Superblock{};
}

void note_removal(const std::string& directory) {
    if (const Result<NodeId> node = node_in(directory)) std::ofstream(removal_note(directory)) << node->value << "\n";
}

bool holds_removed_node(const std::string& directory) {
    uint32_t noted = 0;
    if (!(std::ifstream(removal_note(directory)) >> noted) || noted == 0) return false;
    return node_in(directory).value_or(NodeId{}) == NodeId(noted);
}

Result<void> check_none_left_out(const DaemonConfig& config, uint32_t count) {
    for (uint32_t child = cores_max; child > count; --child) {
        const std::string directory = child_directory(config.data_directory, child);
        const Result<NodeId> node = node_in(directory);
        if (node && (!*node || holds_removed_node(directory))) continue;
        const std::string what =
            node ? fmt::format(
                       "node {0} in {1}, which was not removed: run with cores = {2} until `quern cluster "
                       "drain {0} --wait` and `quern cluster remove {0}` are done",
                       node->value, directory, child)
                 : fmt::format(
                       "the node in {}, whose superblock cannot be read: move that directory aside, but only once "
                       "`quern "
                       "cluster remove --lost` has removed its node; until then it may hold the last copy of messages, "
                       "which `quern-disk salvage` can read",
                       directory);
        return fail(Error(ErrorCode::invalid_argument,
                          fmt::format("{}: cores resolves to {}, which would abandon {}", config.file, count, what))
                        .with_advice());
    }
    return {};
}

bool founder_must_join(const DaemonConfig& config, uint32_t count) {
    if (config.node.role == node::Role::balancer || config.node.nodes.empty()) return false;
    if (const Result<NodeId> first = node_in(config.data_directory); !first || *first) return false;
    for (uint32_t child = 2; child <= count; ++child) {
        const Result<NodeId> node = node_in(child_directory(config.data_directory, child));
        if (!node || *node) return true;
    }
    return false;
}

}  // namespace quern::daemon
