#include "system/replica/peers/cluster_clock.h"

#include <algorithm>
#include <numeric>
#include <vector>

namespace quern::replica {

ClusterClock::ClusterClock(const Options& options, NodeId self, std::vector<NodeId> voters)
    : options_(options), self_(self), voters_{std::move(voters)} {}

void ClusterClock::sample(NodeId peer, Instant asked, Instant answered, const WallReading& wall,
                          const wire::TimeReport& report) {
    if (answered < asked || wall.latest < wall.earliest) return;
    // A sample this wide could agree with one bad clock, and look like a jump of all.
    if (answered - asked > TimeCorrection::jump_min / 3) return;
    correction_.on_report(peer, report, answered);
    Sample fresh{wall.earliest.ns - answered.ns, wall.latest.ns - asked.ns, answered};
    samples_[peer] = fresh;
}

void ClusterClock::own(Instant now, const WallReading& wall) { sample(self_, now, now, wall); }

std::optional<int64_t> ClusterClock::agreed_offset(Instant now) const {
    for (const std::vector<NodeId>& voters : voters_) {
        if (const std::optional<int64_t> offset = agreed_offset(voters, now)) return offset;
    }
    return std::nullopt;
}

std::optional<int64_t> ClusterClock::agreed_offset(const std::vector<NodeId>& voters, Instant now) const {
    struct Edge {
        int64_t at;
        int step;  // +1 opens an interval, -1 closes it
    };
    std::vector<Edge> edges;
    for (const auto& [peer, sample] : samples_) {
        const Duration age = now - sample.taken;
        if (age > options_.sample_age_max || std::ranges::find(voters, peer) == voters.end()) continue;
        const int64_t widen = age.ns / 1'000'000 * options_.drift_ppm;
        edges.push_back({sample.low_ns - widen, +1});
        edges.push_back({sample.high_ns + widen, -1});
    }
    std::sort(edges.begin(), edges.end(),
              [](const Edge& a, const Edge& b) { return a.at != b.at ? a.at < b.at : a.step > b.step; });
    size_t depth = 0;
    size_t best = 0;
    int64_t low = 0;
    int64_t high = 0;
    for (size_t i = 0; i < edges.size(); ++i) {
        if (edges[i].step < 0) {
            --depth;
            continue;
        }
        ++depth;
        if (depth > best) {
            best = depth;
            low = edges[i].at;
            high = edges[i + 1].at;  // an opening edge is never the last
        }
    }
    if (best <= voters.size() / 2) return std::nullopt;
    // A logged time after the year 2200 would leave no room for a lead.
    if (low > INT64_MAX / 100 * 79 - now.ns) return std::nullopt;
    return low + (high - low) / 2;
}

bool ClusterClock::own_clock_agrees(Instant now) const {
    const std::optional<int64_t> agreed = agreed_offset(now);
    if (!agreed || !samples_.contains(self_)) return false;
    if (std::ranges::none_of(voters_, [this](const auto& voters) { return std::ranges::count(voters, self_) > 0; }))
        return true;
    const Sample& own = samples_.at(self_);
    const int64_t widen = (now - own.taken).ns / 1'000'000 * options_.drift_ppm;
    return own.low_ns - widen <= *agreed && *agreed <= own.high_ns + widen;
}

std::optional<ClusterTime> ClusterClock::shown_time(Instant now) const {
    const std::optional<int64_t> offset = correction_.offset() ? correction_.offset()->ns : agreed_offset(now);
    return offset ? std::optional(ClusterTime{(now.ns + *offset) / 1'000'000}) : std::nullopt;
}

Duration ClusterClock::own_offset(Instant now) const {
    const auto middle = [](const Sample& sample) { return std::midpoint(sample.low_ns, sample.high_ns); };
    std::vector<int64_t> middles;
    for (const auto& [peer, sample] : samples_) {
        if (now - sample.taken <= options_.sample_age_max && std::ranges::count(voters_.front(), peer) > 0)
            middles.push_back(middle(sample));
    }
    if (middles.empty() || !samples_.contains(self_)) return {};
    std::ranges::sort(middles);
    const int64_t median = std::midpoint(middles[(middles.size() - 1) / 2], middles[middles.size() / 2]);
    // A peer may say any time, so the difference is taken in microseconds.
    constexpr int64_t year_us = 365LL * 24 * 3600 * 1'000'000;
    return Duration::microseconds(
        std::clamp(middle(samples_.at(self_)) / 1000 - median / 1000, -100 * year_us, 100 * year_us));
}

std::optional<ClusterTime> ClusterClock::time(Instant now) {
    if (const std::optional<int64_t> offset = agreed_offset(now)) {
        correction_.on_agreement(Duration{*offset}, now);
        agreed_at_ = now;
    }
    if (!holds_over(now)) return std::nullopt;
    return ClusterTime{(now.ns + correction_.offset()->ns) / 1'000'000};
}

Instant ClusterClock::instant_of(ClusterTime time, Instant now) {
    const std::optional<Duration> offset = correction_.offset();
    if (!offset || time.ms > INT64_MAX / 1'100'000) return offset ? Instant::never() : now;
    // The time is rounded up, so that it has surely been reached at the returned instant.
    return std::max(now, Instant{time.ms * 1'000'000 - offset->ns + 1'000'000});
}

Error no_time_yet() { return Error(ErrorCode::unavailable, "no majority of nodes agrees on the time yet"); }

}  // namespace quern::replica
