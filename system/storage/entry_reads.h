// Reads payloads of log entries from segment files, and checks them. Requests for the same payload share one read. The
// last few payloads are kept: a consumer that took some messages of an entry soon comes back for the next.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <tuple>
#include <vector>

#include "system/base/open_work.h"
#include "system/io/env.h"
#include "system/storage/group_log.h"

namespace quern::storage {

class EntryReads {
public:
    EntryReads(Env& env, uint64_t kept_bytes_max);

    // Reads one payload. `file` is the segment that `position` names; null if it is gone. corrupt if the entry is
    // damaged or cannot be read.
    void read(std::shared_ptr<File> file, const Position& position, Callback<void(Result<Buffer>)> done);

    // Does the same, but always from the file, and keeps nothing.
    void check(std::shared_ptr<File> file, const Position& position, Callback<void(Result<Buffer>)> done);

    void check_invariants() const;

    void list_work(OpenWork& work) const { work.add("reads of entries", under_way_.size()); }

private:
    // Segment, unit, size, checksum: where all agree it is the same payload.
    using Place = std::tuple<uint32_t, uint32_t, uint32_t, uint32_t>;
    struct Kept {
        Place place;
        Buffer payload;
    };
    void on_read(const Place& place, Result<Buffer> bytes);
    void keep(const Place& place, const Buffer& payload);
    void answer(Callback<void(Result<Buffer>)> done, Result<Buffer> payload);

    Env& env_;
    uint64_t kept_bytes_max_;
    std::map<Place, std::vector<Callback<void(Result<Buffer>)>>> under_way_;
    std::deque<Kept> kept_;  // the latest last
    uint64_t kept_bytes_ = 0;
    Counter& read_bytes_;
    LifeGuard guard_;
};

}  // namespace quern::storage
