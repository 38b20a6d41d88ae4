// NodeStorage: reads and writes of the superblock while the node runs. They take turns, because a read between the two
// halves of a rewrite would report damage, and a repair or rewrite based on that read could undo the first one.
#include "system/storage/node_storage.h"
#include "system/storage/superblock_file.h"

namespace quern::storage {

void NodeStorage::take_superblock(SuperblockUser user) {
    superblock_users_.push_back(std::move(user));
    if (superblock_users_.size() == 1) read_superblock_for_next_user();
}

void NodeStorage::release_superblock() {
    superblock_users_.erase(superblock_users_.begin());
    if (!superblock_users_.empty()) read_superblock_for_next_user();
}

void NodeStorage::read_superblock_for_next_user() {
    read_superblock_file(env_, guard_.wrap([this](Result<PickedSuperblock> picked) {
        std::exchange(superblock_users_.front(), nullptr)(std::move(picked));
    }));
}

void NodeStorage::repair_and_release_superblock(const PickedSuperblock& picked) {
    repair_superblock(env_, picked, guard_.wrap([this](const Result<void>&) { release_superblock(); }));
}

void NodeStorage::change_superblock(Callback<void(PickedSuperblock&)> change, Callback<void(Result<void>)> done) {
    auto finish = guard_.wrap([this, done = std::move(done)](Result<void> written) mutable {
        release_superblock();
        done(std::move(written));
    });
    take_superblock([this, change = std::move(change), finish = std::move(finish)](auto picked) mutable {
        if (!picked) return finish(Result<void>(fail(picked.error())));
        change(*picked);
        rewrite_superblock(env_, *picked, std::move(finish));
    });
}

void NodeStorage::clear_founder(Callback<void(Result<void>)> done) {
    change_superblock([](PickedSuperblock& picked) { picked.superblock.founder = false; }, std::move(done));
}

void NodeStorage::mark_contradicted(GroupId group, Callback<void(Result<void>)> done) {
    change_superblock([group](PickedSuperblock& picked) { picked.contradicted = group; }, std::move(done));
}

void NodeStorage::scrub_superblock(Callback<void(bool intact)> done) {
    take_superblock([this, done = std::move(done)](const Result<PickedSuperblock>& picked) mutable {
        picked && picked->degraded ? repair_and_release_superblock(*picked) : release_superblock();
        done(picked && !picked->degraded);
    });
}

}  // namespace quern::storage
