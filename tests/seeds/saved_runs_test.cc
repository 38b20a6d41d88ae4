// Runs every seed and plan that once showed a bug.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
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

// The files `tests/seeds/*.txt` have a seed in each line, followed by its story. They are run in parts, side by side.
constexpr size_t seed_parts = 8;
struct Seeds : testing::TestWithParam<size_t> {};
INSTANTIATE_TEST_SUITE_P(Part, Seeds, testing::Range(size_t{0}, seed_parts));

TEST_P(Seeds, that_once_failed_pass) {
    const auto folder = std::filesystem::path(tests::source_folder()) / "tests/seeds";
    std::vector<std::filesystem::path> files;
    for (const auto& entry : std::filesystem::directory_iterator(folder)) {
        if (entry.path().extension() == ".txt") files.push_back(entry.path());
    }
    std::sort(files.begin(), files.end());
    ASSERT_FALSE(files.empty());
    size_t number = 0;
    for (const auto& path : files) {
        std::ifstream file(path);
        for (std::string line; std::getline(file, line);) {
            if (line.empty() || line[0] == '#' || number++ % seed_parts != GetParam()) continue;
            const uint64_t seed = std::strtoull(line.c_str(), nullptr, 10);
            ASSERT_GT(seed, 0u) << path << ": " << line;
            const RunResult result = run(make_plan(seed, true));
            EXPECT_EQ(result.violation_count, 0u) << line << "\n" << words(result);
            EXPECT_FALSE(has_unexpected_delay({}, result)) << line;
        }
    }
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
