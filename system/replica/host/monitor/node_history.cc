#include "system/replica/host/monitor/node_history.h"

namespace quern::replica {

namespace {

constexpr size_t readings_max = 30;
constexpr size_t commit_readings = 5;
constexpr Duration room_interval = Duration::seconds(60);
constexpr size_t room_samples_max = 61;
constexpr size_t room_samples_min = 11;

}  // namespace

void NodeHistory::add(Instant now, ClusterTime time, const Reading& reading) {
    recent_.push_back(reading);
    if (recent_.size() > readings_max) recent_.pop_front();
    const TimeBuckets commits =
        reading.commits.since(recent_[recent_.size() - std::min(recent_.size(), commit_readings)].commits);
    commits_.add(time,
                 {static_cast<uint32_t>(commits.quantile_us(50)), static_cast<uint32_t>(commits.quantile_us(99))});
    traffic_.add(time, {static_cast<uint32_t>(reading.sent), static_cast<uint32_t>(reading.deleted),
                        static_cast<uint32_t>(std::min<uint64_t>(reading.live, UINT32_MAX))});
    if (room_.empty() || now - room_.back().first >= room_interval) room_.emplace_back(now, reading.room_bytes);
    if (room_.size() > room_samples_max) room_.pop_front();
}

// Both halves of the last hour must have lost room, and the slower one counts. So a single large file, or a log that
// grows until its next snapshot, is no trend.
int64_t NodeHistory::full_in_ms() const {
    if (room_.size() < room_samples_min) return 0;
    const auto loss_per_second = [](const auto& from, const auto& to) {
        const auto seconds = static_cast<uint64_t>((to.first - from.first).to_milliseconds() / 1000);
        return (from.second - std::min(from.second, to.second)) / seconds;
    };
    const auto& middle = room_[room_.size() / 2];
    const uint64_t loss = std::min(loss_per_second(room_.front(), middle), loss_per_second(middle, room_.back()));
    if (loss == 0) return 0;
    return static_cast<int64_t>(std::min<uint64_t>(recent_.back().room_bytes / loss, UINT32_MAX)) * 1000 + 1;
}

void NodeHistory::describe(const metadata::Look& look, metadata::HealthReport& report) const {
    const Pulse::Chart chart{look.span, look.until, look.one_queue ? 0 : metadata::points_of(look.span)};
    report.series = {traffic_.rates(0, chart), traffic_.rates(1, chart), traffic_.levels(2, chart),
                     commits_.levels(0, chart), commits_.levels(1, chart)};
    report.sent_per_second = traffic_.rate(0);
    report.deleted_per_second = traffic_.rate(1);
    if (recent_.empty()) return;
    report.full_in_ms = full_in_ms();
    report.sync_p99_us = recent_.back().syncs.since(recent_.front().syncs).quantile_us(99);
    // A late answer to a ping looks like a clock that is off, so the reading that is nearest to 0 counts.
    const auto size_of = [](const Reading& reading) { return std::abs(reading.clock_offset.ns); };
    const auto first = recent_.end() - static_cast<ptrdiff_t>(std::min(recent_.size(), commit_readings));
    report.clock_offset_us = std::ranges::min_element(first, recent_.end(), {}, size_of)->clock_offset.ns / 1000;
}

}  // namespace quern::replica
