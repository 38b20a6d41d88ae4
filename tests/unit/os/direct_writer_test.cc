#include "system/os/disk/direct_writer.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <linux/magic.h>
#include <sys/mman.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "system/os/os_env.h"
#include "tests/conformance/temporary_folder.h"

namespace quern::os {
namespace {

constexpr size_t block = log_block_bytes;
constexpr size_t buffer = DirectWriter::buffer_bytes;

std::string pattern(size_t size_bytes) {
    std::string text;
    for (size_t i = 0; text.size() < size_bytes; ++i) text += std::to_string(i) + ",";
    return text.substr(0, size_bytes);
}

std::string contents(int file) {
    std::string text(*size_of(file), '?');
    EXPECT_EQ(::pread(file, text.data(), text.size(), 0), static_cast<ssize_t>(text.size()));
    return text;
}

// The two descriptors are of different files here, so that a test sees which one a write took.
class DirectWrites : public testing::Test {
protected:
    ~DirectWrites() override { file_.close(); }

    int make(const char* name) const { return ::open((folder_.path() + name).c_str(), O_RDWR | O_CREAT, 0600); }
    Result<void> write(uint64_t offset_bytes, const std::string& text, size_t part_bytes = 1000,
                       Durability durability = Durability::none) {
        std::vector<ByteSpan> parts;
        for (size_t at = 0; at < text.size(); at += part_bytes) {
            parts.push_back(as_bytes(std::string_view(text).substr(at, part_bytes)));
        }
        return writer_.write(file_, offset_bytes, parts, durability);
    }
    void replace_direct(const char* path) { ::close(std::exchange(file_.direct, ::open(path, O_WRONLY))); }

    conformance::TemporaryFolder folder_;
    FileDescriptors file_{.cached = make("/cached"), .direct = make("/direct")};
    DirectWriter writer_;
};

TEST_F(DirectWrites, take_whole_blocks_of_any_number_in_any_parts) {
    for (const size_t size : {block, buffer - block, buffer, buffer + block, 2 * buffer, 2 * buffer + block}) {
        for (const size_t part : {size_t{1000}, block, size}) {
            ASSERT_TRUE(set_size(file_.direct, 0));
            const std::string text = pattern(size);
            ASSERT_TRUE(write(block, text, part));
            EXPECT_TRUE(contents(file_.direct) == std::string(block, '\0') + text) << size << " in parts of " << part;
        }
    }
    EXPECT_EQ(contents(file_.cached), "");
}

// Zeros are not copied into the buffer where it has them already.
TEST_F(DirectWrites, of_zeros_and_of_data_do_not_leak_into_each_other) {
    const auto write_zeros = [&](size_t size_bytes) {
        const std::vector<ByteSpan> parts(size_bytes / block, Buffer::zeros(block).span());
        EXPECT_TRUE(set_size(file_.direct, 0) && writer_.write(file_, 0, parts, Durability::none));
        EXPECT_TRUE(contents(file_.direct) == std::string(size_bytes, '\0')) << size_bytes;
    };
    for (const size_t data_bytes : {8 * block, block, buffer}) {
        const std::string text = pattern(data_bytes);
        const std::vector<ByteSpan> parts{Buffer::zeros(block).span(), as_bytes(text)};
        ASSERT_TRUE(set_size(file_.direct, 0) && writer_.write(file_, 0, parts, Durability::none));
        EXPECT_TRUE(contents(file_.direct) == std::string(block, '\0') + text) << data_bytes;
        for (const size_t size : {2 * block, block, 4 * block, buffer + block}) write_zeros(size);
    }
}

TEST_F(DirectWrites, leave_parts_of_blocks_to_the_page_cache) {
    ASSERT_TRUE(write(0, "x"));
    ASSERT_TRUE(write(1, pattern(block)));
    EXPECT_EQ(contents(file_.cached), "x" + pattern(block));
    EXPECT_EQ(contents(file_.direct), "");
}

TEST_F(DirectWrites, need_no_direct_descriptor) {
    ::close(std::exchange(file_.direct, -1));
    ASSERT_TRUE(write(0, pattern(block)));
    EXPECT_EQ(contents(file_.cached), pattern(block));
}

TEST_F(DirectWrites, that_are_refused_as_invalid_go_to_the_page_cache) {
    replace_direct("/proc/self/oom_score_adj");  // it refuses what is not a number
    const std::string text = pattern(block);
    const ByteSpan bytes = as_bytes(text);
    EXPECT_TRUE(writer_.is_direct(file_, 0, Parts(&bytes, 1)));
    ASSERT_TRUE(write(0, text));
    EXPECT_EQ(contents(file_.cached), text);
    EXPECT_FALSE(writer_.is_direct(file_, 0, Parts(&bytes, 1)));
}

TEST_F(DirectWrites, that_are_refused_as_invalid_are_still_synced) {
    replace_direct("/proc/self/oom_score_adj");
    ::close(std::exchange(file_.cached, ::open("/dev/null", O_WRONLY)));  // it takes all bytes, and refuses a sync
    const Result<void> written = write(0, pattern(block), block, Durability::whole_file);
    ASSERT_FALSE(written);
    EXPECT_TRUE(written.error().detail.starts_with("sync")) << written.error().detail;
}

// The file is this process's memory, in which there is room for the last piece alone.
TEST_F(DirectWrites, fail_if_any_piece_does) {
    replace_direct("/proc/self/mem");
    void* mapped = ::mmap(nullptr, buffer + block, PROT_READ, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    ASSERT_EQ(::mprotect(static_cast<char*>(mapped) + buffer, block, PROT_READ | PROT_WRITE), 0);
    const auto offset_bytes = reinterpret_cast<uintptr_t>(mapped);
    if (!write(offset_bytes + buffer, pattern(block))) GTEST_SKIP() << "/proc/self/mem cannot be written here";
    EXPECT_FALSE(write(offset_bytes, pattern(buffer + block)));
    ::munmap(mapped, buffer + block);
}

TEST_F(DirectWrites, that_fail_otherwise_are_not_tried_again) {
    replace_direct("/dev/full");
    for (const size_t size : {block, buffer + block}) {
        const Result<void> written = write(0, pattern(size));
        ASSERT_FALSE(written);
        EXPECT_EQ(written.error().code, ErrorCode::no_space);
    }
    EXPECT_EQ(contents(file_.cached), "");
}

size_t cached_pages(const std::string& path) {
    const size_t size = std::filesystem::file_size(path);
    const int file = ::open(path.c_str(), O_RDONLY);
    void* mapped = ::mmap(nullptr, size, PROT_READ, MAP_SHARED, file, 0);
    std::vector<unsigned char> pages(size / block);
    EXPECT_EQ(::mincore(mapped, size, pages.data()), 0);
    ::munmap(mapped, size);
    ::close(file);
    return static_cast<size_t>(std::count_if(pages.begin(), pages.end(), [](unsigned char p) { return p & 1; }));
}

TEST(LogFile, leaves_nothing_in_the_page_cache) {
    conformance::TemporaryFolder folder;
    struct statfs system {};
    ASSERT_EQ(::statfs(folder.path().c_str(), &system), 0);
    if (system.f_type != EXT4_SUPER_MAGIC && system.f_type != XFS_SUPER_MAGIC) GTEST_SKIP() << "needs ext4 or XFS";
    OsOptions options;
    options.data_directory = folder.path();
    const std::unique_ptr<OsEnv> os = std::move(*OsEnv::open(options));
    Env env = os->env();
    std::unique_ptr<File> file;
    int done = 0;
    const auto count = [&](const Result<void>& result) { done += result ? 1 : 0; };
    env.disk.open_log("log", OpenMode::create_new, [&](Result<std::unique_ptr<File>> opened) {
        file = std::move(*opened);
        file->allocate(buffer, count);
        file->write_at(0, Buffer::copy_of(pattern(block)), count);
        file->write_at_durable(block, Buffer::copy_of(pattern(block)), count);
    });
    ASSERT_TRUE(os->run_until([&] { return done == 3; }, env.clock.now() + Duration::seconds(20)));
    EXPECT_EQ(cached_pages(folder.path() + "/log"), 0u);
}

}  // namespace
}  // namespace quern::os
