// What a node shows of itself and its replicas, for the health model (health.h). None of it is stored or replicated.
#pragma once

#include <optional>

#include "system/metadata/types.h"

namespace quern::metadata {

// The reasons why a replica cannot be counted on, as bits. Their values are part of the protocol.
using Impairments = uint32_t;
namespace impairment {
// Of a node.
constexpr Impairments silent = 1U << 0U;
constexpr Impairments disk_stuck = 1U << 1U;
constexpr Impairments disk_unconfirmed = 1U << 2U;  // its test write is pending, and no other has completed lately
constexpr Impairments disk_slow = 1U << 3U;         // its test write is pending
constexpr Impairments disk_full = 1U << 4U;
constexpr Impairments no_time = 1U << 5U;
constexpr Impairments clock_off = 1U << 6U;  // its clock is not one of a majority that agrees
constexpr Impairments certificate_expired = 1U << 7U;
constexpr Impairments stopping = 1U << 8U;
constexpr Impairments not_ready = 1U << 9U;  // all that a ping tells of an impaired replica
// Of one replica.
constexpr Impairments missing = 1U << 10U;
constexpr Impairments no_leader = 1U << 11U;
constexpr Impairments incomplete = 1U << 12U;
constexpr Impairments behind = 1U << 13U;
}  // namespace impairment

struct ReplicaEvidence {
    NodeId leader{};
    LogIndex stored{};  // up to here its log is durable and applied
    // What was committed a few seconds ago. Nodes respond at different moments, so only this can be demanded of all.
    LogIndex committed_earlier{};
    bool is_complete = true;  // it needs no repair of its log or its bodies, and no first snapshot
    Nodes voters{};           // as its log names them; empty: not reported
    Nodes old_voters{};       // during a joint consensus
};

struct Evidence {
    Impairments impairments = 0;
    Nodes reaches{};  // the nodes that respond to its pings, and itself; empty: not reported
    std::optional<std::map<GroupId, ReplicaEvidence>> replicas{};  // a ping tells nothing of them
};

}  // namespace quern::metadata
