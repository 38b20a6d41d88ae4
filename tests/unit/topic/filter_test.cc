#include "system/topic/filter.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace quern::topic {
namespace {

using metadata::FilterScope;

Filter filter_of(std::string_view text, FilterScope scope) {
    const Result<Filter> filter = Filter::parse(text, scope);
    EXPECT_TRUE(filter) << text << ": " << filter.error().detail;
    return filter.value_or(Filter{});
}

bool verdict_of(const Filter& filter, const FilterInput& message) {
    const Filter::Verdict verdict = filter.explain(message);
    EXPECT_EQ(verdict.matches, filter.matches(message));
    EXPECT_FALSE(verdict.reasons.empty());
    return verdict.matches;
}

bool body_matches(std::string_view filter, std::string_view body) {
    const wire::AttributeList none;
    return verdict_of(filter_of(filter, FilterScope::body), FilterInput(body, none));
}

bool attributes_match(std::string_view filter, const wire::AttributeList& attributes) {
    return verdict_of(filter_of(filter, FilterScope::attributes), FilterInput(R"({"k": "body"})", attributes));
}

struct ValueCase {
    std::string_view listed;
    std::vector<std::string_view> matching;
    std::vector<std::string_view> others;
};

void check_values(const std::vector<ValueCase>& cases) {
    for (const auto& [listed, matching, others] : cases) {
        const std::string filter = fmt::format(R"({{"k": [{}]}})", listed);
        for (const std::string_view value : matching) {
            EXPECT_TRUE(body_matches(filter, fmt::format(R"({{"k": {}}})", value))) << listed << " on " << value;
        }
        for (const std::string_view value : others) {
            EXPECT_FALSE(body_matches(filter, fmt::format(R"({{"k": {}}})", value))) << listed << " on " << value;
        }
    }
}

TEST(Filter, without_keys_matches_everything) {
    for (const std::string_view text : {"", "{}", " { } "}) {
        EXPECT_TRUE(filter_of(text, FilterScope::body).matches_everything());
        EXPECT_TRUE(body_matches(text, "no JSON"));
        EXPECT_TRUE(attributes_match(text, {}));
    }
}

TEST(Filter, compares_values_of_the_same_type) {
    check_values({
        {R"("z", "a", "m")", {R"("a")", R"("z")", R"("\u006d")", R"(["x", "m"])"}, {R"("A")", R"("aa")", "[]", "{}"}},
        {R"("", "1", "true")", {R"("")", R"("1")"}, {"1", "true", "null"}},
        {R"("a\u0000b")", {R"("a\u0000b")"}, {R"("a")"}},
        {"true, null", {"true", "null"}, {"false", R"("true")", "1", R"("null")"}},
        {"301.5, -2, 0", {"3.015e2", "30150E-2", "-2.0", "-0", "0e99", "1e-300"}, {"301", "2", R"("301.5")", "false"}},
        {"1.00001", {"1.000019"}, {"1", "1.00002"}},
        {"9007199254740993", {"9007199254740993"}, {"9007199254740992"}},
    });
}

TEST(Filter, matches_parts_of_strings) {
    check_values({
        {R"({"prefix": "ba"})", {R"("ba")", R"("ball")"}, {R"("b")", R"("aba")", R"("Ball")"}},
        {R"({"prefix": "1"}, {"prefix": "*"})", {R"("12")", R"("*a")"}, {"12", R"("a")"}},
        {R"({"suffix": ".png"})", {R"("a.png")"}, {R"("a.png2")", R"("png")"}},
        {R"({"equals-ignore-case": "TenNis"})", {R"("tennis")", R"("TENNIS")"}, {R"("tennis ")", R"("tennit")"}},
        {R"({"equals-ignore-case": "ÉŁЯΣ€"})", {R"("éłяσ€")", R"("éŁяς€")"}, {R"("èłяσ€")"}},
        {R"({"wildcard": "ab*ba"})", {R"("abba")", R"("ab-ba")"}, {R"("aba")", R"("abbax")"}},
        {R"({"wildcard": "*aab*b*"})", {R"("aaabb")", R"("xaabxbx")"}, {R"("aab")", R"("baab")", R"("")"}},
        {R"({"wildcard": "a\\*\\\\*"})", {R"("a*\\")", R"("a*\\z")"}, {R"("ab\\")"}},
        {R"({"wildcard": "a"})", {R"("a")"}, {R"("aa")"}},
        {R"({"cidr": "10.0.0.0/24"})", {R"("10.0.0.255")"}, {R"("10.0.1.0")", R"("10.0.0.256")", "10"}},
        {R"({"cidr": "2001:db8::/64"})", {R"("2001:0db8:0:0:1::1")"}, {R"("2001:db8:0:1::")"}},
    });
}

TEST(Filter, matches_ranges_of_numbers) {
    check_values({
        {R"({"numeric": ["=", 5]})", {"5", "5.0"}, {"5.00001", "4.99999", R"("5")"}},
        {R"({"numeric": [">", 0, "<=", 150]})", {"0.00001", "150", "[-1, 7]"}, {"0", "150.00001", "[-1, 151]"}},
        {R"({"numeric": [">=", -1.5, "<", 0]})", {"-1.5", "-0.00001"}, {"-1.50001", "0", "null"}},
        {R"({"numeric": ["<", 0]})", {"-1e300"}, {"1e300"}},
        {R"({"numeric": [">", 1700000000000]})", {"1700000000001", "1e300"}, {"1700000000000"}},
    });
}

TEST(Filter, anything_but_needs_one_value_that_is_not_listed) {
    check_values({
        {R"({"anything-but": "a"})", {R"("b")", "1", R"(["a", "b"])"}, {R"("a")", R"(["a"])", "[]"}},
        {R"({"anything-but": [100, 500]})", {"101", "[100, 50]"}, {"1e2", "[100, 500]"}},
        {R"({"anything-but": {"prefix": "a"}})", {R"("ba")"}, {R"("ab")"}},
        {R"({"anything-but": {"suffix": ["a", "b"]}})", {R"("ac")"}, {R"("ca")", R"("cb")"}},
        {R"({"anything-but": {"equals-ignore-case": "a"}})", {R"("b")"}, {R"("A")"}},
        {R"({"anything-but": {"wildcard": "*a*"}})", {R"("bb")"}, {R"("bab")"}},
        {R"({"anything-but": "a"}, {"anything-but": "b"})", {R"("a")", R"("b")"}, {}},
    });
    EXPECT_FALSE(body_matches(R"({"k": [{"anything-but": "a"}]})", R"({"other": 1})"));
}

TEST(Filter, exists_is_about_leaves) {
    check_values({
        {R"({"exists": true})", {"0", "false", R"("a")", "[1]"}, {"null", R"("")", "[]", R"({"a": 1})"}},
        {R"({"exists": false})", {"[]", R"({"a": 1})"}, {"0", "null", R"("")"}},
    });
    EXPECT_TRUE(body_matches(R"({"a": {"b": ["x", {"exists": false}]}})", "{}"));
    const std::string_view absent = R"({"k": [{"exists": false}]})";
    EXPECT_TRUE(attributes_match(absent, {{"other", "String", "a"}}));
    EXPECT_FALSE(attributes_match(absent, {{"k", "String", "a"}}));
    EXPECT_FALSE(attributes_match(absent, {}));
}

TEST(Filter, reads_attributes_by_their_type) {
    const std::string_view filter = R"({"k": ["a", "body", 0.5, true]})";
    const std::vector<wire::MessageAttribute> matching{
        {"k", "String", "a"},          {"k", "String.custom", "a"},       {"k", "Number", "+.50"},
        {"k", "Number.float", "5e-1"}, {"k", "String.Array", "[1,true]"}, {"k", "String.Array", R"(["b", "a"])"},
        {"k", "String.Array", "0.5"}};
    for (const wire::MessageAttribute& one : matching) EXPECT_TRUE(attributes_match(filter, {one})) << one.value;
    const std::vector<wire::MessageAttribute> others{
        {"k", "Binary", "a"},        {"k", "String", "0.5"},     {"k", "String", "true"},
        {"k", "String", R"(["a"])"}, {"k", "String.Array", "a"}, {"k", "String.Array", R"([{"k": "a"}])"},
        {"K", "String", "a"}};
    for (const wire::MessageAttribute& one : others) EXPECT_FALSE(attributes_match(filter, {one})) << one.value;
    EXPECT_TRUE(attributes_match(R"({"a.b": ["x"], "c": ["y"]})",
                                 {{"a.b", "String.Array", R"(["x"])"}, {"c", "String.Array", R"(["y"])"}}));
}

TEST(Filter, follows_nested_and_dotted_keys_through_arrays) {
    for (const std::string_view filter :
         {R"({"a": {"b": {"c": [1]}}})", R"({"a.b.c": [1]})", R"({"a": {"b.c": [1]}})"}) {
        for (const std::string_view body : {R"({"a": {"b": {"c": 1}}})", R"({"a.b": {"c": 1}})", R"({"a.b.c": 1})",
                                            R"({"x": [{}], "a": [{"b": 1}, {"b": [[{"c": [2, 1]}]]}]})"}) {
            EXPECT_TRUE(body_matches(filter, body)) << filter << body;
        }
        for (const std::string_view body :
             {R"({"a": {"c": 1}})", R"({"a": {"b": 1}})", R"({"a": {"b": {"c": {"": 1}}}})",
              R"({"a.": {"": {"c": 1}}})", R"({"a.b.cd": 1})", R"({"c": 1})"}) {
            EXPECT_FALSE(body_matches(filter, body)) << filter << body;
        }
    }
}

TEST(Filter, needs_all_keys_and_one_branch_of_each_or) {
    const std::string_view filter =
        R"({"a": [1], "$or": [{"b": [1]}, {"c": [1], "d": {"$or": [{"e": [1]}, {"f": [1]}]}}]})";
    EXPECT_TRUE(body_matches(filter, R"({"a": 1, "b": 1})"));
    EXPECT_TRUE(body_matches(filter, R"({"a": 1, "c": 1, "d": {"f": 1}})"));
    EXPECT_FALSE(body_matches(filter, R"({"b": 1})"));
    EXPECT_FALSE(body_matches(filter, R"({"a": 1, "c": 1, "f": 1})"));
    EXPECT_FALSE(body_matches(filter, R"({"a": 1, "d": {"f": 1}})"));
    EXPECT_TRUE(body_matches(R"({"$or": [{"prefix": "a"}, {"prefix": "b"}]})", R"({"$or": "bc"})"));
    EXPECT_TRUE(body_matches(R"({"a": [1], "a": [2]})", R"({"a": 2})"));
}

TEST(Filter, fails_on_a_body_that_is_no_json_object) {
    using namespace std::string_view_literals;
    for (const std::string_view body :
         {""sv, "text"sv, "[{}]"sv, "1"sv, "{"sv, "{} {}"sv, "{}\0"sv, "{\"a\":\"\xff\"}"sv}) {
        EXPECT_FALSE(body_matches(R"({"k": [{"exists": false}]})", body)) << body;
    }
}

TEST(Filter, reads_half_a_surrogate_pair_and_numbers_of_any_size) {
    const std::string filter = R"({"k": ["\ud83d\ude00 1e999"], "n": [{"numeric": ["=", -12.25]}]})";
    for (const std::string_view odd : {R"("\ud83d")", R"("\uD83D\n\"")", R"("\\ud83d\ud83dx")", "1e309", "-0.5E+400"}) {
        EXPECT_TRUE(body_matches(filter, fmt::format(R"({{"x": {}, "k": "\ud83d\ude00 1e999", "n": -12.25}})", odd)))
            << odd;
    }
    EXPECT_TRUE(body_matches(R"({"n": [{"numeric": [">", 1000]}]})", R"({"n": 1e309})"));
    EXPECT_FALSE(body_matches(R"({"k": ["a"]})", R"({"k": "a", "x": "\ud83d)"));
}

TEST(Filter, takes_a_body_of_any_depth) {
    const size_t depth = 200'000;
    EXPECT_TRUE(
        body_matches(R"({"k": [1]})", R"({"k":)" + std::string(depth, '[') + "1" + std::string(depth, ']') + "}"));
}

TEST(Filter, gives_up_when_its_steps_are_spent) {
    const Filter filter = filter_of(R"({"k": [{"anything-but": {"wildcard": "*ab*"}}]})", FilterScope::attributes);
    const wire::AttributeList attributes{{"k", "String", std::string(1000, 'a')}};
    const FilterInput enough("", attributes, 2000);
    EXPECT_TRUE(filter.matches(enough));
    EXPECT_GE(enough.steps_left(), 0);
    const FilterInput scarce("", attributes, 500);
    EXPECT_FALSE(filter.matches(scarce));
    EXPECT_FALSE(verdict_of(filter, FilterInput("", attributes, 500)));
    EXPECT_LT(scarce.steps_left(), 0);
}

TEST(Filter, explains_only_the_keys_that_decide) {
    const Filter filter = filter_of(R"({"a": ["x"], "b": [1], "$or": [{"c": [1]}, {"d": [1]}]})", FilterScope::body);
    const wire::AttributeList none;
    const auto reasons = [&](std::string_view body) { return filter.explain(FilterInput(body, none)).reasons; };
    using Reasons = std::vector<std::string>;
    EXPECT_EQ(reasons(R"({"a": "x", "b": [2, 1], "d": 1})"),
              (Reasons{R"("a" is "x", which the filter accepts.)", R"("b" has 1, which the filter accepts.)",
                       R"("d" is 1, which the filter accepts.)"}));
    EXPECT_EQ(reasons(R"({"a": "x", "b": [2, 3], "c": 1})"),
              Reasons{R"("b" has 2 values, and the filter accepts none.)"});
    EXPECT_EQ(reasons(R"({"a": "x", "b": 1, "c": "1"})"),
              (Reasons{R"("c" is "1", which the filter does not accept.)",
                       R"("d" has no value, which the filter does not accept.)"}));
    EXPECT_EQ(reasons("text"), Reasons{"The body is not a JSON object."});
}

}  // namespace
}  // namespace quern::topic
