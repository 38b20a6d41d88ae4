// Merges the parts of a campaign.
#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "harness/campaign/campaign_file.h"

namespace quern::harness {

namespace {

constexpr size_t missing_shown_max = 5;

std::string difference(const CampaignHead& a, const CampaignHead& b) {
    if (a.program != b.program) return "another build of quern-sim ran it";
    if (a.first_seed != b.first_seed || a.last_seed != b.last_seed) return "it is of other seeds";
    if (a.shards != b.shards) return "it is of another number of shards";
    if (a.plan != b.plan) return "it ran another plan";
    if (a.kind != b.kind || a.faults != b.faults || a.hostile != b.hostile) {
        return "its runs are of another kind";
    }
    return "";
}

// Says why the parts are not one whole campaign; empty if they are.
std::string what_is_wrong(const std::vector<CampaignPart>& parts) {
    if (parts.empty()) return "there are no parts";
    std::map<uint64_t, size_t> shards;
    for (const CampaignPart& part : parts) {
        const std::string differs = difference(parts.front().head, part.head);
        if (!differs.empty()) {
            return fmt::format("shard {} does not belong to shard {}: {}", part.head.shard, parts.front().head.shard,
                               differs);
        }
        if (!part.ended) return fmt::format("shard {} was not run to its end", part.head.shard);
        if (++shards[part.head.shard] > 1) {
            return fmt::format("shard {} was given twice", part.head.shard);
        }
    }
    std::string missing;
    size_t count = 0;
    for (uint64_t shard = 0; shard < parts.front().head.shards; ++shard) {
        if (shards.contains(shard)) continue;
        if (++count <= missing_shown_max) missing += fmt::format(" {}", shard);
    }
    if (count == 0) return "";
    return fmt::format("{} of {} shards are missing:{}{}", count, parts.front().head.shards, missing,
                       count > missing_shown_max ? " …" : "");
}

// Says which seed of its shard the part has no report of; empty if it has all of them.
std::string wrong_seed(const CampaignPart& part) {
    uint64_t seed = part.head.first_seed + part.head.shard;
    for (const SeedReport& report : part.reports) {
        if (report.result.seed != seed) break;
        seed += part.head.shards;
    }
    if (seed > part.head.last_seed && part.reports.size() == seeds_of_shard(part.head.options())) {
        return "";
    }
    return fmt::format("shard {} lacks seed {}", part.head.shard, seed);
}

}  // namespace

MergedCampaign merge_parts(std::vector<CampaignPart> parts, const CampaignOptions& naming) {
    MergedCampaign merged;
    merged.void_because = what_is_wrong(parts);
    std::vector<const SeedReport*> reports;
    bool all_caught = !parts.empty();
    for (const CampaignPart& part : parts) {
        if (merged.void_because.empty()) merged.void_because = wrong_seed(part);
        if (part.canary == CanaryState::missed) merged.canary = CanaryState::missed;
        all_caught = all_caught && part.canary == CanaryState::caught;
        merged.result.wall_ns = std::max(merged.result.wall_ns, part.wall_ns);
        for (const SeedReport& report : part.reports) reports.push_back(&report);
        merged.result.cut_off.insert(merged.result.cut_off.end(), part.cut_off.begin(), part.cut_off.end());
    }
    if (all_caught) merged.canary = CanaryState::caught;
    std::stable_sort(reports.begin(), reports.end(),
                     [](const auto* a, const auto* b) { return a->result.seed < b->result.seed; });
    if (parts.empty()) return merged;
    CampaignOptions options = parts.front().head.options();
    options.shards = 1;
    options.program = naming.program;
    options.program_path = naming.program_path;
    merged.result.plan_file = options.plan_file;
    std::ranges::sort(merged.result.cut_off);
    for (const SeedReport* report : reports) add_report(merged.result, *report, options);
    const uint64_t begun = merged.result.seeds + merged.result.cut_off.size();
    const uint64_t all = options.last_seed - options.first_seed + 1;
    if (!merged.result.cut_off.empty()) merged.result.not_started = all - std::min(all, begun);
    return merged;
}

}  // namespace quern::harness
