#include "system/base/telemetry/metrics.h"

#include <fmt/format.h>

namespace quern {

namespace {

std::string_view family_of(std::string_view name) { return name.substr(0, name.find('{')); }

// Writes a gauge's thousandths, or a time's millionths, as a decimal fraction.
std::string decimal(int64_t value, int digits) {
    const int64_t unit = digits == 3 ? 1000 : 1'000'000;
    return fmt::format("{}{}.{:0{}}", value < 0 ? "-" : "", std::abs(value / unit), std::abs(value % unit), digits);
}

std::string lines_of(const std::string& name, const Counter& counter) {
    return fmt::format("quern_{} {}\n", name, counter.value);
}

std::string lines_of(const std::string& name, const Gauge& gauge) {
    return fmt::format("quern_{} {}\n", name,
                       gauge.in_thousandths ? decimal(gauge.value, 3) : std::to_string(gauge.value));
}

std::string lines_of(const std::string& name, const TimeBuckets& times) {
    const std::string_view family = family_of(name);
    const std::string labels = name.substr(family.size());
    std::string lines;
    uint64_t count = 0;
    for (size_t i = 0; i < times.counts.size(); ++i) {
        std::string bound = i < TimeBuckets::bounds_us.size() ? decimal(TimeBuckets::bounds_us[i], 6) : "+Inf";
        bound.erase(bound.find_last_not_of('0') + 1);
        if (bound.ends_with('.')) bound.pop_back();
        count += times.counts[i];
        lines += fmt::format("quern_{}_bucket{} {}\n", family, labelled(labels, "le", bound), count);
    }
    return lines + fmt::format("quern_{0}_sum{1} {2}\nquern_{0}_count{1} {3}\n", family, labels,
                               decimal(static_cast<int64_t>(times.sum_us), 6), count);
}

template <typename Metric>
void add_all(const std::map<std::string, Metric>& metrics, std::string_view type, std::string& out) {
    // The lines of a family must stand together, but "a_b" sorts between "a" and "a{...}".
    std::map<std::string_view, std::string> families;
    for (const auto& [name, metric] : metrics) families[family_of(name)] += lines_of(name, metric);
    for (const auto& [family, lines] : families) {
        if (!metric_help(family).empty()) out += fmt::format("# HELP quern_{} {}\n", family, metric_help(family));
        out += fmt::format("# TYPE quern_{} {}\n{}", family, type, lines);
    }
}

}  // namespace

std::string labelled(std::string_view name, std::string_view label, std::string_view value) {
    const bool has_some = name.ends_with('}');
    name.remove_suffix(has_some ? 1 : 0);
    return fmt::format("{}{}{}=\"{}\"}}", name, has_some ? ',' : '{', label, value);
}

std::string Metrics::to_prometheus() const {
    std::string out;
    add_all(counters_, "counter", out);
    add_all(gauges_, "gauge", out);
    add_all(histograms_, "histogram", out);
    return out;
}

Counter& Metrics::counter(const std::string& name) { return counters_[name]; }

Gauge& Metrics::gauge(const std::string& name) { return gauges_[name]; }

TimeBuckets& Metrics::histogram(const std::string& name) { return histograms_[name]; }

}  // namespace quern
