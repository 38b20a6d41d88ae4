// Notes what disturbs a run as it happens, and so when the speed of calls is checked (docs/testing/faults.md).
// It only observes: it adds no event and no draw. It never looks at the results of calls.
#pragma once

#include <map>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "harness/history/disturbances.h"
#include "harness/testbed/placement_log.h"
#include "harness/testbed/test_bed.h"

namespace quern::harness {

// True for a fault on a clock that moves it further than the cluster allows for.
bool sets_clock_wrong(const sim::Fault& fault);

class DisturbanceLog {
public:
    // `bed` must outlive this object, which follows crashes, fault points and the catalogue by itself.
    explicit DisturbanceLog(TestBed& bed);
    ~DisturbanceLog();
    DisturbanceLog(const DisturbanceLog&) = delete;
    DisturbanceLog& operator=(const DisturbanceLog&) = delete;

    // A disturbance lasts from `delay` after now until close(), or for good. `reason` is a string literal.
    size_t open(std::string_view reason, Excuse excuses = Excuse::service, Duration delay = Duration::zero());
    void close(size_t window) { windows_[window].when.until_ns = now_ns(); }

    // `last_look` runs once, just before the next disturbance has any effect, or else at end_calm().
    void before_next(Callback<void()> last_look) { last_look_ = std::move(last_look); }
    void end_calm();

    // `machine` is the one that a crash takes down; null for other faults.
    void fault_strikes(const sim::Fault& fault, const sim::Machine* machine);
    // The faults that involve only these machines end now. All others last for good.
    void heal(const std::vector<sim::Machine*>& machines);
    void node_started(const sim::Machine& machine);
    // Data on the machine's disk was destroyed, in a way that leaves no trace there.
    void data_lost(const sim::Machine& machine) { note_damage(machine, false); }
    void activity(const sim::Machine& machine, GroupId group, replica::Activity activity, bool on);

    // True if there were disturbances, and none lasts but for storage nodes that stay down.
    bool awaits_barrier() const;
    // Each client has completed a call over each of its routes since then, so those disturbances are over.
    void pass_barrier(sim::SimTime since);

    // Returns the disturbances, each with a few seconds for recovery. Few other calls should be slow.
    Disturbances until_recovery() const;
    // Adds their aftermath, which lasts until the barrier. No other call may be slow.
    Disturbances until_barrier() const;

private:
    struct Damage {
        const sim::Machine* machine = nullptr;
        Interval when;
        bool visible = true;  // the disk shows when all is repaired
    };

    int64_t now_ns() const { return bed_.now().ns; }
    void add_instant(std::string_view reason);
    void node_died(const sim::Machine& machine);
    void point_fired(FaultPoint point);
    void note_damage(const sim::Machine& machine, bool visible);
    Damage* damage_of(const sim::Machine& machine);
    void look_for_repairs();
    int64_t barrier_behind(Interval when) const {
        return when.until_ns <= barrier_.from_ns ? barrier_.until_ns - 1 : never_ns;
    }

    TestBed& bed_;
    PlacementLog placement_;
    std::vector<Disturbance> windows_;
    std::vector<Damage> damage_;
    Interval barrier_{0, 0};
    bool is_disturbed_ = false;  // since the start or the barrier
    Callback<void()> last_look_;
    // These are indexes of windows. Machines are keyed by their index.
    std::vector<std::pair<size_t, sim::Fault>> healable_;
    std::map<uint32_t, size_t> down_;
    std::map<std::tuple<uint32_t, GroupId, replica::Activity>, size_t> activities_;
    std::map<std::string_view, size_t> last_instant_;
    std::optional<size_t> moving_;
};

}  // namespace quern::harness
