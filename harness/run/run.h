// One run: puts its parts together and takes them through the phases that runner.h names.
//
//   bed         the simulated world, the cluster in it, the clock and the records    test_bed.h
//   watch       what is checked after each event                                     world_watch.h
//   faults      which faults strike, and what they meet                              fault_injector.h
//   supervisor  restarts nodes that have stopped, and knows the core                 supervisor.h
//   crew        honest clients                                                       client_crew.h
//   workloads   further clients, operators and scripts                               workloads.h
//   calm        what must not happen without a fault                                 calm_watch.h
//   settling    answers, the drain, equal replicas                                   settling.h
//
// After them come a drill (run_drill.h) and the verdict on the history (judging.h).
#pragma once

#include <memory>

#include "harness/run/workloads.h"
#include "harness/settle/settling.h"
#include "harness/testbed/fault_injector.h"
#include "harness/testbed/supervisor.h"
#include "harness/testbed/world_watch.h"
#include "harness/workload/client_crew.h"

namespace quern::harness {

class Run {
public:
    // `plan` must outlive this object.
    Run(const RunPlan& plan, RunOptions options);
    RunResult execute();

private:
    // Reports the state of all nodes, if the options ask for it and it has not been reported.
    void report_state();

    // The phases, in order. Each returns false if the run is over.
    bool come_up();
    bool prepare();
    bool work_under_faults();
    bool settle();
    bool drill();
    void scrub_and_restore();

    std::vector<sim::Machine*> client_machines();
    void heal();
    void reach(Stage stage);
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
    const Script script_{bed_, faults_, supervisor_, crew_};
    std::vector<std::unique_ptr<Workload>> workloads_;
    Settling settling_;
    int64_t begun_ns_ = 0;
    struct {
        uint64_t begun = 0;
        uint64_t judged = 0;
    } drill_;
};

}  // namespace quern::harness
