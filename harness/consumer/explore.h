// Searches for a scenario that a consumer fails, for `quern-sim test` and quern::testing. The order is: saved scenarios,
// one without faults, a fixed scenario for each action, then random seeds. The first failure is saved, reported as
// progress, shrunk, run again to measure how often it recurs, and saved again with an HTML page of its timeline.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "harness/consumer/report.h"

namespace quern::harness::consumer {

struct ExploreOptions {
    // Random seeds run until either limit is reached; with neither, until 60 s have passed since the start. Saved and
    // fixed scenarios always run.
    std::optional<Duration> time_limit{};
    std::optional<uint64_t> seeds{};
    uint64_t first_seed = 1;
    bool hangs = false;  // whether calls that never return are tried

    // Scenarios in this directory with the same worker command and test name run first, and failures are saved there.
    // Empty: nothing is read or saved.
    std::string directory = "quern-scenarios";
    Duration shrink_limit = Duration::seconds(60);  // zero: no shrinking
    uint32_t reruns = 5;                            // that measure the reproduction rate
    uint32_t replays = 1;                           // how often replay() runs its scenario

    // Gets the path, quoted for a shell. The default gives "quern-sim test --replay PATH".
    std::function<std::string(const std::string& path)> replay_command{};
    // Makes the next run confirm its failure without shortcuts. Empty: runs take none, or are never confirmed.
    std::function<void()> confirm_next{};
    // A monotonic clock. The default is the real one.
    std::function<Instant()> now{};
};

// Runs one scenario on a fresh cluster. After Ctrl-C it returns Status::interrupted, also from every later call.
using RunFunction = std::function<RunResult(const Scenario&)>;

struct Progress {
    enum class Kind : uint8_t {
        started,   // a run begins: a line for a terminal to overwrite
        finished,  // a scenario has its result
        failure,   // the failure before shrinking, on several lines
    };
    Kind kind = Kind::started;
    std::string text{};  // without a final newline
};
using ProgressFunction = std::function<void(const Progress&)>;  // may be empty

// `base` has the commands, queues, messages and workers, and no rules.
Report explore(const ExploreOptions& options, const Scenario& base, const RunFunction& run,
               const ProgressFunction& progress);

// Runs a scenario that was read from `path`, and writes no file. A pass in which a rule did not fire is inconclusive.
Report replay(const ExploreOptions& options, const Scenario& scenario, const std::string& path, const RunFunction& run,
              const ProgressFunction& progress);

}  // namespace quern::harness::consumer
