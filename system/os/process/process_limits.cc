#include "system/os/process/process_limits.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <cerrno>

#include "system/os/posix_error.h"

namespace quern::os {

Result<uint64_t> raise_descriptor_limit() {
    rlimit limit{};
    if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) {
        return posix_failure(errno, "read the descriptor limit");
    }
    if (limit.rlim_cur < limit.rlim_max) {
        limit.rlim_cur = limit.rlim_max;
        if (::setrlimit(RLIMIT_NOFILE, &limit) != 0) {
            return posix_failure(errno, "raise the descriptor limit");
        }
    }
    return uint64_t{limit.rlim_cur};
}

// Setting the limit is not enough: it does not apply to a program that the kernel pipes core files to.
Result<void> forbid_core_files() {
    const rlimit none{0, 0};
    if (::setrlimit(RLIMIT_CORE, &none) != 0 || ::prctl(PR_SET_DUMPABLE, 0, 0, 0, 0) != 0) {
        return posix_failure(errno, "forbid core files");
    }
    return {};
}

// A new descriptor gets the lowest free number, so that number says how many are open.
bool descriptors_scarce(int open) {
    rlimit limit{};
    if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return false;
    const int lowest = ::fcntl(open, F_DUPFD_CLOEXEC, 0);
    if (lowest < 0) return true;
    ::close(lowest);
    return static_cast<rlim_t>(lowest) >= limit.rlim_cur - limit.rlim_cur / 4;
}

void close_on_exec(int descriptor) { (void)::fcntl(descriptor, F_SETFD, FD_CLOEXEC); }

}  // namespace quern::os
