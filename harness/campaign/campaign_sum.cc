// Adds up the results of a campaign's runs.
#include <algorithm>
#include <cctype>

#include <fmt/format.h>

#include "harness/campaign/campaign.h"
#include "harness/campaign/seconds.h"
#include "harness/history/guarantees.h"

namespace quern::harness {

namespace {

constexpr size_t failures_kept_max = 1'000;
constexpr size_t passes_kept_max = 10'000;
constexpr size_t violations_shown_max = 3;

std::string violation_lines(const RunResult& run) {
    std::vector<Violation> shown;
    for (const Violation& v : run.violations) {
        if (shown.size() == violations_shown_max || std::ranges::count(shown, v.text, &Violation::text) > 0) continue;
        const auto last = std::ranges::find(shown.rbegin(), shown.rend(), v.invariant, &Violation::invariant);
        shown.insert(last == shown.rend() ? shown.end() : last.base(), v);
    }
    std::string text;
    for (const Violation& v : shown) {
        if (&*std::ranges::find(shown, v.invariant, &Violation::invariant) == &v) {
            text += fmt::format("broken guarantee {}: {}\n", v.invariant, guarantee_in_words(v.invariant));
        }
        text += fmt::format("  seed {}: {} at {:.3f} s: {}\n", run.seed, v.invariant, seconds(v.at_ns),
                            v.text.substr(0, v.text.find_last_not_of('\n') + 1));
    }
    if (run.violation_count > shown.size())
        text += fmt::format("  … and {} more\n", run.violation_count - shown.size());
    if (text.find(" [q=") != std::string::npos)
        text += "  (q=: the ID of the queue or partition, g=: its group, ix=: log index, T=: cluster time in ms)\n";
    return text;
}

SeedFailure failure_of(const SeedReport& report, const CampaignOptions& options) {
    SeedFailure failed;
    failed.seed = report.result.seed;
    failed.cpu_ns = report.cpu_ns;
    if (!report.result.violations.empty()) failed.violation = report.result.violations.front();
    failed.arguments = seed_arguments(failed.seed, options);
    if (!report.weights.empty()) failed.arguments += " --weigh " + report.weights;
    for (const std::string& aim : report.aims) failed.arguments += " --aim " + aim;
    if (!options.bug.empty()) failed.arguments += " --bug " + options.bug;
    const std::string rest = (failed.violation.text == not_deterministic ? " verify " : " replay ") + failed.arguments;
    failed.replay = (options.program_path.empty() ? options.program : options.program_path) + rest;
    failed.text = violation_lines(report.result) + "  replay: " + options.program + rest + "\n";
    if (!options.program_path.empty()) failed.text += "      or: " + failed.replay + "\n";
    return failed;
}

template <typename Array>
void add_counts(Array& into, const Array& from) {
    for (size_t i = 0; i < into.size(); ++i) into[i] += from[i];
}

}  // namespace

void add_report(CampaignResult& result, const SeedReport& report, const CampaignOptions& options) {
    const RunResult& r = report.result;
    ++result.seeds;
    const bool is_steered = !report.aims.empty() || !report.weights.empty();
    result.is_default = (result.seeds == 1 || result.is_default) && !is_steered && options.shards == 1 &&
                        !options.plan && options.faults && options.kind == PlanKind::swarm &&
                        options.hostile == hostile_per_cent;
    if (r.tallies.contains("seeds.retried")) result.retried_seeds.push_back(r.seed);
    result.verified += report.verified ? 1 : 0;
    result.cpu_ns += report.cpu_ns;
    result.simulated_ns += r.simulated_ns;
    result.events += r.events;
    result.violations += r.violation_count;
    result.trace_hash.add(r.trace_hash);
    RunResult& total = result.total;
    for (size_t i = 0; i < op_kind_count; ++i) add_counts(total.operations[i], r.operations[i]);
    add_counts(total.faults, r.faults);
    add_counts(total.fault_points, r.fault_points);
    total.coverage.add(r.coverage);
    total.aims_met += r.aims_met;
    add_counts(total.drills, r.drills);
    add_counts(total.drills_judged, r.drills_judged);
    for (size_t i = 0; i < hostile::habit_count; ++i) add_counts(total.attacks[i], r.attacks[i]);
    total.longest_turn = std::max(total.longest_turn, r.longest_turn);
    total.most_memory = std::max(total.most_memory, r.most_memory);
    total.elections += r.elections;
    total.deep_checks += r.deep_checks;
    total.promises_checked += r.promises_checked;
    total.commands_judged += r.commands_judged;
    for (const auto& [name, count] : r.tallies) total.tallies[name] += count;
    total.switches |= r.switches;
    result.pairs.add(r.switches);
    if (const auto slow = r.tallies.find("calls.slow"); slow != r.tallies.end() && slow->second > 0) {
        constexpr uint64_t counted_max = 5;  // one rare stall delays many calls
        constexpr size_t named_max = 3;
        result.slow_calls += std::min(slow->second, counted_max);
        result.slowest.emplace_back(slow->second, r.seed);
        std::ranges::sort(result.slowest, std::greater());
        result.slowest.resize(std::min(result.slowest.size(), named_max));
    }
    if (r.violation_count == 0 && r.tallies.contains("recoveries.late")) result.late_seeds.push_back(r.seed);
    if (r.violation_count == 0) {
        if (result.passed.size() < passes_kept_max) result.passed.emplace_back(r.seed, report.cpu_ns);
        return;
    }
    if (result.failed_seeds.empty() && !r.violations.empty()) {
        result.first_invariant = r.violations.front().invariant;
        result.first_text = r.violations.front().text;
    }
    result.failed_seeds.push_back(r.seed);
    if (result.failed.size() < failures_kept_max) result.failed.push_back(failure_of(report, options));
}

std::string seed_arguments(uint64_t seed, const CampaignOptions& options) {
    std::string text = std::to_string(seed);
    if (!options.plan_file.empty()) return text + " --plan " + shell_word(options.plan_file);
    if (options.kind != PlanKind::swarm) text += fmt::format(" --shape {}", name_of(options.kind));
    if (!options.faults) text += " --no-faults";
    if (options.hostile != hostile_per_cent) text += fmt::format(" --hostile {}", options.hostile);
    return text;
}

std::string shell_word(const std::string& text) {
    const auto is_plain = [](unsigned char c) {
        return std::isalnum(c) != 0 ||
               std::string_view("_-./+,:@%").find(static_cast<char>(c)) != std::string_view::npos;
    };
    if (!text.empty() && std::ranges::all_of(text, is_plain)) return text;
    std::string quoted = "'";
    for (const char c : text) quoted += c == '\'' ? std::string("'\\''") : std::string(1, c);
    return quoted + "'";
}

std::string replay_command(uint64_t seed, bool faults, PlanKind kind, std::string_view program) {
    return fmt::format("{} replay {}", program, seed_arguments(seed, {.faults = faults, .kind = kind}));
}

}  // namespace quern::harness
