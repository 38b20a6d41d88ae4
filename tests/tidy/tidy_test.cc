// Checks the whole tree against the rules of docs/internals/style.md and docs/internals/architecture.md.
#include <gtest/gtest.h>

#include <algorithm>
#include <regex>
#include <set>

#include "tests/tidy/include_rules.h"
#include "tests/tidy/shape_rules.h"
#include "tests/tidy/source_text.h"
#include "tests/tidy/source_tree.h"
#include "tests/tidy/word_rules.h"

namespace quern::tidy {
namespace {

constexpr size_t function_lines_max = 70;
constexpr size_t file_lines_max = 500;

// The one file without a length limit. It is a single table, and a test below keeps code out of it.
const std::string planted_bug_list = "system/base/planted/planted_bugs.h";

void report(const std::vector<std::string>& complaints) {
    for (const std::string& complaint : complaints) ADD_FAILURE() << complaint;
}

// True for files that contain the forbidden words because they define the rules.
bool speaks_of_rules(const SourceFile& file) { return file.path.starts_with("tests/tidy/"); }

TEST(Tidy, the_tree_is_there) {
    const auto code = std::count_if(source_tree().begin(), source_tree().end(),
                                    [](const SourceFile& file) { return file.is_code(); });
    EXPECT_GT(code, 100);
}

TEST(Tidy, includes_follow_the_arrows) {
    for (const SourceFile& file : source_tree()) {
        if (file.is_code()) report(check_includes(file.path, file.text));
    }
}

TEST(Tidy, quoted_includes_start_at_the_root) {
    std::set<std::string> paths;
    for (const SourceFile& file : source_tree()) paths.insert(file.path);
    for (const SourceFile& file : source_tree()) {
        if (!file.is_code()) continue;
        for (const Include& include : find_includes(file.text)) {
            const bool generated = include.path.ends_with("_generated.h");
            EXPECT_TRUE(!include.quoted || generated || paths.contains(include.path))
                << file.path << ":" << include.line << ": " << include.path;
        }
    }
}

TEST(Tidy, no_word_stands_where_it_may_not) {
    for (const SourceFile& file : source_tree()) {
        if (file.is_code() && !speaks_of_rules(file)) report(check_words(file.path, file.text));
    }
}

// An inline function in a header would be compiled both with and without the bugs into one program. A room that
// quern-sim-planted takes from a library would have no bugs.
TEST(Tidy, planted_bugs_stand_in_sources_of_rooms_that_are_built_with_them) {
    const std::set<std::string> rooms = {"base",    "raft",     "queue",  "metadata", "storage", "wire", "link",
                                         "replica", "balancer", "client", "sqs",      "door",    "node", "backup"};
    size_t switches = 0;
    for (const SourceFile& file : source_tree()) {
        if (!file.is_code() || file.text.find("PLANTED(") == std::string::npos) continue;
        if (file.path == "system/base/planted/planted_bug.h" || speaks_of_rules(file)) continue;
        ++switches;
        const size_t room = file.path.find('/') + 1;
        const std::string name = file.path.substr(room, file.path.find('/', room) - room);
        EXPECT_TRUE(file.is_source()) << file.path;
        EXPECT_TRUE(file.path.starts_with("system/") && rooms.contains(name)) << file.path;
    }
    EXPECT_GT(switches, 20U);
}

TEST(Tidy, nothing_is_marked_as_unfinished) {
    for (const SourceFile& file : source_tree()) {
        if (!speaks_of_rules(file)) report(check_marks(file.path, file.text));
    }
}

TEST(Tidy, headers_are_guarded_and_included_first) {
    std::set<std::string> paths;
    for (const SourceFile& file : source_tree()) paths.insert(file.path);
    for (const SourceFile& file : source_tree()) {
        if (file.is_header()) report(check_header(file.path, file.text));
        if (!file.is_source()) continue;
        const std::string own = file.path.substr(0, file.path.size() - 3) + ".h";
        report(check_source(file.path, file.text, paths.contains(own)));
    }
}

TEST(Tidy, documents_have_one_title) {
    for (const SourceFile& file : source_tree()) {
        if (file.is_document()) report(check_document(file.path, file.text));
    }
}

TEST(Tidy, functions_fit_on_a_screen) {
    for (const SourceFile& file : source_tree()) {
        if (!file.is_code()) continue;
        for (const FunctionLength& function : measure_functions(file.text)) {
            EXPECT_LE(function.lines, function_lines_max) << file.path << " " << function.name << ": split it";
        }
    }
}

TEST(Tidy, files_hold_one_idea) {
    for (const SourceFile& file : source_tree()) {
        if (!file.is_code() || file.path == planted_bug_list) continue;
        EXPECT_LE(split_lines(file.text).size(), file_lines_max) << file.path << ": split it by topic";
    }
}

TEST(Tidy, the_planted_bug_list_holds_only_rows) {
    const auto list = std::ranges::find(source_tree(), planted_bug_list, &SourceFile::path);
    ASSERT_NE(list, source_tree().end());
    std::string code = strip_comments_and_literals(list->text);
    std::erase_if(code, [](char c) { return c == ' ' || c == '\n' || c == '\\'; });
    // The pattern for names is the one that no_planted_bugs.cmake reads.
    const std::regex row(R"(X\([a-z_]+,"",""\))");
    EXPECT_EQ(std::regex_replace(code, row, ""), "#pragmaonce#defineQUERN_PLANTED_BUG_LIST(X)");
}

}  // namespace
}  // namespace quern::tidy
