// Shows that the event loop turns. Ten times a second it measures how late the loop comes to a timer, which is the rest
// of the turn that was under way. If the service manager keeps a watchdog, this tells it that the process lives.
// It also publishes how many log lines were dropped to keep the loop turning.
#pragma once

#include "system/io/env.h"
#include "system/os/process/sd_notify.h"

namespace quern::daemon {

class LoopWatch {
public:
    // A child does not speak to the service manager.
    LoopWatch(Env& env, bool is_child);

private:
    void look(Instant due);

    Env& env_;
    const os::ServiceNotifier notifier_;
    TimeBuckets& turns_;
    Counter& dropped_lines_;
    Instant next_sign_;
    OwnedTimer timer_;
};

}  // namespace quern::daemon
