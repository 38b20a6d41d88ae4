#include "system/os/disk/data_directory.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <utility>

#include "system/os/disk/data_path.h"
#include "system/os/posix_error.h"

namespace quern::os {

namespace {

// Makes the names in the directory `path` durable.
Result<void> sync_names(const std::string& path) {
    const int directory = ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (directory < 0) return posix_failure(errno, "open directory " + path);
    const int result = ::fsync(directory);
    const int number = errno;
    ::close(directory);
    if (result != 0) return posix_failure(number, "sync directory " + path);
    return {};
}

// Returns the parent of the directory that `path` names up to `slash`.
std::string parent_of(const std::string& path, size_t slash) {
    const size_t before = path.find_last_of('/', slash - 1);
    if (before == std::string::npos) return ".";
    return before == 0 ? "/" : path.substr(0, before);
}

// If somebody else has made a directory, this process may lack the right to read its parent. The parent of a mounted
// volume may also be on a file system that cannot sync, such as squashfs.
bool is_foreign_parent(const Error& error) {
    return error.code == ErrorCode::permission_denied || error.code == ErrorCode::invalid_argument ||
           error.code == ErrorCode::not_supported;
}

// Makes the directory `path` and its parents, durably. If a data directory were gone after a power cut, its node would
// begin anew, without what it had promised.
Result<void> make_directories(const std::string& path) {
    for (size_t slash = path.find('/', 1);; slash = path.find('/', slash + 1)) {
        const size_t end = std::min(slash, path.size());
        const std::string part = path.substr(0, end);
        const bool made = ::mkdir(part.c_str(), 0750) == 0;
        if (!made && errno != EEXIST) return posix_failure(errno, "make data directory " + part);
        // The last one may have been made by a process that died before it could sync.
        const bool last = slash == std::string::npos;
        if (made || last) {
            Result<void> synced = sync_names(parent_of(path, end));
            if (!synced && (made || !is_foreign_parent(synced.error()))) return synced;
        }
        if (last) return {};
    }
}

}  // namespace

Result<DataDirectory> DataDirectory::open(const std::string& path) {
    if (path.empty()) return fail(ErrorCode::invalid_argument, "the data directory has no name");
    if (auto made = make_directories(path); !made) return fail(std::move(made.error()));
    DataDirectory directory;
    directory.root_ = ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (directory.root_ < 0) return posix_failure(errno, "open data directory " + path);
    directory.lock_ = ::openat(directory.root_, lock_file_name, O_RDWR | O_CREAT | O_CLOEXEC, 0640);
    if (directory.lock_ < 0) return posix_failure(errno, "open lock file of data directory " + path);
    if (::flock(directory.lock_, LOCK_EX | LOCK_NB) != 0) {
        if (errno != EWOULDBLOCK) return posix_failure(errno, "lock data directory " + path);
        return fail(ErrorCode::already_exists, "data directory " + path + " is in use by another process");
    }
    // The file may have been deleted under a running node. Some file systems cannot lock a directory.
    if (::flock(directory.root_, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
        return fail(ErrorCode::already_exists, "data directory " + path + " is in use by another process");
    std::error_code ignored;
    directory.path_ = std::filesystem::absolute(path, ignored).string();
    return directory;
}

Result<void> DataDirectory::check_in_place() const {
    struct stat held {};
    struct stat named {};
    if (path_.empty() || ::fstat(root_, &held) != 0) return {};
    const bool is_named = ::stat(path_.c_str(), &named) == 0;
    if (is_named ? named.st_dev == held.st_dev && named.st_ino == held.st_ino : errno != ENOENT) return {};
    return fail(ErrorCode::not_found, "data directory " + path_ + " has been deleted, moved or replaced");
}

DataDirectory::DataDirectory(DataDirectory&& o) noexcept
    : path_(std::move(o.path_)), root_(std::exchange(o.root_, -1)), lock_(std::exchange(o.lock_, -1)) {}

DataDirectory& DataDirectory::operator=(DataDirectory&& o) noexcept {
    std::swap(path_, o.path_);
    std::swap(root_, o.root_);
    std::swap(lock_, o.lock_);
    return *this;
}

DataDirectory::~DataDirectory() {
    if (lock_ >= 0) ::close(lock_);
    if (root_ >= 0) ::close(root_);
}

}  // namespace quern::os
