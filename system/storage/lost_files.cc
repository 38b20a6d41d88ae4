// NodeStorage: what it expects of its files, and how it replaces one that is lost while the node runs. The open file
// usually still has the data, so a new copy can be made without peers.
#include "system/storage/damage.h"
#include "system/storage/node_storage.h"
#include "system/storage/superblock_file.h"

namespace quern::storage {

void NodeStorage::watch_files(LossHandler& handler) {
    loss_handler_ = &handler;
    if (failed()) return on_failed(Error(ErrorCode::io_failed, "a write failed during the start"));
    file_watch_.start();
}

std::vector<ExpectedFile> NodeStorage::expected_files() const {
    std::vector<ExpectedFile> files{{ExpectedFile::Kind::superblock, superblock_path, superblock_file_bytes}};
    writer_.segments().list_files(files);
    for (const auto& [group, log] : groups_) {
        if (!log.snapshot_index) continue;
        files.push_back({ExpectedFile::Kind::snapshot, snapshot_path(group, log.snapshot_index),
                         snapshots_.file_bytes(group, log.snapshot_index), 0, group});
        if (const GroupBodies* bodies = bodies_.find(group)) bodies->list_files(files);
    }
    return files;
}

void NodeStorage::on_file_lost(const ExpectedFile& file, bool is_news) {
    switch (file.kind) {
        case ExpectedFile::Kind::superblock: return restore_superblock();
        case ExpectedFile::Kind::snapshot: return loss_handler_->replace_snapshot(file.group);
        case ExpectedFile::Kind::bodies:
            bodies_.of(file.group).replace_segment(static_cast<uint32_t>(file.number));
            return loss_handler_->fetch_missing_bodies(file.group);
        case ExpectedFile::Kind::spare: return writer_.distrust_files(false);
        case ExpectedFile::Kind::current_segment:
        case ExpectedFile::Kind::older_segment: break;
    }
    // A new segment's checkpoint makes the votes and the ends of the logs durable again, and snapshots do the same for
    // the entries. A start in between knows which entries it lacks.
    if (is_news) writer_.distrust_files(true);
    std::vector<GroupId> affected;
    for (const auto& [group, log] : groups_) {
        if (log.oldest_segment() != 0 && log.oldest_segment() <= file.number) affected.push_back(group);
    }
    for (const GroupId group : affected) loss_handler_->compact_log(group);
}

void NodeStorage::restore_superblock() {
    take_superblock([this](Result<PickedSuperblock> picked) {
        if (picked) picked->degraded = false;  // the watch has reported it
        if (picked) return repair_and_release_superblock(*picked);
        release_superblock();
        if (picked.error().code == ErrorCode::not_found || picked.error().code == ErrorCode::corrupt)
            on_directory_lost(Error(ErrorCode::not_found, "the superblock has been deleted or overwritten"));
    });
}

void NodeStorage::on_directory_lost(const Error& error) {
    damage_counter(env_).add();
    loss_handler_->stop(Error(ErrorCode::corrupt, error.detail +
                                                      " while the node was running. If it was moved, move it back; "
                                                      "never start the node on an older copy")
                            .with_advice());
}

}  // namespace quern::storage
