// One run: puts its parts together and takes them through the phases that runner.h names.
//
//   bed         the simulated world, the cluster in it, the clock and the records    test_bed.h
//   watch       what is checked after each event                                     world_watch.h
//   faults      which faults strike, and what they meet                              fault_injector.h
//   supervisor  restarts nodes that have stopped, and knows the core                 supervisor.h
//   crew        honest clients                                                       client_crew.h
//   library     producers and consumers of the client library                        library_run.h
//   listing     a client that lists queues and users                                 listing_run.h
//   tours       a client that tries all operations and knows the answers             tours.h
//   members     an operator who adds, drains and removes nodes                       cluster_operator.h
//   moves       an operator who moves queues between groups                          queue_operator.h
//   hot         clients of a queue that gets parts                                   hot_queue.h
//   partitions  an operator who adds and closes partitions                           partition_operator.h
//   subscriber  a client that consumes through a subscription                        subscription_run.h
//   backups     an operator who takes backups, and restores one at the end           backup_run.h
//   calm        what must not happen without a fault                                 calm_watch.h
//   hostile     hostile clients                                                      hostile_run.h
//   settling    answers, the drain, equal replicas                                   settling.h
//
// After them come a drill (run_drill.h) and the verdict on the history (judging.h).
#pragma once

#include <memory>

#include "harness/scenarios/cluster_operator.h"
#include "harness/scenarios/hostile_run.h"
#include "harness/scenarios/hot_queue.h"
#include "harness/scenarios/library_run.h"
#include "harness/scenarios/listing_run.h"
#include "harness/scenarios/partition_operator.h"
#include "harness/scenarios/queue_operator.h"
#include "harness/scenarios/subscription_run.h"
#include "harness/scenarios/tours.h"
#include "harness/settle/settling.h"
#include "harness/testbed/fault_injector.h"
#include "harness/testbed/supervisor.h"
#include "harness/testbed/world_watch.h"
#include "harness/workload/client_crew.h"

namespace quern::harness {

class BackupRun;

class Run {
public:
    // `plan` must outlive this object.
    Run(const RunPlan& plan, RunOptions options);
    ~Run();
    RunResult execute();

private:
    // The phases, in order. Each returns false if the run is over.
    bool come_up();
    bool prepare();
    bool work_under_faults();
    bool settle();
    bool drill();
    void scrub_and_restore();

    std::vector<sim::Machine*> client_machines();
    void heal();
    RunResult result();
    void count_events(RunResult& result);
    void count_checks(RunResult& result);

    const RunPlan& plan_;
    RunOptions options_;
    TestBed bed_;
    WorldWatch watch_;
    FaultInjector faults_;
    Supervisor supervisor_;
    ClientCrew crew_;
    std::unique_ptr<HostileRun> hostile_;          // null: the plan has no attack
    std::unique_ptr<LibraryRun> library_;          // null: the plan has none
    std::unique_ptr<ListingRun> listing_;          // likewise
    std::unique_ptr<Tours> tours_;                 // likewise
    std::unique_ptr<ClusterOperator> members_;     // likewise
    std::unique_ptr<QueueOperator> moves_;         // likewise
    std::unique_ptr<HotQueue> hot_;                // likewise
    std::unique_ptr<SubscriptionRun> subscriber_;  // likewise
    std::unique_ptr<BackupRun> backups_;           // likewise
    PartitionOperator partitions_{bed_};
    Settling settling_;
    int64_t begun_ns_ = 0;
    struct {
        uint64_t begun = 0;
        uint64_t judged = 0;
    } drill_;
};

}  // namespace quern::harness
