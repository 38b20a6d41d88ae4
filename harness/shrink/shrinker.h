// The shrinking of one plan, private to shrink*.cc. `best_` always violates the target.
#pragma once

#include <functional>

#include "harness/campaign/trial.h"
#include "harness/shrink/delta_debug.h"
#include "harness/shrink/shrink.h"

namespace quern::harness {

constexpr int64_t ms_ns = 1'000'000;

class Shrinker {
public:
    Shrinker(const RunPlan& plan, ShrinkOptions options);
    ShrinkResult run();

private:
    using Change = std::function<void(RunPlan&)>;

    bool find_target();
    // These keep a smaller plan as `best_` if it still fails, and return whether one did.
    bool accept(RunPlan plan);
    bool accept_first(std::vector<RunPlan> plans);
    bool accept_change(const Change& change);
    bool reduce(size_t count, const std::function<RunPlan(const Selection&)>& plan_of);
    void say(const std::string& what);

    // shrink.cc
    void try_shortcuts();
    void cut_time();
    void leave_out();
    void simplify();
    // shrink_parts.cc
    void fewer_switches();
    void fewer_faults();
    void fewer_aims();
    void fewer_attacks();
    void fewer_operations();
    void fewer_clients();
    void fewer_nodes();
    void fewer_knobs();
    void smaller_units();
    // shrink_details.cc
    void simpler_operations();
    void simpler_operation(size_t at);
    void simpler_faults();
    void simpler_fault(size_t at);
    void simpler_aims();
    void simpler_attacks();
    void shorter_gaps();
    void rounder_times();
    void tighten_end();

    ShrinkOptions options_;
    int64_t started_ns_;
    Trials trials_;
    RunPlan best_;
    std::string target_;
    std::string text_;
    int64_t found_ns_ = 0;  // when the original plan was violated, since the clients began
};

}  // namespace quern::harness
