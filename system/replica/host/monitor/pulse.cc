#include "system/replica/host/monitor/pulse.h"

namespace quern::replica {

namespace {

// Charts end a little before now, so the rings reach a little further back than they do.
constexpr size_t fine_samples_max = 305;
constexpr size_t coarse_samples_max = 365;
constexpr int32_t fine_ms = 900;
constexpr int32_t coarse_ms = 10'000;
constexpr size_t rate_samples = 3;

int32_t between(uint32_t earlier, uint32_t later) { return static_cast<int32_t>(later - earlier); }

}  // namespace

void Pulse::add(ClusterTime time, const Values& values) {
    const Sample sample{static_cast<uint32_t>(time.ms), values};
    if (!fine_.empty() && between(fine_.back().ms, sample.ms) < fine_ms) return;
    fine_.push_back(sample);
    if (fine_.size() > fine_samples_max) fine_.pop_front();
    if (!coarse_.empty() && between(coarse_.back().ms, sample.ms) < coarse_ms) return;
    coarse_.push_back(sample);
    if (coarse_.size() > coarse_samples_max) coarse_.pop_front();
}

int64_t Pulse::rate(size_t column) const {
    if (fine_.size() < 2) return 0;
    const Sample& first = fine_[fine_.size() - 1 - std::min(rate_samples, fine_.size() - 1)];
    const int64_t ms = std::max(between(first.ms, fine_.back().ms), 1);
    return (int64_t{fine_.back().values[column] - first.values[column]} * 1000 + ms - 1) / ms;
}

// Returns the value where each point begins, and where the last one ends. A counter is given in thousandths, and taken
// to grow evenly between two samples.
std::vector<int64_t> Pulse::at_edges(size_t column, const Chart& chart, bool is_counter) const {
    const std::deque<Sample>& ring = chart.span == metadata::Span::hour ? coarse_ : fine_;
    std::vector<Sample> samples(ring.begin(), ring.end());
    if (!samples.empty() && samples.back().ms != fine_.back().ms) samples.push_back(fine_.back());
    const int64_t span_ms = metadata::milliseconds_of(chart.span);
    std::vector<int64_t> edges;
    size_t next = 0;    // the first sample after the edge
    int64_t total = 0;  // the counter's growth up to the sample before that
    const auto growth = [&](size_t i) {
        return int64_t{samples[i].values[column] - samples[i - 1].values[column]} * 1000;
    };
    for (int64_t edge = 0; edge <= static_cast<int64_t>(chart.points); ++edge) {
        const auto ms =
            static_cast<uint32_t>(chart.until.ms - span_ms + span_ms * edge / static_cast<int64_t>(chart.points));
        for (; next < samples.size() && between(samples[next].ms, ms) >= 0; ++next)
            total += next == 0 ? 0 : growth(next);
        if (next == 0 || !is_counter) {
            edges.push_back(next == 0 ? 0 : samples[next - 1].values[column]);
        } else if (next == samples.size()) {
            edges.push_back(total);
        } else {
            const int64_t per_mille =
                int64_t{between(samples[next - 1].ms, ms)} * 1000 / between(samples[next - 1].ms, samples[next].ms);
            edges.push_back(total + growth(next) / 1000 * per_mille);
        }
    }
    return edges;
}

std::vector<int64_t> Pulse::rates(size_t column, const Chart& chart) const {
    if (chart.points == 0) return {};
    std::vector<int64_t> values = at_edges(column, chart, true);
    const int64_t point_seconds = metadata::milliseconds_of(chart.span) / 1000 / static_cast<int64_t>(chart.points);
    for (size_t i = 0; i < chart.points; ++i) values[i] = (values[i + 1] - values[i]) / point_seconds;
    values.pop_back();
    return values;
}

std::vector<int64_t> Pulse::levels(size_t column, const Chart& chart) const {
    if (chart.points == 0) return {};
    std::vector<int64_t> values = at_edges(column, chart, false);
    values.erase(values.begin());
    return values;
}

}  // namespace quern::replica
