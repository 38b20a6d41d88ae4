#include "system/replica/host/registry/disk_progress.h"

#include "system/base/tuning.h"

namespace quern::replica {

DiskProgress::DiskProgress(Env& env)
    : env_(env), sync_times_(env.metrics.histogram("sync_seconds")), timer_(env.timers) {}

Duration DiskProgress::wait_limit() const { return env_.tuning.node_answer_patience / 2; }

void DiskProgress::write_ended() {
    QUERN_ASSERT(!writes_begun_.empty());
    sync_times_.record(env_.clock.now() - writes_begun_.front());
    writes_begun_.pop_front();
    on_written();
}

void DiskProgress::on_written() {
    written_ = env_.clock.now();
    if (!waiting_.empty()) timer_.start(env_.clock.now(), [this] { end_waits(); });
}

void DiskProgress::probe() {
    if (!test_write_ || test_begun_ || !writes_begun_.empty() || has_written_within(wait_limit() / 5)) return;
    test_begun_ = env_.clock.now();
    test_write_(guard_.wrap([this] {
        test_begun_.reset();
        on_written();
    }));
}

void DiskProgress::confirm(Confirmed done) {
    waiting_.emplace_back(env_.clock.now(), std::move(done));
    probe();
    timer_.start(env_.clock.now(), [this] { end_waits(); });
}

void DiskProgress::end_waits() {
    while (!waiting_.empty()) {
        const Instant asked = waiting_.front().first;
        const Duration waited = env_.clock.now() - asked;
        metadata::Impairments found = 0;
        if (!has_written_within(waited + wait_limit() / 5)) {
            if (waited < wait_limit() && !is_stuck())
                return timer_.start(asked + wait_limit(), [this] { end_waits(); });
            found = has_written_within(env_.tuning.stuck_disk_patience) ? metadata::impairment::disk_slow
                                                                        : metadata::impairment::disk_unconfirmed;
        }
        Confirmed done = std::move(waiting_.front().second);
        waiting_.pop_front();
        done(found);
    }
}

Duration DiskProgress::stuck_for() const {
    const Instant now = env_.clock.now();
    const Duration pending =
        now - std::min(test_begun_.value_or(now), writes_begun_.empty() ? now : writes_begun_.front());
    return pending > env_.tuning.stuck_disk_patience ? pending : Duration::zero();
}

bool DiskProgress::is_stuck() {
    const bool stuck = stuck_for() > Duration::zero();
    if (std::exchange(was_stuck_, stuck) != stuck) {
        env_.log.write(LogLevel::warning, {"host", "disk_state"},
                       stuck ? "the disk has not finished a write for 3 s; this node cannot acknowledge anything"
                             : "the disk is completing writes again");
        env_.metrics.gauge("disk_stuck").set(stuck ? 1 : 0);
    }
    return stuck;
}

}  // namespace quern::replica
