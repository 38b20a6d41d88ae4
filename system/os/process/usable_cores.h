// Finds out how many cores this process may keep busy.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace quern::os {

// Returns the number of cores on which the process may run, or the quota of its control group if that is less. It is
// at least 1.
uint32_t usable_cores();

// Returns the least quota of a control group (version 2) and of those above it, in cores and rounded up; nothing if
// none has one. `group` is a path below `mount`, and begins with '/'.
std::optional<uint32_t> quota_in_cores(const std::string& mount, std::string group);

}  // namespace quern::os
