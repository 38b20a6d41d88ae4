// Counters and gauges of one node. Registered once by name, then updated through a plain reference;
// rendered as Prometheus text by name order.
#pragma once

#include <cstdint>
#include <map>
#include <string>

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
    void set_thousandths(uint32_t v) { *this = {v, true}; }
};

class Metrics {
public:
    // Returns the counter of that name, which is made at first use; the reference stays valid as long as this object.
    Counter& counter(const std::string& name) { return counters_[name]; }
    Gauge& gauge(const std::string& name) { return gauges_[name]; }
    std::string to_prometheus() const;

private:
    std::map<std::string, Counter> counters_;
    std::map<std::string, Gauge> gauges_;
};

}  // namespace quern
