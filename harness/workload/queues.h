// The queues of the workload. Every change to them is in the history, except moves. Their names start with "q".
//
//   q0, q1, …           standard queues, as many as the plan's `queues`
//   q-a.fifo, q-b.fifo  with `fifo`; the second only if there are at least three standard queues
//   q-dead              with `dead_letters`
//   q-dead.fifo         with both
#pragma once

#include <string>
#include <vector>

#include "harness/plan/queue_numbers.h"
#include "harness/plan/run_plan.h"

namespace quern::harness {

// Both return the queues in the order above, so dead-letter queues come last.
std::vector<uint64_t> workload_queues(const RunPlan& plan);
std::vector<std::string> workload_queue_names(const RunPlan& plan);

}  // namespace quern::harness
