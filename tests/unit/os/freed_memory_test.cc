#include "system/os/freed_memory.h"

#include <gtest/gtest.h>
#include <sys/resource.h>
#include <unistd.h>

#include <fstream>
#include <vector>

#include "system/base/buffer.h"

namespace quern::os {
namespace {

constexpr size_t mib = 1024 * 1024;

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
constexpr bool sanitized = true;
#else
constexpr bool sanitized = false;
#endif

long page_faults() {
    rusage usage{};
    getrusage(RUSAGE_SELF, &usage);
    return usage.ru_minflt;
}

size_t resident_bytes() {
    std::ifstream file("/proc/self/statm");
    size_t total = 0;
    size_t resident = 0;
    file >> total >> resident;
    return resident * static_cast<size_t>(sysconf(_SC_PAGESIZE));
}

// Keeps one block in eight, so that an allocator can only return the pages between them.
TEST(FreedMemory, goes_back_though_its_neighbours_are_in_use) {
    if (sanitized) GTEST_SKIP() << "the sanitizer has an allocator of its own, which keeps what is freed";
    give_back_freed_memory();
    const size_t before = resident_bytes();
    std::vector<Buffer> kept;
    size_t kept_bytes = 0;
    for (const size_t size : {64'000u, 40'000u, 20'000u}) {
        std::vector<Buffer> all;
        for (size_t bytes = 0; bytes < 128 * mib; bytes += size) {
            MutableBuffer block(size);
            std::fill_n(block.data(), size, uint8_t{1});
            all.push_back(std::move(block).freeze());
        }
        EXPECT_GT(resident_bytes(), before + 64 * mib);
        for (size_t i = 0; i < all.size(); i += 8) {
            kept_bytes += size;
            kept.push_back(std::move(all[i]));
        }
    }
    EXPECT_LT(resident_bytes(), before + kept_bytes * 5 / 4 + freed_bytes_kept_max + 16 * mib);
    for (const Buffer& buffer : kept) EXPECT_EQ(buffer.span()[buffer.size() - 1], 1);
}

// The new blocks do not fit into the holes, so they must not count as having used them.
TEST(FreedMemory, goes_back_though_a_larger_block_is_taken_for_each) {
    if (sanitized) GTEST_SKIP() << "the sanitizer has an allocator of its own, which keeps what is freed";
    give_back_freed_memory();
    const std::vector<uint8_t> small(64'000, 1);
    const std::vector<uint8_t> large(96'000, 1);
    const size_t before = resident_bytes();
    constexpr size_t pairs = 2'000;
    std::vector<Buffer> all(2 * pairs);
    for (Buffer& buffer : all) buffer = Buffer::copy_of(small);
    for (size_t i = 0; i < pairs; ++i) all[2 * i] = Buffer::copy_of(large);
    EXPECT_LT(resident_bytes(), before + pairs * (small.size() + large.size()) + freed_bytes_kept_max + 24 * mib);
}

// The allocator rounds sizes up. That difference was once counted as freed, until no page could be kept any more.
TEST(FreedMemory, stays_while_blocks_are_taken_as_fast_as_they_are_freed) {
    if (sanitized) GTEST_SKIP() << "the sanitizer's allocator does not use freed blocks again soon";
    give_back_freed_memory();
    constexpr size_t size = 20'009;
    const long before = page_faults();
    for (size_t i = 0; i < freed_bytes_kept_max / 4; ++i) MutableBuffer(size).data()[size / 2] = 1;
    EXPECT_LT(page_faults() - before, 100);
}

}  // namespace
}  // namespace quern::os
