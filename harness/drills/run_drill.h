// Takes a settled run through its drill: a single fault, made on purpose, after which some liveness invariants must
// hold. The plan says which (harness/plan/drill.h).
#pragma once

#include <utility>
#include <vector>

#include "harness/drills/drill_ground.h"
#include "harness/drills/group_drills.h"
#include "harness/plan/drill.h"
#include "harness/settle/settling.h"
#include "harness/testbed/script.h"

namespace quern::harness {

class RunDrill : Script {
public:
    // `settling` must outlive this object.
    RunDrill(const Script& script, Settling& settling)
        : Script(script), settling_(settling), ground_(bed_, supervisor_, crew_) {}

    // Heals everything and performs the drill. Returns false if there was no time left.
    bool perform();
    // Performs a drill that leaves cluster time ahead of true time. Returns true if it came to a verdict.
    bool perform_after_history();
    // Judges the drill. What was sent in it must have been drained.
    void judge();
    // Returns whether the drill came to something that can be judged, here or from the history's phases.
    bool judged() const { return judged_; }

private:
    bool all_is_well() const;
    using Who = DrillGround::Who;
    bool prepare();
    bool stop_rebalancing();
    void overload();         // L12: ten times the load, and disks that do nothing for three seconds
    void hot_queue();        // L13: a queue is flooded
    void slow_node();        // L14: a node that leads nothing is slow or gone
    void churn();            // L7, L8: a backlog comes and goes, while one old lease is kept
    void full_disks();       // L9: no disk has room for a while
    void hostile();          // H5: all attacks of the plan at once, and nothing else
    void leader_dies();      // L1: the leader of a loaded group is killed, stands still, or looks dead to one follower
    void grow_and_shrink();  // L29, L31: nodes join, lose a disk, are cut off and leave, under a steady load
    void hard_moves();  // L29, L30, L32: groups move over links that are slow or break, and shrink beside dead nodes

    struct Row;
    static Row row_of(Drill drill);
    GroupDrill context() { return {bed_, supervisor_, ground_, faults_, administrator_, crew_.first()}; }
    void one_group(const Row& row);  // group_drills.h

    sim::Machine* leading_nothing();
    void slow(sim::Machine& machine, bool on);
    // run_drill_space.cc
    bool hold_one();
    void release_it();
    void check_disks();
    // run_drill_leader.cc
    void lose_the_leader(const SteadyLoad& steady, sim::Machine& leader, bool dies);
    void look_dead_to_one(GroupId group, sim::Machine& leader, sim::Machine& follower);
    Duration longest_pause(const SteadyLoad& steady, Duration length);

    Settling& settling_;
    DrillGround ground_;
    uint32_t held_ = 0;              // the number of the receive that holds a message
    uint64_t remembered_bytes_ = 0;  // what snapshots hold of the calls before the churn
    bool judged_ = false;
    std::vector<std::pair<const sim::Machine*, uint64_t>> memory_before_;
};

}  // namespace quern::harness
