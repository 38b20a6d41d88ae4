// What the catalogue remembers of its operators' work: backups, a restore, and who may stop a node.
#pragma once

#include <map>
#include <vector>

#include "system/base/ids.h"
#include "system/base/time.h"

namespace quern::metadata {

constexpr int64_t cut_lead_ms_max = 60'000;   // a cut is announced at most so long ahead
constexpr int64_t cut_patience_ms = 600'000;  // a cut that nobody has kept for so long ends
constexpr int64_t stop_reserved_ms = 600'000;
constexpr int64_t stop_wish_ms = 15'000;  // whoever waits to stop a node says so again within this time

struct Upkeep {
    // The moment of the backup that is being taken; 0: there is none. Until it ends, queues stay in their groups.
    ClusterTime cut{};
    ClusterTime cut_until{};
    int64_t cutter = 0;  // a random number of who takes it

    ClusterTime backup{};            // the cut of the last backup that was completed; 0: there was none
    int64_t backup_interval_ms = 0;  // the next one is due so long after it; 0: none is

    // The cut of the backup that is being restored; 0: there is none. Until it ends, nobody else changes queues.
    ClusterTime restoring{};

    std::vector<NodeId> stopping{};  // sorted; they were the last to be allowed to stop
    ClusterTime stop_reserved{};
    std::map<NodeId, ClusterTime> stop_wishes{};  // when somebody last said that he waits to stop the node

    // How the restore numbers the messages of a partitioned queue: by send time, or one partition after the other. A queue
    // skips the numbers that it has, so resuming in another order would lose messages.
    bool restores_in_send_order = false;

    bool operator==(const Upkeep&) const = default;

    bool has_cut(ClusterTime now) const { return now < cut_until; }
};

}  // namespace quern::metadata
