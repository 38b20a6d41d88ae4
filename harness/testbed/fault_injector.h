// Owns the faults of a run: lets those of the plan strike, and aims others at states of the protocol. It counts which
// states each of them met.
#pragma once

#include <memory>
#include <vector>

#include "harness/plan/roles.h"
#include "harness/testbed/aim_run.h"
#include "harness/testbed/test_bed.h"
#include "sim/faults/fault_run.h"

namespace quern::harness {

class FaultInjector {
public:
    // Both must outlive this object, which follows the protocol's states from now on.
    FaultInjector(TestBed& bed, RunOptions& options);

    // Lets the plan's faults begin and its fault points fire. `clients` are the machines of the role @clients.
    void start(const std::vector<sim::Machine*>& clients);
    // Lets no further fault begin, and ends those of these machines. All others stay as broken as they are.
    void heal(const std::vector<sim::Machine*>& machines);
    void heal_all();

    // The faults of the plan, and those that aims have added since start().
    const std::vector<sim::Fault>& faults() const;
    // Returns whether a fault may have destroyed data on the machine's disk. Only after start().
    bool damaged(const sim::Machine& machine) const;
    // Notes that data on this disk was destroyed, though by no fault of the plan.
    void note_damage(const sim::Machine& machine) { also_damaged_.push_back(machine.name()); }
    // Notes that this machine's node is given a reason to stop, though by no fault of the plan.
    void excuse_stops(const sim::Machine& machine) { failing_.push_back(machine.name()); }
    // Lets the next sync of the machine's log fail.
    void fail_sync(sim::Machine& machine);
    // Returns whether the machine's disk gives its node no reason to stop. Being full or slow is no such reason.
    bool disk_is_good(const std::string& machine) const;
    // True if the machine starts on the disk of another one at some time.
    bool swaps_disk(const std::string& machine) const;
    // Returns whether nothing but crashes has happened to the data on the machine's disk. Only after start().
    bool is_sound(const sim::Machine& machine) const { return !damaged(machine) && disk_is_good(machine.name()); }

    const Coverage& coverage() const { return coverage_; }
    uint64_t aims_met() const { return aims_ ? aims_->met() : 0; }

private:
    std::vector<std::string> replicas_of(GroupId group);
    void follow_nodes();
    void follow_clients();
    void lose_last_syncs(NodeId node);
    void state_begins(ProtocolState state, uint32_t machine);
    void fault_strikes(const sim::Fault& fault, const sim::Machine* machine);

    TestBed& bed_;
    RunOptions& options_;
    std::unique_ptr<sim::Atlas> atlas_;
    std::unique_ptr<sim::FaultRun> run_;
    std::unique_ptr<AimRun> aims_;
    Roles roles_;
    StateTracker states_;
    Coverage coverage_;
    Recorder::Watch asked_;
    Recorder::Watch answered_;
    bool healed_ = false;
    bool disks_lie_ = false;
    std::vector<std::string> also_damaged_;  // see note_damage()
    std::vector<std::string> failing_;       // see excuse_stops()
};

}  // namespace quern::harness
