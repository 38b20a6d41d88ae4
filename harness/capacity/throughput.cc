#include "harness/capacity/capacity.h"
#include "harness/capacity/queue_loads.h"

namespace quern::harness::capacity {

Result<Throughput> measure_throughput(const Costs& costs, const ThroughputRun& run) {
    MeteredCluster cluster(
        costs,
        {.seed = run.seed, .machines = run.nodes, .groups = run.groups, .through = run.through, .quick_planner = true});
    const Result<std::vector<metadata::QueueRecord>> queues = cluster.start(run.nodes, run.queues, run.partitions);
    if (!queues) return fail(queues.error());
    QueueLoads loads(cluster);
    for (const metadata::QueueRecord& queue : *queues) loads.add(queue.name.name, run.load);
    loads.start();
    cluster.world().run_for(run.window / 2);

    const std::vector<NodeUse> earlier = cluster.use();
    const uint64_t acknowledged = loads.acknowledged();
    Histogram all;
    for (const Histogram& of_queue : loads.measure(run.window)) all.merge(of_queue);
    Throughput result{std::min(all.count(), loads.acknowledged() - acknowledged),
                      latency_of(all),
                      use_since(earlier, cluster.use()),
                      {}};
    loads.finish(result.delivery);
    return result;
}

}  // namespace quern::harness::capacity
