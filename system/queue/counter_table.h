// Lists the members of Counters. JSON, text output, metrics, sums over partitions and the codecs all follow this table.
// Include it only from source files, so that a new row rebuilds little.
#pragma once

#include <array>
#include <string_view>

#include "system/queue/types.h"

namespace quern::queue {

// A metric of /metrics/queues. It is a counter if its name ends in _total, and otherwise a gauge.
struct QueueMetric {
    std::string_view name;  // without "quern_"
    std::string_view help;
    std::string_view label{};  // if several counters share the metric, this label holds the counter's name
};

constexpr QueueMetric messages_metric{"queue_messages", "Messages in the queue.", "state"};
constexpr QueueMetric events_metric{"queue_messages_total", "Message events in the queue since it was created.",
                                    "event"};
constexpr QueueMetric bytes_metric{"queue_bytes", "Bytes of the queue's messages."};

struct CounterInfo {
    uint64_t Counters::*member;
    const char* name;  // the JSON key, and the label in `quern queue show`
    size_t position;   // in the table Counters of proto/client_response.fbs, and in snapshots; never changes
    QueueMetric metric;
};

// Output has the order of the rows.
constexpr std::array counter_table{
    CounterInfo{&Counters::ready, "ready", 0, messages_metric},
    CounterInfo{&Counters::leased, "leased", 2, messages_metric},
    CounterInfo{&Counters::delayed, "delayed", 1, messages_metric},
    CounterInfo{&Counters::live_bytes, "live_bytes", 3, bytes_metric},
    CounterInfo{&Counters::sent, "sent", 4, events_metric},
    CounterInfo{&Counters::received, "received", 5, events_metric},
    CounterInfo{&Counters::deleted, "deleted", 6, events_metric},
    CounterInfo{&Counters::expired, "expired", 7, events_metric},
    CounterInfo{&Counters::purged, "purged", 8, events_metric},
    CounterInfo{&Counters::dropped, "dropped", 9, events_metric},
    CounterInfo{
        &Counters::late_deletes_ignored,
        "late_deletes_ignored",
        10,
        {"queue_late_deletes_ignored_total", "Deletes without effect because the message had been received again."}},
};
static_assert(sizeof(Counters) == counter_table.size() * sizeof(uint64_t), "each member of Counters needs a row");

// The catalogue keeps the counters of removed partitions as a list: Transfers::moved, then each counter at its position.
inline std::vector<uint64_t> totals_of(const Counters& counters, uint64_t moved) {
    if (counters == Counters{}) return {};
    std::vector<uint64_t> totals(1 + counter_table.size(), moved);
    for (const CounterInfo& info : counter_table) totals[1 + info.position] = counters.*info.member;
    return totals;
}
inline void add_totals(const std::vector<uint64_t>& totals, Counters& counters, uint64_t& moved) {
    if (!totals.empty()) moved += totals[0];
    for (const CounterInfo& info : counter_table) {
        if (1 + info.position < totals.size()) counters.*info.member += totals[1 + info.position];
    }
}

// Returns the members at the first `count` positions. Does not compile if one of these positions has no row.
template <size_t count>
consteval std::array<uint64_t Counters::*, count> counters_by_position() {
    std::array<uint64_t Counters::*, count> members{};
    for (size_t position = 0; position < count; ++position) {
        size_t row = 0;
        while (counter_table.at(row).position != position) ++row;
        members.at(position) = counter_table.at(row).member;
    }
    return members;
}

// A snapshot's queue item holds these. Its layout is fixed, so each later counter has an item of its own.
constexpr auto queue_item_counters = counters_by_position<10>();

}  // namespace quern::queue
