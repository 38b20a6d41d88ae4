#include "harness/main/canary.h"

#include <array>

#include <fmt/format.h>

#include "harness/main/program_beside.h"
#include "harness/process/shell.h"

namespace quern::harness {

namespace {

// Each of these bugs is caught within a few seeds, and each by another part of the harness: the check of messages
// against the disk, the reference model, and the checkers of the history.
constexpr std::array<const char*, 3> bugs = {"ack_before_sync", "counter_drift", "receipt_without_epoch"};
constexpr uint64_t seeds_max = 60;

}  // namespace

std::string why_canary_cannot_run() {
    if (run_program({planted_program(), "--version"})) return {};
    return fmt::format("{} cannot run; build or install it, or pass --no-canary", planted_program());
}

Canary run_canary(uint64_t first_seed) {
    const std::string bug = bugs[first_seed % bugs.size()];
    const std::string seeds = fmt::format("{}..{}", first_seed, first_seed + seeds_max - 1);
    int status = -1;
    (void)run_program({planted_program(), "run", "--bug", bug, "--seeds", seeds, "--stop-at-first", "--shrink", "0"},
                      "", &status);
    Canary canary;
    canary.failed = status == 1;
    if (canary.failed) {
        canary.words = fmt::format("the planted bug {} was caught", bug);
    } else if (status == 0) {
        canary.words = fmt::format("the planted bug {} was not caught in seeds {}", bug, seeds);
    } else {
        canary.words = fmt::format("{} could not run the canary; is it of the same build?", planted_program());
    }
    return canary;
}

}  // namespace quern::harness
