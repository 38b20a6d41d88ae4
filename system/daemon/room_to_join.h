// A node that joined and could not start would stay a member until somebody removes it. So it looks at its disk first.
#pragma once

#include <filesystem>

#include <fmt/format.h>

#include "system/base/size_text.h"
#include "system/daemon/config_file.h"
#include "system/storage/superblock_file.h"

namespace quern::daemon {

// Fails with no_space if this is the first start of a storage node that joins, and it could not store a message. The
// data directory exists.
inline Result<void> check_room_to_join(const DaemonConfig& config) {
    const node::Config& node = config.node;
    const std::filesystem::path data = config.data_directory;
    std::error_code error;
    if (node.role == node::Role::balancer || !node.nodes.empty() || exists(data / storage::superblock_path, error))
        return {};
    const uint64_t needed = node.storage.hard_free_bytes + node.storage.segment_bytes;
    const uint64_t available = space(data, error).available;
    if (error || available >= needed) return {};
    return fail(
        Error(ErrorCode::no_space, fmt::format("this node cannot join: it needs {} in {}, and {} to receive replicas, "
                                               "but only {} are free; free some space, or set `data` to another disk",
                                               size_text(needed), config.data_directory,
                                               size_text(needed + node.storage.soft_free_bytes), size_text(available)))
            .with_advice());
}

}  // namespace quern::daemon
