#include <gtest/gtest.h>

#include <map>

#include "system/base/base64.h"
#include "system/base/percent_encoding.h"

namespace quern {
namespace {

TEST(Base64, matches_the_examples_of_rfc_4648) {
    const std::map<std::string, std::string> examples = {{"", ""},        {"f", "Zg=="},        {"fo", "Zm8="},
                                                         {"foo", "Zm9v"}, {"foob", "Zm9vYg=="}, {"foobar", "Zm9vYmFy"}};
    for (const auto& [bytes, text] : examples) {
        EXPECT_EQ(to_base64(bytes), text);
        EXPECT_EQ(from_base64(text), bytes);
    }
}

TEST(Base64, has_plus_and_slash_and_refuses_other_characters) {
    EXPECT_EQ(to_base64("\xfb\xff"), "+/8=");
    EXPECT_EQ(from_base64("+/8="), "\xfb\xff");
    for (const char* text : {"-_8=", "Zg", "Zg=", "Z===", "====", "Zg==Zg==", "Zm9v    ", "Zm9\n"}) {
        EXPECT_FALSE(from_base64(text)) << text;
    }
}

TEST(PercentEncoding, keeps_only_unreserved_and_named_characters) {
    EXPECT_EQ(percent_encoded("azAZ09-._~ +/%\xc3\xa4"), "azAZ09-._~%20%2B%2F%25%C3%A4");
    EXPECT_EQ(percent_encoded(std::string_view("/a:\0", 4), "/"), "/a%3A%00");
}

}  // namespace
}  // namespace quern
