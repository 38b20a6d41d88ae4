// Brings a backup back: all of it into an empty cluster, or one queue's messages into any (docs/operating/backup.md).
#pragma once

#include "system/backup/contents.h"
#include "system/backup/differences.h"
#include "system/base/cluster_keys.h"

namespace quern::backup {

struct RestoreOptions {
    const ClusterKeys* old_keys = nullptr;  // they open the users' secrets; null: users are left out
    OnProgress on_progress = [](uint64_t) {};
    bool allows_differences = false;  // otherwise they are refused before the first write
};

struct Restored {
    uint64_t users = 0;
    std::vector<std::string> users_kept;  // the cluster had users of these names, and they stay as they are
    // So many queues would soon have lost messages to their retention. Their messages are at most as old as at the cut.
    uint64_t queues_made_younger = 0;
    // These were closed for so long that they have got a longer retention.
    std::vector<std::string> queues_kept_longer;
    // These were closed for longer than any retention can make up for, so messages have expired in them.
    std::vector<std::string> queues_expired;
    // These held more than their size limit and would have dropped the excess, so they have got a higher limit.
    std::vector<std::string> queues_enlarged;
    bool turned_on_late_deletes = false;  // as in the old cluster
    // The policies of these name a user by an aws:userid that the user does not have in this cluster.
    std::vector<std::string> queues_with_old_user_ids;
    Comparison comparison;
    // These were closed for as long as `queues_expired`, but the administrator may not read whether messages expired.
    std::vector<std::string> queues_maybe_expired;
};

// Reads the whole backup before it changes anything. After an error that comes later, each queue and topic is missing,
// paused or complete, and a second call goes on from there.
Result<Restored> restore(Calls& calls, const Contents& contents, const RestoreOptions& options);

struct SentAgain {
    uint64_t messages = 0;
    uint64_t dead_letters = 0;  // among them
    bool origins_kept = false;  // the dead letters still have their source queue and last error
    uint64_t never_due = 0;     // among them; they are delayed beyond the longest retention, as they were in the backup
};
struct SendAgainOptions {
    uint64_t skip = 0;  // an earlier run has sent so many messages
    // Is told why the target takes no more for now: queue_full, queue_paused or insufficient_storage.
    std::function<void(ErrorCode)> on_wait = [](ErrorCode) {};
};
// Sends the messages that `queue` had to the queue `target`, as new ones and in their order. It refuses before the first
// write if the target cannot take them all, and waits if that changes later. An error says how many were sent.
// A topic is refused.
Result<SentAgain> send_again(Calls& calls, const Contents& contents, const metadata::QueueRecord& queue,
                             const std::string& target, const OnProgress& on_progress,
                             const SendAgainOptions& options = {});

}  // namespace quern::backup
