// What one run of a scenario showed.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "harness/consumer/matcher.h"
#include "system/base/time.h"

namespace quern::harness::consumer {

enum class Status : uint8_t {
    passed,        // also if rules did not fire: explore() and replay() decide what that means
    failed,        // the consumer's fault: a check failed, or a message was never deleted
    inconclusive,  // no worker polled, or a message was settled after the work limit
    setup_error,   // the run could not be made; ends the exploration
    quern_bug,     // one of Quern's own invariants was violated
    interrupted,   // by a signal; ends the exploration
};

// `resume` ends the worker's pause, which a fault began.
enum class EntryKind : uint8_t { call, fault, process, note, resume };

// Printed as "  30.41 worker 2 receives orders/4 (delivery 2)".
struct TimelineEntry {
    Duration at{};        // simulated time since the workers started
    uint32_t worker = 0;  // counts from 1; 0: the cluster or the test, and no "worker N" is printed
    EntryKind kind = EntryKind::call;
    std::string text{};                   // "receives orders/4 (delivery 2)", "is killed; its delete is discarded"
    std::vector<MessageName> messages{};  // those that it concerns; a long timeline is filtered by them
};

struct ProgramOutput {
    std::string name{};  // "worker 1", "check"
    std::string text{};  // bounded by the run function
};

// Generated rules must not use up a message's deliveries, or a correct consumer would lose it to the dead-letter queue.
struct QueueFacts {
    std::string name{};
    bool fifo = false;
    uint32_t deliveries_max = 0;  // the redrive policy's maxReceiveCount; 0: none
};

struct RunResult {
    Status status = Status::passed;
    // If failed: which check, without details that vary ("check.sh", "charged once", "stuck message", "deadlock").
    // Shrinking keeps a candidate only if this stays the same.
    std::string check{};
    // Unless passed: the whole message for the user, such as "check.sh: order 4 was charged twice".
    std::string reason{};

    std::vector<TimelineEntry> timeline{};
    std::vector<bool> fired{};         // Matcher::fired()
    std::vector<Event> events{};       // Matcher::seen(); needed only from a run without rules
    std::vector<QueueFacts> queues{};  // all that existed at the end; needed only from a run without rules
    std::vector<ProgramOutput> output{};
    uint64_t trace_hash = 0;  // of a deterministic run; otherwise 0

    std::string details{};                        // lines that follow the reason, such as the difference of two states
    std::vector<std::string> warnings{};          // what the workers' calls have shown, whatever the verdict
    bool is_final = false;                        // if inconclusive: another attempt would end the same way
    std::map<MessageName, std::string> bodies{};  // shortened
    Duration handling{};  // the real time from the first delivery to its delete; needed only from a run without rules
    bool ran_workers = true;  // false if the run ended with the producer's fault
    // Lambda polls for the worker, and ends its work before a lease ends. Needed only from a run without rules.
    bool has_event_source = false;
};

}  // namespace quern::harness::consumer
