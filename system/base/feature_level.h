// The feature level of a cluster says what may be written into its logs, and by which rules entries are applied. It rises
// only when all nodes support it (docs/operating/upgrade.md).
#pragma once

#include <cstdint>

namespace quern {

constexpr uint32_t fixed_level = 1;     // nodes and replicas stay as they were at the first start
constexpr uint32_t elastic_level = 2;   // nodes come and go, and groups move
constexpr uint32_t mobile_level = 3;    // queues move and get partitions, and groups are created and deleted
constexpr uint32_t ordered_level = 4;   // message metadata, FIFO queues, pauses, dead letters and policies
constexpr uint32_t operated_level = 5;  // the action `observe`
constexpr uint32_t upkeep_level = 6;    // backups, restores, reservations to stop a node, and last errors
constexpr uint32_t lossless_level = 7;  // transfers, retention and size limits keep each other's guarantees
constexpr uint32_t evidence_level = 8;  // nothing is taken on trust: first attempts of SDK calls, and logged time
constexpr uint32_t newest_level = evidence_level;

// What a data group's log entry carries unless it raises the group's level.
constexpr uint32_t same_level = 0;

}  // namespace quern
