// Keeps cluster time usable when a majority of clocks was wrong. Pure.
//
// Logged time cannot go back, so cluster time is the agreed time of day plus a lead, which is normally 0. The lead grows
// when the clocks jump back or a log turns out to be ahead of them, and shrinks when they jump forward. Nodes that agree
// on the time of day take the greatest lead among them. Nothing is stored: after a restart the logs give the lead again.
//
// An offset here is a time minus this node's monotonic clock.
#pragma once

#include <map>
#include <optional>

#include "system/base/ids.h"
#include "system/base/time.h"
#include "system/wire/time_report.h"

namespace quern::replica {

class TimeCorrection {
public:
    // Smaller differences are left alone: time then stands still for a moment, or passes a little early.
    static constexpr Duration jump_min = Duration::seconds(30);

    // Makes the time before this start count as a jump.
    void hold_expiry() { holds_expiry_ = true; }
    bool holds_expiry() const { return holds_expiry_; }

    void on_agreement(Duration wall_offset, Instant now);
    void on_logged(ClusterTime time) { logged_ = std::max(logged_, time); }
    void on_report(NodeId peer, const wire::TimeReport& report, Instant now);
    void forget(NodeId peer) { peers_.erase(peer); }

    // Returns that of cluster time; nothing before the first agreement.
    std::optional<Duration> offset() const {
        return wall_offset_ ? std::optional(*wall_offset_ + lead_) : std::nullopt;
    }
    Duration lead() const { return lead_; }
    // A group whose logged time is earlier has not crossed the last forward jump, which must not count for retention.
    ClusterTime jumped_after() const { return jumped_after_; }
    // Returns by how much the clocks have jumped in the last hour, as this node has seen it itself.
    Duration recent_jump(Instant now) const { return now - jump_at_ < Duration::seconds(3600) ? jump_ : Duration{}; }
    wire::TimeReport report(Instant now) const;

private:
    struct Peer {
        Duration wall_offset;
        Duration lead;
        Instant heard;
    };
    std::optional<Duration> lead_of_peers(Duration wall_offset, Instant now) const;
    void set(Duration wall_offset, Duration lead, Instant now);

    std::optional<Duration> wall_offset_;
    Duration lead_;
    ClusterTime logged_;
    ClusterTime jumped_after_;
    Instant follows_logs_until_;  // they are replayed entry by entry, so the first that is ahead is not the latest
    Duration jump_;
    Instant jump_at_;
    bool holds_expiry_ = false;
    std::map<NodeId, Peer> peers_;
};

}  // namespace quern::replica
