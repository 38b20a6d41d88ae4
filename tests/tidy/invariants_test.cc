// A check that has never failed may be unable to.
#include <gtest/gtest.h>

#include "tests/tidy/source_text.h"
#include "tests/tidy/source_tree.h"

namespace quern::tidy {
namespace {

// Joins the lines of all files below a path, without comments and negative assertions. Punctuation becomes spaces.
std::string uncommented_words(std::string_view path) {
    std::string words;
    for (const SourceFile& file : source_tree()) {
        if (!file.path.starts_with(path)) continue;
        for (const std::string_view line : split_lines(file.text)) {
            if (line.starts_with('#') || line.find("_FALSE(") != std::string_view::npos) continue;
            words.append(line.substr(0, line.find("//"))).append(" ");
        }
    }
    for (char& c : words) {
        if (std::string_view("\":(|)").find(c) != std::string_view::npos) c = ' ';
    }
    return words;
}

TEST(Invariants, each_is_expected_of_a_planted_bug_or_in_a_unit_test) {
    const std::string expected =
        uncommented_words("tests/seeds/planted_bugs.table") + uncommented_words("tests/unit/harness/");
    const std::string page = uncommented_words("docs/testing/invariants.md");
    constexpr std::string_view item = " * **";
    size_t count = 0;
    for (size_t at = page.find(item); at != std::string::npos; at = page.find(item, at), ++count) {
        at += item.size();
        const std::string name = page.substr(at, page.find_first_of(" ,*", at) - at);
        EXPECT_NE(expected.find(" " + name + " "), std::string::npos) << name;
    }
    EXPECT_GT(count, 100U);
}

}  // namespace
}  // namespace quern::tidy
