#include <algorithm>
#include <set>

#include "harness/capacity/capacity.h"
#include "harness/capacity/queue_loads.h"
#include "system/replica/group/group_replica.h"

namespace quern::harness::capacity {

namespace {

class ResizeBenchmark {
public:
    ResizeBenchmark(const Costs& costs, const ResizeRun& run)
        : run_(run),
          cluster_(costs, {.seed = run.seed, .machines = run.nodes + run.changed_nodes, .groups = groups()}) {}

    Result<Resize> measure();

private:
    // As many as the planner wants for the larger cluster, so that it creates none.
    uint32_t groups() const { return 2 * (run_.nodes + run_.changed_nodes); }
    void add_loads(QueueLoads& loads, uint64_t rate) const;
    uint32_t busy_per_mille(const std::vector<NodeUse>& earlier, Duration time);
    uint64_t find_rate();
    // Runs until `done()` holds and no group moves. Groups that have changed since `began` count as moved.
    template <typename Done>
    Result<ResizePhase> watch_moves(QueueLoads& loads, CatalogueVersion began, Done done);
    Result<ResizePhase> join(QueueLoads& loads);
    Result<ResizePhase> drain(QueueLoads& loads);

    const ResizeRun run_;
    MeteredCluster cluster_;
    std::vector<metadata::QueueRecord> queues_;  // those with load
    std::vector<Histogram> before_;              // of each
    Resize result_;
};

// `rate` is for the average queue. Each gets 75 to 125% of it, so that their sends do not stay in step. The producers
// may have so many sends in flight that none is skipped while a group pauses.
void ResizeBenchmark::add_loads(QueueLoads& loads, uint64_t rate) const {
    for (size_t i = 0; i < queues_.size(); ++i) {
        const uint64_t own = std::max<uint64_t>(1, rate * (750 + bounded(mix64(i), 501)) / 1000);
        loads.add(queues_[i].name.name,
                  {.in_flight = 1000, .size_bytes = run_.size_bytes, .rate = static_cast<uint32_t>(own)});
    }
}

uint32_t ResizeBenchmark::busy_per_mille(const std::vector<NodeUse>& earlier, Duration time) {
    Duration busy;
    for (const NodeUse& node : use_since(earlier, cluster_.use())) busy = busy + node.busy;
    return static_cast<uint32_t>(busy.ns * 1000 / (time.ns * run_.nodes));
}

// Messages get cheaper as the rate grows, so this approaches the wanted utilisation from below.
uint64_t ResizeBenchmark::find_rate() {
    constexpr Duration trial = Duration::milliseconds(200);
    constexpr int trials = 4;
    uint64_t rate = 50;
    for (int i = 0; i < trials; ++i) {
        QueueLoads loads(cluster_);
        add_loads(loads, rate);
        loads.start();
        const std::vector<NodeUse> earlier = cluster_.use();
        cluster_.world().run_for(trial);
        const uint64_t busy = std::max<uint64_t>(busy_per_mille(earlier, trial), run_.busy_percent);
        loads.finish(result_.delivery);
        rate = std::max<uint64_t>(1, rate * run_.busy_percent * 10 / busy);
    }
    return rate;
}

template <typename Done>
Result<ResizePhase> ResizeBenchmark::watch_moves(QueueLoads& loads, CatalogueVersion began, Done done) {
    constexpr Duration slice = Duration::milliseconds(50);
    const sim::SimTime limit = cluster_.world().now() + Duration::seconds(60);
    ResizePhase phase;
    std::vector<Histogram> during(queues_.size());
    while (!done() || cluster_.groups_move()) {
        if (cluster_.world().now() > limit) return fail(ErrorCode::timed_out, "groups still move after a minute");
        const bool moved_before = cluster_.groups_move();
        const std::vector<Histogram> latencies = loads.measure(slice);
        if (!moved_before && !cluster_.groups_move()) continue;
        phase.moving = phase.moving + slice;
        for (size_t i = 0; i < during.size(); ++i) during[i].merge(latencies[i]);
    }
    std::set<GroupId> moved;
    for (const metadata::GroupRecord& group : cluster_.catalogue().groups()) {
        if (group.id != metadata_group && group.version > began) moved.insert(group.id);
    }
    phase.moved_groups = static_cast<uint32_t>(moved.size());
    for (ResizePhase::Queues* part : {&phase.untouched, &phase.moved}) {
        Histogram all_before;
        Histogram all_during;
        for (size_t i = 0; i < queues_.size(); ++i) {
            const metadata::QueueRecord& queue = *cluster_.catalogue().find_queue(queues_[i].id);
            if ((moved.contains(queue.group) || queue.home > began) != (part == &phase.moved)) continue;
            ++part->count;
            all_before.merge(before_[i]);
            all_during.merge(during[i]);
        }
        part->before = latency_of(all_before);
        part->during = latency_of(all_during);
    }
    return phase;
}

// The new nodes have their share when each has at most one replica less than the average.
Result<ResizePhase> ResizeBenchmark::join(QueueLoads& loads) {
    const uint32_t nodes = run_.nodes + run_.changed_nodes;
    cluster_.grow_to(nodes);
    return watch_moves(loads, cluster_.catalogue().version(), [&] {
        const std::vector<NodeUse> use = cluster_.use();
        const uint32_t average = groups() * cluster_.catalogue().settings().replication / nodes;
        return std::all_of(use.begin() + run_.nodes, use.end(),
                           [&](const NodeUse& node) { return node.replicas + 1 >= average; });
    });
}

// Drained nodes go on serving their clients.
Result<ResizePhase> ResizeBenchmark::drain(QueueLoads& loads) {
    std::vector<NodeId> drained;
    for (uint32_t i = run_.nodes - run_.changed_nodes; i < run_.nodes; ++i) drained.push_back(cluster_.node_id(i));
    const CatalogueVersion began = cluster_.catalogue().version();
    for (const NodeId node : drained) {
        wire::Request request;
        request.operation = wire::SetNodeStateRequest{{node, metadata::NodeStateKind::draining}};
        if (const Result<wire::Response> response = cluster_.ask(request); !response) return fail(response.error());
    }
    return watch_moves(loads, began, [&] {
        return std::ranges::none_of(cluster_.catalogue().groups(), [&](const metadata::GroupRecord& group) {
            return std::ranges::find_first_of(group.replicas, drained) != group.replicas.end();
        });
    });
}

Result<Resize> ResizeBenchmark::measure() {
    // A new queue goes to the group that has the fewest, so each group gets one of the last.
    Result<std::vector<metadata::QueueRecord>> queues = cluster_.start(run_.nodes, run_.queues + groups());
    if (!queues) return fail(queues.error());
    queues_.assign(queues->begin(), queues->begin() + run_.queues);
    QueueLoads stored(cluster_);
    for (size_t i = run_.queues; i < queues->size(); ++i) {
        stored.add((*queues)[i].name.name,
                   {.sends_only = true, .in_flight = 1, .size_bytes = run_.size_bytes, .batch = 50});
    }
    stored.fill(run_.stored_messages);

    QueueLoads loads(cluster_);
    add_loads(loads, find_rate());
    loads.start();
    cluster_.world().run_for(run_.before / 4);
    const std::vector<NodeUse> earlier = cluster_.use();
    before_ = loads.measure(run_.before);
    result_.busy_percent = (busy_per_mille(earlier, run_.before) + 5) / 10;
    for (const Histogram& queue : before_) result_.rate += queue.count();
    result_.rate = result_.rate * 1000 / static_cast<uint64_t>(run_.before.to_milliseconds());

    const Result<ResizePhase> joined = join(loads);
    if (!joined) return fail(joined.error());
    const Result<ResizePhase> drained = drain(loads);
    if (!drained) return fail(drained.error());
    result_.join = *joined;
    result_.drain = *drained;
    loads.finish(result_.delivery);
    stored.finish(result_.delivery);
    return result_;
}

}  // namespace

Result<Resize> measure_resize(const Costs& costs, const ResizeRun& run) {
    return ResizeBenchmark(costs, run).measure();
}

}  // namespace quern::harness::capacity
