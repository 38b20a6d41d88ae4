#include <fmt/format.h>
#include <gtest/gtest.h>

#include "system/base/limits.h"
#include "system/topic/filter.h"

namespace quern::topic {
namespace {

// Returns the error's detail without its usual beginning; empty if the policy is accepted.
std::string mistake_in(std::string_view text, metadata::FilterScope scope = metadata::FilterScope::body) {
    const Result<Filter> filter = Filter::parse(text, scope);
    if (filter) return {};
    EXPECT_EQ(filter.error().code, ErrorCode::invalid_argument);
    constexpr std::string_view usual = "FilterPolicy: ";
    const std::string& detail = filter.error().detail;
    return detail.starts_with(usual) ? detail.substr(usual.size()) : "only: " + detail;
}

std::string list_of(size_t count, std::string_view element = "1") {
    std::string list;
    for (size_t i = 0; i < count; ++i) list.append(i == 0 ? "[" : ",").append(element);
    return list + "]";
}

TEST(FilterPolicy, names_a_wrong_shape) {
    EXPECT_TRUE(mistake_in("{").starts_with("failed to parse JSON. At byte 1: "));
    EXPECT_EQ(mistake_in("[]"), "Filter is not an object");
    EXPECT_EQ(mistake_in(R"({"{k}": "v"})"), R"("{k}" must be an object or an array)");
    EXPECT_EQ(mistake_in(R"({"k": []})"), "Empty arrays are not allowed");
    EXPECT_EQ(mistake_in(R"({"k": {}})"), "Empty objects are not allowed");
    EXPECT_EQ(mistake_in(R"({"$or": [{"a": [1]}, {}]})"), "Empty objects are not allowed");
    EXPECT_EQ(mistake_in(R"({"$or": [{"a": [1]}]})"), "Unrecognized match type a");
    const metadata::FilterScope flat = metadata::FilterScope::attributes;
    EXPECT_EQ(mistake_in(R"({"a": {"b": [1]}})", flat),
              "only: Filter policy scope MessageAttributes does not support nested filter policy");
    EXPECT_EQ(mistake_in(R"({"a": {"suffix": "x"}})", flat), R"("suffix" must be an object or an array)");
    EXPECT_EQ(mistake_in(R"({"$or": [{"a": [1]}, {"b": [1]}]})", flat), "");
}

TEST(FilterPolicy, names_a_wrong_match) {
    const std::pair<std::string_view, std::string_view> cases[] = {
        {"[1]", "Match value must be String, number, true, false, or null"},
        {"{}", "Match expression name not found"},
        {R"({"regex": "a"})", "Unrecognized match type regex"},
        {R"({"prefix": "a", "suffix": "b"})", "Only one key allowed in match expression"},
        {R"({"suffix": ["a"]})", "suffix match pattern must be a string"},
        {R"({"exists": "no"})", "exists match pattern must be either true or false."},
        {R"({"anything-but": []})", "Empty arrays are not allowed"},
        {R"({"anything-but": [[1]]})", "Match value must be String, number, true, false, or null"},
        {R"({"anything-but": {"exists": true}})", "Unsupported anything-but pattern: exists"},
        {R"({"anything-but": {"prefix": false}})", "prefix match pattern must be a string"},
        {R"({"cidr": 1})", "prefix match pattern must be a string"},
        {R"({"cidr": "10.0.0.1"})", "Malformed CIDR, one '/' required"},
        {R"({"cidr": "a/6b"})", "Malformed CIDR, mask bits must be an integer"},
        {R"({"cidr": "x.1/8"})", "Nonstandard IP address: x.1"},
        {R"({"cidr": "10.0.0.0/33"})", "Malformed CIDR, the address does not have 33 bits"},
        {R"({"wildcard": "a**"})", "Consecutive wildcard characters at pos 1"},
        {R"({"wildcard": "a\\"})", "Invalid escape character at pos 1"},
        {R"({"wildcard": "*a*b*c*"})", "A wildcard pattern can not have more than 3 wildcard characters"},
        {R"({"numeric": 1})", "Value of numeric must be an array."},
        {R"({"numeric": []})", "Invalid member in numeric match: ]"},
        {R"({"numeric": [1, "<"]})", "Invalid member in numeric match: 1"},
        {R"({"numeric": ["!=", 1]})", "Unrecognized numeric range operator: !="},
        {R"({"numeric": ["=", "1"]})", "Value of equals must be numeric"},
        {R"({"numeric": [">="]})", "Value of >= must be numeric"},
        {R"({"numeric": ["<", 9, ">", 1]})", "Too many elements in numeric expression"},
        {R"({"numeric": [">", 1, 2]})", "Bad value in numeric range: 2"},
        {R"({"numeric": [">", 1, ">", 2]})", "Bad numeric range operator: >"},
        {R"({"numeric": [">", 1, "<="]})", "Value of <= must be numeric"},
        {R"({"numeric": [">=", 1, "<=", 1]})", "Bottom must be less than top"},
        {R"({"numeric": [">", 1, "<", 2, "<"]})", "Too many terms in numeric range expression"},
    };
    for (const auto& [match, expected] : cases) EXPECT_EQ(mistake_in(fmt::format(R"({{"k": [{}]}})", match)), expected);
}

TEST(FilterPolicy, has_at_most_five_keys_in_each_alternative) {
    EXPECT_EQ(mistake_in(R"({"a": [1], "b": [1], "c": [1], "d": [1], "$or": [{"e": [1]}, {"f": [1]}]})"), "");
    EXPECT_EQ(mistake_in(R"({"a": [1], "b": [1], "c": [1], "d": [1], "e": {"f": [1], "g": [1]}})"),
              "Filter policy can not have more than 5 keys");
}

TEST(FilterPolicy, has_at_most_150_combinations) {
    const auto allows = [](std::string_view form, size_t most) {
        EXPECT_EQ(mistake_in(fmt::format(fmt::runtime(form), list_of(most))), "") << form;
        EXPECT_EQ(mistake_in(fmt::format(fmt::runtime(form), list_of(most + 1))), "Filter policy is too complex");
    };
    allows(R"({{"a": {}}})", 150);
    allows(R"({{"a": {}, "b": [1, 2, 3]}})", 50);
    allows(R"({{"a": {{"b": {{"c": {}}}}}}})", 50);
    allows(R"({{"a": [1, 2], "$or": [{{"b": {}}}, {{"c": [1, 2, 3, 4, 5]}}]}})", 70);
    const auto nested = [](size_t depth) {
        std::string text;
        for (size_t i = 0; i < depth; ++i) text += R"({"":)";
        return text + "[1]" + std::string(depth, '}');
    };
    EXPECT_EQ(mistake_in(nested(150)), "");
    EXPECT_EQ(mistake_in(nested(1600)), "Filter policy is too complex");
}

TEST(FilterPolicy, has_at_most_100_points_for_wildcards) {
    const auto with = [](size_t count, std::string_view match) {
        return mistake_in(R"({"k":)" + list_of(count, match) + "}");
    };
    EXPECT_EQ(with(10, R"({"wildcard": "a*"})"), "");
    EXPECT_NE(with(11, R"({"wildcard": "a*"})"), "");
    EXPECT_EQ(with(3, R"({"wildcard": "*a*b*"})"), "");
    EXPECT_NE(with(4, R"({"wildcard": "*a*b*"})"), "");
    EXPECT_EQ(with(150, R"({"anything-but": {"prefix": "a"}})"), "");
}

TEST(FilterPolicy, has_a_largest_size) {
    std::string text = R"({"k": [1]})";
    text.resize(limits::filter_bytes_max, ' ');
    EXPECT_EQ(mistake_in(text), "");
    EXPECT_EQ(mistake_in(text + ' '), "Filter policy is larger than 8 KiB");
}

}  // namespace
}  // namespace quern::topic
