// One run of `quern-sim backups`: a busy cluster is backed up under faults, the backup is restored into a cluster of another
// size in a new world, also under faults, and what that has is judged by what the first one's clients were answered.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace quern::harness {

struct BackupResult {
    std::vector<std::string> violations;
    uint64_t cuts_lost = 0;     // so that the backup took another one, or was begun again
    bool under_faults = false;  // the backup was complete before the faults had ended
    uint64_t restores_resumed = 0;
    uint64_t required = 0;  // messages that had to be there
    uint64_t forbidden = 0;
};

BackupResult run_backup(uint64_t seed);

}  // namespace quern::harness
