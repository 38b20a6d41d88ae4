#include <memory>
#include <sstream>

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include "harness/campaign/trial.h"
#include "harness/main/commands.h"
#include "harness/run/delays.h"

namespace quern::harness {

namespace {

struct ReseedArguments {
    std::string file;
    int64_t seconds = 300;
};

// Returns the text of a plan with another seed, and otherwise as it was written.
std::string with_seed(std::string text, uint64_t seed) {
    for (size_t begin = 0, end = 0; begin < text.size(); begin = end + 1) {
        end = std::min(text.find_first_of("\r\n", begin), text.size());
        std::string keyword;
        std::string old;
        std::istringstream(text.substr(begin, end - begin)) >> keyword >> old;
        if (keyword == "seed") return text.replace(text.find(old, begin), old.size(), std::to_string(seed));
    }
    return fmt::format("{}{}seed {}\n", text, text.ends_with('\n') ? "" : "\n", seed);
}

int reseed(const ReseedArguments& a) {
    std::optional<RunPlan> plan = read_plan_file(a.file);
    const std::optional<std::string> text = plan ? read_text_file(a.file) : std::nullopt;
    if (!text) return exit_usage;
    if (plan->reaches.empty()) {
        fmt::print(stderr, "{} states no event; add a line 'reaches TEXT', with text from its trace\n", a.file);
        return exit_usage;
    }
    Trials trials({.deadline_ns = monotonic_ns() + Duration::seconds(a.seconds).ns});
    for (const uint64_t own = plan->seed; !trials.time_is_up(); ++plan->seed) {
        const std::optional<SeedReport> report = trials.run_one(*plan, "");
        if (!report) {
            fmt::print(stderr, "seed {} takes too long, and is skipped\n", plan->seed);
            continue;
        }
        const std::vector<Violation>& violations = report->result.violations;
        if (violations.empty()) {
            if (has_unexpected_delay(*plan, report->result)) continue;
            fmt::print("{} reaches its events with seed {}\n", a.file, plan->seed);
            return plan->seed == own || write_text_file(a.file, with_seed(*text, plan->seed)) ? 0 : exit_usage;
        }
        if (violations.front().invariant == "missed") {
            const std::string& why = violations.front().text;
            if (plan->seed == own) fmt::print(stderr, "{}; trying other seeds\n", why.substr(0, why.rfind(';')));
            continue;
        }
        fmt::print("{} fails with seed {}\n", a.file, plan->seed);
        print_violations(violations);
        return exit_failed;
    }
    fmt::print(stderr, "{}: none of {} seeds reaches its events; change the plan, or raise --seconds\n", a.file,
               trials.count());
    return exit_failed;
}

}  // namespace

void add_reseed_command(CLI::App& app, Command& chosen) {
    auto a = std::make_shared<ReseedArguments>();
    CLI::App* command = app.add_subcommand("reseed", "Give a saved plan a seed with which it reaches its events");
    command->add_option("file", a->file, "the plan, whose seed line is rewritten")
        ->required()
        ->check(CLI::ExistingFile);
    add_seconds_option(*command, "--seconds", a->seconds, "time limit")->capture_default_str();
    command->callback([a, &chosen] { chosen = [a] { return reseed(*a); }; });
}

}  // namespace quern::harness
