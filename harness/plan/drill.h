// The drills. A run ends with one of them if its plan's knob `drill` says so (run_drill.h).
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace quern::harness {

// Plans name drills by number: add at the end only.
enum class Drill : uint8_t {
    none,
    overload,
    hot_queue,
    slow_node,
    churn,
    full_disks,
    hostile,
    leader_dies,
    hand_over,
    sleep,
    lost_head,
    rotten_body,
    paths,
    doubt,
    stale_cache,
    thrift,
    scattered_rot,
    lost_balancer,
    outage,
    late_answers,
    last_batch,
    succession,
    repetitions,
    snapshots,
    grow_and_shrink,
    hard_moves,
    safe_stop,
    wrong_clocks,
    count
};

constexpr size_t drill_count = static_cast<size_t>(Drill::count);

// Says how often a drill is drawn, and what it needs.
struct DrillKind {
    std::string_view name;
    // Its weight among the drills that fit a plan with faults, and a plan without. Those that keep up a heavy load take
    // long to simulate, and differ little from seed to seed.
    int64_t after_faults = 0;
    int64_t calm = 0;
    // What a plan is given, so that all of the drill can run: so many machines that are only balancers, quick hardware
    // with short segments of the log, and no fault that destroys data on a disk.
    int64_t balancers = 0;
    bool quick = false;
    bool undamaged = false;
};

constexpr std::array<DrillKind, drill_count> drill_kinds = {{
    {"none"},
    {"overload", 1},
    {"hot queue", 1},
    {"slow node", 3, 0, 1},
    {"churn", 6, 2},
    {"full disks", 2},
    {"hostile", 12, 12},
    {"leader dies", 2, 1},
    {"hand-over", 2, 1, 0, false, true},
    {"sleep", 4, 1, 0, false, true},
    {"lost head", 4, 1},
    {"rotten body", 0, 3},
    {"paths", 2, 1, 2, true, true},
    {"doubt", 3, 1, 1, true, true},
    {"stale cache", 4, 2, 2, true, true},
    {"thrift", 2, 2, 2, true, true},
    {"scattered rot", 3, 3, 0, false, true},
    {"lost balancer", 0, 2, 3, true},
    {"outage", 0, 2, 1, true},
    {"late answers", 0, 2, 2, true},
    {"last batch", 0, 3, 0, true},
    {"succession", 0, 2, 1, true},
    {"repetitions", 0, 2, 2, true},
    {"snapshots", 0, 3, 0, true},
    {"grow and shrink", 0, 2, 1, true},
    {"hard moves", 0, 2, 1, true},
    {"safe stop", 0, 4, 1, true},
    {"wrong clocks", 2, 4, 0, true, true},
}};

constexpr const DrillKind& kind_of(Drill drill) { return drill_kinds[static_cast<size_t>(drill)]; }
constexpr std::string_view drill_name(Drill drill) { return kind_of(drill).name; }

struct RunPlan;
// Draws one of the drills that can follow these switches (switches.h), and gives the plan what that drill needs.
void choose_drill(RunPlan& plan, uint64_t switches);
// True if the plan's hand-over drill fills a disk; otherwise that drill cuts a link.
bool hand_over_fills_disk(const RunPlan& plan);

}  // namespace quern::harness
