// The options and the result of one simulated run.
#pragma once

#include <array>
#include <map>
#include <string>

#include "harness/checkers/checkers.h"
#include "harness/history/verdict.h"
#include "harness/plan/coverage.h"
#include "harness/plan/drill.h"
#include "harness/plan/run_plan.h"
#include "sim/world/fabric.h"
#include "sim/world/fault_kind.h"
#include "sim/world/scheduler.h"
#include "system/base/callback.h"
#include "system/base/fault_point.h"
#include "system/queue/command.h"

namespace quern::harness {

struct RunResult {
    uint64_t seed = 0;
    bool was_stopped = false;  // before its end, as RunOptions asked; not stored in result files
    std::vector<Violation> violations;
    uint64_t violation_count = 0;
    uint64_t trace_hash = 0;
    uint64_t events = 0;
    int64_t simulated_ns = 0;
    int64_t begun_ns = 0;  // when the clients began; the times of operations and faults count from there
    std::array<std::array<uint64_t, op_outcome_count>, op_kind_count> operations{};
    std::array<uint64_t, sim::fault_kind_count> faults{};
    std::array<uint64_t, static_cast<size_t>(FaultPoint::count)> fault_points{};
    Coverage coverage;
    uint64_t aims_met = 0;
    std::array<uint64_t, drill_count> drills{};         // by kind: how many began
    std::array<uint64_t, drill_count> drills_judged{};  // by kind: how many could be judged at their end
    // By habit: how many acts hostile clients performed, and how many of their requests succeeded.
    std::array<std::array<uint64_t, 2>, hostile::habit_count> attacks{};
    uint64_t elections = 0;
    uint64_t deep_checks = 0;
    uint64_t promises_checked = 0;
    uint64_t longest_turn = 0;  // in steps of turn_steps.h, which only quern-sim-planted counts
    uint64_t most_memory = 0;   // bytes held since hostile clients began (heap_use.h)
    uint64_t commands_judged = 0;
    uint64_t switches = 0;  // what the plan has switched on, as bits (harness/plan/switches.h)
    // Further counts, which a campaign adds up by name: "calls", "calls.strict", "sqs.action.NAME", "sqs.error.CODE", …
    std::map<std::string, uint64_t> tallies;
    uint64_t operation_count() const;
    // Returns the kinds of operations that were asked and never succeeded.
    std::vector<OpKind> kinds_without_success() const;
};

// A command that a replica of a data group has applied.
struct AppliedCommand {
    NodeId node;
    GroupId group;
    LogIndex index;
    ClusterTime time;
    int64_t at_ns = 0;
    const queue::Command& command;
    const queue::Reply& reply;
};

// As RunOptions::stop_at, this stops a run at its first violation.
constexpr char any_invariant[] = "*";

struct RunOptions {
    // Called with each line of the story; none: no story is told.
    Callback<void(const std::string&)> story{};
    bool verbose = false;  // adds the nodes' own log lines and their disks to the story
    // Called before each event.
    Callback<void(const sim::EventRecord&)> event{};
    int64_t until_ns = INT64_MAX;  // the run stops there; checks that need its end are left out
    std::string stop_at;           // the run stops once this invariant is violated
    // Called with each operation that the clients ask as part of their work, when it is asked.
    Callback<void(const PlannedOperation&)> written{};
    // Called with each segment that sets out between machines, and the machines' names.
    Callback<void(const sim::Flight&, const std::string& from, const std::string& to)> flight{};
    // Called when a machine's process has begun or ended.
    Callback<void(const std::string& machine, bool running, int64_t at_ns)> machine{};
    // Called with each operation when it is asked, and when it is answered.
    Callback<void(const Operation&)> asked{};
    Callback<void(const Operation&)> answered{};
    // Called with each command that a data group's replica applies.
    Callback<void(const AppliedCommand&)> applied{};
    // Called at the end with what every node holds.
    Callback<void(const std::string&)> state{};
    uint64_t until_event = UINT64_MAX;  // the run stops after so many events
    std::string until_word;             // the run stops after a line of the story that contains this
    // Ascending. As soon as one is reached, between two events, at_instant is called with its index. If that returns
    // true the run ends there.
    std::vector<int64_t> instants_ns{};
    Callback<bool(size_t)> at_instant{};
    // The story says which replicas hold this message, whenever that changes.
    std::optional<queue::MessageId> watched{};
    // Called at the end with the history, and with what checkers must know to judge it.
    Callback<void(const History&, const CheckOptions&)> history{};
};

}  // namespace quern::harness
