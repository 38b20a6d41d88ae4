#include "system/os/toml_text.h"

#include <gtest/gtest.h>

namespace quern::os {
namespace {

size_t line_of_stray_letter(std::string_view text) { return find_toml_mistake(text).value_or(TomlMistake{}).line; }

TEST(TomlText, letters_beyond_ascii_stand_in_strings_and_comments) {
    EXPECT_EQ(line_of_stray_letter("# é\na = \"é \\\" é\"\nb = 'é\\'\n"), 0u);
    EXPECT_EQ(line_of_stray_letter("\xef\xbb\xbf"
                                   "a = 1\n"),
              0u);
    EXPECT_EQ(line_of_stray_letter("a = 1\né = 2\n"), 2u);
    EXPECT_EQ(line_of_stray_letter("\xef\xbb\xbdnode = 1\n"), 1u);
    EXPECT_EQ(line_of_stray_letter("a = \"b\" é\n"), 1u);
    EXPECT_EQ(line_of_stray_letter("a = '\\' é '\n"), 1u);
}

TEST(TomlText, a_multi_line_string_ends_at_its_delimiter) {
    for (const std::string quoted :
         {"\"\"\"é\n\"\" é \\\"\"\" é\"\"\"", "\"\"\"\né\"\"\"\"", "'''é\n'' é\\'''", "'''\n#'''''"}) {
        EXPECT_EQ(line_of_stray_letter("a = " + quoted + " # é\nb = 'é'\n"), 0u) << quoted;
        EXPECT_EQ(line_of_stray_letter("a = " + quoted + " é\n"), 2u) << quoted;
    }
}

}  // namespace
}  // namespace quern::os
