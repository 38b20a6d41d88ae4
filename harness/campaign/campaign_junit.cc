// A campaign's result as JUnit XML, which CI systems display.
#include <map>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "harness/campaign/campaign.h"
#include "harness/campaign/seconds.h"
#include "harness/history/guarantees.h"

namespace quern::harness {

namespace {

// XML cannot hold control characters, U+FFFE, U+FFFF or broken UTF-8, not even as entities.
std::string xml_text(const std::string& raw) {
    using Json = nlohmann::json;
    const auto text = Json::parse(Json(raw).dump(-1, ' ', false, Json::error_handler_t::replace)).get<std::string>();
    std::string out;
    for (const char c : text) {
        switch (c) {
            case '<': out += "&lt;"; break;
            case '>': out += "&gt;"; break;
            case '&': out += "&amp;"; break;
            case '"': out += "&quot;"; break;
            case '\n': out += c; break;
            default:
                out += static_cast<unsigned char>(c) < ' ' ? fmt::format("\\x{:02x}", static_cast<int>(c))
                                                           : std::string(1, c);
        }
        if (out.ends_with("\xEF\xBF\xBE") || out.ends_with("\xEF\xBF\xBF")) out.back() = '\xBD';
    }
    return out;
}

struct JunitSuite {
    std::string name;
    std::multimap<uint64_t, std::string> cases{};  // by seed
    size_t failures = 0;

    void add(uint64_t seed, const std::string& title, int64_t cpu_ns, const std::string& body) {
        cases.emplace(seed,
                      fmt::format("    <testcase classname=\"{}\" name=\"{}\" time=\"{:.3f}\"{}\n", name, title,
                                  seconds(cpu_ns), body.empty() ? "/>" : ">\n      " + body + "\n    </testcase>"));
    }
    void add_failure(uint64_t seed, const std::string& title, int64_t cpu_ns, const std::string& invariant,
                     const std::string& message, const std::string& text) {
        ++failures;
        add(seed, title, cpu_ns,
            fmt::format(R"(<failure type="{}" message="{}">{}</failure>)", xml_text(invariant), xml_text(message),
                        xml_text(text)));
    }
};

void add_seed_cases(JunitSuite& suite, const CampaignResult& result) {
    const auto title = [](uint64_t seed) { return fmt::format("seed {}", seed); };
    for (const auto& [seed, cpu_ns] : result.passed) suite.add(seed, title(seed), cpu_ns, "");
    for (const SeedFailure& failed : result.failed) {
        const std::string& invariant = failed.violation.invariant;
        const bool first = &failed == &result.failed.front();
        suite.add_failure(failed.seed, title(failed.seed), failed.cpu_ns, invariant,
                          fmt::format("{}: {}", invariant, guarantee_in_words(invariant)),
                          failed.text + (first ? result.shrunk.text : ""));
    }
    for (const uint64_t seed : result.cut_off) {
        suite.add(seed, title(seed), 0, R"(<skipped message="cut off by --time-limit"/>)");
    }
    if (const size_t more = result.seeds - result.failed_seeds.size() - result.passed.size(); more > 0) {
        suite.add(UINT64_MAX, fmt::format("{} more seeds that passed", more), 0, "");
    }
    if (const size_t more = result.failed_seeds.size() - result.failed.size(); more > 0) {
        suite.add_failure(UINT64_MAX, fmt::format("{} more seeds that failed", more), 0, "many",
                          "too many failures to list", "--json lists them as failed_seeds");
    }
}

}  // namespace

std::string CampaignResult::to_junit() const {
    JunitSuite suite{xml_text(plan_file.empty() ? "quern-sim" : "quern-sim " + plan_file)};
    add_seed_cases(suite, *this);
    const std::string why_void = why_it_is_void();
    if (!why_void.empty()) {
        suite.add(UINT64_MAX, "campaign", 0, fmt::format(R"(<error type="VOID" message="{}"/>)", xml_text(why_void)));
    }
    const std::string counts = fmt::format(R"(tests="{}" failures="{}" errors="{}" time="{:.3f}")", suite.cases.size(),
                                           suite.failures, why_void.empty() ? 0 : 1, seconds(wall_ns));
    std::string xml = fmt::format(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites {0}>\n  <testsuite name=\"{1}\" {0} "
        "skipped=\"{2}\">\n",
        counts, suite.name, cut_off.size());
    for (const auto& [seed, text] : suite.cases) xml += text;
    return xml +
           fmt::format("    <system-out>{}</system-out>\n  </testsuite>\n</testsuites>\n", xml_text(summary_text()));
}

}  // namespace quern::harness
