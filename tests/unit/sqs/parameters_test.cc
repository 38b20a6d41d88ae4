// Strings of JSON are scanned 16 or 64 bytes at a time, so each special byte is tried at each place.
#include "system/sqs/parameters.h"

#include <gtest/gtest.h>

namespace quern::sqs {
namespace {

std::optional<std::string> read_string(const std::string& raw) {
    const Checked<Parameter> tree = parse_json(R"({"a":")" + raw + R"(","b":"behind the string"})");
    return tree ? std::optional<std::string>(tree->members.at("a").text->text()) : std::nullopt;
}

TEST(JsonStrings, end_and_have_escapes_at_any_place) {
    for (size_t before = 0; before < 200; ++before) {
        const std::string plain(before, 'x');
        EXPECT_EQ(read_string(plain), plain);
        EXPECT_EQ(read_string(plain + R"(\")" + plain + R"(\\\u00e4)" + plain), plain + '"' + plain + "\\ä" + plain);
        EXPECT_FALSE(parse_json(R"({"a":")" + plain));
    }
}

TEST(JsonStrings, take_every_byte_but_control_characters_at_any_place) {
    for (size_t before = 0; before < 18; ++before) {
        for (int byte = 0; byte < 256; ++byte) {
            if (byte == '"' || byte == '\\') continue;
            const std::string raw = std::string(before, 'x') + static_cast<char>(byte) + std::string(16, 'y');
            ASSERT_EQ(read_string(raw), byte < 0x20 ? std::nullopt : std::optional(raw)) << byte << " at " << before;
        }
    }
}

TEST(JsonValues, keep_their_texts_beside_strings_that_shrink) {
    const Checked<Parameter> tree = parse_json(R"({"\u0061":"\u0062\n","n":-12.5e3,"list":[7,"\t",true],"z":0})");
    ASSERT_TRUE(tree);
    const auto text = [](const Parameter& parent, const char* name) { return parent.members.at(name).text->text(); };
    EXPECT_EQ(text(*tree, "a"), "b\n");
    EXPECT_EQ(text(*tree, "n"), "-12.5e3");
    EXPECT_EQ(text(tree->members.at("list"), "1"), "7");
    EXPECT_EQ(text(tree->members.at("list"), "2"), "\t");
    EXPECT_EQ(text(tree->members.at("list"), "3"), "true");
    EXPECT_EQ(text(*tree, "z"), "0");
}

TEST(JsonStrings, are_not_read_beyond_the_end_of_the_body) {
    const std::string longer = R"({"a":")" + std::string(40, 'x') + R"("})";
    for (size_t size = 6; size < 30; ++size) {
        const Checked<Parameter> tree = parse_json(longer.substr(0, size));
        ASSERT_FALSE(tree);
        EXPECT_NE(tree.error().message.find("at byte " + std::to_string(size) + '.'), std::string::npos) << size;
    }
}

}  // namespace
}  // namespace quern::sqs
