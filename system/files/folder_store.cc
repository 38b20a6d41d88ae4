#include "system/files/folder_store.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <set>

#include "system/files/private_file.h"

namespace quern::files {

namespace {

class FolderStore final : public backup::Store {
public:
    explicit FolderStore(std::string folder) : folder_(std::move(folder)) {}

    std::string place() const override { return folder_; }

    Result<std::string> get(const std::string& name) override {
        const std::string path = folder_ + "/" + name;
        struct stat facts {};
        if (::stat(path.c_str(), &facts) != 0 && errno == ENOENT)
            return fail(ErrorCode::not_found, path + " is missing");
        if (::access(path.c_str(), R_OK) != 0) return cannot("read " + path);
        if (!S_ISREG(facts.st_mode)) return fail(ErrorCode::corrupt, path + " is not a file");
        return read_whole_file(path);
    }

    // A file that has been damaged since an earlier backup is written again.
    Result<bool> add(const std::string& name, std::string_view bytes) override {
        if (const Result<std::string> there = get(name); there && *there == bytes) return false;
        const Result<void> written = write(name, bytes);
        return written ? Result<bool>(true) : fail(written.error());
    }

    Result<void> publish(const std::string& name, std::string_view bytes) override {
        Result<void> done = sync_folders();
        if (done) done = write(name, bytes);
        return done ? sync_folders() : done;
    }

private:
    static Failure cannot(const std::string& what) {
        const ErrorCode code = errno == ENOSPC   ? ErrorCode::no_space
                               : errno == EACCES ? ErrorCode::permission_denied
                                                 : ErrorCode::io_failed;
        return fail(Error(code, "cannot " + what + ": " + std::generic_category().message(errno))
                        .with_outcome(Outcome::not_applied)
                        .with_advice());
    }

    Result<void> write(const std::string& name, std::string_view bytes) {
        const std::filesystem::path path = std::filesystem::absolute(folder_) / name;
        // A folder above the place that is missing may be a typing error, or a disk that is not mounted.
        std::filesystem::path folder = (std::filesystem::absolute(folder_) / "").parent_path().parent_path();
        if (::access(folder.c_str(), F_OK) != 0) return cannot("use " + folder.string());
        for (const std::filesystem::path& part : path.parent_path().lexically_relative(folder)) {
            const std::filesystem::path above = std::exchange(folder, folder / part);
            if (::access(folder.c_str(), F_OK) == 0) continue;
            if (::mkdir(folder.c_str(), 0700) != 0 && errno != EEXIST) return cannot("make " + folder.string());
            changed_.insert(above);
        }
        changed_.insert(folder);
        return write_whole_file(path, bytes, 0600);
    }

    // The name of a file is durable only once its folder is synced.
    Result<void> sync_folders() {
        for (const std::string& folder : std::exchange(changed_, {})) {
            const int file = ::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
            const Result<void> synced = file >= 0 && ::fsync(file) == 0 ? Result<void>() : cannot("sync " + folder);
            if (file >= 0) ::close(file);
            if (!synced) return synced;
        }
        return {};
    }

    const std::string folder_;
    std::set<std::string> changed_;
};

}  // namespace

std::unique_ptr<backup::Store> open_folder_store(std::string folder) {
    return std::make_unique<FolderStore>(std::move(folder));
}

}  // namespace quern::files
