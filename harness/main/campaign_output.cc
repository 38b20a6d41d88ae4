#include "harness/main/campaign_output.h"

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <fstream>

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include "harness/campaign/campaign_file.h"
#include "harness/explain/report_page.h"
#include "harness/main/commands.h"
#include "harness/plan/oddities.h"

namespace quern::harness {

namespace {

void warn_of_unreached_lines(const CampaignResult& result, const RunPlan& plan) {
    if (plan.drill != 0 && result.total.drills_judged[static_cast<size_t>(plan.drill)] == 0) {
        fmt::print(
            stderr,
            "{}: warning: the drill reached a verdict in no run; see docs/testing/scenarios.md for what it needs\n",
            result.plan_file);
    }
    if (!plan.aims.empty() && result.total.aims_met == 0)
        fmt::print(stderr, "{}: warning: no aim struck, since no run reached its state\n", result.plan_file);
}

}  // namespace

void CampaignOutput::add_options(CLI::App& command) {
    command.add_flag("--verbose", verbose, "also print every counter, and the coverage of faults and switches");
    command.add_flag("--json", json, "print one JSON object");
    command.add_option("--junit", junit_file, "write JUnit XML to this file")->option_text("FILE");
    command.add_option("--report", report_file, "write an HTML report to this file")->option_text("FILE");
}

bool CampaignOutput::prepare_files() const {
    return std::ranges::all_of(std::array{junit_file, report_file}, [](const std::string& path) {
        std::string first_line;
        std::error_code error;
        if (std::filesystem::is_regular_file(path, error)) std::getline(std::ifstream(path), first_line);
        if (!read_part(first_line + "\n")) return path.empty() || write_text_file(path, "");
        fmt::print(stderr, "{} holds the results of a campaign; give another file for the report\n", path);
        return false;
    });
}

void CampaignOutput::print_failures(const CampaignResult& result) const {
    if (json) return;
    fmt::print("{}", result.failures_text(verbose ? failures_shown_max : 3));
    std::fflush(stdout);
}

int CampaignOutput::finish(CampaignResult& result, const RunPlan* plan) const {
    const bool judged = plan != nullptr && result.failed_seeds.empty();
    const uint64_t sends =
        result.total.operations[static_cast<size_t>(OpKind::send)][static_cast<size_t>(OpOutcome::ok)];
    std::string untested;
    if (judged) untested = result.seeds == 0 ? why_nothing_is_tested(*plan) : why_nothing_was_tested(*plan, sends);
    if (judged && result.seeds > 0) warn_of_unreached_lines(result, *plan);
    if (!untested.empty()) {
        result.void_because = "the plan tests nothing";
        fmt::print(stderr, "{}: the plan tests nothing: {}\n", result.plan_file, untested);
    }
    if (json) {
        fmt::print("{}\n", result.to_json());
        if (!result.canary.empty()) fmt::print(stderr, "canary: {}\n", result.canary);
        if (!result.why_it_is_void().empty()) fmt::print(stderr, "VOID: {}\n", result.why_it_is_void());
    } else {
        if (!result.shrunk.text.empty()) fmt::print("{}\n", result.shrunk.text);
        if (verbose && result.seeds > 0) fmt::print("{}\n", result.details_text());
        fmt::print("{}", result.summary_text());
    }
    const bool written = (junit_file.empty() || write_text_file(junit_file, result.to_junit())) &&
                         (report_file.empty() || write_text_file(report_file, report_page(result)));
    if (!written || !untested.empty()) return exit_usage;
    return result.good() ? 0 : exit_failed;
}

}  // namespace quern::harness
