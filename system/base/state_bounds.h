// The bounds on which replicated state depends, so all nodes of a cluster must have the same. Production has the
// defaults; tests and the simulator make them small.
#pragma once

#include "system/base/limits.h"

namespace quern {

struct SessionBounds {
    size_t sessions_max = limits::sessions_max;
    size_t results_max = limits::session_inflight_max;       // of one session
    uint64_t bytes_max = limits::session_replies_bytes_max;  // of all
    int64_t idle_ms_max = limits::session_idle_ms_max;
    size_t expired_per_entry_max = limits::sweep_sessions_per_entry_max;
};

struct SdkCallBounds {
    size_t calls_max = limits::sdk_calls_max;
    int64_t kept_ms = limits::sdk_call_ms_max;
};

// Of one data group.
struct GroupBounds {
    SessionBounds sessions{};
    size_t swept_per_entry_max = limits::sweep_messages_per_entry_max;
    // A send to a full queue may remove old messages to make room. One entry removes at most so many of all queues
    // together, but each new message may always remove a few. A send that needs more is refused with queue_full, and
    // the next one finds that much more room.
    size_t removals_per_entry_max = 32 * 1024;
    size_t removals_per_message_min = 4;
    size_t due_run_max = 256;  // see DueIndex; at least 2
    size_t moved_messages_max = limits::moved_messages_max;
    size_t moved_bytes_max = limits::moved_bytes_max;
    // One receive passes over at most so many dead or expired messages; the leader then proposes it again.
    size_t passed_per_receive_max = 256;
    // One batch to another queue. It takes at least one message, however large that is.
    size_t transfer_messages_max = limits::batch_entries_max;
    size_t transfer_bytes_max = 256 * 1024;
    SdkCallBounds sdk_calls{};
};

struct CatalogueBounds {
    size_t queues_max = limits::queues_max;
    size_t queue_records_bytes_max = limits::queue_records_bytes_max;
    size_t users_max = limits::users_max;
    size_t change_log_entries_max = limits::change_log_entries_max;
    size_t change_log_bytes_max = limits::change_log_bytes_max;
    SessionBounds sessions{};
};

}  // namespace quern
