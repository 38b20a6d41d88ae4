#include "system/disk/reader/node_files.h"

#include "system/replica/group/local_snapshot.h"
#include "system/storage/snapshot_file.h"
#include "system/storage/superblock_file.h"
#include "system/storage/wal/segment_set.h"

namespace quern::disk {

namespace {

constexpr size_t open_files_max = 8;
constexpr uint64_t contents_bytes_max = 4 * storage::Options{}.segment_bytes;

}  // namespace

NodeFiles::NodeFiles(std::string name, const Env& env, Disk& disk, RunUntil run_until)
    : name_(std::move(name)),
      env_{env.clock, env.timers, env.network, disk,       env.entropy,
           env.loop,  env.log,    env.metrics, env.faults, env.tuning},
      run_until_(std::move(run_until)) {}

template <typename T, typename Begin>
Result<T> NodeFiles::await(Begin begin) {
    Result<T> result = fail(ErrorCode::cancelled);
    bool ended = false;
    begin([&](Result<T> done) {
        result = std::move(done);
        ended = true;
    });
    run_until_([&ended] { return ended; });
    QUERN_ASSERT(ended);
    const ErrorCode code = result ? ErrorCode::ok : result.error().code;
    if (!obstacle_ && (code == ErrorCode::permission_denied || code == ErrorCode::no_space)) obstacle_ = result.error();
    return result;
}

Result<std::vector<std::string>> NodeFiles::list(const char* folder) {
    return await<std::vector<std::string>>([&](auto done) { env_.disk.list(folder, done); });
}

Result<std::vector<uint64_t>> NodeFiles::segments() {
    const Result<std::vector<std::string>> names = list(storage::wal_folder);
    if (!names) return fail(names.error());
    std::vector<uint64_t> numbers;
    for (const std::string& name : *names) {
        if (const uint64_t number = storage::segment_number(name, ".seg")) numbers.push_back(number);
    }
    return numbers;
}

Result<std::shared_ptr<File>> NodeFiles::open(const std::string& path) {
    if (const auto found = open_.find(path); found != open_.end()) return found->second;
    if (open_.size() == open_files_max) open_.clear();
    auto file = await<std::unique_ptr<File>>([&](auto done) { env_.disk.open(path, OpenMode::existing, done); });
    if (!file) return fail(file.error());
    return open_[path] = std::move(*file);
}

Result<storage::WholeFile> NodeFiles::contents(const std::string& path) {
    const Result<std::shared_ptr<File>> file = open(path);
    if (!file) return fail(file.error());
    return await<storage::WholeFile>([&](auto done) { storage::read_whole(env_, *file, contents_bytes_max, done); });
}

Result<Buffer> NodeFiles::range(const std::string& path, uint64_t offset_bytes, size_t size_bytes) {
    const Result<std::shared_ptr<File>> file = open(path);
    if (!file) return fail(file.error());
    return await<Buffer>([&](auto done) { (*file)->read_at(offset_bytes, size_bytes, done); });
}

Result<storage::PickedSuperblock> NodeFiles::superblock() {
    return await<storage::PickedSuperblock>([&](auto done) { storage::read_superblock_file(env_, done); });
}

Result<Snapshot> NodeFiles::snapshot(const Uuid& node_uuid, GroupId group, LogIndex index) {
    storage::SnapshotFiles files(env_, node_uuid);
    const auto reader =
        await<std::unique_ptr<storage::SnapshotReader>>([&](auto done) { files.read(group, index, done); });
    if (!reader) return fail(reader.error());
    const auto next = [&] { return await<Buffer>([&](auto done) { (*reader)->next(done); }); };
    Result<Buffer> chunk = next();
    if (!chunk) return fail(chunk.error());
    Result<raft::SnapshotMeta> meta = replica::decode_snapshot_header(*chunk);
    if (!meta) return fail(meta.error());
    Snapshot snapshot{std::move(*meta), {}};
    while ((chunk = next()) && !chunk->empty()) snapshot.chunks.push_back(*chunk);
    if (!chunk) return fail(chunk.error());
    return snapshot;
}

}  // namespace quern::disk
