// Tests the ordinary log, and files that are only appended to.
#include "system/os/log.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "system/os/append_file.h"
#include "tests/conformance/temporary_folder.h"

namespace quern::os {
namespace {

std::string read(const std::string& path) {
    std::ifstream file(path);
    return {std::istreambuf_iterator<char>(file), {}};
}

bool arrives(const std::string& path, std::string_view text) {
    for (int tries = 0; tries < 60 && read(path).find(text) == std::string::npos; ++tries) await_line_writers();
    return read(path).find(text) != std::string::npos;
}

TEST(LogFile, may_be_moved_away_at_any_time) {
    const conformance::TemporaryFolder folder;
    const std::string path = folder.path() + "/quern.log";
    auto log = make_log(LogLevel::info, path);
    ASSERT_TRUE(log.has_value());
    (*log)->write(LogLevel::info, {"test", "line"}, "first");
    ASSERT_TRUE(arrives(path, "test: first"));
    std::filesystem::rename(path, path + ".1");
    (*log)->write(LogLevel::info, {"test", "line"}, "second");
    ASSERT_TRUE(arrives(path, "test: second"));
    EXPECT_NE(read(path + ".1").find("test: first"), std::string::npos);
    EXPECT_EQ(read(path + ".1").find("second"), std::string::npos);
    // No new file can be created, so the old one gets the lines.
    std::filesystem::rename(path, path + ".2");
    std::filesystem::create_directory(path);
    (*log)->write(LogLevel::info, {"test", "line"}, "third");
    EXPECT_TRUE(arrives(path + ".2", "test: third"));
}

TEST(LogFile, that_cannot_be_written_is_found_before_the_start) {
    const conformance::TemporaryFolder folder;
    const std::string log = folder.path() + "/quern.log";
    for (const PathKind kind : {PathKind::file, PathKind::directory}) {
        EXPECT_TRUE(may_write(log, kind).has_value());
    }
    EXPECT_TRUE(may_write(folder.path() + "/not/there/yet", PathKind::directory).has_value());
    EXPECT_FALSE(may_write(folder.path() + "/not/there.log", PathKind::file).has_value());
    EXPECT_TRUE(std::filesystem::is_empty(folder.path())) << "nothing is made";
    std::ofstream(log) << "a line\n";
    EXPECT_TRUE(may_write(log, PathKind::file).has_value());
    EXPECT_FALSE(may_write(log, PathKind::directory).has_value());
    EXPECT_FALSE(may_write(log + "/below", PathKind::file).has_value());
    EXPECT_FALSE(may_write(folder.path(), PathKind::file).has_value());
}

}  // namespace
}  // namespace quern::os
