// Keeps the recent past of a node as a whole: its traffic and its times for charts, and what its disk and clock have done.
// Pure.
#pragma once

#include "system/base/telemetry/time_buckets.h"
#include "system/replica/host/monitor/pulse.h"

namespace quern::replica {

class NodeHistory {
public:
    struct Reading {
        uint64_t sent = 0;  // since the start, like `deleted` and the times
        uint64_t deleted = 0;
        uint64_t live = 0;
        uint64_t room_bytes = 0;  // until sends are refused
        Duration clock_offset{};
        TimeBuckets commits{};
        TimeBuckets syncs{};
    };

    // Takes a reading, about once a second.
    void add(Instant now, ClusterTime time, const Reading& reading);
    // Fills in what follows from the past.
    void describe(const metadata::Look& look, metadata::HealthReport& report) const;

private:
    int64_t full_in_ms() const;

    Pulse traffic_;  // sent, deleted, live
    Pulse commits_;  // p50, p99
    std::deque<Reading> recent_;
    std::deque<std::pair<Instant, uint64_t>> room_;  // once a minute
};

}  // namespace quern::replica
