#include "harness/main/canary.h"

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cstdio>
#include <vector>

#include <fmt/format.h>

#include "harness/main/program_beside.h"

namespace quern::harness {

namespace {

// Each of these bugs is caught within a few seeds, and each by another part of the harness: the check of messages
// against the disk, the reference model, and the checkers of the history.
constexpr std::array<const char*, 3> bugs = {"ack_before_sync", "counter_drift", "receipt_without_epoch"};
constexpr uint64_t seeds_max = 60;

// Runs the program without output. Returns its exit status, or -1.
int run_quietly(const std::string& program, std::vector<const char*> arguments) {
    arguments.insert(arguments.begin(), program.c_str());
    arguments.push_back(nullptr);
    std::fflush(nullptr);
    const pid_t child = fork();
    if (child == 0) {
        const int nowhere = open("/dev/null", O_WRONLY);
        dup2(nowhere, STDOUT_FILENO);
        dup2(nowhere, STDERR_FILENO);
        execv(program.c_str(), const_cast<char**>(arguments.data()));
        _exit(127);
    }
    int status = 0;
    if (child < 0 || waitpid(child, &status, 0) != child || !WIFEXITED(status)) return -1;
    return WEXITSTATUS(status);
}

}  // namespace

std::string why_canary_cannot_run() {
    if (run_quietly(planted_program(), {"--version"}) == 0) return {};
    return fmt::format("{} cannot run; build or install it, or pass --no-canary", planted_program());
}

Canary run_canary(uint64_t first_seed) {
    const std::string bug = bugs[first_seed % bugs.size()];
    const std::string seeds = fmt::format("{}..{}", first_seed, first_seed + seeds_max - 1);
    const int status = run_quietly(
        planted_program(), {"run", "--bug", bug.c_str(), "--seeds", seeds.c_str(), "--stop-at-first", "--shrink", "0"});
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
