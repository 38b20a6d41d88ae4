// A check that has never failed may be unable to, and a plan that states no event may no longer test anything.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>
#include <sstream>

#include "tests/tidy/source_text.h"
#include "tests/tidy/source_tree.h"

namespace quern::tidy {
namespace {

using Texts = std::vector<std::string>;

std::string_view text_at(std::string_view path) {
    const auto file = std::ranges::find(source_tree(), path, &SourceFile::path);
    return file == source_tree().end() ? std::string_view() : file->text;
}

Texts split_text(std::string_view text, std::string_view separator) {
    Texts parts;
    for (size_t at = 0, end = 0; at < text.size(); at = end + separator.size()) {
        end = std::min(text.find(separator, at), text.size());
        if (end > at) parts.emplace_back(text.substr(at, end - at));
    }
    return parts;
}

std::vector<Texts> table_rows(std::string_view path, std::string_view separator) {
    std::vector<Texts> rows;
    for (const std::string& line : split_text(text_at(path), "\n")) {
        if (!line.starts_with('#')) rows.push_back(split_text(line, separator));
    }
    return rows;
}

// Returns each invariant's sentences, without the brackets that name its checks. The title is part of the first.
std::map<std::string, Texts> sentences_by_invariant() {
    std::map<std::string, Texts> all;
    const Texts items = split_text(text_at("docs/testing/invariants.md"), "\n* **");
    for (size_t i = 1; i < items.size(); ++i) {
        std::istringstream words(items[i].substr(0, items[i].find("\n#")));
        std::string name;
        words >> name;
        Texts& sentences = all[name.substr(0, name.find('*'))];
        bool begins = true;
        for (std::string word; words >> word;) {
            if (begins) sentences.emplace_back();
            begins = word.ends_with('.') || word.ends_with(']');
            std::erase(word, '*');
            sentences.back() += word + " ";
        }
        std::erase_if(sentences, [](const std::string& one) { return one.starts_with('[') && one.ends_with("] "); });
    }
    return all;
}

bool is_unit_test(std::string name) {
    if (name.find('.') == std::string::npos) return false;
    name.replace(name.find('.'), 1, ", ");
    return std::ranges::any_of(source_tree(), [&name](const SourceFile& file) {
        return file.path.starts_with("tests/unit/") && file.text.find("(" + name + ")") != std::string::npos;
    });
}

TEST(Invariants, each_sentence_has_a_check_that_a_test_makes_fail) {
    const std::map<std::string, Texts> all = sentences_by_invariant();
    ASSERT_GT(all.size(), 100U);
    std::set<std::pair<std::string, std::string>> bugs_and_plans;
    for (const Texts& row : table_rows("tests/seeds/planted_bugs.table", " ")) bugs_and_plans.emplace(row[0], row[1]);
    std::map<std::string, Texts> uncovered = all;
    for (const Texts& row : table_rows("tests/seeds/clauses.table", " | ")) {
        ASSERT_TRUE(row.size() == 3 && all.contains(row[0])) << row[0];
        const auto has_words = [&row](const std::string& one) { return one.find(row[1]) != std::string::npos; };
        EXPECT_TRUE(std::ranges::any_of(all.at(row[0]), has_words)) << row[0] << " no longer says: " << row[1];
        std::erase_if(uncovered[row[0]], has_words);
        const Texts evidence = split_text(row[2], " ");
        EXPECT_TRUE(evidence.size() > 2 ? bugs_and_plans.contains({evidence[0], evidence[1]})
                                        : row[2] == "-" || is_unit_test(row[2]))
            << "no test is called " << row[2];
    }
    for (const auto& [name, sentences] : uncovered) EXPECT_EQ(sentences, Texts{}) << name << " in clauses.table";
}

TEST(PlantedBugs, each_has_a_test_that_catches_it) {
    std::set<std::string> tested;
    for (const Texts& row : table_rows("tests/seeds/planted_bugs.table", " ")) tested.insert(row[0]);
    const Texts bugs = split_text(text_at("system/base/planted/planted_bugs.h"), "\n    X(");
    ASSERT_GT(bugs.size(), 100U);
    for (size_t i = 1; i < bugs.size(); ++i) {
        const std::string name = bugs[i].substr(0, bugs[i].find(','));
        EXPECT_TRUE(tested.contains(name)) << name << " needs a row in planted_bugs.table";
    }
}

TEST(SavedPlans, each_states_an_event_or_catches_a_planted_bug) {
    std::set<std::string> catching;
    for (const Texts& row : table_rows("tests/seeds/planted_bugs.table", " "))
        catching.insert("tests/seeds/plans/" + row[1] + ".plan");
    size_t plans = 0;
    for (const SourceFile& file : source_tree()) {
        if (!file.path.starts_with("tests/seeds/plans/")) continue;
        ++plans;
        EXPECT_TRUE(catching.contains(file.path) || file.text.find("\nreaches ") != std::string::npos) << file.path;
    }
    EXPECT_GT(plans, 100U);
}

}  // namespace
}  // namespace quern::tidy
