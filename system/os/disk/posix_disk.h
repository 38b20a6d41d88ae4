// Disk over posix files below one data directory. Private to this room (includes Asio).
//
// Three lanes, so that the log never waits behind a long sync and reads wait behind neither:
// `durable` does write_at_durable, `background` does plain writes, syncs, allocation and removal,
// `reads` does reads and the quick metadata calls. Overlapping operations on one file that the
// caller has not waited for have no order; a truncate or allocate waits for the file's writes and
// holds up later ones.
#pragma once

#include <atomic>
#include <memory>
#include <set>
#include <string>

#include "system/io/disk.h"
#include "system/os/disk/data_directory.h"
#include "system/os/disk/direct_writer.h"
#include "system/os/disk/disk_lane.h"

namespace quern::os {

// What all files of a disk share.
struct DiskCore {
    explicit DiskCore(EventLoop& loop)
        : durable(loop, "disk-durable", DiskLane::Urgency::urgent),
          background(loop, "disk-background"),
          reads(loop, "disk-reads") {}

    // After the first failed sync every later one fails too, whatever the kernel says: the pages it
    // dropped are counted as clean by then.
    std::atomic<bool> sync_failed = false;
    // The folders whose own names this process knows to be durable. Used on the background lane alone.
    std::set<std::string> anchored_folders;
    DirectWriter durable_writer;  // each is used on its lane alone
    DirectWriter background_writer;
    DiskLane durable;
    DiskLane background;
    DiskLane reads;
};

// Runs a sync under the latch of `core`.
template <typename Sync>
Result<void> latched(DiskCore& core, Sync sync) {
    if (core.sync_failed.load()) return fail(ErrorCode::io_failed, "an earlier sync failed");
    Result<void> result = sync();
    if (!result) core.sync_failed.store(true);
    return result;
}

class PosixDisk final : public Disk {
public:
    // `directory` outlives this object. If it is none, every operation fails with not_supported.
    PosixDisk(EventLoop& loop, const DataDirectory& directory)
        : core_(loop), directory_(directory), root_(directory.descriptor()) {}

    void open(const std::string& path, OpenMode mode, Callback<void(Result<std::unique_ptr<File>>)> done) override;
    void open_log(const std::string& path, OpenMode mode, Callback<void(Result<std::unique_ptr<File>>)> done) override;
    void rename(const std::string& from, const std::string& to, Callback<void(Result<void>)> done) override;
    void remove(const std::string& path, Callback<void(Result<void>)> done) override;
    void list(const std::string& folder, Callback<void(Result<std::vector<std::string>>)> done) override;
    void sync_directory(const std::string& folder, Callback<void(Result<void>)> done) override;
    void space(Callback<void(Result<DiskSpace>)> done) override;

    // These two end the disk. A job's callback may own a file, and a file that is destroyed submits one more job. So all
    // lanes must have stopped, and still exist, when the last jobs are destroyed.
    void stop() {
        for (DiskLane* lane : {&core_.durable, &core_.background, &core_.reads}) lane->stop();
    }
    void drop_jobs() {
        while (core_.durable.drop_jobs() || core_.background.drop_jobs() || core_.reads.drop_jobs()) continue;
    }

private:
    void open_on_lane(const std::string& path, OpenMode mode, bool direct,
                      Callback<void(Result<std::unique_ptr<File>>)> done);

    DiskCore core_;
    const DataDirectory& directory_;
    int root_;
};

// Takes over the descriptors.
std::unique_ptr<File> make_file(DiskCore& core, FileDescriptors descriptors);

}  // namespace quern::os
