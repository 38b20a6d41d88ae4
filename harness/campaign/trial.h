// Tries plans to see whether they violate an invariant. Each runs in a process of its own, since it may end with an
// assertion. Several run side by side; the answer does not depend on how many.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "harness/campaign/result_text.h"
#include "harness/plan/run_plan.h"

namespace quern::harness {

struct TrialOptions {
    uint32_t jobs = 1;
    int64_t deadline_ns = INT64_MAX;      // no trial begins later than this, by monotonic_ns()
    int64_t one_ns_max = 30'000'000'000;  // a trial that takes longer counts as passed
};

// Returns the time of this machine's monotonic clock, by which deadlines are set.
int64_t monotonic_ns();

// Returns the name under which a crash is known: "crash" and the place of the assertion, if there was one.
std::string crash_name(const std::string& words);

class Trials {
public:
    explicit Trials(TrialOptions options) : options_(options) {}

    // Runs the plan and returns what it violated, or nothing if it took too long. violations[0].invariant names a
    // crash. If `stop_at` is an invariant the run ends as soon as that is violated. `written`, if not null, receives
    // the operations that the clients asked for.
    std::optional<SeedReport> run_one(const RunPlan& plan, const std::string& stop_at,
                                      std::vector<PlannedOperation>* written = nullptr);
    // Returns the place of the first plan that violates `target`. Returns nothing if no plan does, or time was up.
    std::optional<size_t> first_failing(const std::vector<RunPlan>& plans, const std::string& target);
    bool fails(const RunPlan& plan, const std::string& target) { return first_failing({plan}, target).has_value(); }

    uint64_t count() const { return count_; }  // counts the runs
    bool time_is_up() const { return monotonic_ns() >= options_.deadline_ns && cpu_left_ns_ <= 0; }
    void set_one_max(int64_t ns) { options_.one_ns_max = ns; }
    // Sets the time after which no trial begins, once the trials have also had this much CPU time. So a busy machine
    // takes longer instead of doing less.
    void set_deadline(int64_t ns, int64_t cpu_ns = 0) {
        options_.deadline_ns = ns;
        cpu_left_ns_ = cpu_ns;
    }

private:
    TrialOptions options_;
    uint64_t count_ = 0;
    int64_t cpu_left_ns_ = 0;
    std::map<std::string, bool> known_;  // by plan and target: whether the plan violates the target
};

}  // namespace quern::harness
