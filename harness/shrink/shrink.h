// Shrinks a failing plan to the smallest one that still violates the same invariant: first fewer faults, operations,
// clients, nodes and knobs, each by delta debugging, then shorter and simpler ones. The result is 1-minimal: the run
// passes without any one element, unless time was up before that was shown.
//
// Before that, drawn operations become a list with times, so that leaving one out leaves the others where they were.
#pragma once

#include <string>

#include "harness/plan/run_plan.h"
#include "system/base/callback.h"

namespace quern::harness {

struct ShrinkOptions {
    std::string invariant;  // the one to keep; empty: the first that the plan violates
    int64_t seconds = 60;
    uint32_t jobs = 2;
    // Called now and then with a line about the progress.
    Callback<void(const std::string&)> progress{};
};

struct ShrinkResult {
    bool failed = false;   // the plan violated something
    bool minimal = false;  // nothing more can be left out
    RunPlan plan;
    std::string invariant;
    std::string text;  // of the violation, or why the plan could not be tried
    uint64_t trials = 0;
    int64_t wall_ns = 0;
    // Returns the plan as the text of a file, with the story as comments.
    std::string to_file() const;
};

ShrinkResult shrink(const RunPlan& plan, ShrinkOptions options);

}  // namespace quern::harness
