#include "system/os/disk/cache_release.h"

#include <gtest/gtest.h>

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

}  // namespace
}  // namespace quern::os
