#include "system/os/disk/cache_release.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <linux/magic.h>
#include <sys/mman.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>

#include "system/os/os_env.h"
#include "tests/conformance/temporary_folder.h"

namespace quern::os {
namespace {

struct CacheReleases : testing::Test {
    static constexpr uint64_t mib = 1 << 20;
    static constexpr uint64_t piece_bytes = 64 << 10;
    CacheRelease cache;

    // Reads one piece at every `stride_bytes` of 64 MiB. Returns how many bytes were released.
    uint64_t read_file(uint64_t stride_bytes = piece_bytes) {
        uint64_t released = 0;
        for (uint64_t at = 0; at < 64 * mib; at += stride_bytes) {
            const FileRange range = cache.read(at, piece_bytes);
            if (range.empty()) continue;
            EXPECT_LE(range.to_bytes + CacheRelease::lag_bytes, at + piece_bytes);
            released += range.to_bytes - range.from_bytes;
        }
        return released;
    }
};

TEST_F(CacheReleases, follow_a_sequential_reader_at_a_distance) { EXPECT_EQ(read_file(), 60 * mib); }

TEST_F(CacheReleases, spare_what_a_reader_mostly_skips) { EXPECT_EQ(read_file(3 * piece_bytes), 0u); }

TEST_F(CacheReleases, spare_what_is_read_again_until_it_is_overwritten) {
    read_file();
    EXPECT_EQ(read_file(), 0u);
    cache.written(0, piece_bytes);
    EXPECT_EQ(read_file(), 60 * mib);
}

TEST_F(CacheReleases, spare_a_file_that_is_read_in_large_pieces) {
    for (uint64_t at = 0; at < 64 * mib; at += 4 * mib) EXPECT_TRUE(cache.read(at, 4 * mib).empty());
}

TEST_F(CacheReleases, cover_synced_appends_once_but_not_the_end_of_the_file) {
    cache.written(0, mib);
    EXPECT_TRUE(cache.syncing().empty());
    cache.written(mib, 4 * mib);
    const FileRange first = cache.syncing();
    EXPECT_EQ(first.from_bytes, 0u);
    EXPECT_EQ(first.to_bytes, 4 * mib);
    EXPECT_TRUE(cache.syncing().empty());
    cache.written(5 * mib, 2 * mib);
    const FileRange second = cache.syncing();
    EXPECT_EQ(second.from_bytes, 4 * mib);
    EXPECT_EQ(second.to_bytes, 6 * mib);
}

size_t cached_bytes_at_start(const std::string& path, size_t size_bytes) {
    const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
    void* mapped = ::mmap(nullptr, size_bytes, PROT_READ, MAP_SHARED, file, 0);
    const auto page_bytes = static_cast<size_t>(::sysconf(_SC_PAGESIZE));
    std::vector<unsigned char> pages(size_bytes / page_bytes);
    EXPECT_EQ(::mincore(mapped, size_bytes, pages.data()), 0);
    ::munmap(mapped, size_bytes);
    ::close(file);
    return static_cast<size_t>(std::ranges::count_if(pages, [](unsigned char page) { return page & 1; })) * page_bytes;
}

// The kernel may keep single pages that are in use, so the test allows some.
TEST_F(CacheReleases, keep_a_file_that_is_written_and_read_once_out_of_the_page_cache) {
    const conformance::TemporaryFolder folder;
    struct statfs system {};
    ASSERT_EQ(::statfs(folder.path().c_str(), &system), 0);
    if (system.f_type != EXT4_SUPER_MAGIC && system.f_type != XFS_SUPER_MAGIC) GTEST_SKIP() << "needs ext4 or XFS";
    OsOptions options;
    options.data_directory = folder.path();
    const std::unique_ptr<OsEnv> os = std::move(*OsEnv::open(options));
    const Env env = os->env();
    bool done = false;
    const auto wait = [&] {
        return os->run_until([&] { return done; }, env.clock.now() + Duration::seconds(60)) &&
               std::exchange(done, false);
    };
    const auto note = [&](const auto& result) { done = result.has_value(); };
    std::unique_ptr<File> file;
    env.disk.open("bodies", OpenMode::create_new, [&](Result<std::unique_ptr<File>> opened) {
        file = std::move(*opened);
        file->write_at(0, Buffer::copy_of(std::string(16 * mib, 'x')), note);
    });
    ASSERT_TRUE(wait());
    file->sync(note);
    ASSERT_TRUE(wait());
    EXPECT_LT(cached_bytes_at_start(folder.path() + "/bodies", 16 * mib), 4 * mib);
    for (uint64_t at = 0; at < 16 * mib; at += piece_bytes) {
        file->read_at(at, piece_bytes, note);
        ASSERT_TRUE(wait());
    }
    file->size(note);  // it waits behind the releases
    ASSERT_TRUE(wait());
    EXPECT_LT(cached_bytes_at_start(folder.path() + "/bodies", 12 * mib), 4 * mib);
}

}  // namespace
}  // namespace quern::os
