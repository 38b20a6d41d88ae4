// Checks that the links of documents, and the paths that they name, lead somewhere.
#include <gtest/gtest.h>

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <map>
#include <set>

#include "tests/paths.h"
#include "tests/tidy/source_text.h"
#include "tests/tidy/source_tree.h"

namespace quern::tidy {
namespace {

namespace fs = std::filesystem;

std::vector<std::string_view> prose_lines(std::string_view text) {
    std::vector<std::string_view> lines;
    bool in_code = false;
    for (const std::string_view line : split_lines(text)) {
        const bool fence = line.find("```") != line.npos;
        if (fence) in_code = !in_code;
        if (!fence && !in_code) lines.push_back(line);
    }
    return lines;
}

// Returns the texts between `open` and `close` outside code blocks.
std::vector<std::string> enclosed(std::string_view text, std::string_view open, char close) {
    std::vector<std::string> found;
    for (std::string_view line : prose_lines(text)) {
        for (size_t begin = line.find(open); begin != line.npos; begin = line.find(open)) {
            line.remove_prefix(begin + open.size());
            const size_t end = line.find(close);
            if (end == line.npos) break;
            found.emplace_back(line.substr(0, end));
            line.remove_prefix(end + 1);
        }
    }
    return found;
}

// The anchors of the headings, as GitHub makes them.
std::set<std::string> anchors_of(std::string_view text) {
    std::set<std::string> anchors;
    for (const std::string_view line : prose_lines(text)) {
        if (!line.starts_with('#')) continue;
        std::string anchor;
        for (const unsigned char c : line.substr(line.find(' ') + 1)) {
            if (std::isalnum(c) != 0 || c == '_' || c == '-') anchor += static_cast<char>(std::tolower(c));
            if (c == ' ') anchor += '-';
        }
        anchors.insert(anchor);
    }
    return anchors;
}

bool exists_in_tree(const fs::path& path) { return fs::exists(tests::source_folder() / path); }

TEST(Links, are_found_outside_code_blocks) {
    EXPECT_EQ(enclosed("[a](b.md) and [c](d.md#e)\n```cpp\n[](int f) {}\n```\n", "](", ')'),
              (std::vector<std::string>{"b.md", "d.md#e"}));
    EXPECT_EQ(anchors_of("# A\n## Grow, `then` shrink\n"), (std::set<std::string>{"a", "grow-then-shrink"}));
}

TEST(Links, lead_to_files_and_headings) {
    std::map<fs::path, std::set<std::string>> anchors;
    for (const SourceFile& file : source_tree()) {
        if (file.is_document()) anchors[file.path] = anchors_of(file.text);
    }
    size_t links = 0;
    for (const SourceFile& file : source_tree()) {
        if (!file.is_document()) continue;
        for (const std::string& link : enclosed(file.text, "](", ')')) {
            if (link.find("://") != link.npos) continue;
            ++links;
            const size_t hash = link.find('#');
            const fs::path own = file.path;
            const fs::path target = hash == 0 ? own : (own.parent_path() / link.substr(0, hash)).lexically_normal();
            EXPECT_TRUE(exists_in_tree(target)) << file.path << ": " << link;
            if (hash == link.npos) continue;
            EXPECT_TRUE(anchors[target].contains(link.substr(hash + 1))) << file.path << ": " << link;
        }
    }
    EXPECT_GT(links, 100u);
}

TEST(Links, paths_in_documents_exist) {
    const std::set<std::string> roots = {"bench", "docs", "harness", "proto", "sim", "system", "tests"};
    const auto is_plain = [](unsigned char c) {  // placeholders have capitals or wildcards
        return std::islower(c) != 0 || std::isdigit(c) != 0 || std::string_view("/._-").find(c) != std::string::npos;
    };
    size_t paths = 0;
    for (const SourceFile& file : source_tree()) {
        if (!file.is_document()) continue;
        for (const std::string& path : enclosed(file.text, "`", '`')) {
            if (!roots.contains(path.substr(0, path.find('/'))) || !std::ranges::all_of(path, is_plain)) continue;
            ++paths;
            EXPECT_TRUE(exists_in_tree(path)) << file.path << ": " << path;
        }
    }
    EXPECT_GT(paths, 100u);
}

}  // namespace
}  // namespace quern::tidy
