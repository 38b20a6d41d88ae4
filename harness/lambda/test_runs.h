// What `quern-sim test` does for a Lambda function beyond what it does for any worker. Scenarios and results of other
// workers pass through unchanged.
#pragma once

#include <map>

#include "harness/consumer/run_result.h"
#include "harness/consumer/scenario.h"
#include "harness/lambda/settings.h"

namespace quern::harness::lambda {

struct TestOptions {
    bool enabled = false;  // --lambda
    std::optional<std::string> handler{};
    Settings settings{};  // without handler and command
};

// Returns the worker's command for a test. `given` is what followed "--", and `saved` is the worker of the scenario
// that is replayed, whose settings stay unless options replace them. The error's detail is a whole message.
Result<Words> choose_worker(const TestOptions& options, const Words& given, const Words& saved);

class TestRuns {
public:
    // `program` is the path of quern-sim. `command_limit` is the time until a worker's first poll.
    TestRuns(std::string program, Duration command_limit)
        : program_(std::move(program)), command_limit_(command_limit) {}

    // Returns the scenario with a command that can be started here.
    consumer::Scenario runnable(consumer::Scenario scenario) const;
    // Fails a run that passed in spite of a faulty response, and collects notes.
    consumer::RunResult review(const consumer::Scenario& scenario, consumer::RunResult result);
    // Appends them.
    void add_notes(std::vector<std::string>& notes) const;

private:
    const std::string program_;
    const Duration command_limit_;
    std::map<std::string, std::string> notes_;  // the first for each cause
    bool has_passed_ = false;
    bool has_findings_ = false;
};

}  // namespace quern::harness::lambda
