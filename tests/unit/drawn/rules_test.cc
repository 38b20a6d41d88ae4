// Which bugs the rules make in a text, and what the text becomes.
#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "harness/drawn/drawn_bug.h"
#include "harness/drawn/drawn_switch.h"

namespace quern::harness {
namespace {

using Words = std::vector<std::string>;

std::string in_function(const std::string& body) { return "void f() {\n    " + body + "\n}\n"; }

Words words_of(const std::string& text, BugKind kind) {
    Words words;
    for (const DrawnBug& bug : possible_bugs("a.cc", text)) {
        if (bug.kind == kind) words.push_back(bug.words);
    }
    return words;
}

TEST(BugRules, find_the_operands_of_comparisons) {
    const std::string text = in_function("x = g(a.b(1) + c < d[2], std::min<int>(e, f) == h && i >= j ? k : l);");
    EXPECT_EQ(words_of(text, BugKind::comparison_turned),
              (Words{"a.b(1) + c < d[2]", "std::min<int>(e, f) == h", "i >= j"}));
    EXPECT_EQ(words_of(text, BugKind::comparison_shifted), (Words{"a.b(1) + c < d[2]", "i >= j"}));
}

TEST(BugRules, drop_each_operand_once_and_whole_conditions) {
    EXPECT_EQ(words_of(in_function("if (a && b && c || d) g();"), BugKind::condition_dropped),
              (Words{"a", "b", "c", "a && b && c", "d"}));
    EXPECT_EQ(words_of(in_function("if (!a(b)) g();\n    if (auto c = d()) g();"), BugKind::condition_dropped),
              Words{"!a(b)"});
}

TEST(BugRules, tell_calls_and_assignments_from_declarations) {
    const std::string text =
        in_function("A a(1);\n    a.b->c(d);\n    ++e;\n    B<C> g = h;\n    i[j] += k;\n    return l();");
    EXPECT_EQ(words_of(text, BugKind::call_forgotten), (Words{"a.b->c(d);", "return l();"}));
    EXPECT_EQ(words_of(text, BugKind::assignment_forgotten), (Words{"++e;", "i[j] += k;"}));
    EXPECT_EQ(words_of(text, BugKind::statements_swapped), Words{"a.b->c(d); ++e;"});
}

TEST(BugRules, return_early_only_where_no_result_is_owed) {
    EXPECT_EQ(words_of(in_function("a([] { b(); c(); });\n    d();"), BugKind::early_return),
              Words{"a([] { b(); c(); });"});
    EXPECT_EQ(words_of("int f() {\n    a();\n    return 1;\n}\n", BugKind::early_return), Words{});
}

TEST(BugRules, halve_constants_but_not_arguments_of_templates) {
    EXPECT_EQ(words_of(in_function("std::array<int, 4> a = g(b + 1, 0, 0x10, limits::c_max, 1'000);"),
                       BugKind::constant_halved),
              (Words{"1", "limits::c_max", "1'000"}));
}

TEST(BugRules, leave_alone_what_only_checks_or_watches) {
    for (const char* body : {"QUERN_ASSERT(a < b);", "env_.log.write(a < 2);", "if (observer) observer->a();",
                             "check_invariants();", "// a();", "/* a(); */"}) {
        EXPECT_TRUE(possible_bugs("a.cc", in_function(body)).empty()) << body;
    }
    EXPECT_TRUE(possible_bugs("a.cc", "bool A::consistent() const { return a < b; }").empty());
    const std::string planted = std::string("PLANTED") + "(b)";  // whole, the word may stand in the product alone
    EXPECT_TRUE(possible_bugs("a.cc", in_function("if (" + planted + ") { c(); }")).empty());
    EXPECT_EQ(words_of(in_function("return a && !" + planted + ";"), BugKind::condition_dropped), Words{"a"});
    EXPECT_EQ(words_of(in_function("g(\"a < b\", '\"');"), BugKind::comparison_turned), Words{});
}

TEST(BugRules, names_survive_a_move_within_a_module) {
    const std::string text = in_function("z();");
    const std::string name = possible_bugs("system/storage/a.cc", text, "storage").at(0).name;
    EXPECT_EQ(possible_bugs("system/storage/wal/a.cc", text, "storage").at(0).name, name);
    EXPECT_NE(possible_bugs("system/storage/b.cc", text, "storage").at(0).name, name);
    EXPECT_NE(possible_bugs("system/raft/a.cc", text, "raft").at(0).name, name);
}

TEST(BugRules, reach_methods_within_namespaces_and_classes) {
    const std::string text = "namespace n {\nclass A {\n    A() : a_(1), b_{2} { c(); }\n    int d_ = e();\n};\n}\n";
    EXPECT_EQ(words_of(text, BugKind::call_forgotten), Words{"c();"});
}

const std::string sample = in_function("a();\n    b();\n    if (c <\n        d + 2 && e > f) g = h;\n    a();");

TEST(DrawnBugs, keep_their_names_when_other_lines_change) {
    std::set<std::string> names, later;
    const std::vector<DrawnBug> bugs = possible_bugs("a.cc", sample);
    for (const DrawnBug& bug : bugs) names.insert(bug.name);
    for (const DrawnBug& bug : possible_bugs("a.cc", in_function("z();") + sample)) later.insert(bug.name);
    EXPECT_EQ(names.size(), bugs.size());
    EXPECT_TRUE(std::includes(later.begin(), later.end(), names.begin(), names.end()));
}

TEST(DrawnBugs, do_not_overlap_and_move_no_line) {
    std::set<std::string> texts;
    for (uint64_t seed = 1; seed <= 20; ++seed) {
        const std::vector<DrawnBug> bugs = draw_bugs(possible_bugs("a.cc", sample), 100, seed);
        for (const DrawnBug& one : bugs) {
            for (const DrawnBug& other : bugs)
                EXPECT_TRUE(&one == &other || one.end <= other.begin || other.end <= one.begin);
        }
        const std::string changed = with_switches("a.cc", sample, bugs);
        EXPECT_EQ(std::count(changed.begin(), changed.end(), '\n'), std::count(sample.begin(), sample.end(), '\n') + 1);
        texts.insert(changed);
    }
    EXPECT_GT(texts.size(), 1u);
    EXPECT_EQ(draw_bugs(possible_bugs("a.cc", sample), 2, 1).size(), 2u);
}

TEST(DrawnBugs, stand_behind_the_switch_of_their_number) {
    const std::string text = in_function("a();");
    const std::vector<DrawnBug> bugs = {DrawnBug{}, possible_bugs("a.cc", text).at(0)};
    EXPECT_EQ(with_switches("a.cc", text, bugs),
              "#line 1 \"a.cc\"\n" + in_function("{ if (!::quern::harness::drawn(1)) a(); }"));
}

TEST(DrawnSwitch, is_met_only_where_it_makes_a_difference) {
    const auto less = [](int a, int b) { return drawn_comparison<std::less<>, std::less_equal<>>(7, a, b); };
    EXPECT_TRUE(less(1, 2));
    EXPECT_FALSE(drawn_met[7]);
    EXPECT_FALSE(less(2, 2));
    EXPECT_TRUE(drawn_met[7]);
    drawn_on[7] = true;
    EXPECT_TRUE(less(2, 2));
}

}  // namespace
}  // namespace quern::harness
