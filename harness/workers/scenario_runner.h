// Runs scenarios with the user's own programs, one at a time. It is the run function of `quern-sim test`.
//
// A run: fresh cluster and directory → setup → input → produce → workers, until the gateway has finished → SIGTERM →
// check. No process and no file of a run is left when run() returns.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "harness/workers/confirmation.h"
#include "system/os/process/signals.h"

namespace quern::harness::workers {

// In real time.
struct RunLimits {
    Duration command = Duration::seconds(30);  // for setup, produce, check, and a worker's first poll
    Duration stop = Duration::seconds(10);     // from SIGTERM to SIGKILL
    Duration settle = Duration::seconds(15);   // see GatewayOptions
    bool allows_remote = false;                // dependencies that are not on loopback
    bool learns_work_limit = true;
    bool confirms = true;  // false: failures are reported as the fast runs found them
};

class WorkerPool;

class ScenarioRunner final : private gateway::WorkerControl {
public:
    // Is called many times a second during a run, with a phrase such as "running --setup".
    using ActivityFunction = std::function<void(std::string_view)>;

    // While this object lives, SIGINT, SIGTERM and SIGHUP interrupt the runs instead of ending the process.
    ScenarioRunner(os::OsEnv& env, const RunLimits& limits, ActivityFunction activity,
                   Confirmation::AnnounceFunction announce);

    // Call this once, before the first run.
    Result<void> listen() { return gateway_.listen(); }
    consumer::RunResult run(const consumer::Scenario& scenario);
    void confirm_next() { confirmation_.confirm_next(); }

    // Ends this run and all later ones, as that signal does.
    void interrupt(int signal);
    int interrupting_signal() const { return signal_; }  // 0: none
    // What the user should know about the programs, whatever the verdict.
    std::set<std::string> notes() const;

private:
    class Run;

    void kill(uint32_t worker) override;
    void terminate(uint32_t worker) override;
    void restart(uint32_t worker) override;

    os::OsEnv& env_;
    const RunLimits limits_;
    const ActivityFunction activity_;
    Env loop_env_;
    gateway::Gateway gateway_;
    os::Signals signals_;
    WorkerPool* pool_ = nullptr;  // of the current run
    std::set<std::string> notes_;
    int signal_ = 0;
    Confirmation confirmation_;
};

}  // namespace quern::harness::workers
