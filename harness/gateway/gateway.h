// An SQS and SNS endpoint on the loopback interface, in front of a simulated cluster. It applies a scenario's rules to
// the calls of real processes, and skips simulated time while they have nothing to do. It runs on the caller's loop.
//
// A run of `quern-sim test`:
//
//     begin_run → (setup) → send_input → (produce) → start_workers → … finished → stop_workers → (check) → result
//
// Without a WorkerControl it is the gateway of `quern-sim serve`: every access key is a worker, begin_run is the only
// step, and time is skipped only on request (docs/clients/testing-consumers.md).
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "harness/consumer/run_result.h"
#include "harness/consumer/scenario.h"
#include "harness/gateway/dependency_address.h"
#include "system/io/env.h"

namespace quern::harness::gateway {

// RunResult::check of a run whose workers have stopped making progress.
constexpr std::string_view stuck_check = "stuck message";
// And of one with a worker that waited too long for a response.
constexpr std::string_view hang_check = "hung call";

// Workers count from 1. No function may call back into the gateway, except for worker_identity().
class WorkerControl {
public:
    virtual ~WorkerControl() = default;
    // The signal must be sent when these return. Gateway::worker_exited() follows later.
    virtual void kill(uint32_t worker) = 0;
    // A worker that does not exit in time must be killed.
    virtual void terminate(uint32_t worker) = 0;
    // Called from worker_exited() for every exit before stop_workers(). The start may be delayed.
    virtual void restart(uint32_t worker) = 0;
};

struct GatewayOptions {
    uint16_t port = 0;  // 0: any free port
    // How long a worker may take from its start to its first poll.
    Duration start_limit = Duration::seconds(30);
    // The real time without progress after which a message counts as stuck. It is raised to five work limits.
    Duration settle_limit = Duration::seconds(15);
};

inline Duration raised_settle_limit(Duration settle_limit, Duration work_limit) {
    return std::max(settle_limit, work_limit * 5);
}

// Turns off the shortcuts that make a run fast.
struct Patience {
    // No time is skipped for so long after each fault and after the first deliveries, and no message counts as stuck.
    Duration real_wait{};
    bool skips_pauses = false;  // except while a worker is paused
    // The workers keep running for so long after the queues are drained and after the last fault.
    Duration linger{};
    bool allows_backoff = false;  // a worker may go without polling for three settle limits
    // Workers that are seen to work in the background also keep running for so long after the last fault.
    Duration recovery{};
    bool bypasses_relay = false;  // the workers get the real addresses of their dependencies
};

// What a run has shown about the workers' speed, and which shortcuts it has taken.
struct Observations {
    Duration work{};               // the longest that a worker was silent about a message that it then went on with
    bool work_outlasted = false;   // the run is inconclusive, because time was skipped during such a silence
    bool still_silent = false;     // the run is inconclusive, because such a silence did not end
    bool sent_after_stop = false;  // the run is inconclusive, because a worker had more to send
    bool stopped_polling = false;  // the run has failed, because a worker has stopped polling or working
    bool background_work = false;  // a worker that had been idle sent a message or called a dependency
    bool has_late_input = false;   // a message had its first delivery after the last fault and the last restart
    Duration running{};            // from the start of the workers to their final SIGTERM
    uint32_t producer_faults = 0;
    Duration skipped{};  // in the whole run
    // The longest stretch of time that was skipped for each message.
    std::map<consumer::MessageName, Duration> skips{};
    // These were dead-lettered or not deleted, after a lease that was not released.
    std::set<consumer::MessageName> unfinished{};
};

// What a process needs to call the gateway. Any secret key will do.
struct Identity {
    std::string access_key;                          // AWS_ACCESS_KEY_ID
    std::string sim_url;                             // QUERN_SIM_URL, which tells who calls a point
    std::map<std::string, std::string> variables{};  // a worker's values for those of the dependencies
};

struct Dependency {
    std::string variable;
    DependencyAddress address;
};

class Gateway {
public:
    // `workers` may be null, and must otherwise outlive this object.
    Gateway(Env& env, const GatewayOptions& options, WorkerControl* workers);
    ~Gateway();
    Gateway(const Gateway&) = delete;
    Gateway& operator=(const Gateway&) = delete;

    // The port stays the same for all runs.
    Result<void> listen();
    uint16_t port() const;
    std::string endpoint() const;  // "http://127.0.0.1:PORT"
    std::string queue_url(const std::string& queue) const;
    static std::string topic_arn(const std::string& topic);

    // Discards the previous run and its connections, starts a fresh cluster and creates its queues and topics.
    Result<void> begin_run(const consumer::Scenario& scenario);
    // The rest needs a run.
    Result<void> send_input();
    // Call this before worker_identity().
    Result<void> relay(const std::vector<Dependency>& dependencies);
    void set_patience(const Patience& patience);

    // For the setup, produce and check commands, of which only the second gets faults.
    Identity command_identity() const;
    // Changes with every exit, so that the requests of a dead process are recognised. Ask at each start.
    Identity worker_identity(uint32_t worker) const;

    // Call this just before starting the scenario's workers. The timeline counts from here.
    void start_workers();
    // `how` continues "worker 1 …" in the timeline: "exits with status 1". It is left out after kill().
    void worker_exited(uint32_t worker, const std::string& how);
    bool has_polled(uint32_t worker) const;  // since its last start
    bool anybody_polled() const;             // in this run
    // True once the queues are drained and the workers idle, or the gateway has given up: result() says why.
    bool finished() const;
    // Call this just before the final SIGTERM. Faults end, and waiting polls get empty responses.
    void stop_workers();

    // Adds a line to the timeline.
    void note(const std::string& text);
    // Everything but the programs' output. If the status is not `passed`, it overrides the result of the check. It is
    // final once the workers have exited, except for Quern's own invariants.
    consumer::RunResult result();
    Observations observations() const;

private:
    class Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace quern::harness::gateway
