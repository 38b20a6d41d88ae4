// Takes a backup of a running cluster (docs/operating/backup.md).
#pragma once

#include "system/backup/calls.h"
#include "system/backup/manifest.h"
#include "system/queue/types.h"

namespace quern::backup {

// Is told how many messages are done.
using OnProgress = std::function<void(uint64_t messages)>;

struct CreateOptions {
    int64_t cutter = 0;             // a random number
    uint64_t bytes_per_second = 0;  // that are read from the cluster; 0: as fast as it goes
    // The next backup is due so long after this one; 0: none is. Without it the last one's interval holds, or at first a day.
    std::optional<int64_t> interval_ms{};
    Duration lead = Duration::seconds(2);
    OnProgress on_progress = [](uint64_t) {};
    // If this is set, a message that no replica can read is told to it, and left out. Otherwise it is an error.
    std::function<void(const metadata::QueueName&, queue::MessageId)> on_damaged{};
    // Is told why a cut was lost, before the next one is taken.
    std::function<void(const Error&)> on_setback = [](const Error&) {};
    // Is told the name of a prune's lock, if the backup has to wait for it.
    std::function<void(const std::string&)> on_prune = [](const std::string&) {};
    NodeSettings settings{};  // for the manifest; see ask_settings() in differences.h
};

struct Created {
    Manifest manifest;
    uint64_t bytes_written = 0;  // the rest was in the store already
};

// After an error the store has the backups that it had before, and perhaps files that the next one can use.
Result<Created> create(Calls& calls, Store& store, const CreateOptions& options);

}  // namespace quern::backup
