#include "system/os/secret_file.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

namespace quern::os {
namespace {

struct SecretFile : testing::Test {
    // Tests run side by side, so each has a file of its own.
    std::string path =
        testing::TempDir() + "secret_file_" + testing::UnitTest::GetInstance()->current_test_info()->name();
    void write(const std::string& text, unsigned mode) {
        std::ofstream(path) << text;
        std::filesystem::permissions(path, std::filesystem::perms{mode});
    }
    void TearDown() override { std::filesystem::remove(path); }
};

TEST_F(SecretFile, has_a_secret_a_line) {
    write("one\n\ntwo\n", 0600);
    EXPECT_EQ(*read_secret_file(path), (std::vector<std::string>{"one", "two"}));
}

TEST_F(SecretFile, keeps_the_bytes_of_a_line_and_skips_blank_ones) {
    write("\xef\xbb\xbf\r\none \r\n \r\n", 0600);
    EXPECT_EQ(*read_secret_file(path), std::vector<std::string>{"one \r"});
}

TEST_F(SecretFile, an_endless_one_is_refused) {
    EXPECT_NE(read_secret_file("/dev/zero").error().detail.find("too large"), std::string::npos);
}

TEST_F(SecretFile, is_refused_if_others_may_read_or_change_it) {
    for (const unsigned mode : {0604U, 0602U, 0620U}) {
        write("one\n", mode);
        const auto refused = read_secret_file(path);
        ASSERT_FALSE(refused.has_value()) << mode;
        EXPECT_EQ(refused.error().code, ErrorCode::permission_denied);
        EXPECT_NE(refused.error().detail.find("chmod 600 " + path), std::string::npos);
    }
    write("one\n", 0640);  // an operator may let a group read the file
    EXPECT_TRUE(read_secret_file(path).has_value());
}

TEST_F(SecretFile, says_what_is_missing) {
    EXPECT_EQ(read_secret_file(path).error().code, ErrorCode::not_found);
    write("\n", 0600);
    EXPECT_EQ(read_secret_file(path).error().code, ErrorCode::not_found);
}

}  // namespace
}  // namespace quern::os
