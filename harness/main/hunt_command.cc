#include "harness/main/hunt_command.h"

#include <cstdio>

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include "harness/campaign/planted_switch.h"
#include "harness/main/commands.h"
#include "harness/main/program_beside.h"
#include "system/cli/typed_options.h"

namespace quern::harness {

HuntCommand::HuntCommand(CLI::App& app)
    : command_(app.add_subcommand("hunt", "Measure which planted bugs or mutants are caught, and how fast")
                   ->alias("mutants")),
      drawn_(*command_) {
    command_->footer(
        "Example: quern-sim hunt --bugs ack_before_sync,commit_of_old_term --jobs 2\n         quern-sim hunt --drawn "
        "600 --jobs 2");
    cli::takes_list(command_->add_option("--bugs", names_, "planted bugs to test; default: all"));
    command_->add_option("--campaigns", options_.campaigns, "campaigns per bug")->capture_default_str();
    command_->add_option("--seeds-max", options_.seeds_max,
                         "maximum seeds per campaign; default 1000, or 600 with --drawn");
    command_->add_option("--first-seed", options_.first_seed, "first seed of the first campaign")
        ->capture_default_str();
    add_seconds_option(*command_, "--shrink", options_.shrink_seconds,
                       "shrink the plan of a failing seed, for this many seconds per bug");
    add_hostile_option(*command_, options_.hostile);
    command_->add_option("--jobs", options_.jobs, "processes")->capture_default_str();
    command_->add_flag("--json", json_, "print one JSON object; with --drawn, one per bug");
    command_->add_flag("--markdown", markdown_, "print a table for docs/testing/mutation.md");
    command_->add_option("--into", into_, "write the table between its markers in this file");
    command_->add_flag("--list", list_, "only list the bugs");
}

bool HuntCommand::parsed() const { return command_->parsed(); }

int HuntCommand::run(char** argv) {
    if (list_) {
        for (const PlantedBugInfo& info : planted_bugs) {
            fmt::print("{:<34} {:<9} {}\n", info.name, info.room, info.story);
        }
        return 0;
    }
    if (drawn_.wanted()) {
        // Drawn bugs are a measure of ordinary campaigns.
        if (command_->count("--hostile") == 0) options_.hostile = hostile_per_cent;
        if (command_->count("--seeds-max") == 0) options_.seeds_max = 600;
        return drawn_.run(argv, options_, names_, json_, into_);
    }
    if (!planted_bugs_built()) return hand_over(planted_program(), argv);
    for (const std::string& name : names_) {
        const PlantedBug bug = planted_bug_named(name);
        if (bug == PlantedBug::none) {
            std::fprintf(stderr, "--bugs: there is no planted bug %s; see --list\n", name.c_str());
            return exit_usage;
        }
        options_.bugs.push_back(bug);
    }
    if (names_.empty()) {
        for (const PlantedBugInfo& info : planted_bugs) options_.bugs.push_back(info.bug);
    }
    options_.progress = true;
    options_.plant = plant;
    const std::vector<BugHuntResult> results = hunt_bugs(options_);
    fmt::print("{}\n", json_ ? hunt_to_json(results) : markdown_ ? hunt_to_markdown(results) : hunt_to_text(results));
    if (!into_.empty() && !write_between_marks(into_, "planted bugs", hunt_to_markdown(results))) return exit_usage;
    for (const BugHuntResult& result : results) {
        if (!result.found()) return exit_failed;
    }
    return 0;
}

bool plant_named(const std::string& name) {
    if (is_drawn_program()) return switch_on_drawn(name);
    const PlantedBug bug = planted_bug_named(name);
    if (bug == PlantedBug::none || !planted_bugs_built()) {
        std::fprintf(stderr, "--bug %s: %s\n", name.c_str(),
                     bug == PlantedBug::none ? "there is no such planted bug; see `quern-sim hunt --list`"
                                             : "only quern-sim-planted has planted bugs");
        return false;
    }
    plant(bug);
    return true;
}

}  // namespace quern::harness
