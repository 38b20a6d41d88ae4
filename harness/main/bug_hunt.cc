#include "harness/main/bug_hunt.h"

#include <algorithm>
#include <cstdio>
#include <map>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "harness/campaign/campaign.h"
#include "harness/shrink/shrink.h"

namespace quern::harness {

namespace {

constexpr uint64_t seeds_between_campaigns = 100'000;

template <typename T>
T median(std::vector<T> values) {
    if (values.empty()) return {};
    std::sort(values.begin(), values.end());
    return values[values.size() / 2];
}

struct Hunt {
    bool caught = false;
    uint64_t seeds = 0;
    uint64_t failing_seed = 0;
    double cpu_seconds = 0;
    std::string checker;
};

// Returns the invariant that caught the bug. For a node's own assertion that is the assertion's text, or its
// condition if it has none.
std::string checker_name(const CampaignResult& result) {
    constexpr std::string_view mark = ": assertion failed: ";
    constexpr size_t words_max = 70;
    const size_t at = result.first_text.find(mark);
    if (result.first_invariant != "crash" || at == std::string::npos) return result.first_invariant;
    const size_t from = at + mark.size();
    std::string words = result.first_text.substr(from, result.first_text.find('\n', from) - from);
    if (const size_t sentence = words.find(": "); sentence != std::string::npos) {
        words.erase(0, sentence + 2);
    }
    if (words.size() > words_max) words.resize(words_max);
    return "assertion: " + words;
}

// True if the seeds fail without the bug as well, and so prove nothing.
bool fails_anyway(const BugHuntOptions& options, PlantedBug bug, uint64_t first, uint64_t count) {
    options.plant(PlantedBug::none);
    CampaignOptions campaign;
    campaign.verify_per_cent = 0;
    campaign.hostile = options.hostile;
    campaign.first_seed = first;
    campaign.last_seed = first + count - 1;
    const bool failed = !run_campaign(campaign).good();
    options.plant(bug);
    return failed;
}

Hunt hunt(const BugHuntOptions& options, PlantedBug bug, uint32_t number) {
    const uint64_t first = options.first_seed + number * seeds_between_campaigns;
    CampaignOptions campaign;
    campaign.verify_per_cent = 0;
    campaign.hostile = options.hostile;
    campaign.first_seed = first;
    campaign.last_seed = first + options.seeds_max - 1;
    campaign.jobs = options.jobs;
    campaign.stop_at_first = true;
    Hunt found;
    found.seeds = options.seeds_max;
    while (!found.caught && campaign.first_seed <= campaign.last_seed) {
        const CampaignResult result = run_campaign(campaign);
        found.cpu_seconds += static_cast<double>(result.cpu_ns) / 1e9;
        if (!result.has_failed()) break;
        const bool by_rate = result.failed_seeds.empty();
        const uint64_t from = by_rate ? campaign.first_seed : result.failed_seeds.front();
        const uint64_t count = by_rate ? result.seeds : 1;
        campaign.first_seed = from + count;
        if (fails_anyway(options, bug, from, count)) continue;
        found.caught = true;
        found.failing_seed = by_rate ? 0 : from;
        found.seeds = campaign.first_seed - first;
        found.checker = by_rate ? "speed" : checker_name(result);
    }
    return found;
}

SmallestPlan smallest_plan(const BugHuntOptions& options, uint64_t seed) {
    ShrinkOptions wanted;
    wanted.seconds = options.shrink_seconds;
    wanted.jobs = options.jobs;
    const RunPlan plan = swarm_plan(seed, {.hostile = options.hostile});
    const ShrinkResult small = shrink(plan, std::move(wanted));
    SmallestPlan result;
    result.looked_for = small.failed;
    result.minimal = small.minimal;
    result.faults = small.plan.faults.faults.size() + small.plan.aims.size() + small.plan.attacks.size();
    result.operations = small.plan.operations.size();
    result.seconds = static_cast<double>(small.wall_ns) / 1e9;
    return result;
}

BugHuntResult try_bug(const BugHuntOptions& options, const PlantedBugInfo& info) {
    BugHuntResult result;
    result.info = info;
    std::vector<uint64_t> seeds;
    std::vector<double> cpu;
    std::map<std::string, uint32_t> checkers;
    options.plant(info.bug);
    for (uint32_t number = 0; number < options.campaigns; ++number) {
        const Hunt found = hunt(options, info.bug, number);
        ++result.campaigns;
        result.caught += found.caught ? 1 : 0;
        seeds.push_back(found.seeds);
        cpu.push_back(found.cpu_seconds);
        if (found.caught) ++checkers[found.checker];
        if (found.caught && result.failing_seed == 0) result.failing_seed = found.failing_seed;
        if (options.progress) {
            std::fprintf(
                stderr, "%s\n",
                fmt::format("{} campaign {}: {} after {} seeds, {:.1f} CPU s {}", info.name, number + 1,
                            found.caught ? "caught" : "NOT caught", found.seeds, found.cpu_seconds, found.checker)
                    .c_str());
        }
    }
    if (options.shrink_seconds > 0 && result.failing_seed != 0) {
        result.smallest = smallest_plan(options, result.failing_seed);
    }
    options.plant(PlantedBug::none);
    result.seeds_median = median(seeds);
    result.cpu_seconds_median = median(cpu);
    uint32_t most = 0;
    for (const auto& [name, count] : checkers) {
        if (count <= most) continue;
        most = count;
        result.checker = name;
    }
    return result;
}

std::string summary(const std::vector<BugHuntResult>& results) {
    size_t found = 0;
    std::vector<uint64_t> seeds;
    std::vector<uint64_t> faults;
    std::vector<uint64_t> operations;
    size_t minimal = 0;
    for (const BugHuntResult& r : results) {
        found += r.found() ? 1 : 0;
        seeds.push_back(r.seeds_median);
        if (!r.smallest.looked_for) continue;
        faults.push_back(r.smallest.faults);
        operations.push_back(r.smallest.operations);
        minimal += r.smallest.minimal ? 1 : 0;
    }
    std::string text = fmt::format("{} planted bugs, {} caught in every campaign; median of the medians: {} seeds",
                                   results.size(), found, median(seeds));
    if (!faults.empty()) {
        text += fmt::format("; smallest plans of {}: median {} faults, {} operations, {} shown to be minimal",
                            faults.size(), median(faults), median(operations), minimal);
    }
    return text;
}

// Returns "2 faults, 5 operations, 12 s". The time is how long the search took.
std::string to_words(const SmallestPlan& plan) {
    if (!plan.looked_for) return "–";
    return fmt::format("{} faults, {} operations, {:.0f} s{}", plan.faults, plan.operations, plan.seconds,
                       plan.minimal ? "" : ", time was up");
}

}  // namespace

std::vector<BugHuntResult> hunt_bugs(const BugHuntOptions& options) {
    std::vector<BugHuntResult> results;
    for (const PlantedBug bug : options.bugs) {
        for (const PlantedBugInfo& info : planted_bugs) {
            if (info.bug == bug) results.push_back(try_bug(options, info));
        }
    }
    return results;
}

std::string hunt_to_text(const std::vector<BugHuntResult>& results) {
    std::string text = fmt::format("{:<34} {:<9} {:>7} {:<8} {:>6} {:>8}\n", "planted bug", "room", "caught", "checker",
                                   "seeds", "CPU s");
    for (const BugHuntResult& r : results) {
        text += fmt::format("{:<34} {:<9} {:>5}/{} {:<8} {:>6} {:>8.1f} {}\n", r.info.name, r.info.room, r.caught,
                            r.campaigns, r.checker.empty() ? "-" : r.checker, r.seeds_median, r.cpu_seconds_median,
                            r.smallest.looked_for ? to_words(r.smallest) : "");
    }
    return text + summary(results);
}

std::string hunt_to_json(const std::vector<BugHuntResult>& results) {
    nlohmann::ordered_json list = nlohmann::ordered_json::array();
    for (const BugHuntResult& r : results) {
        list.push_back({{"name", r.info.name},
                        {"room", r.info.room},
                        {"caught", r.found()},
                        {"campaigns", r.campaigns},
                        {"campaigns_caught", r.caught},
                        {"checker", r.checker},
                        {"seeds", r.seeds_median},
                        {"cpu_seconds", r.cpu_seconds_median},
                        {"failing_seed", r.failing_seed}});
        if (!r.smallest.looked_for) continue;
        list.back()["smallest"] = {{"faults", r.smallest.faults},
                                   {"operations", r.smallest.operations},
                                   {"seconds", r.smallest.seconds},
                                   {"minimal", r.smallest.minimal}};
    }
    return nlohmann::ordered_json{{"planted_bugs", list}}.dump(2);
}

std::string hunt_to_markdown(const std::vector<BugHuntResult>& results) {
    std::string text =
        "| planted bug | room | what it does | caught by | campaigns | seeds | CPU s | smallest plan "
        "|\n| --- | --- | --- | --- | ---: | ---: | ---: | --- |\n";
    for (const BugHuntResult& r : results) {
        text += fmt::format("| {} | {} | {} | {} | {}/{} | {} | {:.1f} | {} |\n", r.info.name, r.info.room,
                            r.info.story, r.checker.empty() ? "–" : r.checker, r.caught, r.campaigns, r.seeds_median,
                            r.cpu_seconds_median, to_words(r.smallest));
    }
    return text + "\n" + summary(results) + ".\n";
}

}  // namespace quern::harness
