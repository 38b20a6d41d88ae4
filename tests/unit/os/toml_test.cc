#include "system/os/toml.h"

#include <gtest/gtest.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <unistd.h>

#include <fstream>

namespace quern::os {
namespace {

std::string why_refused(const std::string& text) {
    const std::string path =
        testing::TempDir() + testing::UnitTest::GetInstance()->current_test_info()->name() + ".toml";
    std::ofstream(path) << text;
    const Result<toml::table> table = read_toml(path);
    if (table) return "";
    EXPECT_EQ(table.error().code, ErrorCode::invalid_argument);
    EXPECT_NE(table.error().to_string().find(path), std::string::npos);
    return table.error().to_string();
}

TEST(Toml, a_table_is_read) {
    EXPECT_EQ(why_refused(""), "");
    EXPECT_EQ(why_refused("[a]\n[[b]]\n[ \"c d\" ]\nx = [\n1,\n2 ]\n"), "");
}

TEST(Toml, a_file_that_may_not_be_read_is_not_called_missing) {
    const std::string path = testing::TempDir() + "forbidden.toml";
    std::ofstream(path) << "a = 1\n";
    ASSERT_EQ(::chmod(path.c_str(), 0), 0);
    const int before = ::setfsuid(65534);  // root may read every file; for other users this changes nothing
    const bool is_denied = !read_toml(path) && read_toml(path).error().code == ErrorCode::permission_denied;
    ::setfsuid(static_cast<uid_t>(before));
    EXPECT_TRUE(is_denied);
    ::unlink(path.c_str());
    EXPECT_EQ(read_toml(path).error().code, ErrorCode::not_found);
}

// Each of these texts makes toml++ fail an assertion.
TEST(Toml, files_that_stop_the_parser_are_refused) {
    EXPECT_NE(why_refused("a = 1\nb = [}\nc = 2\n").find("line 2"), std::string::npos);
    EXPECT_NE(why_refused("a = 1\n[\nb = 2\n").find("line 2"), std::string::npos);
    EXPECT_NE(why_refused("[]"), "");
    EXPECT_NE(why_refused("[[ ]]"), "");
    EXPECT_NE(why_refused("[[["), "");
}

// Each part of a name is a table within the last one, and freeing them recurses as deeply.
TEST(Toml, names_of_very_many_parts_are_refused) {
    const auto name = [](size_t parts) {
        std::string text = "a";
        while (--parts > 0) text += ".a";
        return text + " = 1\n";
    };
    EXPECT_EQ(why_refused(name(1001)), "");  // with 1000 dots
    EXPECT_NE(why_refused(name(1002)), "");
    EXPECT_NE(why_refused("b = 1\n" + name(500'000)).find("line 2"), std::string::npos);
}

TEST(Toml, depth_is_bounded_across_lines) {
    std::string key = "a";
    for (int i = 0; i < 990; ++i) key += ".a";
    std::string text = key + "=[\n";
    for (int i = 0; i < 120; ++i) text += "{" + key + "=[\n";
    for (int i = 0; i < 120; ++i) text += "]}\n";
    EXPECT_NE(why_refused(text + "]\n").find("line 2: tables are nested"), std::string::npos);
}

TEST(Toml, dots_that_open_no_table_do_not_count) {
    const std::string dots(2000, '.');
    std::string text = "a = '" + dots + "' # " + dots + "\nb = [";
    for (int i = 0; i < 2000; ++i) text += "1.5, {c.d = 1}, ";
    EXPECT_EQ(why_refused(text + "]\n"), "");
}

// The parser looks for whitespace after a backslash and at the end of a number.
TEST(Toml, letters_are_not_taken_for_whitespace) {
    for (const std::string letter : {"é", "Ж", "あ", "ﬁ"}) {
        const Result<toml::table> table = parse_toml("a = \"\"\"x\\\n  " + letter + "\"\"\"\n", "file");
        ASSERT_TRUE(table) << table.error().detail;
        EXPECT_EQ((*table)["a"].value_or(std::string()), "x" + letter);
        EXPECT_NE(why_refused("a = \"\"\"\\" + letter + "\"\"\"\n"), "");
        EXPECT_NE(why_refused("a = 1'" + letter + "'\n"), "");
    }
}

TEST(Toml, a_mistake_is_told_with_its_line) {
    EXPECT_NE(why_refused("a = 1\nb = \n").find("line 2"), std::string::npos);
    EXPECT_NE(why_refused("a = 1\né = 2\n").find("line 2"), std::string::npos);
}

TEST(Toml, the_length_of_a_file_has_a_bound) {
    const std::string line = "# 16 characters\n";
    std::string text;
    while (text.size() < toml_bytes_max) text += line;
    EXPECT_EQ(why_refused(text), "");
    EXPECT_NE(why_refused(text + "#"), "");
}

// This takes a second, not hours.
TEST(Toml, the_line_of_a_mistake_is_found_at_the_end_of_a_long_file) {
    std::string text;
    for (int i = 1; i < 50'000; ++i) text += "#\n";
    EXPECT_NE(why_refused(text + "b = [}\n").find("line 50000"), std::string::npos);
}

TEST(Toml, a_file_that_is_not_there_is_named) {
    const Result<toml::table> table = read_toml("/nowhere/file.toml");
    ASSERT_FALSE(table.has_value());
    EXPECT_EQ(table.error().code, ErrorCode::not_found);
    EXPECT_NE(table.error().to_string().find("/nowhere/file.toml"), std::string::npos);
    EXPECT_EQ(read_toml("/").error().code, ErrorCode::not_found);
}

}  // namespace
}  // namespace quern::os
