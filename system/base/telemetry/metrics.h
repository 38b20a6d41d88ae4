// Counters, gauges and histograms of one node. Each is registered once by name, and then updated through a plain
// reference. A name may end with labels, whose values must come from a closed list and never from users.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "system/base/telemetry/time_buckets.h"

namespace quern {

struct Counter {
    uint64_t value = 0;
    void add(uint64_t n = 1) { value += n; }
};

struct Gauge {
    int64_t value = 0;
    bool in_thousandths = false;
    void set(int64_t v) { value = v; }
    // Sets a value that is shown as a fraction: 600 as 0.600.
    void set_thousandths(int64_t v) { *this = {v, true}; }
};

class Metrics {
public:
    // Returns the counter of that name, which is made at first use; the reference stays valid as long as this object.
    Counter& counter(const std::string& name);
    Gauge& gauge(const std::string& name);
    TimeBuckets& histogram(const std::string& name);
    // Returns 0 for a gauge that does not exist, and does not make it.
    int64_t gauge_value(const std::string& name) const { return gauges_.contains(name) ? gauges_.at(name).value : 0; }
    // Returns all of them in the text format of Prometheus, with the prefix "quern_".
    std::string to_prometheus() const;

private:
    std::map<std::string, Counter> counters_;
    std::map<std::string, Gauge> gauges_;
    std::map<std::string, TimeBuckets> histograms_;
};

// Adds a label to a name, which may have some already: messages{state="ready"}. The value must need no escapes.
std::string labelled(std::string_view name, std::string_view label, std::string_view value);
// Returns the sentence that explains a metric; empty if metric_help.cc has none.
std::string_view metric_help(std::string_view name);

}  // namespace quern
