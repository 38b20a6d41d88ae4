// What an operator does with a restored cluster, and whether it keeps its word to him. Each returns what was wrong, as
// an error.
#pragma once

#include "harness/backups/cut_ledger.h"
#include "harness/backups/site.h"
#include "system/backup/contents.h"
#include "system/base/prng.h"

namespace quern::harness {

Result<std::vector<wire::ReceivedMessage>> peek_all(backup::Calls& calls, const std::string& queue);

// Dead letters that were waiting in `source` at the backup point move on by themselves, without any receive.
Result<void> await_dead_letters(BackupSite& site, const std::string& source);
// Returns the bodies that a queue has in the backup.
Result<std::vector<std::string>> saved_bodies(const backup::Contents& contents, const std::string& queue);
// Under faults, the backed-up FIFO queue is sent to one that drops messages and has exactly enough room. That then holds
// all messages in their order, or after an error the first ones, and at least as many as were reported.
Result<void> check_backup_send(BackupSite& site, const backup::Contents& contents, const std::string& queue);
// Each dead letter in `dead` has its own last error or none; those of `reported` have it.
Result<void> check_last_errors(BackupSite& site, const std::set<std::string>& reported);
// Under faults, a redrive of one error takes from `dead` to `source` all who have it, and nobody else.
Result<void> check_chosen_redrive(BackupSite& site, const std::string& source);
// As soon as the cluster says that it can do without a node, that node is switched off. All queues then still answer, and
// one that `explain` calls ready hands out a message within a second.
Result<void> check_spare_node(BackupSite& site, std::span<const char* const> queues, Prng& prng);

}  // namespace quern::harness
