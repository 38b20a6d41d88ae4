#include "harness/scenarios/partition_operator.h"

#include <fmt/format.h>

#include "harness/plan/concerns.h"
#include "harness/workload/queues.h"
#include "system/replica/host/registry/catalogue_calls.h"

namespace quern::harness {

namespace {

constexpr uint64_t partition_pause_ms_max = 700;

// Returns the data groups that have no partition of the queue.
std::vector<GroupId> groups_without_partition(sim::Cluster& cluster, const metadata::Catalogue& catalogue,
                                              const metadata::QueueRecord& queue) {
    std::vector<GroupId> groups = cluster.groups();
    std::erase(groups, metadata_group);
    for (const metadata::Parts::Part& part : queue.parts.all) std::erase(groups, catalogue.find_queue(part.id)->group);
    return groups;
}

}  // namespace

void PartitionOperator::start(Duration within) {
    end_ = bed_.now() + within;
    schedule(0);
}

void PartitionOperator::schedule(uint64_t step) {
    const uint64_t ms = 1 + bounded(draw(bed_.plan().seed, Concern::features, 1, step), partition_pause_ms_max);
    const Duration pause = Duration::milliseconds(static_cast<int64_t>(ms));
    if (bed_.now() + pause >= end_) return;
    after(pause, step, [this, step] {
        act(step);
        schedule(step + 1);
    });
}

void PartitionOperator::act(uint64_t step) {
    replica::ReplicaHost* leader = bed_.cluster().leader_of(metadata_group);
    if (leader == nullptr) return;
    Prng random(draw(bed_.plan().seed, Concern::features, 2, step));
    const uint64_t number = random.below(static_cast<uint64_t>(bed_.plan().queues));
    const std::string name = queue_name(has_partitions(bed_.plan(), number) && random.chance(1, 2) ? number : 0);
    const metadata::QueueRecord* queue =
        leader->catalogue().find_queue(metadata::QueueName{metadata::default_account, name});
    if (queue == nullptr || queue->parts.all.empty()) return;
    const auto request = [&](auto command, const std::string& text) {
        bed_.tell("operator", fmt::format("queue {} {}", name, text));
        leader->catalogue_calls().change(command, [](const Result<void>&) {});
    };
    const metadata::Parts& parts = queue->parts;
    const std::vector<GroupId> groups = groups_without_partition(bed_.cluster(), leader->catalogue(), *queue);
    if (parts.all.size() < queue->attributes.partitions && !groups.empty()) {
        if (random.chance(1, 3)) return;
        const GroupId group = groups[random.below(groups.size())];
        request(metadata::AddPart{queue->id, group, parts.version},
                fmt::format("is to get a partition in group {}", group.value));
    } else if (const metadata::Parts::Part last = parts.all.back();
               last.id != queue->id && random.chance(1, last.closing ? 12 : 4)) {
        request(metadata::ClosePart{last.id, !last.closing, parts.version},
                fmt::format("is to {} partition {}", last.closing ? "reopen" : "close", last.id.value));
    }
}

}  // namespace quern::harness
