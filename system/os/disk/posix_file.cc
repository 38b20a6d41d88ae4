// One open file. Its core outlives it until the last job on it has come back.
#include <algorithm>
#include <deque>
#include <vector>

#include "system/os/disk/cache_release.h"
#include "system/os/disk/file_calls.h"
#include "system/os/disk/posix_disk.h"
#include "system/os/disk/unsynced_writes.h"

namespace quern::os {

namespace {

// Up to this size, a read of what is in the page cache is done at once, on the loop. That is quicker than the way to a
// thread and back, and too short to hold up the loop.
constexpr size_t cached_read_bytes_max = 256 * 1024;
// So many zeros are written at a time. A durable write to another file of the disk may wait for them.
constexpr uint64_t allocate_step_bytes = 256 * 1024;
// So many are synced at a time, since each sync commits the file system's journal and holds up durable writes. Zeros in
// the page cache reach the device only then, and all at once.
constexpr uint64_t allocate_sync_bytes_cached = 2 * allocate_step_bytes;
constexpr uint64_t allocate_sync_bytes_direct = 64 * allocate_step_bytes;

struct FileCore {
    FileCore(DiskCore& d, FileDescriptors file) : disk(d), descriptors(file) {}
    ~FileCore() { descriptors.close(); }
    FileCore(const FileCore&) = delete;
    FileCore& operator=(const FileCore&) = delete;

    DiskCore& disk;
    const FileDescriptors descriptors;

    // Loop thread only, from here on.
    bool alive = true;  // false: completions are dropped
    // Truncate and allocate are barriers among the file's writes.
    struct Waiting {
        std::unique_ptr<DiskJob> job;
        DiskLane* lane;
        bool barrier;
    };
    std::deque<Waiting> waiting;
    unsigned writes_running = 0;
    bool barrier_running = false;
    UnsyncedWrites unsynced;  // plain writes and truncates
    CacheRelease cache;
};

using Core = std::shared_ptr<FileCore>;

void pump(FileCore& core) {
    while (!core.waiting.empty() && !core.barrier_running) {
        FileCore::Waiting& next = core.waiting.front();
        if (next.barrier && core.writes_running > 0) return;
        core.barrier_running = next.barrier;
        ++core.writes_running;
        next.lane->submit(std::move(next.job));
        core.waiting.pop_front();
    }
}

void submit_write(FileCore& core, DiskLane& lane, bool barrier, std::unique_ptr<DiskJob> job) {
    core.waiting.push_back({std::move(job), &lane, barrier});
    pump(core);
}

void write_finished(FileCore& core) {
    --core.writes_running;
    core.barrier_running = false;
    pump(core);
}

// Runs on a lane, so it must neither copy nor destroy a Buffer.
Result<void> write_chain(DirectWriter& writer, const FileCore& core, uint64_t offset_bytes, const BufferChain& data,
                         Durability durability) {
    std::vector<ByteSpan> parts;
    parts.reserve(data.parts().size());
    for (const Buffer& part : data.parts()) parts.push_back(part.span());
    return writer.write(core.descriptors, offset_bytes, parts, durability);
}

// Makes the completion of a write or truncate that is not durable yet.
auto after_plain(Core core, Callback<void(Result<void>)> done) {
    return [core = std::move(core), done = std::move(done)](Result<void> result) mutable {
        core->unsynced.completed();
        write_finished(*core);
        if (core->alive) done(std::move(result));
    };
}

// May run on a lane: Buffer::zeros() is static memory without a reference count.
std::vector<ByteSpan> zero_parts(size_t size_bytes) {
    std::vector<ByteSpan> parts;
    for (size_t at = 0; at < size_bytes; at += Buffer::zeros_max) {
        parts.push_back(Buffer::zeros(std::min(Buffer::zeros_max, size_bytes - at)).span());
    }
    return parts;
}

// Zero-fills in steps, so that other jobs of the lane get their turn, and syncs them, so that the
// blocks' state is final before the first real write.
class AllocateJob final : public DiskJob {
public:
    AllocateJob(Core core, uint64_t size_bytes, Callback<void(Result<void>)> done)
        : core_(std::move(core)), size_bytes_(size_bytes), done_(std::move(done)) {}

    bool perform() override {
        result_ = step();
        return !result_ || next_bytes_ >= size_bytes_;
    }
    void complete() override {
        write_finished(*core_);
        if (core_->alive) done_(std::move(result_));
    }

private:
    Result<void> step() {
        const FileDescriptors file = core_->descriptors;
        if (!started_) {
            started_ = true;
            const auto size = size_of(file.cached);
            if (!size) return fail(size.error());
            next_bytes_ = *size;
            if (auto reserved = reserve(file.cached, size_bytes_); !reserved) return reserved;
        }
        if (next_bytes_ < size_bytes_) {
            const uint64_t step_bytes = std::min(allocate_step_bytes, size_bytes_ - next_bytes_);
            const std::vector<ByteSpan> parts = zero_parts(step_bytes);
            DirectWriter& writer = core_->disk.background_writer;
            const bool direct = writer.is_direct(file, next_bytes_, parts);
            if (auto filled = writer.write(file, next_bytes_, parts, Durability::none); !filled) return filled;
            next_bytes_ += step_bytes;
            unsynced_bytes_ += step_bytes;
            const uint64_t sync_bytes = direct ? allocate_sync_bytes_direct : allocate_sync_bytes_cached;
            if (next_bytes_ < size_bytes_ && unsynced_bytes_ < sync_bytes) return {};
        }
        unsynced_bytes_ = 0;
        return latched(core_->disk, [&] { return sync_data(file.cached); });
    }

    Core core_;
    uint64_t size_bytes_;
    uint64_t next_bytes_ = 0;
    uint64_t unsynced_bytes_ = 0;
    bool started_ = false;
    Result<void> result_;
    Callback<void(Result<void>)> done_;
};

class PosixFile final : public File {
public:
    PosixFile(DiskCore& disk, FileDescriptors file) : core_(std::make_shared<FileCore>(disk, file)) {}

    ~PosixFile() override {
        core_->alive = false;
        core_->waiting.clear();
        // The last close of a removed file frees its blocks: on the lane, if no job is under way.
        DiskLane& lane = core_->disk.background;
        lane.submit(make_job<void>(
            [core = std::move(core_)]() mutable {
                core.reset();
                return Result<void>();
            },
            [](Result<void>) {}));
    }

    void write_at(uint64_t offset_bytes, BufferChain data, Callback<void(Result<void>)> done) override {
        core_->unsynced.submitted();
        core_->cache.written(offset_bytes, data.size());
        submit_write(*core_, core_->disk.background, false,
                     make_job<void>(
                         [core = core_.get(), offset_bytes, data = std::move(data)] {
                             return write_chain(core->disk.background_writer, *core, offset_bytes, data,
                                                Durability::none);
                         },
                         after_plain(core_, std::move(done))));
    }

    void write_at_durable(uint64_t offset_bytes, BufferChain data, Callback<void(Result<void>)> done) override {
        const uint64_t covered = core_->unsynced.covered_by_sync();
        const auto reach = core_->unsynced.none() ? Durability::these_bytes : Durability::whole_file;
        submit_write(*core_, core_->disk.durable, false,
                     make_job<void>(
                         [core = core_.get(), offset_bytes, reach, data = std::move(data)] {
                             return latched(core->disk, [&] {
                                 return write_chain(core->disk.durable_writer, *core, offset_bytes, data, reach);
                             });
                         },
                         [core = core_, covered, reach, done = std::move(done)](Result<void> result) mutable {
                             write_finished(*core);
                             if (result && reach == Durability::whole_file) core->unsynced.synced(covered);
                             if (core->alive) done(std::move(result));
                         }));
    }

    void read_at(uint64_t offset_bytes, size_t size_bytes, Callback<void(Result<Buffer>)> done) override;

    void sync(Callback<void(Result<void>)> done) override {
        const uint64_t covered = core_->unsynced.covered_by_sync();
        core_->disk.background.submit(make_job<void>(
            [core = core_.get(), written = core_->cache.syncing()] {
                Result<void> synced = latched(core->disk, [&] { return sync_data(core->descriptors.cached); });
                release_cached(core->descriptors.cached, written);
                return synced;
            },
            [core = core_, covered, done = std::move(done)](Result<void> result) mutable {
                if (result) core->unsynced.synced(covered);
                if (core->alive) done(std::move(result));
            }));
    }

    void size(Callback<void(Result<uint64_t>)> done) override {
        core_->disk.reads.submit(
            make_job<uint64_t>([core = core_.get()] { return size_of(core->descriptors.cached); },
                               [core = core_, done = std::move(done)](Result<uint64_t> size) mutable {
                                   if (core->alive) done(std::move(size));
                               }));
    }

    void allocate(uint64_t size_bytes, Callback<void(Result<void>)> done) override {
        submit_write(*core_, core_->disk.background, true,
                     std::make_unique<AllocateJob>(core_, size_bytes, std::move(done)));
    }

    void truncate(uint64_t size_bytes, Callback<void(Result<void>)> done) override {
        core_->unsynced.submitted();
        submit_write(
            *core_, core_->disk.background, true,
            make_job<void>([core = core_.get(), size_bytes] { return set_size(core->descriptors.cached, size_bytes); },
                           after_plain(core_, std::move(done))));
    }

private:
    Core core_;
};

void PosixFile::read_at(uint64_t offset_bytes, size_t size_bytes, Callback<void(Result<Buffer>)> done) {
    if (const FileRange passed = core_->cache.read(offset_bytes, size_bytes); !passed.empty()) {
        core_->disk.reads.submit(make_job<void>(
            [core = core_.get(), passed] {
                release_cached(core->descriptors.cached, passed);
                return Result<void>();
            },
            [core = core_](const Result<void>&) {}));
    }
    MutableBuffer bytes(size_bytes);
    const std::span<uint8_t> into = bytes.span();
    if (size_bytes <= cached_read_bytes_max && read_cached(core_->descriptors.cached, offset_bytes, into)) {
        core_->disk.reads.loop().post([core = core_, bytes = std::move(bytes), done = std::move(done)]() mutable {
            if (core->alive) done(std::move(bytes).freeze());
        });
        return;
    }
    core_->disk.reads.submit(make_job<size_t>(
        [core = core_.get(), offset_bytes, into] { return read_all(core->descriptors.cached, offset_bytes, into); },
        [core = core_, bytes = std::move(bytes), done = std::move(done)](Result<size_t> size) mutable {
            if (!core->alive) return;
            if (!size) return done(fail(std::move(size.error())));
            // A short read must not hold on to a large block.
            if (*size < bytes.size() / 2) {
                return done(Buffer::copy_of(ByteSpan(bytes.data(), *size)));
            }
            done(std::move(bytes).freeze(*size));
        }));
}

}  // namespace

std::unique_ptr<File> make_file(DiskCore& core, FileDescriptors descriptors) {
    return std::make_unique<PosixFile>(core, descriptors);
}

}  // namespace quern::os
