#include "harness/scenarios/queue_operator.h"

#include <fmt/format.h>

#include "harness/plan/concerns.h"

namespace quern::harness {

namespace {

constexpr Duration move_call_timeout = Duration::seconds(3);

}  // namespace

void QueueOperator::start(Duration within) {
    for (uint64_t number = 0; number < static_cast<uint64_t>(bed_.plan().queue_moves); ++number) {
        const uint64_t at =
            bounded(draw(bed_.plan().seed, Concern::moves, number, 0), static_cast<uint64_t>(within.ns));
        after(Duration::nanoseconds(static_cast<int64_t>(at)), number, [this, number] { move(number); });
    }
}

void QueueOperator::move(uint64_t number) {
    const RunPlan& plan = bed_.plan();
    const auto one_of = [&](uint64_t what, int64_t count) {
        return bounded(draw(plan.seed, Concern::moves, number, what), static_cast<uint64_t>(count));
    };
    wire::Request request;
    const std::vector<uint64_t> queues = workload_queues(plan);
    request.queue_name = queue_name(queues[one_of(1, std::ssize(queues))]);
    const std::vector<GroupId> groups = bed_.cluster().groups();
    const GroupId to = groups[1 + one_of(2, std::ssize(groups) - 1)];
    request.operation = wire::MoveQueueRequest{to};
    bed_.tell("operator", fmt::format("queue {} is to move to group {}", request.queue_name, to.value));
    client::CallOptions options{move_call_timeout};
    options.endpoint = one_of(3, std::ssize(bed_.cluster().client_endpoints()));
    calls_.push_back(std::make_unique<AwaitedCall>(crew_.first().library(), std::move(request), options));
}

// A node outside the core may go on believing that it leads.
const replica::ReplicaHost* QueueOperator::leader_of(GroupId group) {
    const replica::ReplicaHost* latest = nullptr;
    Term term;
    for (const sim::Machine* machine : bed_.cluster().storage_machines()) {
        const replica::ReplicaHost* host = bed_.cluster().host_on(*machine);
        if (host == nullptr || !host->groups().contains(group)) continue;
        const replica::GroupReplica& replica = *host->groups().at(group);
        if (!replica.started() || !replica.status().leader_ready || replica.status().term < term) continue;
        term = replica.status().term;
        latest = host;
    }
    return latest;
}

std::string QueueOperator::unfinished() {
    const replica::ReplicaHost* leader = leader_of(metadata_group);
    if (leader == nullptr) return "group 0 has no leader";
    const std::vector<QueueId> moving = leader->catalogue().moving_queues();
    if (!moving.empty()) return fmt::format("the move of queue {} has not ended", moving.front().value);
    for (const GroupId group : bed_.cluster().groups()) {
        const replica::ReplicaHost* host = group == metadata_group ? nullptr : leader_of(group);
        if (host == nullptr) continue;
        const queue::GroupState& state = host->data(group)->state();
        for (const QueueId queue : state.queues()) {
            const metadata::QueueRecord* record = leader->catalogue().find_queue(queue);
            if (record != nullptr && record->state == metadata::QueueStateKind::deleting) continue;
            if (state.closed_by(queue) || (record != nullptr && record->group != group)) {
                return fmt::format("group {} has a copy of queue {}", group.value, queue.value);
            }
        }
    }
    return {};
}

void QueueOperator::check(Stage stage) {
    // The planner tries again and again to remove a closed partition that has messages, and each try is a move.
    if (stage != (bed_.plan().partitions == 0 ? Stage::transferred : Stage::drained)) return;
    const auto answered = [](const auto& call) { return call->answer().has_value(); };
    supervisor_.run_until([&] { return std::ranges::all_of(calls_, answered); }, move_call_timeout * 2);
    calls_.clear();
    supervisor_.eventually(
        "L33", [this] { return unfinished(); }, Duration::seconds(120));
}

}  // namespace quern::harness
