#include <gtest/gtest.h>

#include <filesystem>

#include "system/os/os_env.h"

namespace quern::os {
namespace {

auto open_descriptors() { return std::distance(std::filesystem::directory_iterator("/proc/self/fd"), {}); }

// A removed node ends while a segment of its log is being made. The callback that held the file was destroyed after the
// disk, and the file then gave its last job to a lane that was gone.
TEST(EndOfEnvironment, closes_files_that_only_jobs_under_way_hold) {
    std::string folder = std::filesystem::temp_directory_path() / "quern-end-XXXXXX";
    ASSERT_NE(::mkdtemp(folder.data()), nullptr);
    OsOptions options;
    options.data_directory = folder;
    OsEnv::open(options).value().reset();  // what is made once in a process is not counted
    const auto before = open_descriptors();
    for (int round = 0; round < 20; ++round) {
        const std::unique_ptr<OsEnv> os = OsEnv::open(options).value();
        for (const char* name : {"first", "second", "third"}) {
            std::shared_ptr<File> file;
            os->env().disk.open(name, OpenMode::create_or_open,
                                [&file](Result<std::unique_ptr<File>> opened) { file = std::move(opened).value(); });
            os->run_until([&file] { return file != nullptr; }, Instant::never());
            file->write_at_durable(0, Buffer::copy_of(std::string(1 << 20, 'x')), [file](const Result<void>&) {});
        }
    }
    EXPECT_EQ(open_descriptors(), before);
    std::filesystem::remove_all(folder);
}

}  // namespace
}  // namespace quern::os
