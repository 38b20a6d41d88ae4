#include "system/disk/reader/read_only_disk.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>

#include "system/os/disk/data_path.h"
#include "system/os/disk/file_calls.h"
#include "system/os/disk/folder_calls.h"
#include "system/os/posix_error.h"

namespace quern::disk {

namespace {

using Written = Callback<void(Result<void>)>;

template <typename T>
void complete(Loop& loop, Callback<void(Result<T>)> done, std::type_identity_t<Result<T>> result) {
    loop.post([done = std::move(done), result = std::move(result)]() mutable { done(std::move(result)); });
}

Failure read_only() { return fail(ErrorCode::not_supported, "the directory is open for reading only"); }

class ReadOnlyFile final : public File {
public:
    ReadOnlyFile(Loop& loop, int file) : loop_(loop), file_(file) {}
    ReadOnlyFile(const ReadOnlyFile&) = delete;
    ReadOnlyFile& operator=(const ReadOnlyFile&) = delete;
    ~ReadOnlyFile() override { ::close(file_); }

    void read_at(uint64_t offset_bytes, size_t size_bytes, Callback<void(Result<Buffer>)> done) override {
        MutableBuffer bytes(size_bytes);
        const Result<size_t> got = os::read_all(file_, offset_bytes, bytes.span());
        if (!got) return complete(loop_, std::move(done), fail(got.error()));
        complete(loop_, std::move(done), std::move(bytes).freeze(*got));
    }
    void size(Callback<void(Result<uint64_t>)> done) override { complete(loop_, std::move(done), os::size_of(file_)); }

    void write_at(uint64_t, BufferChain, Written done) override { sync(std::move(done)); }
    void write_at_durable(uint64_t, BufferChain, Written done) override { sync(std::move(done)); }
    void allocate(uint64_t, Written done) override { sync(std::move(done)); }
    void truncate(uint64_t, Written done) override { sync(std::move(done)); }
    void sync(Written done) override { complete(loop_, std::move(done), read_only()); }

private:
    Loop& loop_;
    int file_;
};

class ReadOnlyDisk final : public Disk {
public:
    ReadOnlyDisk(Loop& loop, int root) : loop_(loop), root_(root) {}
    ReadOnlyDisk(const ReadOnlyDisk&) = delete;
    ReadOnlyDisk& operator=(const ReadOnlyDisk&) = delete;
    ~ReadOnlyDisk() override {
        if (lock_ >= 0) ::close(lock_);
        ::close(root_);
    }

    // A node locks both the directory and its lock file. Earlier releases lock only the file.
    Result<void> lock(const std::string& path) {
        lock_ = ::openat(root_, os::lock_file_name, file_flags);
        if (lock_ < 0 && errno != ENOENT) return os::posix_failure(errno, "open lock file of data directory " + path);
        const auto is_held = [](int file) { return ::flock(file, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK; };
        if (!is_held(root_) && (lock_ < 0 || !is_held(lock_))) return {};
        return fail(ErrorCode::already_exists, "data directory " + path + " is in use by another process");
    }

    void open(const std::string& path, OpenMode mode, Callback<void(Result<std::unique_ptr<File>>)> done) override {
        if (mode != OpenMode::existing) return complete(loop_, std::move(done), read_only());
        const int file = ::openat(root_, path.c_str(), file_flags);
        if (file < 0) return complete(loop_, std::move(done), os::posix_failure(errno, "open " + path));
        complete(loop_, std::move(done), std::make_unique<ReadOnlyFile>(loop_, file));
    }
    void list(const std::string& folder, Callback<void(Result<std::vector<std::string>>)> done) override {
        complete(loop_, std::move(done), os::list_folder(root_, folder.empty() ? "." : folder));
    }
    void space(Callback<void(Result<DiskSpace>)> done) override {
        complete(loop_, std::move(done), os::space_of(root_));
    }

    void rename(const std::string& from, const std::string&, Written done) override { remove(from, std::move(done)); }
    void sync_directory(const std::string& folder, Written done) override { remove(folder, std::move(done)); }
    void remove(const std::string&, Written done) override { complete(loop_, std::move(done), read_only()); }

private:
    static constexpr int file_flags = O_RDONLY | O_CLOEXEC | O_NONBLOCK;  // a named pipe must not hold up the open

    Loop& loop_;
    int root_;
    int lock_ = -1;
};

}  // namespace

Result<std::unique_ptr<Disk>> open_read_only_disk(Loop& loop, const std::string& path) {
    const int root = ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (root < 0) return os::posix_failure(errno, "open data directory " + path);
    auto disk = std::make_unique<ReadOnlyDisk>(loop, root);
    if (const Result<void> locked = disk->lock(path); !locked) return fail(locked.error());
    return disk;
}

}  // namespace quern::disk
