// Finds out which of many bugs a campaign catches, in far fewer runs than a campaign for each would take. Pure: the
// caller makes the runs.
//
// Each seed runs once without any bug. That shows which bugs it meets; the others cannot change it. A bug runs alone at
// first, and with more and more others the longer it survives. When such a run shows something new, its bugs are halved
// until one is left (group testing, Dorfman 1943). If neither half fails, each of its bugs tries that seed alone.
//
// A bug counts as caught only if a seed fails with it alone, and passes without it. Others may hide it, or shift the
// timing so that the seed does not fail again with it alone. So the number caught errs towards too few.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "system/base/callback.h"

namespace quern::harness {

struct DrawnRun {
    uint64_t seed = 0;
    std::vector<size_t> bugs;  // the numbers of those that are switched on
    int64_t usual_cpu_ns = 0;  // what the seed takes without bugs; 0: not known yet
};

struct DrawnOutcome {
    std::string checker;  // what the run violated; empty: it passed
    uint64_t trace_hash = 0;
    std::vector<size_t> met;  // see drawn_met
    int64_t cpu_ns = 0;
};

// What became of one bug.
struct DrawnFate {
    uint64_t seeds_met = 0;
    bool changes_runs = false;
    std::string checker;  // empty: it was not caught
    uint64_t failing_seed = 0;
    uint64_t failures_in_company = 0;  // runs that failed, though neither half of their bugs did

    bool caught() const { return !checker.empty(); }
};

class DrawnHunt {
public:
    // Makes the runs, in any order, and returns their outcomes in the order of the runs.
    using Runner = Callback<std::vector<DrawnOutcome>(const std::vector<DrawnRun>&)>;

    // `hunted`: the numbers of the bugs, all below `count`. At most `company_max` of them share a run.
    DrawnHunt(size_t count, std::vector<size_t> hunted, size_t company_max, Runner runner);

    // Tries the bugs that are not caught yet on these seeds, in this order.
    void try_seeds(const std::vector<uint64_t>& seeds);

    const std::vector<DrawnFate>& fates() const { return fates_; }
    size_t left() const { return hunted_.size(); }
    uint64_t runs() const { return runs_; }
    // The seeds that fail without any bug. They were left out.
    const std::vector<uint64_t>& failing_anyway() const { return failing_anyway_; }

private:
    using Company = std::vector<size_t>;

    void try_seed(uint64_t seed, const DrawnOutcome& usual);
    std::vector<Company> companies(uint64_t seed, const DrawnOutcome& usual);
    std::vector<DrawnOutcome> run(uint64_t seed, const DrawnOutcome& usual, const std::vector<Company>& companies);
    void try_each_alone(uint64_t seed, const DrawnOutcome& usual, const Company& company);
    void look_into(uint64_t seed, const DrawnOutcome& usual, const Company& company, const DrawnOutcome& outcome);

    std::vector<DrawnFate> fates_;
    std::vector<size_t> company_;  // for each bug, how many may share its next run
    std::vector<size_t> hunted_;
    size_t company_max_;
    Runner runner_;
    uint64_t runs_ = 0;
    std::vector<uint64_t> failing_anyway_;
};

}  // namespace quern::harness
