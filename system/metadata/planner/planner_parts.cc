// How many parts a queue should have.
#include <fmt/format.h>

#include <set>

#include "system/base/prng.h"
#include "system/metadata/planner/layout.h"
#include "system/metadata/planner/part_planner.h"
#include "system/metadata/planner/queue_planner.h"

namespace quern::metadata {

namespace {

constexpr uint64_t full = 1000;

class PartChanges {
public:
    PartChanges(const PlannerInput& input, const PartBounds& bounds, Plan& plan)
        : input_(input), bounds_(bounds), plan_(plan), layout_(input) {}

    void decide(const PartedQueue& queue);

private:
    uint64_t fullness(const GroupLoad& group, uint64_t work) const;
    std::optional<uint64_t> fullness(const PartedQueue& queue) const;
    const GroupRecord* best_taker(const PartedQueue& queue) const;
    const GroupRecord* taker_for_minimum(const PartedQueue& queue) const;
    bool reopen(const PartedQueue& queue, const char* why);
    void grow(const PartedQueue& queue);
    void reach_minimum(const PartedQueue& queue);
    void close(const PartedQueue& queue, const char* why);

    const PlannerInput& input_;
    const PartBounds& bounds_;
    Plan& plan_;
    const Layout layout_;
    std::set<GroupId> given_;  // a part, in this plan
};

// Returns how much of one full part this work of the group is, in thousandths.
uint64_t PartChanges::fullness(const GroupLoad& group, uint64_t work) const {
    if (group.work == 0) return 0;
    work = std::min(work, group.work);
    const uint64_t load = static_cast<uint64_t>(layout_.load_of(group.id)) * (work * full / group.work) / full;
    return std::max(load * full / bounds_.load_max, work * full / bounds_.work_max);
}

// Returns the sum over the parts; nothing if the leader of one has not reported in the last round.
std::optional<uint64_t> PartChanges::fullness(const PartedQueue& queue) const {
    uint64_t sum = 0;
    for (const PartedQueue::Part& part : queue.parts) {
        const auto report = input_.loads.groups.find(part.group);
        if (report == input_.loads.groups.end() || !report->second.leader) return std::nullopt;
        const GroupLoad& group = report->second.load;
        const auto own = std::ranges::find(group.busiest, part.id, &QueueLoad::id);
        if (own != group.busiest.end()) sum += fullness(group, own->work);
    }
    return sum;
}

// Takes a group that is less than half full, and has no part yet. Its leader should lead none of the others.
const GroupRecord* PartChanges::best_taker(const PartedQueue& queue) const {
    std::set<GroupId> groups = given_;
    std::multiset<NodeId> leaders;
    for (const PartedQueue::Part& part : queue.parts) {
        groups.insert(part.group);
        leaders.insert(input_.loads.groups.at(part.group).leader);
    }
    const GroupRecord* best = nullptr;
    std::tuple<size_t, int64_t, uint64_t> least;
    for (const GroupRecord& group : input_.groups) {
        const auto report = input_.loads.groups.find(group.id);
        if (group.id == metadata_group || group.state != GroupStateKind::active || groups.contains(group.id)) continue;
        if (report == input_.loads.groups.end() || !report->second.leader) continue;
        const GroupLoad& load = report->second.load;
        const bool fit = fullness(load, load.work) < full / 2 && layout_.may_take_queues(group);
        int64_t of_nodes = 0;
        for (const NodeId node : group.wanted()) of_nodes += layout_.node(node).burden.load;
        const std::tuple cost(leaders.count(report->second.leader), of_nodes, load.work);
        if (!fit || (best != nullptr && cost >= least)) continue;
        best = &group;
        least = cost;
    }
    return best;
}

// Spreads the queue over groups, then over leaders and nodes. Two of its partitions share a group only when each group
// has one, and the cluster is to get no more groups.
const GroupRecord* PartChanges::taker_for_minimum(const PartedQueue& queue) const {
    std::multiset<GroupId> groups;
    for (const PartedQueue::Part& part : queue.parts) groups.insert(part.group);
    std::multiset<NodeId> leaders;
    std::multiset<NodeId> replicas;
    std::vector<std::pair<const GroupRecord*, const Loads::Group*>> usable;
    bool may_share = groups_missing(input_) <= 0;
    for (const GroupRecord& group : input_.groups) {
        if (group.id == metadata_group || group.state != GroupStateKind::active) continue;
        const bool is_used = groups.contains(group.id);
        may_share = may_share && is_used;
        if (is_used) replicas.insert(group.wanted().begin(), group.wanted().end());
        const auto report = input_.loads.groups.find(group.id);
        if (report == input_.loads.groups.end() || !report->second.leader) continue;
        if (is_used) leaders.insert(report->second.leader);
        if (layout_.may_take_queues(group)) usable.emplace_back(&group, &report->second);
    }
    const auto cost = [&](const auto& candidate) {
        const auto& [group, report] = candidate;
        size_t on_its_nodes = 0;
        for (const NodeId node : group->wanted()) on_its_nodes += replicas.count(node);
        // The last term keeps idle queues from all choosing the same groups.
        return std::tuple(groups.count(group->id), fullness(report->load, report->load.work) >= full / 2,
                          leaders.count(report->leader), on_its_nodes,
                          mix64(queue.parts.front().id.value ^ mix64(group->id.value)));
    };
    const auto best = std::ranges::min_element(usable, {}, cost);
    return best != usable.end() && (may_share || !groups.contains(best->first->id)) ? best->first : nullptr;
}

// Returns false if no partition can be reopened.
bool PartChanges::reopen(const PartedQueue& queue, const char* why) {
    const auto part = std::ranges::find_if(queue.parts, [](const auto& one) { return one.closing && !one.moves; });
    if (part == queue.parts.end()) return false;
    plan_.steps.push_back({ClosePart{part->id, false, queue.version},
                           fmt::format("partition {} of queue {} reopens: {}", part->id.value, queue.name, why)});
    return true;
}

void PartChanges::reach_minimum(const PartedQueue& queue) {
    constexpr const char* why = "it has fewer than min_partitions";
    if (reopen(queue, why) || queue.parts.size() >= queue.partitions) return;
    const GroupRecord* taker = taker_for_minimum(queue);
    if (taker == nullptr) {
        return plan_.waits.push_back(
            fmt::format("queue {} has {} of at least {} partitions, and waits for a healthy group with free space",
                        queue.name, queue.parts.size(), queue.min_partitions));
    }
    plan_.steps.push_back({AddPart{queue.parts.front().id, taker->id, queue.version},
                           fmt::format("queue {} gets a partition in group {}: {}", queue.name, taker->id.value, why)});
}

void PartChanges::grow(const PartedQueue& queue) {
    if (reopen(queue, "the others are full")) return;
    if (queue.parts.size() >= queue.partitions) return;
    const GroupRecord* taker = best_taker(queue);
    if (taker == nullptr) {
        return plan_.waits.push_back(
            fmt::format("queue {} needs another partition, but no other group has room for it; add nodes", queue.name));
    }
    given_.insert(taker->id);
    plan_.steps.push_back(
        {AddPart{queue.parts.front().id, taker->id, queue.version},
         fmt::format("queue {} gets a partition in group {}: its partitions are full", queue.name, taker->id.value)});
}

// Closes the newest part that is open.
void PartChanges::close(const PartedQueue& queue, const char* why) {
    for (size_t i = queue.parts.size() - 1; i > 0; --i) {
        const PartedQueue::Part& part = queue.parts[i];
        if (part.closing || part.moves) continue;
        return plan_.steps.push_back(
            {ClosePart{part.id, true, queue.version},
             fmt::format("partition {} of queue {} closes: {}", part.id.value, queue.name, why)});
    }
}

void PartChanges::decide(const PartedQueue& queue) {
    const auto open = static_cast<uint64_t>(std::ranges::count(queue.parts, false, &PartedQueue::Part::closing));
    if (open > queue.partitions) return close(queue, "its partitions attribute allows fewer");
    if (open < queue.min_partitions) return reach_minimum(queue);
    const std::optional<uint64_t> sum = input_.settings.balance == Balance::on ? fullness(queue) : std::nullopt;
    if (sum && *sum >= open * full && open < queue.partitions) {
        if (queue.may_grow) grow(queue);
        return;
    }
    for (const PartedQueue::Part& part : queue.parts) {
        if (!part.closing || part.moves) continue;
        if (part.may_end) {
            return plan_.steps.push_back(
                {EndPart{part.id, queue.version},
                 fmt::format("partition {} of queue {} will be removed if it is empty", part.id.value, queue.name)});
        }
        plan_.waits.push_back(
            fmt::format("partition {} of queue {} will be removed once it has been empty for a few minutes",
                        part.id.value, queue.name));
    }
    if (sum && queue.may_shrink && open > queue.min_partitions && 2 * *sum < (open - 1) * full)
        close(queue, "the others can carry its load");
}

}  // namespace

void plan_parts(const PlannerInput& input, const std::vector<PartedQueue>& queues, const PartBounds& bounds,
                Plan& plan) {
    if (queues.empty()) return;
    PartChanges changes(input, bounds, plan);
    for (const PartedQueue& queue : queues) changes.decide(queue);
}

}  // namespace quern::metadata
