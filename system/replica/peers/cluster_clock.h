// The quorum clock: the time of day that a majority of nodes' clocks agree on, so that no single bad
// clock moves cluster time (Marzullo's intersection of intervals, 1984; the use in a replicated log
// follows TigerBeetle's "cluster time"). Pure; integers only.
//
// A sample says: when my monotonic clock showed something in [asked, answered], the peer's time of day
// was within `wall`. So (time of day - my monotonic clock) lies in [earliest - answered, latest - asked].
// Samples widen with age by the drift allowed between two good clocks.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "system/base/error.h"
#include "system/base/ids.h"
#include "system/base/time.h"
#include "system/io/clock.h"
#include "system/replica/peers/time_correction.h"

namespace quern::replica {

class ClusterClock {
public:
    struct Options {
        Duration sample_age_max = Duration::seconds(30);
        int64_t drift_ppm = 500;
        // Without agreement, the last agreed time runs on with the monotonic clock for at most this long.
        Duration holdover_max = Duration::seconds(60);
    };
    // The clocks of `voters` count, whether or not `self` is one of them.
    ClusterClock(const Options& options, NodeId self, std::vector<NodeId> voters);
    // Sets whose clocks count, the settled voters first. While they change, a majority of any list is enough: the change
    // needs a time to end, and the old ones may be gone by then.
    void set_voters(std::vector<std::vector<NodeId>> lists) { voters_ = std::move(lists); }
    void forget(NodeId peer) {
        samples_.erase(peer);
        correction_.forget(peer);
    }
    TimeCorrection& correction() { return correction_; }

    void sample(NodeId peer, Instant asked, Instant answered, const WallReading& wall,
                const wire::TimeReport& report = {});
    void own(Instant now, const WallReading& wall);

    // Returns cluster time at `now`. Nothing before the first agreement, and too long after the last one.
    std::optional<ClusterTime> time(Instant now);
    // True if time() would return a time.
    bool knows_time(Instant now) const { return holds_over(now) || agreed_offset(now).has_value(); }
    // True if a majority of clocks agrees now, and this node's is one of them if it counts.
    bool own_clock_agrees(Instant now) const;
    // Returns when cluster time will reach `time`, as far as is known. Returns `now` if it has, or if nothing is known.
    Instant instant_of(ClusterTime time, Instant now);

    // These two are for people who watch, and change nothing. The first is time() without its holdover's limit.
    std::optional<ClusterTime> shown_time(Instant now) const;
    // Returns how far this node's clock is ahead of the median of the voters' clocks. A clock that is a little off
    // still moves the middle of the shared interval, but not the median.
    Duration own_offset(Instant now) const;

private:
    struct Sample {
        int64_t low_ns = 0;  // bounds of the offset: time of day minus my monotonic clock
        int64_t high_ns = 0;
        Instant taken;
    };
    // Returns the middle of the interval that most samples share; nothing if these are no majority.
    std::optional<int64_t> agreed_offset(Instant now) const;
    std::optional<int64_t> agreed_offset(const std::vector<NodeId>& voters, Instant now) const;
    bool holds_over(Instant now) const { return correction_.offset() && now - agreed_at_ <= options_.holdover_max; }

    Options options_;
    NodeId self_;
    std::vector<std::vector<NodeId>> voters_;  // at least one list
    std::map<NodeId, Sample> samples_;
    TimeCorrection correction_;
    Instant agreed_at_;
};

// The error for a request that needs a time while no majority agrees on one.
Error no_time_yet();

}  // namespace quern::replica
