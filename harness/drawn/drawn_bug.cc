#include "harness/drawn/drawn_bug.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "system/base/prng.h"

namespace quern::harness {

std::vector<DrawnBug> draw_bugs(std::vector<DrawnBug> possible, size_t count, uint64_t seed) {
    // Each kind has a line, in drawn order, and the kinds take turns.
    std::array<std::multimap<uint64_t, DrawnBug>, bug_kind_names.size()> lines;
    for (DrawnBug& bug : possible) {
        const uint64_t lot = mix64(mix64(seed) ^ std::stoull(bug.name, nullptr, 16));
        lines[static_cast<size_t>(bug.kind)].emplace(lot, std::move(bug));
    }
    std::vector<DrawnBug> drawn;
    const auto clashes = [&drawn](const DrawnBug& bug) {
        return std::any_of(drawn.begin(), drawn.end(), [&bug](const DrawnBug& other) {
            return other.name == bug.name || (other.file == bug.file && other.begin < bug.end && bug.begin < other.end);
        });
    };
    for (size_t turn = 0, empty_in_a_row = 0; drawn.size() < count && empty_in_a_row < lines.size(); ++turn) {
        auto& line = lines[turn % lines.size()];
        while (!line.empty() && clashes(line.begin()->second)) line.erase(line.begin());
        empty_in_a_row = line.empty() ? empty_in_a_row + 1 : 0;
        if (!line.empty()) drawn.push_back(std::move(line.extract(line.begin()).mapped()));
    }
    return drawn;
}

std::string with_switches(const std::string& file, std::string_view text, const std::vector<DrawnBug>& bugs) {
    std::map<size_t, size_t> numbers;  // by the place in the file
    for (size_t number = 0; number < bugs.size(); ++number) {
        if (bugs[number].file == file) numbers.emplace(bugs[number].begin, number);
    }
    std::string changed = fmt::format("#line 1 \"{}\"\n", file);
    size_t copied = 0;
    for (const auto& [begin, number] : numbers) {
        std::string switched = bugs[number].switched;
        switched.replace(switched.find(number_mark), number_mark.size(), std::to_string(number));
        changed.append(text.substr(copied, begin - copied)).append(switched);
        copied = bugs[number].end;
    }
    return changed.append(text.substr(copied));
}

}  // namespace quern::harness
