#include "system/sqs/text.h"

#include <gtest/gtest.h>

#include "system/sqs/output.h"

namespace quern::sqs {
namespace {

TEST(Text, a_byte_is_judged_alike_at_every_place) {
    for (int byte = 0; byte < 256; ++byte) {
        const bool allowed = (byte >= 0x20 && byte < 0x80) || byte == '\t' || byte == '\n' || byte == '\r';
        for (size_t at = 0; at < 40; ++at) {
            std::string text(40, at % 2 == 0 ? ' ' : '\x7f');
            text[at] = static_cast<char>(byte);
            ASSERT_EQ(is_text(text), allowed) << byte << " at " << at;
        }
    }
    EXPECT_TRUE(
        is_text("1234567\xc3\xa4"
                "12345678"));
}

TEST(Text, a_uuid_has_all_digits_in_order) {
    EXPECT_EQ(uuid_text(0x0123456789abcdef, 0xf0e1d2c3b4a59687), "01234567-89ab-cdef-f0e1-d2c3b4a59687");
}

TEST(Text, bytes_behind_line_ends_and_wide_characters_are_checked) {
    const std::string good = "line\n" + std::string(20, 'x') + "\xc3\xa4\t" + std::string(20, 'y');
    EXPECT_TRUE(is_text(good + good));
    for (const char* bad : {"\x01", "\xc3", "\xef\xbf\xbe"}) EXPECT_FALSE(is_text(good + bad + good)) << bad;
}

TEST(Text, output_escapes_characters_at_any_distance) {
    const auto written = [](Format format, const std::string& value) {
        Output output(format);
        output.text("a", value);
        return output.take();
    };
    for (size_t distance = 0; distance < 300; ++distance) {
        const auto spaced = [plain = std::string(distance, 'x')](std::initializer_list<const char*> parts) {
            std::string text = plain;
            for (const char* part : parts) text += part + plain;
            return text;
        };
        const std::string value = spaced({"\"", "&", "\\", "<", "\n", ">", "\r", "\t"});
        ASSERT_EQ(written(Format::json, value),
                  R"({"a":")" + spaced({"\\\"", "&", "\\\\", "<", "\\n", ">", "\\r", "\\t"}) + "\"}");
        ASSERT_EQ(written(Format::xml, value),
                  "<a>" + spaced({"\"", "&amp;", "\\", "&lt;", "\n", "&gt;", "&#xD;", "\t"}) + "</a>");
    }
}

TEST(Text, a_form_is_decoded_at_any_place) {
    for (size_t distance = 0; distance < 40; ++distance) {
        const std::string plain(distance, 'x');
        EXPECT_EQ(parse_fields("a=" + plain + '+' + plain + "%2b%25" + plain),
                  (Fields{{"a", plain + ' ' + plain + "+%" + plain}}));
        EXPECT_FALSE(parse_fields("a=" + plain + "%2"));
    }
}

}  // namespace
}  // namespace quern::sqs
