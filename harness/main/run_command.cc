// quern-sim run: a campaign over generated plans, or over one plan from a file.
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <memory>

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include "harness/campaign/campaign_file.h"
#include "harness/campaign/interruption.h"
#include "harness/campaign/planted_switch.h"
#include "harness/main/campaign_output.h"
#include "harness/main/canary.h"
#include "harness/main/commands.h"
#include "harness/main/program_beside.h"
#include "harness/plan/oddities.h"
#include "harness/shrink/shrink.h"
#include "system/base/quantity.h"

namespace quern::harness {

namespace {

constexpr int64_t usual_shrink_s = 20;

// Reads "A..B" or "A".
bool parse_seeds(std::string_view text, CampaignOptions& options) {
    constexpr uint64_t seed_max = UINT64_MAX - (uint64_t{1} << 48);  // so that stepping past the last cannot wrap
    const size_t dots = text.find("..");
    options.first_seed = parse_count(text.substr(0, dots)).value_or(0);
    options.last_seed = parse_count(dots == std::string_view::npos ? text : text.substr(dots + 2)).value_or(0);
    return options.first_seed > 0 && options.first_seed <= options.last_seed && options.last_seed <= seed_max;
}

// Reads "I/N" with I < N.
bool parse_shard(std::string_view text, CampaignOptions& options) {
    const size_t slash = text.find('/');
    if (slash == std::string_view::npos) return false;
    options.shard = parse_count(text.substr(0, slash)).value_or(UINT64_MAX);
    options.shards = parse_count(text.substr(slash + 1), 1, UINT32_MAX).value_or(0);
    return options.shard < options.shards;
}

// Writes a new file in the temporary directory. Returns its path; empty if that fails.
std::string save_temporary_plan(const std::string& name, const std::string& text) {
    constexpr std::string_view suffix = ".plan";
    std::error_code error;
    std::string path = std::filesystem::temp_directory_path(error) / fmt::format("quern-{}-{:X<6}{}", name, "", suffix);
    const int descriptor = mkstemps(path.data(), static_cast<int>(suffix.size()));
    if (descriptor < 0) return {};
    close(descriptor);
    return write_text_file(path, text) ? path : "";
}

// Indents the first lines of the plan.
std::string plan_excerpt(std::string_view plan) {
    constexpr int lines_max = 40;
    std::string text;
    for (int line = 0; line < lines_max && !plan.empty(); ++line) {
        const std::string_view next = plan.substr(0, plan.find('\n') + 1);
        text += fmt::format("    {}", next);
        plan.remove_prefix(next.size());
    }
    return plan.empty() ? text : text + fmt::format("    … and {} more lines\n", std::ranges::count(plan, '\n'));
}

ShrunkFailure shrink_failure(const CampaignResult& result, const CampaignOptions& campaign, int64_t seconds) {
    const SeedFailure& failed = result.failed.front();
    const std::string program = campaign.program_path.empty() ? campaign.program : campaign.program_path;
    std::string by_hand = fmt::format("{} shrink {} -o small.plan", program, failed.arguments);
    ShrunkFailure shrunk;
    if (failed.violation.invariant == "missed") return shrunk;
    if (failed.violation.invariant == "time-out" || failed.cpu_ns / 1'000'000'000 > std::max<int64_t>(4, seconds / 3)) {
        shrunk.text = fmt::format("seed {} is too slow to shrink in {} s; try: {}\n", failed.seed, seconds, by_hand);
        return shrunk;
    }
    if (campaign.progress)
        fmt::print(stderr, "shrinking seed {} for up to {} s; --shrink 0 skips this\n", failed.seed, seconds);
    ShrinkOptions options;
    options.seconds = seconds;
    options.jobs = campaign.jobs;
    const ShrinkResult small = shrink(result.first_failed_plan, std::move(options));
    if (!small.failed) {
        shrunk.text = fmt::format("seed {} did not fail when it ran again, so it cannot be shrunk\n", failed.seed);
        return shrunk;
    }
    shrunk.plan = small.to_file();
    shrunk.file = save_temporary_plan(fmt::format("seed-{}", failed.seed), shrunk.plan);
    shrunk.text = fmt::format("shrunk plan of seed {}:\n{}", failed.seed, plan_excerpt(shrunk.plan));
    const std::string bug = campaign.bug.empty() ? "" : " --bug " + campaign.bug;
    if (!shrunk.file.empty()) {
        shrunk.text += fmt::format("  saved as {}\n  replay: {} replay --plan {}{}\n", shrunk.file, program,
                                   shell_word(shrunk.file), bug);
        by_hand = fmt::format("{} shrink --plan {}{} -o small.plan", program, shell_word(shrunk.file), bug);
    }
    if (!small.minimal)
        shrunk.text += fmt::format("  time was up after {} s; to shrink it further: {}\n", seconds, by_hand);
    return shrunk;
}

void note_interruption(int signal) { interrupting_signal = signal; }

// A signal that is ignored, as in a background job, stays so.
void handle_interruptions(void (*handler)(int)) {
    for (const int signal : {SIGINT, SIGTERM}) {
        if (std::signal(signal, handler) == SIG_IGN) std::signal(signal, SIG_IGN);
    }
}

struct RunCommand {
    CampaignOptions campaign;
    CampaignOutput output;
    std::string seeds = "1..100";
    std::string shard = "0/1";
    std::string out;
    int64_t shrink_s = -1;  // -1: not given
    bool verify_all = false;
    bool no_faults = false;
    bool no_canary = false;
    bool plan_is_copy = false;

    bool check_options();
    bool load_plan();
    std::string obstacle() const;
    int run_seeds();
    int run();
};

bool RunCommand::check_options() {
    if (!parse_seeds(seeds, campaign)) {
        fmt::print(stderr, "--seeds: give A..B with 0 < A <= B, not {}\n", seeds);
        return false;
    }
    if (!parse_shard(shard, campaign) || seeds_of_shard(campaign) == 0) {
        fmt::print(stderr, "--shard: give I/N with 0 <= I < N, N at most the number of seeds, not {}\n", shard);
        return false;
    }
    // Each shard would be steered by its own results alone.
    if (campaign.steer && (campaign.shards > 1 || no_faults)) {
        fmt::print(stderr, "--steer cannot be combined with --shard or --no-faults\n");
        return false;
    }
    for (const std::string* path : {&out, &output.junit_file, &output.report_file}) {
        std::error_code error;
        if (!std::filesystem::equivalent(*path, campaign.plan_file, error)) continue;
        fmt::print(stderr, "{} is the plan; give another file for the results\n", *path);
        return false;
    }
    campaign.faults = !no_faults;
    if (verify_all) campaign.verify_per_cent = 100;
    if (shrink_s < 0) shrink_s = output.json ? 0 : usual_shrink_s;
    no_canary = no_canary || planted_bugs_built() || is_drawn_program();
    campaign.progress = isatty(STDERR_FILENO) != 0;
    name_this_program(campaign);
    return true;
}

// A plan from a pipe is copied to a file, which replay commands can name.
bool RunCommand::load_plan() {
    campaign.plan = read_plan_file(campaign.plan_file);
    if (!campaign.plan) return false;
    const uint64_t own = campaign.plan->seed;
    if (!campaign.plan->reaches.empty() && (own < campaign.first_seed || own > campaign.last_seed))
        fmt::print(stderr, "{}: warning: its 'reaches' lines apply only to seed {}\n", campaign.plan_file, own);
    std::error_code error;
    const bool lasts = campaign.plan_file != "-" && !campaign.plan_file.starts_with("/dev/") &&
                       std::filesystem::is_regular_file(campaign.plan_file, error);
    if (lasts || !why_nothing_is_tested(*campaign.plan).empty()) return true;
    const std::string copy = save_temporary_plan("input", campaign.plan->to_short_string());
    plan_is_copy = !copy.empty();
    if (plan_is_copy) campaign.plan_file = copy;
    return true;
}

// Returns why it is pointless to run the seeds; empty if it is not.
std::string RunCommand::obstacle() const {
    const std::string untested = campaign.plan ? why_nothing_is_tested(*campaign.plan) : "";
    return !untested.empty() || no_canary ? untested : why_canary_cannot_run();
}

int RunCommand::run_seeds() {
    std::ofstream file;
    if (!out.empty()) {
        file.open(out, std::ios::binary | std::ios::trunc);
        file << head_line(head_of(campaign, hash_of_this_program())) << std::endl;
        if (!file) {
            fmt::print(stderr, "{} cannot be written\n", out);
            return exit_usage;
        }
    }
    if (!output.json) {
        fmt::print("seeds {}..{}{}\n", campaign.first_seed, campaign.last_seed,
                   campaign.plan ? " of " + campaign.plan_file : "");
    }
    // The workers inherit the handler, so Ctrl-C does not look like a crash of their seeds.
    handle_interruptions(note_interruption);
    CampaignResult result = run_campaign(campaign, [&file](const SeedReport& report) {
        if (file.is_open()) file << to_line(report) << '\n';
    });
    if (interrupting_signal == 0) handle_interruptions(SIG_DFL);
    output.print_failures(result);
    if (interrupting_signal != 0) {
        result.void_because = fmt::format("interrupted after {} of {} seeds", result.seeds, seeds_of_shard(campaign));
        return output.finish(result, campaign.plan ? &*campaign.plan : nullptr);
    }
    CanaryState state = CanaryState::none;
    if (!no_canary) {
        const Canary canary = run_canary(campaign.first_seed + campaign.shard);
        state = canary.failed ? CanaryState::caught : CanaryState::missed;
        (canary.failed ? result.canary : result.void_because) = canary.words;
    }
    if (file.is_open()) file << end_line(state, result.wall_ns, result.cut_off) << std::endl;
    if (!out.empty() && !file) result.void_because = out + " could not be written completely";
    if (shrink_s > 0 && !result.failed.empty()) result.shrunk = shrink_failure(result, campaign, shrink_s);
    return output.finish(result, campaign.plan ? &*campaign.plan : nullptr);
}

int RunCommand::run() {
    // The files are emptied first, so that a bad plan does not leave the results of an earlier campaign.
    if (!check_options() || !output.prepare_files() || (!out.empty() && !write_text_file(out, ""))) return exit_usage;
    if (!campaign.plan_file.empty() && !load_plan()) return exit_usage;
    CampaignResult nothing;
    nothing.plan_file = campaign.plan_file;
    nothing.void_because = obstacle();
    const int status =
        nothing.void_because.empty() ? run_seeds() : output.finish(nothing, campaign.plan ? &*campaign.plan : nullptr);
    if (plan_is_copy && (status != exit_failed || !nothing.void_because.empty())) unlink(campaign.plan_file.c_str());
    if (interrupting_signal == 0) return status;
    // A shell leaves a loop only if the command died of the signal.
    std::fflush(nullptr);
    handle_interruptions(SIG_DFL);
    std::raise(interrupting_signal);
    return 128 + interrupting_signal;  // the first process of a container survives that
}

}  // namespace

void add_run_command(CLI::App& app, Command& chosen) {
    auto a = std::make_shared<RunCommand>();
    CampaignOptions& campaign = a->campaign;
    CLI::App* run = app.add_subcommand("run", "Run many seeds, report violations");
    run->footer(
        "Example: quern-sim run --seeds 1..500 --jobs 2\n"
        "         quern-sim run --plan my.plan --seeds 1..50 --junit results.xml\n"
        "Exit status: 0 passed, 1 violation or void, 2 bad option, file or plan.");
    run->add_option("--seeds", a->seeds, "range of seeds, A..B")->capture_default_str();
    CLI::Option* plan = run->add_option("--plan", campaign.plan_file,
                                        "run this plan (docs/formats/plan.md) with each seed; - reads stdin");
    plan->option_text("FILE")->check([](const std::string& path) { return path.empty() ? "give a file" : ""; });
    run->add_option("--jobs", campaign.jobs, "processes")->capture_default_str();
    add_seconds_option(*run, "--time-limit", campaign.time_limit_s,
                       "stop after this long, and name the unfinished seeds");
    add_seconds_option(*run, "--seed-limit", campaign.seed_limit_s, "fail a seed that takes longer than this")
        ->capture_default_str();
    add_seconds_option(*run, "--shrink", a->shrink_s,
                       "shrink the first failure for about this long; default 20, or 0 with --json");
    run->add_option("--shard", a->shard, "run one of N equal shards of the seeds, I/N with I from 0");
    run->add_option("--out", a->out, "write the results to this file, for quern-sim merge");
    a->output.add_options(*run);
    run->add_flag("--steer", campaign.steer, "steer each epoch's seeds towards the states that faults have hit least");
    run->add_flag("--verify-all", a->verify_all, "run every seed twice and compare; default: 5 % of them");
    run->add_flag("--stop-at-first", campaign.stop_at_first, "stop at the first seed that fails");
    run->add_flag("--no-canary", a->no_canary, "skip the check that a planted bug is caught");
    run->add_flag("--no-faults", a->no_faults, "inject no faults");
    add_shape_option(*run, campaign.kind);
    add_hostile_option(*run, campaign.hostile);
    plan->excludes("--steer", "--no-faults", "--shape", "--hostile");
    run->callback([a, &chosen] { chosen = [a] { return a->run(); }; });
}

}  // namespace quern::harness
