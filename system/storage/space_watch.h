// Looks at the disk's free space now and then, and says how much may still be written. Between two looks, the growth of
// the log is subtracted, so that a fast log does not fill the disk unnoticed.
#pragma once

#include <algorithm>

#include "system/base/open_work.h"
#include "system/io/env.h"
#include "system/storage/types.h"

namespace quern::storage {

class SpaceWatch {
public:
    SpaceWatch(Env& env, uint64_t soft_free_bytes, uint64_t hard_free_bytes);
    void start() { look(); }
    // Reports the log's size. If it has grown much since the last look, this looks again.
    void log_grown(uint64_t bytes);
    // Says what may be written. It is `hard` at once while `short_of_reserve` (no spare segment can be made). A state
    // ends only when a quarter more space is free than where it began (hysteresis).
    SpaceState state(bool short_of_reserve) const {
        return short_of_reserve || room_bytes() == 0 ? SpaceState::hard : state_;
    }
    // Returns how many bytes may still be written before the state is `hard`.
    uint64_t room_bytes() const { return room_bytes_ - std::min(room_bytes_, grown_bytes()); }
    // Returns how many bytes are free, including those that only the reserve may use.
    uint64_t free_bytes() const { return free_bytes_ - std::min(free_bytes_, grown_bytes()); }

    void list_work(OpenWork& work) const { work.add("looks at the free space", looking_); }

private:
    uint64_t grown_bytes() const { return log_bytes_ - std::min(log_bytes_, looked_bytes_); }
    void look();
    void on_space(const Result<DiskSpace>& space);
    SpaceState judge(uint64_t free_bytes) const;

    Env& env_;
    uint64_t soft_;
    uint64_t hard_;
    SpaceState state_ = SpaceState::ok;
    uint64_t room_bytes_ = UINT64_MAX;  // at the last look
    uint64_t free_bytes_ = UINT64_MAX;  // likewise
    uint64_t log_bytes_ = 0;
    uint64_t looked_bytes_ = 0;  // at the last look
    uint64_t begun_bytes_ = 0;   // when the one under way began
    bool looking_ = false;
    Gauge& free_gauge_;
    OwnedTimer timer_;
    LifeGuard guard_;
};

}  // namespace quern::storage
