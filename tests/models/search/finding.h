// What a search has found, and the exit codes of a model's program.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace quern::models {

constexpr int exit_holds = 0;
constexpr int exit_broken = 1;
constexpr int exit_wrong_arguments = 2;
constexpr int exit_cut_short = 3;

struct Finding {
    std::string harm;                // It is empty if nothing broke.
    std::vector<std::string> trace;  // These steps lead from the first state to the harm.
    uint64_t state_count = 0;
    uint64_t step_count = 0;
    int depth = 0;          // All states that so many steps reach were seen.
    bool complete = false;  // No state was left to look at.
};

// Prints the line "BROKEN: harm", and then the trace with a number for each step.
void print_harm(const Finding& finding);

}  // namespace quern::models
