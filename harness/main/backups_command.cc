// quern-sim backups takes backups under faults, restores them into new worlds, and judges what comes back.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <cstdio>

#include "harness/backups/backup_run.h"
#include "harness/campaign/planted_switch.h"
#include "harness/main/commands.h"

namespace quern::harness {

namespace {

struct BackupsOptions {
    uint64_t first = 1;
    uint64_t count = 100;
    std::string bug;
};

int run_backups(const BackupsOptions& options) {
    if (!options.bug.empty()) {
        const auto found = std::ranges::find(planted_bugs, options.bug, &PlantedBugInfo::name);
        if (found == std::end(planted_bugs) || !planted_bugs_built()) {
            fmt::print(stderr, "--bug takes the name of a planted bug, and only in quern-sim-planted\n");
            return exit_usage;
        }
        plant(found->bug);
    }
    BackupResult sum;
    uint64_t failed = 0;
    uint64_t under_faults = 0;
    uint64_t done = 0;
    for (; done < options.count && (failed == 0 || options.bug.empty()); ++done) {
        const BackupResult result = run_backup(options.first + done);
        if (!result.violations.empty()) {
            fmt::print("VIOLATION in seed {}: {}; {} in all\n", options.first + done, result.violations.front(),
                       result.violations.size());
            std::fflush(stdout);
            ++failed;
        }
        under_faults += result.under_faults ? 1 : 0;
        sum.cuts_lost += result.cuts_lost;
        sum.restores_resumed += result.restores_resumed;
        sum.required += result.required;
        sum.forbidden += result.forbidden;
    }
    fmt::print(
        "{} seeds, {} with violations; {} backups were complete while faults struck; {} cuts were lost, and {} "
        "restores "
        "resumed; {} messages had to be there, and {} must not\n",
        done, failed, under_faults, sum.cuts_lost, sum.restores_resumed, sum.required, sum.forbidden);
    return failed == 0 ? 0 : exit_failed;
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
