#include "system/replica/peers/time_correction.h"

#include <algorithm>

#include "system/base/planted/planted_bug.h"

namespace quern::replica {

namespace {

constexpr Duration replay_lag_max = Duration::seconds(1);

ClusterTime time_at(Instant now, Duration offset) { return {(now.ns + offset.ns) / 1'000'000}; }
Duration offset_of(ClusterTime time, Instant now) { return Duration::milliseconds(time.ms) - Duration{now.ns}; }
bool is_jump(Duration change) { return std::abs(change.ns) > TimeCorrection::jump_min.ns; }
// Nanoseconds reach to the year 2262.
bool is_representable(int64_t ms) { return ms >= 0 && ms < INT64_MAX / 1'100'000; }

// A node that has just started has seen no jump. A peer that still keeps a much earlier time of day shows one.
ClusterTime jump_shown_by(const auto& peer, Duration wall_offset, Instant now) {
    const Duration before = peer.wall_offset + peer.lead + TimeCorrection::jump_min;
    return wall_offset > before ? time_at(now, before) : ClusterTime{};
}

}  // namespace

std::optional<Duration> TimeCorrection::lead_of_peers(Duration wall_offset, Instant now) const {
    std::optional<Duration> lead;
    for (const auto& [id, peer] : peers_) {
        if (now - peer.heard < jump_min && !is_jump(peer.wall_offset - wall_offset))
            lead = std::max(lead.value_or(Duration{}), peer.lead);
    }
    return lead;
}

void TimeCorrection::set(Duration wall_offset, Duration lead, Instant now) {
    const Duration before = offset().value_or(wall_offset);
    wall_offset_ = wall_offset;
    lead_ = PLANTED(time_waits_for_the_clocks) ? Duration{} : Duration::milliseconds(lead.to_milliseconds());
    if (wall_offset + lead_ - before <= jump_min) return;
    jumped_after_ = std::max(jumped_after_, time_at(now, before + jump_min));
    follows_logs_until_ = now + jump_min;
}

void TimeCorrection::on_agreement(Duration wall_offset, Instant now) {
    if (!wall_offset_) {
        set(wall_offset, lead_of_peers(wall_offset, now).value_or(Duration{}), now);
        if (holds_expiry_) jumped_after_ = std::max(jumped_after_, time_at(now, wall_offset + lead_));
        for (const auto& [id, peer] : peers_)
            jumped_after_ = std::max(jumped_after_, jump_shown_by(peer, wall_offset, now));
    } else if (const Duration change = wall_offset - *wall_offset_; is_jump(change)) {
        // A peer that has this time of day already knows better, since it may be our monotonic clock that has jumped.
        const Duration steady = lead_ - change > jump_min ? lead_ - change : Duration{};
        set(wall_offset, lead_of_peers(wall_offset, now).value_or(steady), now);
        jump_ = change;
        jump_at_ = now;
    }
    wall_offset_ = wall_offset;
    if (!is_representable(logged_.ms)) return;
    const Duration behind = offset_of(logged_, now) - (wall_offset + lead_);
    if (behind <= (now < follows_logs_until_ && lead_ > Duration{} ? replay_lag_max : jump_min)) return;
    set(wall_offset, lead_ + behind, now);
    jump_ = Duration{} - lead_;
    jump_at_ = now;
}

void TimeCorrection::on_report(NodeId peer, const wire::TimeReport& report, Instant now) {
    if (report.time_of_day.ms == 0 || !is_representable(report.time_of_day.ms) || !is_representable(report.lead_ms) ||
        !is_representable(report.time_of_day.ms + report.lead_ms))
        return forget(peer);
    const bool is_new = !peers_.contains(peer);
    const Peer& heard =
        peers_[peer] = {offset_of(report.time_of_day, now), Duration::milliseconds(report.lead_ms), now};
    jumped_after_ = std::max(jumped_after_, report.jumped_after);
    if (is_new && wall_offset_) jumped_after_ = std::max(jumped_after_, jump_shown_by(heard, *wall_offset_, now));
    if (wall_offset_ && heard.lead > lead_ && !is_jump(heard.wall_offset - *wall_offset_))
        set(*wall_offset_, heard.lead, now);
}

wire::TimeReport TimeCorrection::report(Instant now) const {
    if (!wall_offset_) return {};
    return {time_at(now, *wall_offset_), lead_.to_milliseconds(), jumped_after_};
}

}  // namespace quern::replica
