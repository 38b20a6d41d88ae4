#include "system/storage/snapshot_removal.h"

#include "system/storage/file_remove.h"
#include "system/storage/snapshot_file.h"

namespace quern::storage {

void remove_snapshots(Disk& disk, GroupId group, Callback<void()> done) {
    disk.list(snapshot_folder, [&disk, group, done = std::move(done)](Result<std::vector<std::string>> names) mutable {
        const std::string any = snapshot_path(group, LogIndex{});
        const std::string start = any.substr(0, any.find('-') + 1);
        std::vector<std::string> paths;
        for (const std::string& name : names.value_or(std::vector<std::string>())) {
            std::string path = std::string(snapshot_folder) + "/" + name;
            if (path.starts_with(start)) paths.push_back(std::move(path));
        }
        remove_files(disk, std::move(paths), [done = std::move(done)](const Result<void>&) mutable { done(); });
    });
}

}  // namespace quern::storage
