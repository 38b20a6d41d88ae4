// Reads a backup in the order that a restore needs.
#pragma once

#include "system/backup/contents.h"

namespace quern::backup {

// Visits the messages of a verified backup, always in the same order, in which the send times of each queue rise. The
// partitions of a queue are merged, with one page of each in memory.
Result<void> visit_in_send_order(const Contents& contents, const Contents::Visit& visit);

}  // namespace quern::backup
