#include "system/os/append_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>

#include "system/os/posix_error.h"

namespace quern::os {

Result<int> open_to_append(const std::string& path) {
    constexpr mode_t group_may_read = 0640;
    const int file = ::open(path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, group_may_read);
    if (file < 0) return posix_failure(errno, "the log " + path + " cannot be opened");
    return file;
}

int append(int file, std::string& text) {
    while (!text.empty()) {
        const ssize_t written = ::write(file, text.data(), text.size());
        if (written >= 0) {
            text.erase(0, static_cast<size_t>(written));
        } else if (errno != EINTR) {
            return errno;
        }
    }
    return 0;
}

bool is_at(const std::string& path, int file) {
    struct stat named {};
    struct stat open {};
    return ::stat(path.c_str(), &named) == 0 && ::fstat(file, &open) == 0 && named.st_dev == open.st_dev &&
           named.st_ino == open.st_ino;
}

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
