// Keeps the records of the cluster's nodes in the file `nodes` of the data directory. After a restart a node needs them
// before group 0 has a leader: to find its peers, and to tell one whose disk was wiped that its id is taken.
//
// The file holds a CRC-32C and, after four more zero bytes, the head of a Meet query. One that is missing or damaged
// counts as empty.
#pragma once

#include <vector>

#include "system/io/env.h"
#include "system/metadata/types.h"

namespace quern::replica {

class KnownNodes {
public:
    using Records = std::vector<metadata::NodeRecord>;
    static void read(Env& env, bool is_expected, Callback<void(Records)> done);

    explicit KnownNodes(Env& env) : env_(env) {}
    // Writes these records, unless they are the last that were set.
    void set(Records records);
    // True if write() should be called, since the last one failed.
    bool wants_write() const { return outdated_ && !writing_; }
    void write();

private:
    void on_opened(Buffer bytes, Result<std::unique_ptr<File>> file);
    void on_written(Result<void> written);
    void end(const Result<void>& result);

    Env& env_;
    Records records_;
    bool outdated_ = false;
    bool writing_ = false;
    std::unique_ptr<File> file_;
    LifeGuard guard_;
};

}  // namespace quern::replica
