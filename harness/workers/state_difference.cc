#include "harness/workers/state_difference.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "harness/consumer/words.h"

namespace quern::harness::workers {

namespace {

constexpr size_t shown_state_lines_max = 10;
constexpr size_t shown_state_line_bytes_max = 300;

std::vector<std::string_view> sorted_state_lines(std::string_view text) {
    std::vector<std::string_view> lines;
    while (!text.empty()) {
        if (const std::string_view line = consumer::take_line(text); !line.empty()) lines.push_back(line);
    }
    std::ranges::sort(lines);
    return lines;
}

std::vector<std::string> lines_only_in(const std::vector<std::string_view>& one,
                                       const std::vector<std::string_view>& other) {
    std::vector<std::string_view> only;
    std::ranges::set_difference(one, other, std::back_inserter(only));
    return {only.begin(), only.end()};
}

std::string marked_lines(char mark, const std::vector<std::string>& lines) {
    std::string text;
    const size_t shown = std::min(lines.size(), shown_state_lines_max);
    for (size_t i = 0; i < shown; ++i)
        text += fmt::format("  {} {}\n", mark, consumer::shortened(lines[i], shown_state_line_bytes_max));
    return shown == lines.size() ? text : text + fmt::format("  {} ({} more)\n", mark, lines.size() - shown);
}

}  // namespace

std::string StateDifference::summary() const {
    const std::string fewer = consumer::count_of(missing.size(), "line") + " missing";
    const std::string more = consumer::count_of(extra.size(), "line") + " too many";
    if (missing.empty() || extra.empty()) return missing.empty() ? more : fewer;
    return fewer + " and " + more;
}

std::string StateDifference::lines() const { return marked_lines('-', missing) + marked_lines('+', extra); }

StateDifference compare_states(std::string_view expected, std::string_view actual) {
    const std::vector<std::string_view> before = sorted_state_lines(expected);
    const std::vector<std::string_view> after = sorted_state_lines(actual);
    return {lines_only_in(before, after), lines_only_in(after, before)};
}

}  // namespace quern::harness::workers
