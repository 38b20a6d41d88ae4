#include "system/sqs/text.h"

#include <gtest/gtest.h>

namespace quern::sqs {
namespace {

TEST(Text, a_byte_is_judged_alike_at_every_place) {
    for (int byte = 0; byte < 256; ++byte) {
        const bool allowed = (byte >= 0x20 && byte < 0x80) || byte == '\t' || byte == '\n' || byte == '\r';
        for (size_t at = 0; at < 20; ++at) {
            std::string text(20, at % 2 == 0 ? ' ' : '\x7f');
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

}  // namespace
}  // namespace quern::sqs
