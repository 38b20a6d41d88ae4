// Takes the aims of a plan in a run: waits for their states and passes their faults to the FaultRun.
#pragma once

#include <vector>

#include "harness/plan/aim.h"
#include "sim/faults/fault_run.h"

namespace quern::harness {

class AimRun {
public:
    // All must outlive this object. `machines` are those of the cluster; the first `storage` of them hold data.
    // Reserves room in `faults`, which must not have started yet.
    AimRun(sim::World& world, sim::FaultRun& faults, const std::vector<Aim>& aims, std::vector<sim::Machine*> machines,
           size_t storage);

    // A state begins that was not there: on the machine with this index, or on none (StateTracker::everywhere).
    // `present` are the states of all machines.
    void state_begins(ProtocolState state, uint32_t machine, const StateSet& present);
    // Counts the aims whose fault was passed on.
    uint64_t met() const { return met_; }

private:
    struct Open {
        const Aim* aim;
        int64_t seen = 0;      // beginnings at which the fault could have struck
        uint64_t offered = 0;  // all beginnings
        bool met = false;
    };
    sim::Machine* place_of(const Open& open, uint32_t machine) const;
    void take_aim(Open& open, sim::Machine& place);

    sim::World& world_;
    sim::FaultRun& faults_;
    std::vector<sim::Machine*> machines_;
    size_t storage_;
    std::vector<Open> open_;
    uint64_t met_ = 0;
};

}  // namespace quern::harness
