#include "system/os/text_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <optional>

#include "system/base/quantity.h"
#include "system/base/text_encoding.h"
#include "system/os/misplaced_secret.h"
#include "system/os/posix_error.h"

namespace quern::os {

namespace {

thread_local std::optional<std::chrono::milliseconds> stream_read_limit;

// A regular file is always readable.
bool is_readable_by(int descriptor, std::chrono::steady_clock::time_point deadline) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    pollfd readable{descriptor, POLLIN, 0};
    return ::poll(&readable, 1, static_cast<int>(std::max<int64_t>(left.count(), 0))) > 0;
}

Failure unreadable_file(int number, const std::string& name) {
    Error error = posix_failure(number, "cannot read " + name).value();
    if (number == EISDIR) error.code = ErrorCode::not_found;
    if (error.code == ErrorCode::permission_denied)
        error.detail = "no permission to read " + name + "; check its owner and mode";
    return fail(std::move(error).with_outcome(Outcome::not_applied).with_advice());
}

Failure oversized_file(const std::string& name, size_t bytes_max) {
    return fail(Error(ErrorCode::invalid_argument,
                      fmt::format("{} is too large: it has more than {}; check that it is the right file", name,
                                  typed_bytes(static_cast<int64_t>(bytes_max))))
                    .with_advice());
}

Result<std::string> read_up_to_bound(int descriptor, const std::string& name, size_t bytes_max) {
    std::string bytes;
    const auto began = std::chrono::steady_clock::now();
    while (bytes.size() <= bytes_max) {
        if (stream_read_limit && !is_readable_by(descriptor, began + *stream_read_limit)) {
            return fail(Error(ErrorCode::io_failed,
                              name + " is a pipe or a device that did not deliver in time; use a regular file")
                            .with_outcome(Outcome::not_applied)
                            .with_advice());
        }
        char part[16384];
        const ssize_t count = ::read(descriptor, part, sizeof(part));
        if (count == 0) return bytes;
        if (count < 0 && errno != EINTR) return unreadable_file(errno, name);
        if (count > 0) bytes.append(part, static_cast<size_t>(count));
    }
    return oversized_file(name, bytes_max);
}

}  // namespace

Result<std::string> read_bounded_file(const std::string& path, size_t bytes_max) {
    if (Result<void> named = refuse_secret_as_path(path); !named) return fail(std::move(named.error()));
    struct stat status {};
    if (::stat(path.c_str(), &status) == 0 && S_ISREG(status.st_mode) &&
        static_cast<uint64_t>(status.st_size) > bytes_max)
        return oversized_file(path, bytes_max);
    const int descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | (stream_read_limit ? O_NONBLOCK : 0));
    if (descriptor < 0) return unreadable_file(errno, path);
    Result<std::string> bytes = read_up_to_bound(descriptor, path, bytes_max);
    ::close(descriptor);
    return bytes;
}

Result<std::string> read_text_file(const std::string& path, size_t bytes_max) {
    const Result<std::string> bytes = read_bounded_file(path, bytes_max);
    return bytes ? decode_saved_text(*bytes, path) : bytes;
}

Result<std::string> read_text_input(size_t bytes_max) {
    const Result<std::string> bytes = read_up_to_bound(STDIN_FILENO, "standard input", bytes_max);
    return bytes ? decode_saved_text(*bytes, "standard input") : bytes;
}

void limit_stream_reads_of_this_thread(std::chrono::milliseconds limit) { stream_read_limit = limit; }

}  // namespace quern::os
