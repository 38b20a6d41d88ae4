#include "system/daemon/loop_watch.h"

#include <cstdlib>

#include "system/os/line_writer.h"

namespace quern::daemon {

namespace {

constexpr Duration look_interval = Duration::milliseconds(100);
constexpr Duration sign_interval = Duration::seconds(1);

}  // namespace

LoopWatch::LoopWatch(Env& env, bool is_child)
    : env_(env),
      notifier_(is_child || std::getenv("WATCHDOG_USEC") == nullptr ? os::ServiceNotifier("")
                                                                    : os::ServiceNotifier::from_environment()),
      turns_(env.metrics.histogram("loop_turn_seconds")),
      dropped_lines_(env.metrics.counter("log_lines_dropped_total")),
      timer_(env.timers) {
    look(env.clock.now());
}

void LoopWatch::look(Instant due) {
    const Instant now = env_.clock.now();
    turns_.record(now - due);
    dropped_lines_.value = os::dropped_line_count();
    if (now >= next_sign_) {
        (void)notifier_.watchdog();  // the next sign makes up for one that is lost
        next_sign_ = now + sign_interval;
    }
    timer_.start(now + look_interval, [this, next = now + look_interval] { look(next); });
}

}  // namespace quern::daemon
