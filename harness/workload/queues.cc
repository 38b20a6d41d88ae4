#include "harness/workload/queues.h"

namespace quern::harness {

std::vector<uint64_t> workload_queues(const RunPlan& plan) {
    std::vector<uint64_t> queues;
    queues.reserve(static_cast<size_t>(plan.queues) + 4);
    for (int64_t number = 0; number < plan.queues; ++number) queues.push_back(static_cast<uint64_t>(number));
    if (plan.fifo != 0) queues.push_back(queue_numbers::fifo_a);
    if (plan.fifo != 0 && plan.queues >= 3) queues.push_back(queue_numbers::fifo_b);
    if (plan.dead_letters != 0) queues.push_back(queue_numbers::dead);
    if (plan.dead_letters != 0 && plan.fifo != 0) queues.push_back(queue_numbers::dead_fifo);
    return queues;
}

std::vector<std::string> workload_queue_names(const RunPlan& plan) {
    std::vector<std::string> names;
    for (const uint64_t number : workload_queues(plan)) names.push_back(queue_name(number));
    return names;
}

}  // namespace quern::harness
