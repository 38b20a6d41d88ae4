#include "system/os/disk/file_calls.h"
#include "system/os/disk/posix_disk.h"
#include "system/os/disk/unsynced_writes.h"

#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <thread>

#include <gtest/gtest.h>

namespace quern::os {
namespace {

TEST(SyncLatch, a_failed_sync_is_final) {
    EventLoop loop;
    DiskCore core(loop);
    int syncs = 0;
    const auto ok = [&] {
        ++syncs;
        return Result<void>();
    };
    const auto broken = [&]() -> Result<void> { return fail(ErrorCode::no_space, "disk"); };
    EXPECT_TRUE(latched(core, ok).has_value());
    const auto first = latched(core, broken);
    ASSERT_FALSE(first.has_value());
    EXPECT_EQ(first.error().code, ErrorCode::no_space);
    // After a failed sync the kernel would report success for the next one.
    const auto second = latched(core, ok);
    ASSERT_FALSE(second.has_value());
    EXPECT_EQ(second.error().code, ErrorCode::io_failed);
    EXPECT_EQ(syncs, 1);
}

// Makes this system call fail with EIO in the calling thread. Returns false if the kernel does not allow that.
bool break_call(uint32_t call) {
    sock_filter steps[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)), BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, call, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EIO), BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)};
    const sock_fprog program{std::size(steps), steps};
    return ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 && ::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0;
}

bool has_first_page_cached(int file) {
    void* page = ::mmap(nullptr, 1, PROT_READ, MAP_SHARED, file, 0);
    unsigned char cached = 0;
    EXPECT_EQ(::mincore(page, 1, &cached), 0);
    ::munmap(page, 1);
    return (cached & 1) != 0;
}

// Linux keeps pages that it could not write, and calls them clean. The next process must not read them.
TEST(FailedSync, takes_the_clean_pages_out_of_the_cache) {
    const int file = ::open(testing::TempDir().c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    if (file < 0) GTEST_SKIP() << "this file system has no files without a name";
    const Buffer zeros = Buffer::zeros(4096);
    const ByteSpan page = zeros.span();
    const auto write = [&] { return write_all(file, 0, {&page, 1}, Durability::these_bytes); };
    bool can_tell = write() && ::posix_fadvise(file, 0, 0, POSIX_FADV_DONTNEED) == 0 && !has_first_page_cached(file);
    for (const bool with_write : {false, true}) {
        EXPECT_TRUE(write() && has_first_page_cached(file));
        std::thread([&] {
            can_tell = can_tell && break_call(with_write ? SYS_pwritev2 : SYS_fdatasync);
            if (!can_tell) return;
            EXPECT_FALSE(with_write ? write() : sync_data(file));
            EXPECT_FALSE(has_first_page_cached(file)) << with_write;
        }).join();
    }
    ::close(file);
    if (!can_tell) GTEST_SKIP() << "this needs seccomp, and a file system on a disk";
}

TEST(UnsyncedWrites, a_sync_covers_the_writes_that_completed) {
    UnsyncedWrites writes;
    EXPECT_TRUE(writes.none());
    writes.submitted();
    EXPECT_FALSE(writes.none());
    writes.completed();
    EXPECT_FALSE(writes.none());
    const uint64_t covered = writes.covered_by_sync();
    writes.synced(covered);
    EXPECT_TRUE(writes.none());
}

TEST(UnsyncedWrites, a_sync_may_miss_a_write_under_way) {
    UnsyncedWrites writes;
    writes.submitted();
    writes.synced(writes.covered_by_sync());
    EXPECT_FALSE(writes.none());
    writes.completed();
    EXPECT_FALSE(writes.none());
    writes.synced(writes.covered_by_sync());
    EXPECT_TRUE(writes.none());
}

TEST(UnsyncedWrites, a_sync_misses_writes_that_came_after_it) {
    UnsyncedWrites writes;
    writes.submitted();
    writes.completed();
    const uint64_t covered = writes.covered_by_sync();
    writes.submitted();
    writes.completed();
    writes.synced(covered);
    EXPECT_FALSE(writes.none());
    // An older sync that ends late does not undo a newer one.
    writes.synced(writes.covered_by_sync());
    writes.synced(covered);
    EXPECT_TRUE(writes.none());
}

}  // namespace
}  // namespace quern::os
