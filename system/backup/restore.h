// Brings a backup back: all of it into an empty cluster, or one queue's messages into any (docs/operating/backup.md).
#pragma once

#include "system/backup/contents.h"
#include "system/base/cluster_keys.h"

namespace quern::backup {

struct RestoreOptions {
    const ClusterKeys* old_keys = nullptr;  // they open the users' secrets; null: users are left out
    OnProgress on_progress = [](uint64_t) {};
};

struct Restored {
    uint64_t users = 0;
    std::vector<std::string> users_kept;  // the cluster had users of these names, and they stay as they are
    // So many queues would have lost messages to their retention at once. Their messages are as old as at the cut.
    uint64_t queues_made_younger = 0;
    // These were closed for so long that they have got a longer retention.
    std::vector<std::string> queues_kept_longer;
};

// Reads the whole backup before it changes anything. After an error that comes later, each queue is missing, paused or
// complete, and a second call goes on from there.
Result<Restored> restore(Calls& calls, const Contents& contents, const RestoreOptions& options);

struct SentAgain {
    uint64_t messages = 0;
    uint64_t dead_letters = 0;  // among them; only the cluster may write an origin, so they have none now
};
// Sends the messages that `queue` had to the queue `target`, as new ones.
Result<SentAgain> send_again(Calls& calls, const Contents& contents, const metadata::QueueRecord& queue,
                             const std::string& target, const OnProgress& on_progress);

}  // namespace quern::backup
