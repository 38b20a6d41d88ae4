// Notes what disturbs a run as it happens, and works out afterwards which calls that excuses (docs/testing/faults.md).
// It only observes: it adds no event and no draw. It never looks at the results of calls.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "harness/history/disturbances.h"
#include "harness/testbed/placement_log.h"
#include "harness/testbed/recovery_times.h"
#include "harness/testbed/test_bed.h"

namespace quern::harness {

class DisturbanceLog {
public:
    // `bed` must outlive this object, which follows crashes, fault points and the catalogue by itself.
    explicit DisturbanceLog(TestBed& bed);
    ~DisturbanceLog();
    DisturbanceLog(const DisturbanceLog&) = delete;
    DisturbanceLog& operator=(const DisturbanceLog&) = delete;

    // A scenario disturbs all calls from `delay` after now until close(), plus the usual recovery time. `reason` is a
    // string literal.
    size_t open(std::string_view reason, Excuse excuses, Duration delay = Duration::zero());
    void close(size_t window);
    // The same until the end of the run. Nothing is noted after this.
    void excuse_rest(std::string_view reason, Excuse excuses);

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

    Disturbances resolve() const;

private:
    using Machines = std::vector<const sim::Machine*>;
    struct Window {
        Disturbance what;  // without the recovery time, and without the groups of `nodes`
        Duration recovery{};
        Machines nodes{};             // if there are any, it affects only their groups
        bool hits_catalogue = false;  // one of them led the catalogue when it began
        bool needs_cause = false;     // it counts only in the aftermath of another one
    };

    int64_t now_ns() const { return bed_.now().ns; }
    size_t add(const FaultEffect& effect, Interval when, const std::vector<Machines>& sides);
    void add_instant(const FaultEffect& effect, const sim::Machine& machine);
    void node_died(const sim::Machine& machine);
    void point_fired(FaultPoint point, uint64_t machine);
    void wrote_to_dead_stream(const sim::Machine& machine, bool silently);
    void note_damage(const sim::Machine& machine, bool visible);
    void look_for_repairs();
    std::vector<Window> without_long_absences() const;
    bool reaches_catalogue(const Window& window, const std::vector<Window>& all) const;

    TestBed& bed_;
    RecoveryTimes times_;
    PlacementLog placement_;
    std::vector<Window> windows_;
    bool stopped_ = false;
    bool faults_began_ = false;
    Callback<void()> last_look_;
    // These are indexes of windows. Machines are keyed by their index.
    std::vector<std::pair<size_t, sim::Fault>> healable_;
    std::map<uint32_t, size_t> down_;
    std::map<uint32_t, std::pair<size_t, bool>> damaged_;  // and whether the disk shows when all is repaired
    std::map<std::tuple<uint32_t, GroupId, replica::Activity>, size_t> activities_;
    std::map<std::pair<uint32_t, int64_t>, size_t> last_instant_;  // by machine and recovery time
};

}  // namespace quern::harness
