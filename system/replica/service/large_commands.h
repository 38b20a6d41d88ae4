// Decides whether a large command may leave its group's leader while others are under way. Every later command waits
// until the large ones before it are written and have reached the followers. So there is a bound, and it is stricter
// while another user sends small commands to the same group. Pure.
#pragma once

#include <cstddef>

#include "system/base/ids.h"
#include "system/base/time.h"
#include "system/base/tuning.h"

namespace quern::replica {

class LargeCommands {
public:
    // `tuning` must outlive this object.
    explicit LargeCommands(const Tuning& tuning = usual_tuning) : tuning_(tuning) {}

    // Notes that a client's command came.
    void came(UserId user, size_t bytes, Instant now) {
        if (bytes >= tuning_.large_command_bytes) {
            sender_ = user;
        } else if (user != sender_) {
            shared_until_ = now + tuning_.shared_group_time;
        }
    }
    // True if a command of `bytes` must wait until some of the `under_way` bytes are applied. In a shared group those
    // and the command together count.
    bool must_wait(size_t bytes, size_t under_way, Instant now) const {
        if (bytes < tuning_.large_command_bytes || under_way == 0) return false;
        const bool shared = now < shared_until_;
        return under_way + (shared ? bytes : 0) >= tuning_.large_commands_bytes_max;
    }

private:
    const Tuning& tuning_;
    UserId sender_;  // of the last large command
    Instant shared_until_;
};

}  // namespace quern::replica
