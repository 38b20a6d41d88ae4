// Records a whole run as data, to be looked at afterwards: the traffic between machines, when they were up, who led,
// what clients did, the story and the violations.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "harness/run/runner.h"

namespace quern::harness {

struct RunRecord {
    struct Flight {
        uint32_t from = 0;  // index in `machines`
        uint32_t to = 0;
        int64_t sent_ns = 0;
        int64_t arrives_ns = 0;
        uint16_t kind = 0;  // of the first frame in it (wire::FrameKind); 0: it holds only the middle of a frame
        uint32_t bytes = 0;
        uint16_t frames = 0;
    };
    struct Down {
        uint32_t machine = 0;
        int64_t from_ns = 0;
        int64_t until_ns = 0;
    };
    // A fault that began, with its roles replaced by the machines that held them.
    struct FaultSpan {
        sim::Fault fault;
        int64_t from_ns = 0;
        int64_t until_ns = 0;
    };
    struct Lead {
        uint32_t machine = 0;
        uint32_t group = 0;
        uint64_t term = 0;
        int64_t from_ns = 0;
    };
    struct Word {
        int64_t at_ns = 0;
        std::string who;
        std::string text;
    };

    RunPlan plan;
    RunResult result;
    History history;
    std::vector<std::string> machines;  // clients, balancers, storage nodes; each by number
    std::vector<Flight> flights;        // by the time they set out
    uint64_t flights_left_out = 0;      // how many more there were than flights_max
    std::vector<Down> downs;
    std::vector<FaultSpan> faults;  // by time; includes those of aims
    int64_t healed_ns = never_ns;   // when the fault phase ended
    std::vector<std::string> core;  // the servers that were healed then
    std::vector<Lead> leads;        // by time
    std::vector<Word> words;        // by time; at most words_max
    std::optional<size_t> watched;  // the message whose holders the words name, as an index in message_lives()
};

constexpr size_t flights_max = 1'000'000;
constexpr size_t words_max = 300'000;

using RunFunction = RunResult (*)(const RunPlan&, RunOptions);

// A run that crashes, for example at an assertion, is recorded up to the event before; the crash is its last violation.
// To know that in advance, the plan first runs in a child process.
RunRecord record_run(const RunPlan& plan, RunFunction run_plan = run);

// Returns "raft", "forward", …, or "bytes" for a segment in which no frame begins.
std::string_view frame_kind_name(uint16_t kind);

}  // namespace quern::harness
