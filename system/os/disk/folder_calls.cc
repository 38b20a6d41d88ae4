#include "system/os/disk/folder_calls.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>

#include "system/os/disk/data_path.h"
#include "system/os/posix_error.h"

namespace quern::os {

namespace {

constexpr mode_t file_mode = 0640;
constexpr mode_t folder_mode = 0750;

Failure failure_at(int number, const char* what, const std::string& path) {
    return posix_failure(number, std::string(what) + " " + path);
}

int open_flags(OpenMode mode) {
    switch (mode) {
        case OpenMode::existing: return O_RDWR | O_CLOEXEC;
        case OpenMode::create_new: return O_RDWR | O_CLOEXEC | O_CREAT | O_EXCL;
        case OpenMode::create_or_open: return O_RDWR | O_CLOEXEC | O_CREAT;
    }
    QUERN_UNREACHABLE();
}

Result<void> make_folders(int root, const std::string& path) {
    std::string parent = ".";
    for (size_t slash = path.find('/'); slash != std::string::npos; slash = path.find('/', slash + 1)) {
        const std::string folder = path.substr(0, slash);
        if (::mkdirat(root, folder.c_str(), folder_mode) == 0) {
            if (auto synced = sync_folder(root, parent); !synced) return synced;
        } else if (errno != EEXIST) {
            return failure_at(errno, "make folder", folder);
        }
        parent = folder;
    }
    return {};
}

bool is_file(int folder, const dirent& entry) {
    if (entry.d_type != DT_UNKNOWN) return entry.d_type == DT_REG;
    struct stat status {};
    return ::fstatat(folder, entry.d_name, &status, AT_SYMLINK_NOFOLLOW) == 0 && S_ISREG(status.st_mode);
}

// The kernel grants a write lease only on a file that nobody else has open.
bool is_only_user(int file) {
    return ::fcntl(file, F_SETSIG, SIGURG) == 0 &&  // a broken lease would otherwise end the process with SIGIO
           ::fcntl(file, F_SETLEASE, F_WRLCK) == 0 && ::fcntl(file, F_SETLEASE, F_UNLCK) == 0;
}

// Freeing many blocks at once holds up the WAL's writes, above all on a file system that discards them.
void free_in_steps(int file) {
    constexpr off_t step_bytes = 2 << 20;
    struct stat status {};
    if (::fstat(file, &status) != 0 || status.st_nlink > 0 || status.st_size <= step_bytes || !is_only_user(file))
        return;
    for (off_t size = status.st_size - step_bytes; size > 0; size -= step_bytes) {
        if (::ftruncate(file, size) != 0) return;
    }
}

}  // namespace

Result<int> open_file(int root, const std::string& path, OpenMode mode) {
    const int flags = open_flags(mode);
    int file = ::openat(root, path.c_str(), flags, file_mode);
    if (file < 0 && errno == ENOENT && mode != OpenMode::existing) {
        if (auto made = make_folders(root, path); !made) return fail(std::move(made.error()));
        file = ::openat(root, path.c_str(), flags, file_mode);
    }
    if (file < 0) return failure_at(errno, "open", path);
    return file;
}

int open_direct(int root, const std::string& path) {
    return ::openat(root, path.c_str(), O_WRONLY | O_DIRECT | O_CLOEXEC);
}

Result<void> rename_file(int root, const std::string& from, const std::string& to) {
    if (::renameat(root, from.c_str(), root, to.c_str()) != 0) {
        return failure_at(errno, "rename", from + " to " + to);
    }
    return {};
}

Result<void> remove_file(int root, const std::string& path) {
    const int file = ::openat(root, path.c_str(), O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    Result<void> removed;
    if (::unlinkat(root, path.c_str(), 0) != 0) removed = failure_at(errno, "remove", path);
    if (file < 0) return removed;
    free_in_steps(file);
    ::close(file);
    return removed;
}

Result<std::vector<std::string>> list_folder(int root, const std::string& folder) {
    std::vector<std::string> names;
    const int descriptor = ::openat(root, folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (descriptor < 0) {
        if (errno == ENOENT) return names;
        return failure_at(errno, "list", folder);
    }
    DIR* stream = ::fdopendir(descriptor);
    if (stream == nullptr) {
        const int number = errno;
        ::close(descriptor);
        return failure_at(number, "list", folder);
    }
    for (;;) {
        errno = 0;
        const dirent* entry = ::readdir(stream);
        if (entry == nullptr) break;
        if (folder == "." && entry->d_name == std::string_view(lock_file_name)) continue;
        if (is_file(descriptor, *entry)) names.emplace_back(entry->d_name);
    }
    const int number = errno;
    ::closedir(stream);
    if (number != 0) return failure_at(number, "list", folder);
    std::sort(names.begin(), names.end());
    return names;
}

// Opens a folder, and waits on the disk thread while descriptors or memory are short: reporting that as a failed sync
// would be final and stop the node. If it takes long, leaders move to other nodes, as with any slow disk.
int open_folder(int root, const std::string& folder) {
    for (;;) {
        const int descriptor = ::openat(root, folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        if (descriptor >= 0 || (errno != EMFILE && errno != ENFILE && errno != ENOMEM)) return descriptor;
        constexpr useconds_t pause_us = 10'000;
        ::usleep(pause_us);
    }
}

Result<void> sync_folder(int root, const std::string& folder) {
    const int descriptor = open_folder(root, folder);
    if (descriptor < 0) return failure_at(errno, "open folder", folder);
    const int result = ::fsync(descriptor);
    const int number = errno;
    ::close(descriptor);
    if (result != 0) return failure_at(number, "sync folder", folder);
    return {};
}

Result<void> sync_folder_and_way(int root, const std::string& folder, std::set<std::string>& anchored) {
    if (folder != "." && !anchored.contains(folder)) {
        const size_t slash = folder.rfind('/');
        const std::string parent = slash == std::string::npos ? "." : folder.substr(0, slash);
        if (auto synced = sync_folder_and_way(root, parent, anchored); !synced) return synced;
        anchored.insert(folder);
    }
    return sync_folder(root, folder);
}

Result<DiskSpace> space_of(int root) {
    struct statvfs status {};
    if (::fstatvfs(root, &status) != 0) return posix_failure(errno, "disk space");
    return DiskSpace{status.f_bavail * status.f_frsize, status.f_blocks * status.f_frsize};
}

}  // namespace quern::os
