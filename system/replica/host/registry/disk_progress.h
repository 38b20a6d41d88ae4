// Knows whether the node's disk completes writes. A busy node's log shows that. An idle node makes a test write, but only
// when somebody asks.
#pragma once

#include <deque>

#include "system/base/open_work.h"
#include "system/io/env.h"
#include "system/metadata/evidence.h"

namespace quern::replica {

class DiskProgress {
public:
    explicit DiskProgress(Env& env);
    // `write` makes a test write, and calls its argument when that is durable.
    void set_test_write(Callback<void(Callback<void()>)> write) { test_write_ = std::move(write); }

    // These note writes of the log.
    void write_begun() { writes_begun_.push_back(env_.clock.now()); }
    void write_ended();

    // Begins a test write, unless some write is in flight or has just completed.
    void probe();
    // Probes, and waits for a write to complete, for half of the time in which a node must respond. `done` runs from the loop.
    using Confirmed = Callback<void(metadata::Impairments)>;
    void confirm(Confirmed done);

    // Returns for how long a write has been pending; zero unless that is long enough for the disk to count as stuck.
    Duration stuck_for() const;
    // When that begins or ends, this logs it and sets the metric disk_stuck.
    bool is_stuck();

    void list_work(OpenWork& work) const {
        work.add("writes of the log", writes_begun_.size());
        work.add("requests that wait for a test write", waiting_.size());
    }

private:
    bool has_written_within(Duration time) const { return written_ && env_.clock.now() - *written_ <= time; }
    Duration wait_limit() const;
    void on_written();
    void end_waits();

    Env& env_;
    TimeBuckets& sync_times_;
    Callback<void(Callback<void()>)> test_write_;
    std::deque<Instant> writes_begun_;  // a light one may end before an older one
    std::optional<Instant> test_begun_;
    std::optional<Instant> written_;
    std::deque<std::pair<Instant, Confirmed>> waiting_;  // with the time of the request
    bool was_stuck_ = false;
    OwnedTimer timer_;
    LifeGuard guard_;
};

}  // namespace quern::replica
