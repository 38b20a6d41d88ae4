// Tests the audit log's file: whole lines in order, rotation by renaming, a full disk.
#include "system/os/audit_file.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <iterator>

#include "system/os/append_file.h"
#include "system/os/os_env.h"
#include "tests/conformance/temporary_folder.h"

namespace quern::os {
namespace {

class AuditFileTest : public ::testing::Test {
protected:
    AuditFileTest() {
        OsOptions options;
        options.log_file = folder_ / "log";
        env_ = std::move(*OsEnv::open(options));
    }

    std::string read(const std::string& name) const {
        std::ifstream in(folder_ / name);
        return std::string(std::istreambuf_iterator<char>(in), {});
    }
    // Runs the loop until the file contains the text. Returns false if that takes longer than ten seconds.
    bool comes(const std::string& name, std::string_view text) {
        const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(10);
        while (read(name).find(text) == std::string::npos) {
            if (std::chrono::steady_clock::now() > until) return false;
            env_->run_until([] { return false; }, env_->env().clock.now() + Duration::milliseconds(10));
        }
        return true;
    }

    conformance::TemporaryFolder temporary_;
    const std::filesystem::path folder_ = temporary_.path();
    std::unique_ptr<OsEnv> env_;
};

TEST_F(AuditFileTest, a_file_that_was_moved_away_is_made_anew) {
    AuditFile audit(env_->log(), folder_ / "audit");
    EXPECT_TRUE(check_appendable(folder_ / "audit").has_value());
    audit.write("{\"a\":1}");
    ASSERT_TRUE(comes("audit", "{\"a\":1}\n"));
    std::filesystem::rename(folder_ / "audit", folder_ / "audit.1");
    audit.write("{\"a\":2}");
    ASSERT_TRUE(comes("audit", "{\"a\":2}\n"));
    EXPECT_EQ(read("audit.1"), "{\"a\":1}\n");
}

TEST_F(AuditFileTest, what_waits_is_written_at_the_end) {
    {
        AuditFile audit(env_->log(), folder_ / "audit");
        for (int i = 0; i < 1000; ++i) audit.write("{\"a\":" + std::to_string(i) + "}");
    }
    const std::string text = read("audit");
    EXPECT_EQ(std::count(text.begin(), text.end(), '\n'), 1000);
    EXPECT_TRUE(text.ends_with("{\"a\":999}\n"));
}

// A missing folder stands in for a full disk.
TEST_F(AuditFileTest, what_cannot_be_written_waits_and_what_is_lost_is_counted) {
    AuditFile audit(env_->log(), folder_ / "later" / "audit");
    EXPECT_FALSE(check_appendable(folder_ / "later" / "audit").has_value());
    const std::string long_line = "{\"a\":\"" + std::string(LineWriter::bytes_max / 2, 'x') + "\"}";
    audit.write("{\"first\":1}");
    ASSERT_TRUE(comes("log", "cannot be opened"));
    for (int i = 0; i < 5; ++i) audit.write(long_line);
    std::filesystem::create_directory(folder_ / "later");
    ASSERT_TRUE(comes("log", "is writable again"));
    audit.write("{\"last\":1}");
    ASSERT_TRUE(comes("later/audit", "{\"last\":1"));
    EXPECT_NE(read("later/audit").find("\"lost_before\":"), std::string::npos);
    EXPECT_TRUE(read("later/audit").starts_with("{\"first\":1}\n"));
}

}  // namespace
}  // namespace quern::os
