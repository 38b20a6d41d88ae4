// Restores a backup into a new cluster, and compares the two (Q34).
#pragma once

#include "harness/backups/backup_location.h"
#include "harness/backups/site.h"
#include "system/backup/contents.h"

namespace quern::harness {

// A message of a backup that owns its content.
struct BackedUpMessage : queue::SavedMessage {
    Buffer bytes;
};
// Returns the messages of a queue and its partitions in an intact backup, in the order in which they are restored.
std::vector<BackedUpMessage> messages_in(const backup::Contents& contents, const metadata::QueueRecord& queue);

// Returns the queues of the default account, without their further partitions, and no topics.
std::vector<const metadata::QueueRecord*> queues_in(const backup::Contents& contents);

// A restore must refuse a damaged store, a wrong secret, and a cluster that differs. Then it is interrupted, and resumed
// under faults. It is allowed only the differences that the backup explains. Returns what was wrong as an error.
Result<void> check_restore(RestoreSite& site, BackupLocation& location, const backup::Contents& contents,
                           bool with_users);

}  // namespace quern::harness
