#include "system/storage/superblock_file.h"

#include "system/storage/damage.h"
#include "system/storage/file_read.h"
#include "system/storage/wal/segment_set.h"

namespace quern::storage {

namespace {

constexpr const char* temporary_path = "superblock.new";
constexpr const char* root_folder = "";

class Format : public std::enable_shared_from_this<Format> {
public:
    Format(Env& env, const Superblock& identity, Callback<void(Result<void>)> done)
        : env_(env), superblock_(identity), done_(std::move(done)) {
        superblock_.format_version = format_version_current;
    }
    void start() {
        env_.disk.open(
            superblock_path, OpenMode::existing,
            [self = shared_from_this()](Result<std::unique_ptr<File>> file) { self->on_probed(std::move(file)); });
    }

private:
    void on_probed(Result<std::unique_ptr<File>> file) {
        if (file) return finish(fail(ErrorCode::already_exists, "the data directory already has a superblock"));
        if (file.error().code != ErrorCode::not_found) return finish(fail(file.error()));
        env_.disk.list(wal_folder, [self = shared_from_this()](Result<std::vector<std::string>> names) {
            self->on_listed(std::move(names));
        });
    }
    void on_listed(Result<std::vector<std::string>> names) {
        if (!names) return finish(fail(names.error()));
        if (!names->empty()) {
            return finish(fail(ErrorCode::corrupt, "there is a WAL but no superblock"));
        }
        env_.disk.open(
            temporary_path, OpenMode::create_or_open,
            [self = shared_from_this()](Result<std::unique_ptr<File>> file) { self->on_opened(std::move(file)); });
    }
    void on_opened(Result<std::unique_ptr<File>> file) {
        if (!file) return finish(fail(file.error()));
        file_ = std::move(*file);
        file_->write_at_durable(0, encode_superblock(PickedSuperblock{superblock_}),
                                [self = shared_from_this()](Result<void> done) { self->on_written(std::move(done)); });
    }
    void on_written(Result<void> done) {
        if (!done) return finish(std::move(done));
        env_.disk.rename(temporary_path, superblock_path,
                         [self = shared_from_this()](Result<void> renamed) { self->on_renamed(std::move(renamed)); });
    }
    void on_renamed(Result<void> done) {
        if (!done) return finish(std::move(done));
        env_.disk.sync_directory(root_folder,
                                 [self = shared_from_this()](Result<void> synced) { self->finish(std::move(synced)); });
    }
    void finish(Result<void> result) {
        file_.reset();
        Callback<void(Result<void>)> done = std::move(done_);
        done(std::move(result));
    }

    Env& env_;
    Superblock superblock_;
    Callback<void(Result<void>)> done_;
    std::unique_ptr<File> file_;
};

class Read : public std::enable_shared_from_this<Read> {
public:
    Read(Env& env, Callback<void(Result<PickedSuperblock>)> done) : env_(env), done_(std::move(done)) {}
    void start() {
        env_.disk.open(
            superblock_path, OpenMode::existing,
            [self = shared_from_this()](Result<std::unique_ptr<File>> file) { self->on_opened(std::move(file)); });
    }

private:
    void on_opened(Result<std::unique_ptr<File>> file) {
        if (file) {
            return read_whole(
                env_, std::move(*file), superblock_file_bytes,
                [self = shared_from_this()](Result<WholeFile> found) { self->on_read(std::move(found)); });
        }
        if (file.error().code != ErrorCode::not_found) return finish(fail(file.error()));
        env_.disk.list(wal_folder, [self = shared_from_this()](Result<std::vector<std::string>> names) {
            self->on_listed(std::move(names));
        });
    }
    void on_listed(const Result<std::vector<std::string>>& names) {
        if (!names) return finish(fail(names.error()));
        if (!names->empty()) return finish(fail(ErrorCode::corrupt, "there is a WAL but no superblock"));
        // A new node would delete them.
        env_.disk.list("snapshots", [self = shared_from_this()](const Result<std::vector<std::string>>& snapshots) {
            if (!snapshots) return self->finish(fail(snapshots.error()));
            if (snapshots->empty()) return self->finish(fail(ErrorCode::not_found, "not formatted"));
            self->finish(fail(ErrorCode::corrupt, "there are snapshots but no superblock"));
        });
    }
    void on_read(const Result<WholeFile>& file) {
        if (!file) return finish(fail(file.error()));
        auto picked = pick_superblock(file->bytes.span());
        if (!picked) return finish(fail(picked.error()));
        if (picked->superblock.node) return finish(std::move(*picked));
        // A node starts its WAL only once it has an ID.
        env_.disk.list(wal_folder, [self = shared_from_this(), picked](const Result<std::vector<std::string>>& names) {
            if (!names) return self->finish(fail(names.error()));
            if (names->empty() || picked->wal_began) return self->finish(picked);
            self->finish(fail(ErrorCode::corrupt, "the superblock is an older copy, from before the node had an ID"));
        });
    }
    void finish(Result<PickedSuperblock> result) {
        Callback<void(Result<PickedSuperblock>)> done = std::move(done_);
        done(std::move(result));
    }

    Env& env_;
    Callback<void(Result<PickedSuperblock>)> done_;
};

constexpr size_t half_bytes = superblock_copies / 2 * superblock_stride_bytes;

Buffer half_of(const Buffer& file, size_t from) { return from == 0 ? file.slice(0, half_bytes) : file.slice(from); }

class Rewrite : public std::enable_shared_from_this<Rewrite> {
public:
    Rewrite(Env& env, PickedSuperblock picked, Callback<void(Result<void>)> done) : env_(env), done_(std::move(done)) {
        picked.sequence += 1;
        bytes_ = encode_superblock(picked);
    }
    void start() {
        env_.disk.open(superblock_path, OpenMode::existing,
                       [self = shared_from_this()](Result<std::unique_ptr<File>> file) {
                           if (!file) return self->finish(fail(file.error()));
                           self->file_ = std::move(*file);
                           self->write_half(0);
                       });
    }

private:
    void write_half(size_t from) {
        file_->write_at_durable(from, half_of(bytes_, from), [self = shared_from_this(), from](Result<void> written) {
            if (!written || from != 0) {
                return self->finish(std::move(written));
            }
            self->write_half(half_bytes);
        });
    }
    void finish(Result<void> result) {
        file_.reset();
        Callback<void(Result<void>)> done = std::move(done_);
        done(std::move(result));
    }

    Env& env_;
    Buffer bytes_;
    Callback<void(Result<void>)> done_;
    std::unique_ptr<File> file_;
};

// Syncs before it writes anything: once all copies agree, no start can tell that they are only in the page cache.
class Repair : public std::enable_shared_from_this<Repair> {
public:
    Repair(const PickedSuperblock& picked, Callback<void(Result<void>)> done)
        : bytes_(encode_superblock(picked)), done_(std::move(done)) {}
    void start(Result<std::unique_ptr<File>> file) {
        if (!file) return finish(fail(file.error()));
        file_ = std::move(*file);
        sync();
    }

private:
    void sync() {
        file_->sync([self = shared_from_this()](Result<void> synced) {
            synced && self->halves_left_ > 0 ? self->write_half() : self->finish(std::move(synced));
        });
    }
    // The second half goes first: a rewrite that was broken off, or a file that was cut short, lacks that one.
    void write_half() {
        const size_t from = --halves_left_ * half_bytes;
        file_->write_at(from, half_of(bytes_, from), [self = shared_from_this()](Result<void> written) {
            if (written) return self->sync();
            self->finish(written.error().code == ErrorCode::no_space ? Result<void>() : std::move(written));
        });
    }
    void finish(Result<void> result) {
        file_.reset();
        std::exchange(done_, nullptr)(std::move(result));
    }

    Buffer bytes_;
    Callback<void(Result<void>)> done_;
    std::unique_ptr<File> file_;
    size_t halves_left_ = 2;
};

// A start reads the file several times, so damage counts when it is overwritten.
void report_damaged_copies(Env& env, const PickedSuperblock& picked) {
    if (picked.degraded) report_damage(env, {"superblock", "copies_damaged"}, "some copies are damaged");
}

}  // namespace

void format_superblock(Env& env, const Superblock& identity, Callback<void(Result<void>)> done) {
    std::make_shared<Format>(env, identity, std::move(done))->start();
}

void read_superblock_file(Env& env, Callback<void(Result<PickedSuperblock>)> done) {
    std::make_shared<Read>(env, std::move(done))->start();
}

void rewrite_superblock(Env& env, const PickedSuperblock& picked, Callback<void(Result<void>)> done) {
    report_damaged_copies(env, picked);
    std::make_shared<Rewrite>(env, picked, std::move(done))->start();
}

void repair_superblock(Env& env, const PickedSuperblock& picked, Callback<void(Result<void>)> done) {
    report_damaged_copies(env, picked);
    env.disk.open(superblock_path, OpenMode::existing,
                  [repair = std::make_shared<Repair>(picked, std::move(done))](Result<std::unique_ptr<File>> file) {
                      repair->start(std::move(file));
                  });
}

}  // namespace quern::storage
