// Generates plans for RapidCheck. Switches, cluster, knobs, workload and faults are drawn separately, so a failing plan
// shrinks to fewer switches, faults, machines and clients, and to simpler numbers.
#pragma once

#include <rapidcheck.h>

#include "harness/plan/run_plan.h"

namespace quern::harness {

struct GeneratedFault {
    sim::FaultKind kind = sim::FaultKind::kill;
    int64_t at_ms = 0;
    int64_t lasts_ms = 0;
    int64_t machine = 0;  // the first machine of its side, counted through storage nodes, then balancers
    int64_t size = 1;     // the value of the kind's parameter
    std::string files;    // the class of files that a fault of a disk strikes, "" for any; "wal" for a crash:
                          // its newest bytes rot
};

// A fault that waits for its moment: the nth time that a state of the protocol begins.
struct GeneratedAim {
    GeneratedFault fault;  // its time and place are not set
    ProtocolState state = ProtocolState::election;
    int64_t nth = 1;
    int64_t delay_us = 0;
};

struct GeneratedPlan {
    uint64_t seed = 1;
    uint64_t switches = 0;  // of harness/plan/switches.h; faults, aims and fault points count only if theirs is on
    int64_t storage_nodes = 3;
    int64_t balancers = 0;
    int64_t data_groups = 1;
    int64_t clients = 1;
    int64_t hands = 1;
    int64_t queues = 1;
    int64_t think_ms = 50;
    int64_t snapshot_entries = 2'000;
    int64_t segment_kib = 1024;
    int64_t fault_points = 0;
    std::vector<int64_t> weights;  // one for each kind of operation that needs no switch
    std::vector<GeneratedFault> faults;
    std::vector<GeneratedAim> aims;

    RunPlan plan() const;
};
// Prints the plan as text that quern-sim can replay.
void showValue(const GeneratedPlan& plan, std::ostream& out);

// Generates plans with every switch, and with faults of every kind that a run may have.
rc::Gen<GeneratedPlan> generated_plans();

}  // namespace quern::harness
