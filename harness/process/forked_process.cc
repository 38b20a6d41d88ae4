#include "harness/process/forked_process.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>

namespace quern::harness {

ForkedProcess::ForkedProcess() {
    std::array<int, 2> ends{};
    if (pipe2(ends.data(), O_CLOEXEC) != 0) return;
    std::fflush(nullptr);
    const pid_t parent = getpid();
    id_ = fork();
    close(ends[is_child() ? 0 : 1]);
    descriptor_ = ends[is_child() ? 1 : 0];
    if (!is_child()) return;
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != parent) _exit(1);
}

ForkedProcess::~ForkedProcess() {
    end();
    if (descriptor_ >= 0) close(descriptor_);
}

void ForkedProcess::capture_errors() const { dup2(descriptor_, STDERR_FILENO); }

void ForkedProcess::tell(std::string_view mark, std::string_view line) {
    const std::string text = std::string(mark).append(line) + '\n';
    for (size_t at = 0; at < text.size();) {
        const ssize_t written = write(STDERR_FILENO, text.data() + at, text.size() - at);
        if (written <= 0) _exit(3);
        at += static_cast<size_t>(written);
    }
}

bool ForkedProcess::read() {
    std::array<char, 65'536> buffer;
    const ssize_t count = ::read(descriptor_, buffer.data(), buffer.size());
    if (count > 0) text_.append(buffer.data(), static_cast<size_t>(count));
    return count == 0 || (count < 0 && errno != EINTR && errno != EAGAIN);
}

int ForkedProcess::end() {
    int status = 0;
    if (id_ <= 0) return status;
    kill(id_, SIGKILL);
    while (waitpid(id_, &status, 0) < 0 && errno == EINTR) continue;
    id_ = -1;
    return status;
}

}  // namespace quern::harness
