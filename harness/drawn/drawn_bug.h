// A bug that a rule has made in the product's source text. Nobody chose it, so the share of such bugs that campaigns
// catch is a score to which the harness cannot be tuned.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace quern::harness {

enum class BugKind : uint8_t {
    comparison_turned,     // < becomes >=, == becomes !=
    comparison_shifted,    // < becomes <=
    condition_dropped,     // an operand of && or ||, or a whole `if`
    statements_swapped,    // two calls or assignments in a row
    early_return,          // from a function without a result
    call_forgotten,        // callbacks and notifications among them
    assignment_forgotten,  // also += and ++
    constant_halved,       // so `+ 1` becomes `+ 0`
};
constexpr std::array<std::string_view, 8> bug_kind_names = {
    "comparison turned", "comparison shifted", "condition dropped",    "statements swapped",
    "early return",      "call forgotten",     "assignment forgotten", "constant halved"};

struct DrawnBug {
    // Eight hexadecimal digits. They follow from the file, the kind and the words of the line, so they outlive changes
    // elsewhere.
    std::string name;
    std::string room;  // the folder below system/
    std::string file;  // from the root of the tree
    uint32_t line = 0;
    uint32_t last_line = 0;
    BugKind kind{};
    std::string words;  // the code that is changed, on one line
    // The bytes [begin, end) of the file are replaced by `switched`, which does the same until the bug is switched on.
    // There `number_mark` stands for the number of its switch.
    size_t begin = 0;
    size_t end = 0;
    std::string switched;
};
constexpr std::string_view number_mark = "QUERN_DRAWN_NUMBER";

// Returns every bug that the rules can make in the functions of this file. The text must be laid out by clang-format:
// the spaces tell a comparison from a template's bracket. Some of these bugs will not compile.
//
// Assertions, checks of invariants, planted bugs, fault points, logs, metrics and observers are left alone.
//
// A bug's name depends on the module (`room`) and the file's name, so it survives a move into a subfolder.
std::vector<DrawnBug> possible_bugs(const std::string& file, std::string_view text, const std::string& room = {});

// Draws `count` of the bugs, equally many of each kind as far as there are. No two of them overlap. Whether a bug is
// drawn depends on the seed and on its name, so a change of the product leaves most of a draw as it was.
std::vector<DrawnBug> draw_bugs(std::vector<DrawnBug> possible, size_t count, uint64_t seed);

// Returns the text of the file with those of the bugs built in that belong to it. A bug's place in `bugs` is the number
// of its switch (drawn_switch.h). All lines keep their numbers.
std::string with_switches(const std::string& file, std::string_view text, const std::vector<DrawnBug>& bugs);

}  // namespace quern::harness
