// Compares the topics of a restored cluster with those of its backup (Q34).
#pragma once

#include "harness/backups/site.h"
#include "system/backup/contents.h"

namespace quern::harness {

// What topics have done to a queue since the restore.
struct Gained {
    std::vector<std::string> bodies;  // that it has from them, oldest first
    uint64_t drops = 0;               // messages that it dropped to make room, and that nothing has accounted for yet

    bool take_drop() { return drops > 0 && drops-- > 0; }
};
using Delivered = std::map<std::string, Gained>;  // by the names of the default account's queues

// True if a topic in the backup may deliver or divert to this queue.
bool is_subscribed(const backup::Contents& contents, const metadata::QueueName& queue);

// True if `is` has the settings and subscriptions of `was`. Closing subscriptions may be gone.
bool is_restored_topic(const metadata::QueueRecord& was, const metadata::QueueRecord& is);

// Each saved backlog must have been delivered from its front, once and in order, and its rest must wait for a reason.
// Envelopes must have the ids that their publishers were told. Nothing else may have been delivered.
Result<void> compare_backlogs(RestoreSite& site, const backup::Contents& contents, Delivered delivered);

}  // namespace quern::harness
