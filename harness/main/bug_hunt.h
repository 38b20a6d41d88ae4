// Finds out whether the harness catches bugs: hunts each planted bug in several campaigns with different seeds, until
// a seed fails or the campaign has no seeds left.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "system/base/planted/planted_bug_table.h"

namespace quern::harness {

struct BugHuntOptions {
    std::vector<PlantedBug> bugs;
    uint32_t campaigns = 5;
    uint64_t seeds_max = 1'000;  // per campaign
    uint64_t first_seed = 1;     // campaign c begins at first_seed + c * 100'000
    uint32_t jobs = 1;
    uint32_t hostile = 25;       // of a hundred seeds, so many have hostile clients
    int64_t shrink_seconds = 0;  // to search for a failing seed's smallest plan; 0: no search
    bool progress = false;       // writes a line to stderr for each campaign
    // Activates the bug in this process and those that it forks.
    void (*plant)(PlantedBug) = nullptr;
};

// The smallest plan that was found for a failing seed.
struct SmallestPlan {
    bool looked_for = false;
    bool minimal = false;  // the plan passes without any one of its elements; false: time was up
    uint64_t faults = 0;   // aims and attacks included
    uint64_t operations = 0;
    double seconds = 0;  // by the wall clock
};

struct BugHuntResult {
    PlantedBugInfo info;
    uint32_t campaigns = 0;
    uint32_t caught = 0;        // campaigns that found it
    std::string checker;        // the invariant that most of these campaigns named
    uint64_t seeds_median = 0;  // up to and with the first failing seed; seeds_max where none failed
    double cpu_seconds_median = 0;
    uint64_t failing_seed = 0;  // one that fails; 0: none
    SmallestPlan smallest;      // of failing_seed

    bool found() const { return caught == campaigns && campaigns > 0; }
};

std::vector<BugHuntResult> hunt_bugs(const BugHuntOptions& options);

std::string hunt_to_text(const std::vector<BugHuntResult>& results);
// Returns {"planted_bugs": [{name, room, caught, checker, seeds, cpu_seconds, …}]}.
std::string hunt_to_json(const std::vector<BugHuntResult>& results);
// Returns a table for docs/testing/mutation.md.
std::string hunt_to_markdown(const std::vector<BugHuntResult>& results);

}  // namespace quern::harness
