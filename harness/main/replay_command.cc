#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <memory>

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include "harness/campaign/watchdog.h"
#include "harness/explain/follow.h"
#include "harness/history/guarantees.h"
#include "harness/history/history_json.h"
#include "harness/main/commands.h"
#include "harness/main/program_beside.h"
#include "harness/plan/oddities.h"
#include "harness/run/runner.h"
#include "system/base/assert.h"
#include "system/base/quantity.h"

namespace quern::harness {

namespace {

struct ReplayArguments {
    PlanSource source;
    std::string until;
    std::string follow;
    std::string follow_request;
    std::string diff;
    bool state = false;
    bool verbose = false;
    bool quiet = false;
    std::string history_file;
};

std::string words_after_crash;

void print_words_after_crash() { std::fputs(words_after_crash.c_str(), stderr); }

void print_line(const std::string& line) {
    std::fwrite(line.data(), 1, line.size(), stdout);
    std::fputc('\n', stdout);
    std::fflush(stdout);
}

void print_result(const RunResult& result) {
    print_violations(result.violations);
    for (size_t i = 0; i < drill_count; ++i) {
        if (result.drills[i] == 0) continue;
        fmt::print("drill {}: {}\n", drill_name(static_cast<Drill>(i)),
                   result.drills_judged[i] > 0
                       ? "judged"
                       : "NOT judged, since this run lacks what it needs (docs/testing/scenarios.md)");
    }
    for (const auto& [name, count] : result.tallies) {
        if (name == "recoveries.late") fmt::print("late recoveries: {}; see `run late` in the trace\n", count);
        if (name == "calls.slow" && count > 0) fmt::print("slow calls: {}; see `run slow` in the trace\n", count);
    }
    fmt::print("{} violations, {} operations, {:.3f} simulated seconds, {} events, trace hash {:016x}\n",
               result.violation_count, result.operation_count(), static_cast<double>(result.simulated_ns) / 1e9,
               result.events, result.trace_hash);
}

// Reads when to stop: "3.5" means seconds, "#1234" events; anything else is text in the story.
bool set_until(const std::string& text, RunOptions& options) {
    if (text.empty()) return true;
    if (text[0] == '#') {
        const Result<uint64_t> event = parse_count(std::string_view(text).substr(1));
        options.until_event = event.value_or(0);
        return event.has_value();
    }
    // Seconds may be as exact as the trace's times.
    if (const Result<uint64_t> microseconds = parse_millionths(text);
        microseconds && *microseconds < INT64_MAX / 1000) {
        options.until_ns = static_cast<int64_t>(*microseconds) * 1000;
    } else if (const Result<int64_t> milliseconds = parse_duration(text, {0, INT64_MAX / 1'000'000})) {
        options.until_ns = *milliseconds * 1'000'000;
    } else {
        options.until_word = text;
    }
    return true;
}

int diff(const RunPlan& plan, const ReplayArguments& a) {
    PlanSource source = a.source;
    const bool seed = a.diff.find_first_not_of("0123456789") == std::string::npos;
    source.seed = seed ? std::strtoull(a.diff.c_str(), nullptr, 10) : 0;
    source.file = seed ? "" : a.diff;
    const auto other = find_plan(source);
    if (!other) return exit_usage;
    const std::string difference = first_difference(plan, *other);
    fmt::print("{}", difference.empty() ? "both runs are the same\n" : difference);
    return difference.empty() ? 0 : exit_failed;
}

// Returns null if the arguments are wrong.
std::unique_ptr<Follow> make_follow(const ReplayArguments& a) {
    const bool request = !a.follow_request.empty();
    const auto target = request ? FollowTarget::request(a.follow_request) : FollowTarget::message(a.follow);
    if (target) return std::make_unique<Follow>(*target, print_line);
    std::fprintf(stderr, request ? "--follow-request: give client and number, as c3#17\n"
                                 : "--follow: give queue/number, or the hash of the content\n");
    return nullptr;
}

int replay(const ReplayArguments& a) {
    const auto plan = find_plan(a.source);
    if (!plan) return exit_usage;
    start_watchdog({.descriptor = STDOUT_FILENO});
    if (!a.diff.empty()) return diff(*plan, a);
    words_after_crash = fmt::format("broken guarantee crash: {}\nseed {}; replay: {}\n", guarantee_in_words("crash"),
                                    plan->seed, own_command("replay " + source_arguments(a.source, plan->seed)));
    set_assert_hook(print_words_after_crash);
    RunOptions options;
    options.verbose = a.verbose;
    if (!set_until(a.until, options)) {
        std::fprintf(stderr, "--until: give seconds, #EVENT or text from the trace\n");
        return exit_usage;
    }
    std::unique_ptr<Follow> follow;
    const bool following = !a.follow.empty() || !a.follow_request.empty();
    if (following) {
        follow = make_follow(a);
        if (!follow) return exit_usage;
        follow->watch(options);
    }
    if (!a.quiet && !following) options.story = print_line;
    if (a.state || !a.until.empty()) {
        options.state = [](const std::string& text) { fmt::print("{}", text); };
    }
    std::string history;
    if (!a.history_file.empty()) {
        options.history = [&history](const History& all, const CheckOptions& check) {
            history = to_json_lines({all, check});
        };
    }
    print_line(fmt::format("seed {}", plan->seed));
    const RunResult result = run(*plan, std::move(options));
    if (following && follow->count() == 0) fmt::print("the run has no such message or request\n");
    if (!a.until.empty() && !result.was_stopped) fmt::print("the run has ended without reaching {}\n", a.until);
    print_result(result);
    if (!a.history_file.empty() && !write_text_file(a.history_file, history)) return exit_usage;
    if (result.violation_count > 0) return exit_failed;
    if (a.source.file.empty()) return 0;
    // This comes last, since a shrunk plan may show a violation with no workload at all.
    const uint64_t sends = result.operations[static_cast<size_t>(OpKind::send)][static_cast<size_t>(OpOutcome::ok)];
    const std::string untested = a.until.empty() ? why_nothing_was_tested(*plan, sends) : why_nothing_is_tested(*plan);
    if (untested.empty()) return 0;
    std::fflush(stdout);
    fmt::print(stderr, "{}: the plan tests nothing: {}\n", a.source.file == "-" ? "stdin" : a.source.file, untested);
    return exit_usage;
}

}  // namespace

void print_violations(const std::vector<Violation>& violations) {
    std::vector<std::string> broken;
    for (const Violation& v : violations) {
        fmt::print("VIOLATION {} at {:.6f}: {}\n", v.invariant, static_cast<double>(v.at_ns) / 1e9, v.text);
        if (std::ranges::count(broken, v.invariant) == 0) broken.push_back(v.invariant);
    }
    for (const std::string& name : broken) fmt::print("broken guarantee {}: {}\n", name, guarantee_in_words(name));
}

void add_replay_command(CLI::App& app, Command& chosen) {
    auto a = std::make_shared<ReplayArguments>();
    CLI::App* replay_app = app.add_subcommand("replay", "Print the trace of one run, one line per event");
    replay_app->footer("Example: quern-sim replay 42 --until 3.5");
    add_plan_options(*replay_app, a->source);
    replay_app->add_option("--until", a->until,
                           "stop here and show every node's state: simulated seconds, #EVENT, or text from the trace");
    replay_app->add_flag("--state", a->state, "show every node's state at the end");
    replay_app->add_option("--follow", a->follow, "show only one message: QUEUE/NUMBER, or a content hash");
    replay_app->add_option("--follow-request", a->follow_request, "show only one request, such as c3#17");
    replay_app->add_option("--diff", a->diff,
                           "show the first event that differs from the run of this seed or plan file");
    replay_app->add_flag("--verbose", a->verbose, "include node logs and disk operations");
    replay_app->add_flag("--quiet", a->quiet, "print only the result");
    replay_app->add_option("--history", a->history_file, "write the client history as JSON lines");
    replay_app->callback([a, &chosen] { chosen = [a] { return replay(*a); }; });
}

}  // namespace quern::harness
