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
    int64_t faults_from_ns = 0;   // calls that ended before have met none
    int64_t call_ms_max = 1'000;  // beyond its wait, without faults
    // A receive with this wait may have left it to its queue. Then it waits anew if the queue is deleted and created
    // again.
    int64_t queues_wait_ms = -1;
};

// Q21: an honest client is refused only for a reason that was there. L2: without faults, each call ends soon
// after its wait.
void check_reasons(const History& history, const Reasons& reasons, Verdict& verdict);

// True for the errors that any fault explains.
bool comes_of_faults(ErrorCode code);

}  // namespace quern::harness
