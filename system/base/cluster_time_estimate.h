// Estimates the cluster time where it is only known from answers: the time in the best answer, plus the time since.
#pragma once

#include <algorithm>

#include "system/base/time.h"

namespace quern {

class ClusterTimeEstimate {
public:
    static constexpr Duration usual_period = Duration::seconds(5);

    ClusterTimeEstimate() = default;
    explicit ClusterTimeEstimate(Duration period_min) : period_min_(period_min) {}

    // Takes in the cluster time that an answer carries. The answer may be late, or carry the time of an older entry, so
    // the one that gives the latest estimate is the best. But clocks differ, so an answer counts only in its own period
    // and the next. A period ends with the first new time after `period_min`.
    void saw(ClusterTime time, Instant now) {
        if (time <= best_.time) return;
        if (now - period_begun_ >= period_min_) {
            best_before_ = best_;
            period_begun_ = now;
        } else if (time <= best_.at(now)) {
            return;
        }
        best_ = {time, now};
    }
    // Forgets all other answers. Cluster time resumes from the last log entry when all nodes restart after a wrong clock.
    void reset(ClusterTime time, Instant now) { best_ = best_before_ = {time, now}; }
    bool known() const { return best_.time.ms > 0; }
    // Returns the estimate for `now`; 0 if no answer has come yet.
    ClusterTime at(Instant now) const {
        // The last period may be days old, and the local clock fast. No working clock gains a thousandth.
        const int64_t drift_ms = (now - best_before_.came).to_milliseconds() / 1000;
        return std::max(best_.at(now), best_before_.at(now).plus_ms(-drift_ms));
    }

private:
    struct Answer {
        ClusterTime time;
        Instant came;
        ClusterTime at(Instant now) const {
            return time.ms > 0 ? time.plus_ms((now - came).to_milliseconds()) : ClusterTime{};
        }
    };
    Duration period_min_ = usual_period;
    Answer best_;         // of this period
    Answer best_before_;  // of the last period that had one
    Instant period_begun_;
};

}  // namespace quern
