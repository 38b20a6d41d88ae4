#include "system/os/append_file.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>

#include "system/os/posix_error.h"

namespace quern::os {

Result<int> open_to_append(const std::string& path) {
    constexpr mode_t group_may_read = 0640;
    const int file = ::open(path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NONBLOCK, group_may_read);
    if (file < 0) return posix_failure(errno, "the log " + path + " cannot be opened");
    return file;
}

Result<void> check_appendable(const std::string& path) {
    if (path.empty()) return {};
    // Opening and closing a FIFO would end its reader's input.
    if (std::error_code ignored; std::filesystem::is_fifo(path, ignored)) return may_write(path, PathKind::file);
    return open_to_append(path).map([](int file) { ::close(file); });
}

namespace {

// Removes from `text` what was written. Returns 0, or the errno that kept the rest from being written.
int append(int file, std::string& text) {
    while (!text.empty()) {
        const ssize_t written = ::write(file, text.data(), text.size());
        if (written >= 0) {
            text.erase(0, static_cast<size_t>(written));
        } else if (errno == EAGAIN) {
            pollfd writable{file, POLLOUT, 0};
            ::poll(&writable, 1, -1);
        } else if (errno != EINTR) {
            return errno;
        }
    }
    return 0;
}

// True if `path` still names this open file.
bool is_at(const std::string& path, int file) {
    struct stat named {};
    struct stat open {};
    return ::stat(path.c_str(), &named) == 0 && ::fstat(file, &open) == 0 && named.st_dev == open.st_dev &&
           named.st_ino == open.st_ino;
}

class Appender {
public:
    explicit Appender(AppendedFile file) : file_(std::move(file)) {}
    Appender(Appender&& other) noexcept
        : file_(std::move(other.file_)), descriptor_(std::exchange(other.descriptor_, -1)) {}
    ~Appender() { replace_descriptor(-1); }

    Result<void> operator()(std::string& text) {
        const std::string& path = file_.path;
        if (!path.empty() && (descriptor_ < 0 || !is_at(path, descriptor_))) {
            const Result<int> opened = open_to_append(path);
            if (opened || !file_.falls_back) replace_descriptor(opened.value_or(-1));
            if (descriptor_ < 0) return fail(opened.error());
        }
        if (const int failed = append(path.empty() ? STDERR_FILENO : descriptor_, text); failed != 0)
            return posix_failure(failed, "the " + file_.name + " " + path + " cannot be written");
        const auto limit = static_cast<off_t>(file_.rotated_bytes);
        // Several processes may write to it, and one of them may have renamed it already.
        if (limit != 0 && ::lseek(descriptor_, 0, SEEK_END) >= limit && is_at(path, descriptor_))
            std::rename(path.c_str(), (path + ".1").c_str());
        return {};
    }

private:
    void replace_descriptor(int descriptor) {
        if (descriptor_ >= 0) ::close(descriptor_);
        descriptor_ = descriptor;
    }

    AppendedFile file_;
    int descriptor_ = -1;
};

}  // namespace

LineWriter::Destination appender_to(AppendedFile file) { return Appender(std::move(file)); }

Result<void> may_write(const std::string& path, PathKind kind) {
    std::error_code ignored;
    std::filesystem::path there = std::filesystem::absolute(path, ignored);
    while (!std::filesystem::exists(there, ignored) && there.has_relative_path()) there = there.parent_path();
    const bool exists = std::filesystem::exists(path, ignored);
    const bool directory = std::filesystem::is_directory(there, ignored);
    int wrong = 0;
    const bool parent_lacks =
        !exists && kind == PathKind::file && there != std::filesystem::absolute(path, ignored).parent_path();
    if (directory != (!exists || kind == PathKind::directory)) {
        wrong = directory ? EISDIR : ENOTDIR;
    } else if (parent_lacks) {
        wrong = ENOENT;  // nobody makes folders for logs
    } else if (::access(there.c_str(), directory ? W_OK | X_OK : W_OK) != 0) {
        wrong = errno;
    }
    if (wrong == 0) return {};
    return posix_failure(wrong, path + (exists ? " cannot be written" : " cannot be created in " + there.string()));
}

}  // namespace quern::os
