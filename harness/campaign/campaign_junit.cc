// A campaign's result as JUnit XML, which CI systems display.
#include <fmt/format.h>

#include "harness/campaign/campaign.h"
#include "harness/campaign/junit.h"
#include "harness/history/guarantees.h"

namespace quern::harness {

namespace {

void add_seed_cases(JunitSuite& suite, const CampaignResult& result) {
    const auto title = [](uint64_t seed) { return fmt::format("seed {}", seed); };
    for (const auto& [seed, cpu_ns] : result.passed) suite.add_pass({seed, title(seed), cpu_ns});
    for (const SeedFailure& failed : result.failed) {
        const std::string& invariant = failed.violation.invariant;
        const bool first = &failed == &result.failed.front();
        suite.add_failure({failed.seed, title(failed.seed), failed.cpu_ns}, invariant,
                          fmt::format("{}: {}", invariant, guarantee_in_words(invariant)),
                          failed.text + (first ? result.shrunk.text : ""));
    }
    for (const uint64_t seed : result.cut_off) suite.add_skip({seed, title(seed)}, "cut off by --time-limit");
    if (result.not_started > 0)
        suite.add_skip({UINT64_MAX, fmt::format("{} more seeds", result.not_started)}, "not started: --time-limit");
    if (const size_t more = result.seeds - result.failed_seeds.size() - result.passed.size(); more > 0) {
        suite.add_pass({UINT64_MAX, fmt::format("{} more seeds that passed", more)});
    }
    if (const size_t more = result.failed_seeds.size() - result.failed.size(); more > 0) {
        suite.add_failure({UINT64_MAX, fmt::format("{} more seeds that failed", more)}, "many",
                          "too many failures to list", "--json lists them as failed_seeds");
    }
}

}  // namespace

std::string CampaignResult::to_junit() const {
    JunitSuite suite(plan_file.empty() ? "quern-sim" : "quern-sim " + plan_file);
    add_seed_cases(suite, *this);
    if (const std::string why = why_it_is_too_slow(); !why.empty())
        suite.add_failure({UINT64_MAX, "speed"}, "L2", why, summary_text());
    const std::string why_void = why_it_is_void();
    if (!why_void.empty()) suite.add_error({UINT64_MAX, "campaign"}, "VOID", why_void);
    return suite.to_xml(wall_ns, summary_text());
}

}  // namespace quern::harness
