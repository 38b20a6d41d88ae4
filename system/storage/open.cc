#include "system/storage/node_storage.h"

#include "system/storage/superblock_file.h"

namespace quern::storage {

// Opens the storage: reads the superblock, then the WAL, then the snapshots and bodies that the WAL names.
class NodeStorage::Opening : public std::enable_shared_from_this<Opening> {
public:
    Opening(Env& env, const Options& options, Callback<void(Result<std::unique_ptr<NodeStorage>>)> done)
        : env_(env), options_(options), done_(std::move(done)) {}

    void start() {
        read_superblock_file(env_, [self = shared_from_this()](Result<PickedSuperblock> picked) {
            self->on_superblock(std::move(picked));
        });
    }

private:
    void on_superblock(Result<PickedSuperblock> picked) {
        if (!picked) return finish(fail(picked.error()));
        picked_ = std::move(*picked);
        if (picked_.contradicted) return finish(fail(contradiction_error(*picked_.contradicted)));
        if (!picked_.degraded) return on_repaired({});
        // A rewrite may have been killed before its sync. The node must not act on what a power loss would take back.
        repair_superblock(env_, picked_,
                          [self = shared_from_this()](const Result<void>& done) { self->on_repaired(done); });
    }
    void on_repaired(const Result<void>& done) {
        if (!done) return finish(fail(done.error()));
        picked_.degraded = false;
        if (picked_.wal_began) return read_wal();
        // Format may have been killed before its last sync: no WAL without a superblock.
        env_.disk.sync_directory("", [self = shared_from_this()](const Result<void>& synced) {
            if (!synced) return self->finish(fail(synced.error()));
            self->read_wal();
        });
    }
    void read_wal() {
        storage_ = std::unique_ptr<NodeStorage>(new NodeStorage(env_, options_, picked_.superblock));
        auto recovery = std::make_shared<WalRecovery>(
            env_, options_, picked_, storage_->cache_,
            [self = shared_from_this()](Result<RecoveredWal> recovered) { self->on_recovered(std::move(recovered)); });
        recovery->start();
    }
    void on_recovered(Result<RecoveredWal> recovered) {
        if (!recovered) return finish(fail(recovered.error()));
        recovered_ = std::move(*recovered);
        if (picked_.wal_began) return on_began({});
        picked_.wal_began = true;
        rewrite_superblock(env_, picked_,
                           [self = shared_from_this()](Result<void> noted) { self->on_began(std::move(noted)); });
    }
    void on_began(const Result<void>& done) {
        if (!done) return finish(fail(done.error()));
        picked_.watermark.end = {recovered_.cursor.sequence - 1, recovered_.used.back().number};
        storage_->watermark_.start(
            picked_.watermark, [self = shared_from_this()](const Result<void>& stored) { self->on_marked(stored); });
    }
    void on_marked(const Result<void>& done) {
        if (!done) return finish(fail(done.error()));
        storage_->recover(std::move(recovered_));
        storage_->snapshots_.clean(storage_->snapshot_indexes(), [self = shared_from_this()](Result<void> noted) {
            self->on_cleaned(std::move(noted));
        });
    }
    void on_cleaned(const Result<void>& done) {
        if (!done) return finish(fail(done.error()));
        // The storage may keep this callback while it syncs. If the callback owned this object, which owns the storage,
        // a simulated process that dies now would leave both behind. So a timer owns it, as disk operations do otherwise.
        constexpr Duration year = Duration::seconds(int64_t{365} * 86'400);
        owner_ = env_.timers.start(env_.clock.now() + year, [self = shared_from_this()] {});
        storage_->bodies_.recover([weak = weak_from_this()](const Result<void>& recovered) {
            if (const auto self = weak.lock()) self->on_bodies(recovered);
        });
    }
    void on_bodies(const Result<void>& done) {
        env_.timers.cancel(owner_);
        if (!done) return finish(fail(done.error()));
        storage_->space_.start();
        finish(std::move(storage_));
    }
    void finish(Result<std::unique_ptr<NodeStorage>> result) {
        Callback<void(Result<std::unique_ptr<NodeStorage>>)> done = std::move(done_);
        done(std::move(result));
    }

    Env& env_;
    Options options_;
    Callback<void(Result<std::unique_ptr<NodeStorage>>)> done_;
    PickedSuperblock picked_;
    RecoveredWal recovered_;
    std::unique_ptr<NodeStorage> storage_;
    TimerId owner_;
};

void NodeStorage::format(Env& env, const Superblock& identity, Callback<void(Result<void>)> done) {
    format_superblock(env, identity, std::move(done));
}

void NodeStorage::set_identity(Env& env, NodeId node, bool founder, Callback<void(Result<void>)> done) {
    read_superblock_file(env, [&env, node, founder, done = std::move(done)](Result<PickedSuperblock> picked) mutable {
        if (!picked) return done(fail(picked.error()));
        picked->superblock.node = node;
        picked->superblock.founder = founder;
        rewrite_superblock(env, *picked, std::move(done));
    });
}

void NodeStorage::open(Env& env, const Options& options, Callback<void(Result<std::unique_ptr<NodeStorage>>)> done) {
    std::make_shared<Opening>(env, options, std::move(done))->start();
}

}  // namespace quern::storage
