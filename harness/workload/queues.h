// The queues of the workload. Every change to them is in the history, except moves. Their names start with "q".
//
//   q0, q1, …           standard queues, as many as the plan's `queues`
//   q-a.fifo, q-b.fifo  with `fifo`; the second only if there are at least three standard queues
//   q-dead              with `dead_letters`
//   q-dead.fifo         with both
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "harness/plan/queue_numbers.h"
#include "harness/plan/run_plan.h"

namespace quern::harness {

// Both return the queues in the order above, so dead-letter queues come last.
std::vector<uint64_t> workload_queues(const RunPlan& plan);
std::vector<std::string> workload_queue_names(const RunPlan& plan);

// True if the plan asks for an SQS protocol, a queue feature, or an operation that belongs to one.
bool uses_features(const RunPlan& plan);
// True if the plan has a weight for this kind of operation, or lists one.
bool may_perform(const RunPlan& plan, OpKind kind);
// A queue with a size limit cannot have partitions, so a plan with both gives them to alternate queues.
bool has_partitions(const RunPlan& plan, uint64_t queue);
// Returns for how long from the clients' start the dead-letter queues take no dead letters, so that these wait in their
// sources. Mostly 0.
int64_t dead_letters_blocked_ms(const RunPlan& plan);

struct QueueSettings {
    QueueAttributes attributes;
    std::optional<uint64_t> dead_letter_queue{};
    uint8_t late_deletes = late_deletes_as_cluster;
    uint8_t min_partitions = 1;

    // Returns the mask of what the changes name (metadata/validate.h).
    uint32_t apply(const PlannedSettings& changes);
    // Leaves `late_deletes` out at its default, since FIFO queues do not have it, and `min_partitions`.
    PlannedSettings all() const;
};

// Returns random attributes that need no feature.
QueueAttributes queue_attributes(const RunPlan& plan, uint64_t number);
// Returns the settings with which a queue is created. They are the same for all clients, so that creating it twice
// agrees. Dead letters go from q1 to q0, from q-b.fifo to q-a.fifo, and from the others to a dead-letter queue.
QueueSettings usual_settings(const RunPlan& plan, uint64_t queue);

// Rounds a lease or delay to whole seconds, as SQS needs it. Negative values stay.
constexpr int64_t whole_seconds_ms(int64_t ms) { return ms < 0 ? ms : (ms + 899) / 1000 * 1000; }

}  // namespace quern::harness
