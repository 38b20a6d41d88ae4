// Runs every plan that once showed a bug.
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "harness/run/delays.h"
#include "harness/run/runner.h"
#include "tests/paths.h"

namespace quern::harness {
namespace {

std::string words(const RunResult& result) {
    std::string text;
    for (const Violation& v : result.violations) text += v.invariant + ": " + v.text + "\n";
    return text;
}

// The files `tests/seeds/plans/*.plan` are shrunk plans of runs that showed a fault of the product. They are run in
// parts, side by side.
constexpr size_t parts = 16;
struct Plans : testing::TestWithParam<size_t> {};
INSTANTIATE_TEST_SUITE_P(Part, Plans, testing::Range(size_t{0}, parts));

TEST_P(Plans, that_once_failed_pass) {
    const std::filesystem::path folder = std::string(tests::source_folder()) + "/tests/seeds/plans";
    std::vector<std::filesystem::path> files;
    for (const auto& entry : std::filesystem::directory_iterator(folder)) {
        if (entry.path().extension() == ".plan") files.push_back(entry.path());
    }
    std::sort(files.begin(), files.end());
    ASSERT_FALSE(files.empty());
    for (size_t i = GetParam(); i < files.size(); i += parts) {
        const std::filesystem::path& path = files[i];
        std::ifstream file(path);
        std::stringstream text;
        text << file.rdbuf();
        const auto plan = RunPlan::parse(text.str());
        ASSERT_TRUE(plan.has_value()) << path << ": " << plan.error().to_string();
        const RunResult result = run(*plan);
        EXPECT_EQ(result.violation_count, 0u) << path << "\n" << words(result);
        EXPECT_FALSE(has_unexpected_delay(*plan, result)) << path;
    }
}

}  // namespace
}  // namespace quern::harness
