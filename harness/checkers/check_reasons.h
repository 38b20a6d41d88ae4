// Judges whether each refusal and each delay has a reason that was there. Unlike the other checkers it has to know
// what happened to the cluster, so it judges simulated runs alone.
#pragma once

#include "harness/history/history.h"
#include "harness/history/verdict.h"

namespace quern::harness {

// Says what may have been in the way of a call.
struct Reasons {
    bool faults = false;  // anything at all: faults, attacks, a drill, too little room for sessions
    bool full_disks = false;
    bool corrupt_bytes = false;
};

// Q21: an honest client is refused only for a reason that was there. L2: without faults, each call ends within a
// second after its wait.
void check_reasons(const History& history, const Reasons& reasons, Verdict& verdict);

}  // namespace quern::harness
