// Reads and writes the TOML files of a development cluster.
#pragma once

#include "system/cli/dev/dev_files.h"

namespace quern::cli {

// Reads dev.toml into `cluster`. Fails with data_version_unknown or corrupt.
Result<void> read_dev_record(const std::string& path, DevCluster& cluster);
std::string dev_record(const DevCluster& cluster);
// Returns quernd's configuration for one node.
std::string node_config(const DevCluster& cluster, uint32_t node);

// Reads 32 hexadecimal digits. Returns false if the text is anything else.
bool parse_cluster_id(const std::string& text, ClusterId& id);

}  // namespace quern::cli
