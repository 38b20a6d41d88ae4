#include "system/wire/publication.h"

#include <gtest/gtest.h>

#include "system/base/limits.h"

namespace quern::wire {
namespace {

using namespace std::string_literals;

std::string detail_of(const Publication& publication) {
    const Result<std::string> bytes = encode_publication(publication);
    return bytes ? "" : bytes.error().detail;
}

TEST(Publication, has_its_documented_bytes) {
    EXPECT_EQ(encode_publication({}).value(), "");
    EXPECT_EQ(decode_publication(""), Publication{});
    const Publication sorted{
        "Hi", {{{"a", "Number", "1"}, {"b", "String.Array", "[]"}}, {{"AWSTraceHeader", "String", "t"}}}};
    Publication given = sorted;
    std::swap(given.attributes.user[0], given.attributes.user[1]);
    const std::string bytes = "\5\2\0Hi\2\0\0\1\0\0a1\1\0\6\2\0\0b.Array[]\4\15\0\1\0\0AWSTraceHeadert"s;
    EXPECT_EQ(encode_publication(given).value(), bytes);
    EXPECT_EQ(decode_publication(bytes), sorted);
    EXPECT_EQ(counted_bytes(sorted), 8u + 15u);
}

TEST(Publication, may_have_many_attributes_and_a_subject_of_100_characters) {
    Publication publication;
    for (int i = 100; i < 400; ++i) publication.attributes.user.push_back({std::to_string(i), "Binary", "\xff"});
    for (int i = 0; i < 100; ++i) publication.subject += "€";
    EXPECT_EQ(decode_publication(encode_publication(publication).value()), publication);
    for (const std::string& subject : {publication.subject + "a", "a\nb"s, "a\tb"s, "\x7f"s, "\xc2\x85"s, "\xff"s}) {
        EXPECT_TRUE(detail_of({subject}).starts_with("Subject")) << subject;
    }
}

TEST(Publication, names_what_is_wrong_with_an_attribute) {
    const std::pair<MessageAttribute, std::string_view> cases[] = {
        {{"", "String", "v"}, "must not be empty"},
        {{std::string(257, 'a'), "String", "v"}, "less than 256 bytes"},
        {{".a", "String", "v"}, "starting with character '.'"},
        {{"a.", "String", "v"}, "ending with character '.'"},
        {{"a..b", "String", "v"}, "successive '.'"},
        {{"a^", "String", "v"}, "'#x5E'"},
        {{"a€", "String", "v"}, "'#x20AC'"},
        {{"aws.a", "String", "v"}, "reserved"},
        {{"a", "Text", "v"}, "'a' has an invalid message attribute type"},
        {{"a", "String.Array", ""}, "non-empty message attribute value for message attribute type 'String.Array'"},
        {{"a", "Number", "one"}, "Could not cast message attribute 'a' value to number."},
        {{"a", "String", "\1"}, "characters that are not allowed"},
        {{"a", "Binary", std::string(limits::message_bytes_max + 1, 'v')}, "too long"},
        {{"z", "String", "v"}, "'z' is given twice"},
    };
    for (const auto& [attribute, words] : cases) {
        const std::string detail = detail_of({"", {{{"z", "String", "v"}, attribute}, {}}});
        EXPECT_NE(detail.find(words), std::string::npos) << words << ": " << detail;
    }
    EXPECT_NE(detail_of({"", {{}, {{"Other", "String", "v"}}}}), "");
}

TEST(Publication, is_not_decoded_from_other_bytes) {
    for (const std::string& bytes : {"\5"s, "\5\0\0"s, "\5\2\0a"s, "\5\1\0\n"s, "\5\1\0a\5\1\0a"s, "\6"s,
                                     "\1\1\0\1\0\0év"s, "\1\0\0\1\0\0bv\1\0\0\1\0\0av"s}) {
        EXPECT_FALSE(decode_publication(bytes)) << testing::PrintToString(bytes);
    }
}

}  // namespace
}  // namespace quern::wire
