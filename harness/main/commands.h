// The subcommands of quern-sim that have files of their own. Each adds itself to the command line. If it was given
// there, it sets `chosen` to a function that does the work and returns the exit status.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "harness/history/verdict.h"
#include "harness/plan/run_plan.h"

namespace CLI {
class App;
class Option;
}  // namespace CLI

namespace quern::harness {

constexpr int exit_failed = 1;
constexpr int exit_usage = 2;

using Command = std::function<int()>;

// Says where a plan comes from: either from a seed (not 0) or from a file.
struct PlanSource {
    uint64_t seed = 0;
    std::string file;
    bool no_faults = false;
    std::vector<std::string> aims;  // KIND@STATE, added to those of the plan
    std::string weights;            // of a steered campaign (SwarmWeights); only with a seed
    PlanKind kind = PlanKind::swarm;
    uint32_t hostile = hostile_per_cent;
};
// Adds the options `seed`, --plan, --no-faults, --shape, --aim, --weigh and --hostile.
void add_plan_options(CLI::App& command, PlanSource& source);
void add_shape_option(CLI::App& command, PlanKind& kind);
void add_hostile_option(CLI::App& command, uint32_t& per_cent);
// Returns the arguments that select the same run again.
std::string source_arguments(const PlanSource& source, uint64_t seed);
// Prints each violation, and then each broken guarantee in words.
void print_violations(const std::vector<Violation>& violations);
// Returns the plan. If there is none, writes the reason to stderr and returns nothing.
std::optional<RunPlan> find_plan(const PlanSource& source);
// Adds a duration of up to a year. A number alone means seconds.
CLI::Option* add_seconds_option(CLI::App& command, const std::string& name, int64_t& seconds, const std::string& help);

// Reads a plan from a file, or from stdin for "-", and writes warnings to stderr. If there is no valid plan, writes the
// reason there and returns nothing.
std::optional<RunPlan> read_plan_file(const std::string& path);
// Returns the whole file; nothing if it cannot be read.
std::optional<std::string> read_text_file(const std::string& path);
// Writes the file. If that fails, says so on stderr and returns false.
bool write_text_file(const std::string& path, const std::string& text);
// Puts the text between the marks `<!-- NAME begin -->` and `<!-- NAME end -->` of the file. If that fails, says so on
// stderr and returns false.
bool write_between_marks(const std::string& path, const std::string& name, const std::string& text);

// Removes "--" and the words after it from the arguments of `quern-sim test`, and returns those words. CLI11 would
// rewrite some of them, such as "[a,b]".
std::vector<std::string> take_worker_command(int& argc, char** argv);
void add_test_command(CLI::App& app, Command& chosen, std::vector<std::string> worker);

void add_run_command(CLI::App& app, Command& chosen);
void add_replay_command(CLI::App& app, Command& chosen);
void add_shrink_command(CLI::App& app, Command& chosen);
void add_reseed_command(CLI::App& app, Command& chosen);
void add_check_command(CLI::App& app, Command& chosen);
void add_merge_command(CLI::App& app, Command& chosen);
void add_backups_command(CLI::App& app, Command& chosen);
void add_causality_command(CLI::App& app, Command& chosen);
void add_view_command(CLI::App& app, Command& chosen);
void add_scale_command(CLI::App& app, Command& chosen);
void add_capacity_command(CLI::App& app, Command& chosen);
void add_serve_command(CLI::App& app, Command& chosen);

}  // namespace quern::harness
