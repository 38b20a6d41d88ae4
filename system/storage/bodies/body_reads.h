// Reads bodies by reference, many at a time, from the log or from where they were carried over to.
//
// All bodies of one log entry cost one read of that entry, and a body that is handed out does not keep the rest of the
// entry in memory. Stored bodies that lie close together share a read, too.
//
// A request that has to read from disk waits for its turn (read_turns.h), so none fails because memory is short. The
// turn lasts until the bodies are handed out, and covers them and the entries that they are taken from. Handing out may
// also wait: for the user's turn on the loop (io/user_turns.h).
#pragma once

#include "system/base/open_work.h"
#include "system/storage/bodies/body_reader.h"
#include "system/storage/bodies/body_store.h"
#include "system/storage/log_reader.h"
#include "system/storage/read_turns.h"

namespace quern::storage {

class BodyReads {
public:
    BodyReads(Env& env, uint64_t bytes_max, const GroupLogs& groups, LogReader& log, BodyStore& store);

    // See NodeStorage::read_bodies.
    void read(GroupId group, std::vector<BodyRef> bodies, BodyReader reader,
              Callback<void(std::vector<Result<Buffer>>)> done);

    void list_work(OpenWork& work) const { turns_.list_work(work); }

private:
    class Request;
    void ended(UserId reader, uint64_t bytes);
    void start_some();

    Env& env_;
    const GroupLogs& groups_;
    LogReader& log_;
    BodyStore& store_;
    ReadTurns turns_;
    Gauge& bytes_;
    Gauge& bytes_peak_;
    LifeGuard guard_;
};

}  // namespace quern::storage
