#include "harness/consumer/saved_scenarios.h"

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fstream>

#include <fmt/format.h>

namespace quern::harness::consumer {

namespace {

namespace fs = std::filesystem;

constexpr size_t file_stem_bytes_max = 200;

bool has_same_commands(const Scenario& a, const Scenario& b) {
    return a.worker == b.worker && a.setup == b.setup && a.produce == b.produce && a.check == b.check &&
           a.state == b.state;
}

}  // namespace

Result<SavedScenarios> read_saved_scenarios(const std::string& directory, const Scenario& base) {
    std::vector<std::string> paths;
    std::error_code error;
    for (fs::directory_iterator it(directory, error); !error && it != fs::directory_iterator(); it.increment(error)) {
        if (it->path().extension() == ".plan" && !it->path().filename().string().starts_with('.'))
            paths.push_back(it->path().string());
    }
    if (error && error != std::errc::no_such_file_or_directory)
        return fail(ErrorCode::io_failed,
                    fmt::format("cannot read the scenarios in {}: {}", directory, error.message()));
    std::ranges::sort(paths);
    SavedScenarios saved;
    for (const std::string& path : paths) {
        Result<Scenario> scenario = read_scenario(path);
        if (!scenario) return fail(scenario.error());
        if (scenario->test != base.test) continue;
        if (has_same_commands(*scenario, base)) {
            saved.matching.push_back({path, std::move(*scenario)});
        } else {
            saved.skipped.push_back(path);
        }
    }
    return saved;
}

std::string unused_scenario_path(const std::string& directory, const Scenario& scenario) {
    std::string stem = scenario.test.empty() ? scenario.name : scenario.test + "-" + scenario.name;
    stem.resize(std::min(stem.size(), file_stem_bytes_max));
    std::ranges::replace_if(
        stem,
        [](char c) {
            return c == '.' || !is_point_name({&c, 1});
        },
        '_');
    fs::path path = fs::path(directory) / (stem + ".plan");
    std::error_code error;
    for (size_t number = 2; fs::exists(path, error); ++number)
        path.replace_filename(fmt::format("{}-{}.plan", stem, number));
    return path.string();
}

Result<void> save_file(const std::string& path, const std::string& text) {
    const std::string partial = path + ".partial";
    std::error_code error;
    fs::create_directories(fs::path(path).parent_path(), error);
    if (!error) {
        std::ofstream file(partial, std::ios::binary);
        file << text;
        file.close();
        if (!file) error.assign(errno != 0 ? errno : EIO, std::generic_category());
    }
    if (!error) fs::rename(partial, path, error);
    if (!error) return {};
    const std::string reason = error.message();
    fs::remove(partial, error);
    return fail(ErrorCode::io_failed, fmt::format("cannot write {}: {}", path, reason));
}

}  // namespace quern::harness::consumer
