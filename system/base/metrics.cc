#include "system/base/metrics.h"

#include <fmt/format.h>

namespace quern {

std::string Metrics::to_prometheus() const {
    std::string out;
    for (const auto& [name, counter] : counters_) {
        out += fmt::format("# TYPE quern_{0} counter\nquern_{0} {1}\n", name, counter.value);
    }
    for (const auto& [name, gauge] : gauges_) {
        const std::string value = gauge.in_thousandths ? fmt::format("{}.{:03}", gauge.value / 1000, gauge.value % 1000)
                                                       : std::to_string(gauge.value);
        out += fmt::format("# TYPE quern_{0} gauge\nquern_{0} {1}\n", name, value);
    }
    return out;
}

}  // namespace quern
