#include "system/os/disk/time_slice.h"

#include <sched.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstdint>
#include <optional>

namespace quern::os {

namespace {

// The first version of the kernel's struct sched_attr, which glibc declares only since 2.41.
struct SchedulerAttributes {
    uint32_t size_bytes = sizeof(SchedulerAttributes);
    uint32_t policy = 0;
    uint64_t flags = 0;
    int32_t nice = 0;
    uint32_t priority = 0;
    uint64_t runtime_ns = 0;
    uint64_t deadline_ns = 0;
    uint64_t period_ns = 0;
};

// Returns nothing unless the thread has the default policy.
std::optional<SchedulerAttributes> default_policy_attributes() {
    SchedulerAttributes attributes;
    if (::syscall(SYS_sched_getattr, 0, &attributes, sizeof attributes, 0) != 0) return std::nullopt;
    if (attributes.policy != SCHED_OTHER) return std::nullopt;
    return attributes;
}

}  // namespace

void shorten_time_slice() {
    std::optional<SchedulerAttributes> attributes = default_policy_attributes();
    if (!attributes) return;
    attributes->runtime_ns = static_cast<uint64_t>(shortest_time_slice.ns);
    (void)::syscall(SYS_sched_setattr, 0, &*attributes, 0);
}

Duration time_slice() {
    const std::optional<SchedulerAttributes> attributes = default_policy_attributes();
    return Duration::nanoseconds(attributes ? static_cast<int64_t>(attributes->runtime_ns) : 0);
}

}  // namespace quern::os
