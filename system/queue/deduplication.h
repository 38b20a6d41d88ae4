// The deduplication ids that a FIFO queue has seen in the last five minutes. An id that is seen at T counts until just
// before T + 5 min; duplicates do not prolong that.
#pragma once

#include "system/queue/command.h"
#include "system/queue/expiring.h"

namespace quern::queue {

constexpr int64_t deduplication_window_ms = 5 * 60 * 1000;

struct FirstSend {
    MessageSeq seq;
    uint64_t group = 0;
};
using SeenIds = Expiring<IdHash, FirstSend>;

// Returns the message of which the entry is a duplicate; 0 if it is none.
MessageSeq first_send_of(const SeenIds& seen, const SendEntry& entry, const Attributes& attributes, ClusterTime now);
// Notes an entry that is no duplicate.
void remember_send(SeenIds& seen, const SendEntry& entry, MessageSeq seq, ClusterTime now);

}  // namespace quern::queue
