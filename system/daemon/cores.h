// Makes the configurations of a host's nodes from its one file. With `cores` above 1 each node is a child of quernd
// (parent.h). Children count from 1, and the first is the node that the file describes with `cores = 1`. Pure.
#pragma once

#include <string>

#include "system/daemon/config_file.h"

namespace quern::daemon {

// Returns how many nodes run, if the file says `configured` and the process may use `usable` cores.
uint32_t child_count(uint32_t configured, uint32_t usable);

// Checks that `count` children find ports of their own. The error invalid_argument names the field.
Result<void> check_child_ports(const DaemonConfig& config, uint32_t count);

// Returns `data` itself for the first child, so that no file has to move when `cores` changes.
std::string child_directory(const std::string& data, uint32_t child);

// Returns the configuration of one of `count` children, for which check_child_ports() has succeeded. The first child
// stays a founder unless `first_joins`.
struct ChildPlace {
    uint32_t child = 1;
    uint32_t count = 1;
    bool first_joins = false;
};
DaemonConfig child_config(const DaemonConfig& config, ChildPlace place);

}  // namespace quern::daemon
