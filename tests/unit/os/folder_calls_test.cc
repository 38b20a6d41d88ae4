#include "system/os/disk/folder_calls.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "tests/conformance/temporary_folder.h"

namespace quern::os {
namespace {

struct RemovingALargeFile : testing::Test {
    static constexpr off_t size_bytes = 9 << 20;
    conformance::TemporaryFolder folder;
    std::string path = folder.path() + "/large";

    void SetUp() override { std::ofstream(path) << std::string(size_bytes, 'x'); }

    // Removes `name`, and returns the size that the large file is left with. O_PATH does not count as an open file.
    off_t size_after_removing(const std::string& name, int watcher_flags = O_PATH) const {
        const int watcher = ::open(path.c_str(), watcher_flags | O_CLOEXEC);
        EXPECT_TRUE(remove_file(AT_FDCWD, name).has_value());
        EXPECT_FALSE(std::filesystem::exists(std::filesystem::symlink_status(name)));
        struct stat status {};
        EXPECT_EQ(::fstat(watcher, &status), 0);
        ::close(watcher);
        return status.st_size;
    }
};

TEST_F(RemovingALargeFile, leaves_only_the_last_step_to_its_close) { EXPECT_EQ(size_after_removing(path), 1 << 20); }

TEST_F(RemovingALargeFile, takes_nothing_from_a_reader) { EXPECT_EQ(size_after_removing(path, O_RDONLY), size_bytes); }

TEST_F(RemovingALargeFile, takes_nothing_from_a_hard_link) {
    std::filesystem::create_hard_link(path, path + ".copy");
    EXPECT_EQ(size_after_removing(path), size_bytes);
}

TEST_F(RemovingALargeFile, does_not_follow_a_symbolic_link) {
    std::filesystem::create_symlink(path, path + ".link");
    EXPECT_EQ(size_after_removing(path + ".link"), size_bytes);
}

}  // namespace
}  // namespace quern::os
