// Notices files that are deleted, truncated or replaced while the node runs. An open file keeps working after that, and
// the loss would otherwise show only at the next start.
//
// Each round looks up the superblock, the current WAL segment and some of the other files by their names. A round that
// finds a loss checks all files.
#pragma once

#include <deque>
#include <memory>
#include <set>
#include <vector>

#include "system/io/env.h"
#include "system/storage/expected_file.h"

namespace quern::storage {

class FileWatch {
public:
    class Owner {
    public:
        virtual ~Owner() = default;
        virtual std::vector<ExpectedFile> expected_files() const = 0;
        // Called in every round for as long as the file is expected and lost; `is_news` only the first time.
        virtual void on_file_lost(const ExpectedFile& file, bool is_news) = 0;
        // Called if the data directory's path leads to another directory, or to none.
        virtual void on_directory_lost(const Error& error) = 0;
    };

    FileWatch(Env& env, Owner& owner) : env_(env), owner_(owner), timer_(env.timers) {}
    void start() { wait(); }
    // Begins a round now, unless one is running.
    void check_now();
    // Notes a durable batch. An older copy may be written over the current segment, and the next batches then go into
    // that copy. So a round also checks a sample of the batches since the last one.
    void note_batch(uint64_t segment, uint64_t sequence, uint64_t offset_bytes);

private:
    struct Sample {
        uint64_t segment = 0;
        uint64_t sequence = 0;
        uint64_t offset_bytes = 0;
    };

    void wait();
    void check_directory();
    void add_samples(const std::vector<ExpectedFile>& files);
    void begin_round(const Result<DiskSpace>& directory);
    void check_next();
    void on_opened(Result<std::unique_ptr<File>> file);
    void on_size(const Result<uint64_t>& size);
    void on_batch(const Result<Buffer>& head);
    void passed();
    void failed(const char* how);

    Env& env_;
    Owner& owner_;
    std::deque<ExpectedFile> unchecked_;  // in this round
    size_t checks_left_ = 0;              // in this round
    std::string checked_last_;            // the next round goes on behind this path
    std::vector<Sample> samples_;
    uint64_t sample_stride_ = 1;  // in batches
    std::set<std::string> lost_;
    bool is_second_look_ = false;
    std::unique_ptr<File> file_;
    OwnedTimer timer_;
    LifeGuard guard_;
};

}  // namespace quern::storage
