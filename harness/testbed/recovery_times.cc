#include "harness/testbed/recovery_times.h"

#include <algorithm>
#include <cstdlib>

#include "sim/world/sim_disk.h"
#include "system/base/tuning.h"
#include "system/client/options.h"
#include "system/replica/peers/cluster_clock.h"

namespace quern::harness {

namespace {

constexpr Duration login_time = Duration::milliseconds(250);           // on the slowest links and disks
constexpr Duration lost_syn_pause = Duration::seconds(2);              // the longest within one attempt to connect
constexpr Duration late_response_max = Duration::milliseconds(1'024);  // see FaultPoint::answer_held_back

}  // namespace

RecoveryTimes::RecoveryTimes(const RunPlan& plan)
    : election_(Duration::milliseconds(plan.election_ms)),
      ping_(Duration::milliseconds(plan.ping_ms)),
      latency_(Duration::microseconds(plan.latency_us)),
      sync_(Duration::microseconds(plan.sync_us)) {}

Duration RecoveryTimes::rerouting() const { return usual_tuning.mover_patience + usual_tuning.call_backoff_max; }

Duration RecoveryTimes::reconnection() const { return client::Options{}.backoff_max + login_time; }

Duration RecoveryTimes::usual() const {
    return std::max(election_start(), usual_tuning.peer_link_patience_min) + reconnection();
}

Duration RecoveryTimes::after_loss() const { return std::max(usual(), lost_syn_pause + reconnection()); }

std::optional<FaultEffect> RecoveryTimes::of(const sim::Fault& fault) const {
    using enum sim::FaultKind;
    const int64_t factor = fault.parameter("factor", 10);
    const auto service = [](std::string_view reason, Duration recovery) {
        return FaultEffect{reason, Excuse::service, recovery};
    };
    switch (fault.kind) {
        case partition:
        case partition_one_way:
        case half_open: return service("network", after_loss());
        case clog:
        case refuse:
        case reset:
        case short_reads:
        case short_writes:
        case back_pressure:
        case group_cut: return service("network", usual());
        // What is in flight at the end of these two stays slow. A latency is at most twice the least one.
        case slow_link: return service("network", usual() + latency_ * 2 * factor);
        case disk_slow: return service("disk", usual() + (sync_ + sim::DiskOptions{}.sync.tail) * factor);
        case corrupt_bytes: return FaultEffect{"network", Excuse::service | Excuse::protocol, usual()};
        case write_error:
        case sync_error:
        case disk_stuck: return service("disk", usual());
        // Peers learn from pings how full a disk is, and what a clock shows.
        case disk_full: return FaultEffect{"disk", Excuse::service | Excuse::storage, usual() + ping_};
        case clock_jump:
        case clock_drift:
        case clock_freeze:
            return sets_clock_wrong(fault) ? std::optional(service("clock", usual() + ping_)) : std::nullopt;
        case pause: return service("pause", usual());
        case bit_rot:
        case latent_error:
        case lost_write:
        case misdirected_write:
        case file_truncated:
        case file_lost:
        case disk_lost:
        case disks_swapped:
        case kill:
        case power_loss:
        case count: break;
    }
    return std::nullopt;
}

std::optional<FaultEffect> RecoveryTimes::of(FaultPoint point) const {
    using enum FaultPoint;
    const auto service = [](Duration recovery) { return FaultEffect{"fault_point", Excuse::service, recovery}; };
    switch (point) {
        case frame_dropped:
        case transfer_needless: return service(election_);
        case answer_lost: return service(reconnection());
        case cache_stale:
        case request_refused: return service(usual_tuning.call_backoff_max);
        case answer_held_back: return FaultEffect{"late_response", Excuse::service, late_response_max};
        // These cost a round trip or a write at most.
        case frame_duplicated:
        case frame_repeated:
        case batch_short:
        case append_short:
        case snapshot_early:
        case segment_roll_early:
        case flush_early:
        case cache_forgotten:
        case changes_forgotten:
        case count: break;
    }
    return std::nullopt;
}

bool sets_clock_wrong(const sim::Fault& fault) {
    if (fault.kind == sim::FaultKind::clock_drift) {
        return std::abs(fault.parameter("ppb", 0)) > replica::ClusterClock::Options{}.drift_ppm * 1'000;
    }
    return fault.kind == sim::FaultKind::clock_jump || fault.kind == sim::FaultKind::clock_freeze;
}

}  // namespace quern::harness
