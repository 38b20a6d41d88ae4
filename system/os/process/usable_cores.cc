#include "system/os/process/usable_cores.h"

#include <sched.h>

#include <algorithm>
#include <fstream>
#include <thread>

namespace quern::os {

namespace {

std::string own_control_group() {
    std::ifstream groups("/proc/self/cgroup");
    for (std::string line; std::getline(groups, line);) {
        if (line.starts_with("0::/")) return line.substr(3);
    }
    return "/";
}

}  // namespace

std::optional<uint32_t> quota_in_cores(const std::string& mount, std::string group) {
    std::optional<uint32_t> least;
    for (;; group.resize(group.rfind('/'))) {
        // Without a quota the file begins with "max", which is no number.
        std::ifstream file(mount + group + "/cpu.max");
        uint64_t quota_us = 0;
        uint64_t period_us = 0;
        if (file >> quota_us >> period_us && period_us > 0) {
            const uint64_t cores = (quota_us + period_us - 1) / period_us;
            least = static_cast<uint32_t>(std::min<uint64_t>(cores, least.value_or(UINT32_MAX)));
        }
        if (group.find('/') == std::string::npos) return least;
    }
}

uint32_t usable_cores() {
    cpu_set_t allowed;
    // The call fails on a machine with more cores than the set has room for.
    const bool known = ::sched_getaffinity(0, sizeof(allowed), &allowed) == 0;
    const uint32_t cores = known ? static_cast<uint32_t>(CPU_COUNT(&allowed)) : std::thread::hardware_concurrency();
    return std::max(1u, std::min(cores, quota_in_cores("/sys/fs/cgroup", own_control_group()).value_or(cores)));
}

}  // namespace quern::os
