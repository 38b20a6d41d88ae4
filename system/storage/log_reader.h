// Reads entries back: from the cache of recent payloads or from the segment files.
#pragma once

#include "system/base/open_work.h"
#include "system/storage/entry_reads.h"
#include "system/storage/payload_cache.h"
#include "system/storage/wal/wal_writer.h"

namespace quern::storage {

class LogReader {
public:
    LogReader(Env& env, const GroupLogs& groups, const PayloadCache& cache, const WalWriter& writer,
              uint64_t kept_bytes_max)
        : env_(env), groups_(groups), cache_(cache), writer_(writer), reads_(env, kept_bytes_max) {}

    // See NodeStorage::load_entries. Entries still on their way to the log are waited for.
    void load(GroupId group, LogIndex from, LogIndex to, size_t bytes_max,
              Callback<void(Result<std::vector<WalEntry>>)> done);
    // Returns the payload if it is in memory, else null.
    const Buffer* payload_in_memory(GroupId group, LogIndex index) const;
    // Reads and checks the payload of one entry, which is in the log or on its way there. not_found if it is neither.
    void payload(GroupId group, LogIndex index, Callback<void(Result<Buffer>)> done);
    // Reads it from the disk, also if it was read lately.
    void check(GroupId group, LogIndex index, Callback<void(Result<Buffer>)> done);
    // See NodeStorage::read_entry.
    void entry(GroupId group, LogIndex index, Callback<void(Term, Result<Buffer>)> done);
    // Called when something became durable: goes on with the loads that wait for it.
    void on_batch_durable();

    void check_invariants() const { reads_.check_invariants(); }
    void list_work(OpenWork& work) const {
        work.add("loads that wait for a write", waiting_.size());
        reads_.list_work(work);
    }

private:
    struct Load;
    void run(std::shared_ptr<Load> load);
    void step(const std::shared_ptr<Load>& load);
    const Position* position(GroupId group, LogIndex index) const;
    void read(const Position& position, Callback<void(Result<Buffer>)> done);

    Env& env_;
    const GroupLogs& groups_;
    const PayloadCache& cache_;
    const WalWriter& writer_;
    EntryReads reads_;
    std::vector<std::shared_ptr<Load>> waiting_;
    LifeGuard guard_;
};

}  // namespace quern::storage
