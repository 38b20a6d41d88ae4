#include "harness/main/drawn_command.h"

#include <algorithm>
#include <cstdio>
#include <filesystem>

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include "harness/campaign/worker.h"
#include "harness/drawn/drawn_report.h"
#include "harness/drawn/drawn_runs.h"
#include "harness/drawn/drawn_switch.h"
#include "harness/main/commands.h"
#include "harness/main/program_beside.h"
#include "system/cli/typed_options.h"

namespace quern::harness {

namespace {

constexpr uint64_t seeds_at_once = 8;

std::string build_folder() { return std::filesystem::path(this_program()).parent_path().parent_path(); }

int complain(const Error& error) {
    fmt::print(stderr, "{}\n", error.detail);
    return error.code == ErrorCode::io_failed ? exit_failed : exit_usage;
}

// Returns the numbers of the bugs with these names; without names, those of all.
Result<std::vector<size_t>> numbers_of(const std::vector<DrawnBug>& bugs, const std::vector<std::string>& names) {
    for (const std::string& name : names) {
        if (std::any_of(bugs.begin(), bugs.end(), [&](const DrawnBug& bug) { return bug.name == name; })) continue;
        return fail(ErrorCode::invalid_argument, "the current set of mutants has no bug " + name +
                                                     "; generate a new set with quern-sim hunt --drawn N");
    }
    std::vector<size_t> numbers;
    for (size_t number = 0; number < bugs.size(); ++number) {
        const bool named = names.empty() || std::count(names.begin(), names.end(), bugs[number].name) > 0;
        if (named && !bugs[number].name.empty()) numbers.push_back(number);
    }
    return numbers;
}

// Returns how many seeds were tried.
uint64_t try_seeds(DrawnHunt& hunt, const BugHuntOptions& options, int64_t time_limit_s) {
    const int64_t began_ns = wall_ns();
    uint64_t tried = 0;
    for (int64_t taken_s = 0; tried < options.seeds_max && hunt.left() > 0;) {
        if (time_limit_s > 0 && taken_s >= time_limit_s) break;
        std::vector<uint64_t> seeds;
        while (seeds.size() < seeds_at_once && tried < options.seeds_max) seeds.push_back(options.first_seed + tried++);
        hunt.try_seeds(seeds);
        taken_s = (wall_ns() - began_ns) / 1'000'000'000;
        fmt::print(stderr, "{} seeds, {} runs, {} s: {} bugs are not caught\n", tried, hunt.runs(), taken_s,
                   hunt.left());
    }
    return tried;
}

}  // namespace

DrawnCommand::DrawnCommand(CLI::App& hunt) {
    const char* const group = "Mutation testing";
    CLI::Option* drawn =
        hunt.add_option("--drawn", draw_.count, "test this many random source mutants instead of the planted bugs")
            ->check(CLI::Range(size_t{1}, drawn_bugs_max));
    drawn->group(group);
    for (CLI::Option* option :
         {hunt.add_option("--draw-seed", draw_.seed, "a different number selects different mutants")
              ->capture_default_str(),
          cli::takes_list(hunt.add_option("--rooms", draw_.rooms, "modules below system/; default: all")),
          hunt.add_option("--company", company_max_, "how many mutants may share a run; 1 is exact but slow")
              ->check(CLI::Range(size_t{1}, drawn_bugs_max))
              ->capture_default_str(),
          cli::takes_percent(hunt.add_option("--expect", expected_per_cent_,
                                             "fail if less than this percentage of the relevant mutants is caught")),
          add_seconds_option(hunt, "--time-limit", time_limit_s_, "start no new seed after this many seconds")}) {
        option->needs(drawn)->group(group);
    }
}

int DrawnCommand::run(char** argv, const BugHuntOptions& options, const std::vector<std::string>& names, bool json,
                      const std::string& into) {
    if (!is_drawn_program()) {
        draw_.jobs = options.jobs;
        if (const Result<void> built = build_drawn_program(build_folder(), draw_); !built)
            return complain(built.error());
        return hand_over(drawn_program(), argv);
    }
    const Result<std::vector<DrawnBug>> bugs = built_bugs(build_folder());
    if (!bugs) return complain(bugs.error());
    const Result<std::vector<size_t>> numbers = numbers_of(*bugs, names);
    if (!numbers) return complain(numbers.error());

    CampaignOptions campaign;
    campaign.jobs = options.jobs;
    campaign.hostile = options.hostile;
    DrawnHunt hunt(bugs->size(), *numbers, company_max_,
                   [&campaign](const std::vector<DrawnRun>& runs) { return run_with_drawn_bugs(campaign, runs); });
    const uint64_t seeds = try_seeds(hunt, options, time_limit_s_);

    HarmlessBugs harmless =
        parse_harmless(read_text_file(source_folder(build_folder()) + "/harness/drawn/harmless_bugs.txt").value_or(""));
    std::vector<HuntedBug> hunted;
    for (const size_t number : *numbers) {
        hunted.push_back({(*bugs)[number], hunt.fates()[number], harmless[(*bugs)[number].name]});
    }
    const std::string tables =
        fmt::format("{}\n{} bugs of draw {}, {} seeds from {} on, {} runs: {} % of those that matter were caught.\n{}",
                    drawn_tables(hunted), hunted.size(), draw_.seed, seeds, options.first_seed, hunt.runs(),
                    caught_per_cent(hunted), mutation_scores(hunted));
    fmt::print("{}", json ? drawn_to_json(hunted) : drawn_escapes(hunted) + "\n" + tables);
    for (const uint64_t seed : hunt.failing_anyway()) fmt::print(stderr, "seed {} fails without any bug\n", seed);
    const std::string page = mutation_scores(hunted) + "\n" + drawn_tables(hunted);
    if (!into.empty() && !write_between_marks(into, "drawn bugs", page)) return exit_usage;
    return caught_per_cent(hunted) >= expected_per_cent_ && hunt.failing_anyway().empty() ? 0 : exit_failed;
}

bool switch_on_drawn(const std::string& name) {
    const Result<std::vector<size_t>> numbers =
        built_bugs(build_folder()).and_then([&](const std::vector<DrawnBug>& bugs) {
            return numbers_of(bugs, {name});
        });
    if (!numbers) {
        complain(numbers.error());
        return false;
    }
    drawn_on[numbers->front()] = true;
    return true;
}

}  // namespace quern::harness
