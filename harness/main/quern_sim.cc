// quern-sim tests users' consumers, runs campaigns of simulated runs, and tells the story of a single one.
#include <iostream>

#include <CLI/CLI.hpp>

#include "harness/campaign/watchdog.h"
#include "harness/lambda/event_source.h"
#include "harness/main/commands.h"
#include "harness/main/hunt_command.h"
#include "harness/main/program_beside.h"
#include "harness/plan/plan_reference.h"
#include "system/base/version.h"
#include "system/cli/typed_options.h"

namespace quern::harness {

namespace {

// Adds a flag to `plan` that prints a list instead of a plan, so it goes with no other argument.
void add_list_flag(CLI::App& plan, const std::string& name, const std::string& help, std::string (*list)(),
                   Command& chosen) {
    // CLI11's excludes() would add a note to the help of every other option.
    const auto print = [&plan, name, list] {
        for (const CLI::Option* other : plan.parse_order()) {
            if (other->get_name() == name) continue;
            std::cerr << name << " excludes " << other->get_name() << "\n";
            return exit_usage;
        }
        std::cout << list();
        return 0;
    };
    plan.add_flag_callback(
        name, [print, &chosen] { chosen = print; }, help);
}

int main(int argc, char** argv) {
    if (argc > 1 && argv[1] == lambda::worker_subcommand) return lambda::run_event_source({argv, argv + argc});
    CLI::App app{"Runs whole Quern clusters in a simulated world: to test your consumers, and Quern itself."};
    app.require_subcommand(1);
    app.set_version_flag("--version", std::string("quern-sim ") + program_version_and_commit);
    Command chosen;
    add_test_command(app, chosen, take_worker_command(argc, argv));
    add_run_command(app, chosen);
    PlanSource source;
    CLI::App* verify = app.add_subcommand("verify", "Run a seed twice and show where the runs differ");
    add_plan_options(*verify, source);
    CLI::App* show = app.add_subcommand("plan", "Print the plan of a seed, or check a plan file and print it in full");
    add_plan_options(*show, source);
    add_list_flag(*show, "--settings", "list the settings of a plan, with default, range and meaning",
                  settings_reference, chosen);
    add_list_flag(*show, "--limits", "list the internal limits that a plan can set, likewise", limits_reference,
                  chosen);
    add_replay_command(app, chosen);
    add_shrink_command(app, chosen);
    add_reseed_command(app, chosen);
    add_check_command(app, chosen);
    add_view_command(app, chosen);
    add_causality_command(app, chosen);
    add_merge_command(app, chosen);
    add_scale_command(app, chosen);
    add_capacity_command(app, chosen);
    add_backups_command(app, chosen);
    add_serve_command(app, chosen);
    std::string bug;
    for (const char* command : {"run", "verify", "replay", "shrink", "view", "causality"}) {
        app.get_subcommand(command)->add_option("--bug", bug,
                                                "enable these bugs, A,B (quern-sim-planted and quern-sim-drawn only)");
    }
    HuntCommand hunt(app);
    cli::accept_typed_values(app);
    try {
        app.parse(argc, argv);
    } catch (const CLI::ParseError& error) {
        return app.exit(error) == 0 ? 0 : exit_usage;
    }
    if (hunt.parsed()) return hunt.run(argv);
    if (!bug.empty() && !std::ranges::all_of(CLI::detail::split(bug, ','), plant_named)) return exit_usage;
    note_invocation(argv[0], bug);
    if (chosen) return chosen();
    const std::optional<RunPlan> plan = find_plan(source);
    if (!plan) return exit_usage;
    if (verify->parsed()) {
        start_watchdog();
        const std::string difference = first_difference(*plan, *plan);
        std::cout << (difference.empty() ? "both runs are the same\n" : difference);
        return difference.empty() ? 0 : exit_failed;
    }
    std::cout << plan->to_string();
    return 0;
}

}  // namespace

}  // namespace quern::harness

int main(int argc, char** argv) { return quern::harness::main(argc, argv); }
