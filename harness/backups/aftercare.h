// What an operator does with a restored cluster (Q34). Each function returns what was wrong, as an error.
#pragma once

#include "harness/backups/restore_check.h"

namespace quern::harness {

// Under faults, the messages of a backed-up queue are sent to a new one with `drop_oldest` and exactly enough room; a
// sender who is no administrator needs one that rejects instead. It must get them once each and in order, or after an
// error the first ones. Before that, with less room, nothing may be sent.
Result<void> check_backup_send(RestoreSite& site, MemoryStore& store, const backup::Contents& contents,
                               const metadata::QueueRecord& source, backup::Calls* sender);
// Under faults, a redrive of one last error must move exactly the dead letters that have it.
Result<void> check_chosen_redrive(RestoreSite& site, const std::string& dead, const queue::Choice& choice);
// As soon as the cluster says that it can do without a node, that node is switched off. All queues must still respond,
// and one that `explain` calls ready must deliver a message within a second.
Result<void> check_spare_node(RestoreSite& site, const std::vector<const metadata::QueueRecord*>& queues);

}  // namespace quern::harness
