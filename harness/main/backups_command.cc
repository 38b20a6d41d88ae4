// quern-sim backups is a campaign in which every run has a backup.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <cstdio>

#include "harness/campaign/campaign.h"
#include "harness/campaign/planted_switch.h"
#include "harness/main/commands.h"

namespace quern::harness {

namespace {

struct BackupsOptions {
    uint64_t first = 1;
    uint64_t count = 100;
    std::string bug;
};

void print_backup_violation(const SeedReport& report) {
    const RunResult& run = report.result;
    if (run.violations.empty()) return;
    fmt::print("VIOLATION in seed {}: {} {}; {} in all\n", run.seed, run.violations.front().invariant,
               run.violations.front().text, run.violation_count);
    std::fflush(stdout);
}

int run_backups(const BackupsOptions& options) {
    CampaignOptions campaign;
    campaign.first_seed = options.first;
    campaign.last_seed = options.first + options.count - 1;
    campaign.kind = PlanKind::backups;
    if (!options.bug.empty()) {
        const auto found = std::ranges::find(planted_bugs, options.bug, &PlantedBugInfo::name);
        if (found == std::end(planted_bugs) || !planted_bugs_built()) {
            fmt::print(stderr, "--bug takes the name of a planted bug, and only in quern-sim-planted\n");
            return exit_usage;
        }
        plant(found->bug);
        campaign.program = "quern-sim-planted";
        campaign.bug = options.bug;
        campaign.stop_at_first = true;
    }
    CampaignResult result = run_campaign(campaign, print_backup_violation);
    auto& counts = result.total.tallies;
    fmt::print(
        "{} seeds, {} with violations; {} backups were complete while faults struck; {} cuts were lost, and {} "
        "restores "
        "resumed; {} messages had to be there, and {} must not\n",
        result.seeds, result.failed_seeds.size(), counts["backups.under_faults"], counts["backups.points_lost"],
        counts["backups.restores_resumed"], counts["backups.messages"], counts["backups.messages_gone"]);
    if (!result.why_it_is_too_slow().empty()) fmt::print("FAILED: {}\n", result.why_it_is_too_slow());
    if (result.failed_seeds.empty()) return result.good() ? 0 : exit_failed;
    fmt::print("replay: {}{}\n", replay_command(result.failed_seeds.front(), true, campaign.kind, campaign.program),
               options.bug.empty() ? "" : " --bug " + options.bug);
    return exit_failed;
}

}  // namespace

void add_backups_command(CLI::App& app, Command& chosen) {
    const auto options = std::make_shared<BackupsOptions>();
    CLI::App* command =
        app.add_subcommand("backups", "Back up clusters under faults, restore them and check the result");
    command->footer("Example: quern-sim backups --count 2000\nExit status: 0 passed, 1 violation, 2 usage error.");
    command->add_option("--first", options->first, "the first seed")->check(CLI::PositiveNumber)->capture_default_str();
    command->add_option("--count", options->count, "number of seeds")
        ->check(CLI::PositiveNumber)
        ->capture_default_str();
    command->add_option("--bug", options->bug, "plant this bug, and stop at the first violation");
    command->callback([options, &chosen] { chosen = [options] { return run_backups(*options); }; });
}

}  // namespace quern::harness
