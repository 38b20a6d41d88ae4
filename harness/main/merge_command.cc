#include <cstdio>
#include <memory>

#include <CLI/CLI.hpp>

#include "harness/campaign/campaign_file.h"
#include "harness/main/campaign_output.h"
#include "harness/main/commands.h"
#include "harness/main/program_beside.h"

namespace quern::harness {

namespace {

int merge_files(const std::vector<std::string>& paths, const CampaignOutput& output) {
    if (!output.prepare_files()) return exit_usage;
    std::vector<CampaignPart> parts;
    for (const std::string& path : paths) {
        const std::optional<std::string> text = read_text_file(path);
        if (!text) {
            std::fprintf(stderr, "%s cannot be read\n", path.c_str());
            return exit_usage;
        }
        Result<CampaignPart> part = read_part(*text);
        if (!part) {
            std::fprintf(stderr, "%s: %s\n", path.c_str(), part.error().detail.c_str());
            return exit_usage;
        }
        parts.push_back(std::move(*part));
    }
    const Result<RunPlan> plan = RunPlan::parse(parts.front().head.plan);
    CampaignOptions naming;
    name_this_program(naming);
    MergedCampaign merged = merge_parts(std::move(parts), naming);
    CampaignResult& result = merged.result;
    if (!merged.void_because.empty()) {
        result.void_because = merged.void_because;
    } else if (merged.canary == CanaryState::missed) {
        result.void_because = "the planted bug of a shard was not caught";
    } else if (merged.canary == CanaryState::none) {
        result.void_because = "a shard was run with --no-canary";
    } else {
        result.canary = "the planted bug of each shard was caught";
    }
    output.print_failures(result);
    return output.finish(result, plan ? &*plan : nullptr);
}

}  // namespace

void add_merge_command(CLI::App& app, Command& chosen) {
    struct Options {
        std::vector<std::string> paths;
        CampaignOutput output;
    };
    auto options = std::make_shared<Options>();
    CLI::App* merge = app.add_subcommand("merge", "Merge the shards of a campaign");
    merge->footer(
        "Example: quern-sim run --seeds 1..20000 --shard 0/4 --out part0.jsonl   on each machine\n"
        "         quern-sim merge part*.jsonl\n"
        "Exit status: 0 passed, 1 violation or void, 2 unreadable. See docs/testing/campaigns.md.");
    merge->add_option("files", options->paths, "files written by --out")->required();
    options->output.add_options(*merge);
    merge->callback(
        [options, &chosen] { chosen = [options] { return merge_files(options->paths, options->output); }; });
}

}  // namespace quern::harness
