#include "harness/workers/state_difference.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <charconv>
#include <iterator>
#include <map>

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

// A line, split into its numbers and the rest.
struct StateRow {
    std::string text{};  // with # for each number
    std::vector<uint64_t> numbers{};

    auto operator<=>(const StateRow&) const = default;  // NOLINT: clang-tidy 14 sees a null pointer here
};
using StateTable = std::vector<StateRow>;

// Lines with the same punctuation and equally many numbers are taken for the rows of one table.
std::map<std::string, StateTable> state_tables(std::string_view state) {
    std::map<std::string, StateTable> tables;
    for (std::string_view line : sorted_state_lines(state)) {
        StateRow row;
        std::string shape;
        while (!line.empty()) {
            uint64_t number = 0;
            const auto [end, error] = std::from_chars(line.data(), line.data() + line.size(), number);
            const size_t length = std::max<size_t>(static_cast<size_t>(end - line.data()), 1);
            if (error == std::errc()) {
                row.numbers.push_back(number);
                row.text += '#';
            } else if (line[0] != ' ' || !(row.text.empty() || row.text.ends_with(' '))) {  // columns may be padded
                row.text += line.substr(0, length);
                if (std::ispunct(static_cast<unsigned char>(line[0])) != 0) shape += line[0];
            }
            line.remove_prefix(length);
        }
        tables[shape + std::to_string(row.numbers.size())].push_back(std::move(row));
    }
    return tables;
}

std::vector<uint64_t> sorted_column(const StateTable& table, size_t column) {
    std::vector<uint64_t> values;
    values.reserve(table.size());
    for (const StateRow& row : table) values.push_back(row.numbers[column]);
    std::ranges::sort(values);
    return values;
}

// The tables have the same shape and size. Clears each column that could come from a sequence in both, and returns
// whether one of them has gaps.
bool clear_sequence_columns(StateTable& expected, StateTable& actual) {
    const auto repeats = [](const auto& values) { return std::ranges::adjacent_find(values) != values.end(); };
    bool has_gaps = false;
    for (size_t column = 0; expected.size() > 1 && column < expected[0].numbers.size(); ++column) {
        const std::vector<uint64_t> before = sorted_column(expected, column);
        const std::vector<uint64_t> after = sorted_column(actual, column);
        const bool counts_rows = !repeats(before) && before.back() - before.front() == before.size() - 1;
        if (!counts_rows || repeats(after) || after.front() < before.front()) continue;
        has_gaps |= before != after;
        for (StateRow& row : expected) row.numbers[column] = 0;
        for (StateRow& row : actual) row.numbers[column] = 0;
    }
    return has_gaps;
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

Renumbering find_renumbering(std::string_view expected, std::string_view actual) {
    std::map<std::string, StateTable> before = state_tables(expected);
    std::map<std::string, StateTable> after = state_tables(actual);
    if (before.size() != after.size()) return Renumbering::none;
    Renumbering found = Renumbering::none;
    for (auto& [shape, rows] : before) {
        StateTable& others = after[shape];
        if (rows.size() != others.size()) return Renumbering::none;
        if (rows == others) continue;
        const bool has_gaps = clear_sequence_columns(rows, others);
        std::ranges::sort(rows);
        std::ranges::sort(others);
        if (rows != others) return Renumbering::none;
        found = std::max(found, has_gaps ? Renumbering::gaps : Renumbering::reordered);
    }
    return found;
}

}  // namespace quern::harness::workers
