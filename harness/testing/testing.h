// Deterministic tests of code that uses quern::Client, against a simulated cluster with faults. Installed as
// <quern/testing.h>; link quern::testing in place of quern::client. The manual is docs/clients/testing-cpp.md.
//
//     const auto report = quern::testing::explore("orders", [](quern::testing::Run& run) {
//         FakeLedger ledger;  // survives the crashes of workers
//         run.queue("orders");
//         run.send("orders", "order 1");
//         run.workers(2, [&] { quern::Client client; consume(client, ledger); });
//         run.drain();
//         run.check(ledger.total() == 100, "charged once");
//     });
//     EXPECT_TRUE(report.ok()) << report;
//
// The test function runs many times, each time in a forked process, so its caller sees none of its changes. Its threads
// run one at a time, and their clocks and sleeps use simulated time.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <iosfwd>
#include <string>
#include <vector>

#ifndef QUERN_OWN_SOURCES
#include <quern/client.h>
#else
#include "system/sdk/client.h"
#endif

namespace quern::testing {

struct Options {
    // Random scenarios to run after the saved and the fixed ones.
    std::uint64_t seeds = 100;
    std::uint64_t first_seed = 1;
    // Failures are saved here, and run first the next time. Empty: nothing is read or saved.
    std::string directory = "quern-scenarios";
    bool shrink = true;
    // A run fails if no message is deleted for this much simulated time, on top of the queues' leases and delays.
    std::chrono::milliseconds patience = std::chrono::minutes(5);
    // A run fails if it uses this much CPU time, or 12 times as much real time, while simulated time stands still.
    // Zero turns the watchdog off, for a debugger.
    std::chrono::milliseconds spin_limit = std::chrono::seconds(5);
};

// One run of a test. Only check() and stopping() are for other threads than the test function's.
class Run {
public:
    Run(const Run&) = delete;
    Run& operator=(const Run&) = delete;

    // Creates a queue.
    void queue(const std::string& name, const api::QueueOptions& options = {});
    // Sends an input message. Rules call the third one to `orders` "orders/3". Returns false if shrinking has removed
    // it from this run. A FIFO queue's messages get a group and a deduplication ID if they have none.
    bool send(const std::string& queue, const std::string& body, const api::SendOptions& options = {});
    // The bodies that send() has sent to the queue in this run.
    std::vector<std::string> sent(const std::string& queue) const;
    // Starts workers. Each stands for a process whose main function is `main`, which must create its own Client. A
    // worker that is killed, returns or calls exit() starts again after a second. Shrinking may lower `count`.
    void workers(std::size_t count, const std::function<void()>& main);
    // Waits until the queues that workers poll or send() has filled are empty and the workers are idle. Then it sends
    // them SIGTERM and waits until they have ended. A test that starts workers must call it.
    void drain();
    // Ends the run as a failure unless the condition holds. Shrinking looks for failures with the same `name`, so
    // values belong into `detail`.
    void check(bool condition, const std::string& name, const std::string& detail = "");
    // True once the calling worker has got SIGTERM. For consumers that take a stop condition.
    bool stopping() const;

private:
    friend class Simulation;
    Run() = default;
};

using Test = std::function<void(Run&)>;

struct Report {
    enum class Status {
        passed,
        failed,
        error,         // the test is wrong, or a scenario cannot be read
        inconclusive,  // no worker polled, no fault fired, or Quern itself failed
    };
    Status status = Status::error;
    std::string text;           // as `quern-sim test` prints it, with a failed run's output
    std::string junit;          // XML with one test case per scenario
    std::size_t scenarios = 0;  // how many ran, not counting shrinking
    bool deterministic = true;  // false if two runs of one scenario differed
    // Covers every event of the shrunk failure or, without one, of the last run.
    std::uint64_t trace_hash = 0;

    // The failure, after shrinking.
    std::string check;  // a name given to check(), or "deadlock", "stuck message", "crash", "exception", "spin", ...
    std::vector<std::string> rules;
    std::size_t messages = 0;
    std::string file;  // empty if it was not saved

    bool ok() const { return status == Status::passed; }
};
std::ostream& operator<<(std::ostream& stream, const Report& report);

// Runs saved scenarios, one without faults, a fixed one for each kind of fault, then random ones, and shrinks the first
// failure. If the variable QUERN_REPLAY names a scenario file of this test, only that file runs.
Report explore(const std::string& name, const Test& test, const Options& options = {});
// Runs a scenario file. A pass in which one of its rules did not fire is inconclusive.
Report replay(const std::string& file, const Test& test, const Options& options = {});
// Does the same for rules such as "on delete orders/1 before: kill", one per line, with Options::first_seed.
Report run_with(const std::string& rules, const Test& test, const Options& options = {});

// Marks a place in a fake where a worker can be killed or paused, such as between two writes. The name is 1 to 80
// letters, digits and -_. Does nothing outside a worker.
void point(const std::string& name);

// For adapters of test frameworks. `hook` is called at the start of each run, in its process, and may arrange for the
// framework's failures to go to Run::check().
void at_start_of_run(void (*hook)(Run&));

}  // namespace quern::testing

#if defined(GTEST_TEST) && !defined(QUERN_OWN_SOURCES)
#include <quern/testing_gtest.h>
#endif
