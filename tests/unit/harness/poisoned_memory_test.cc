// Tests that the simulator's allocator shows the use of freed memory.
#include "harness/testbed/poisoned_memory.h"

#include <gtest/gtest.h>

#include <cstdlib>

#include "system/os/quiet_thread.h"

namespace quern::harness {
namespace {

// The compiler must not know what these do, or it would leave the mistakes out.
void* (*volatile const allocate)(size_t) = std::malloc;
void (*volatile const release)(void*) = std::free;

// Frees a block, changes its last byte if `mistake`, and takes a block of the same size.
void reuse(size_t bytes, bool mistake) {
    poison_freed_memory = true;
    auto* block = static_cast<char*>(allocate(bytes));
    release(block);
    if (mistake) block[bytes - 1] = 1;
    release(allocate(bytes));
    poison_freed_memory = false;
}

// A library may start a thread, as Asio does to look up a name.
TEST(SimulatorAllocator, a_block_is_never_given_to_two_threads) {
    const auto churn = [](char mark) {
        for (int i = 0; i < 3'000'000; ++i) {
            auto* block = static_cast<volatile char*>(allocate(32));
            block[16] = mark;
            for (int look = 0; look < 10; ++look) {
                if (block[16] != mark) std::abort();
            }
            release(const_cast<char*>(block));
        }
    };
    const auto in_two_threads = [&churn] {
        auto other = os::start_quiet_thread("other", [&churn] { churn('a'); });
        churn('b');
        other.join();
        std::_Exit(0);
    };
    EXPECT_EXIT(in_two_threads(), testing::ExitedWithCode(0), "");
}

TEST(PoisonedMemory, a_write_to_a_freed_block_ends_the_program) {
    for (const size_t bytes : {16, 200, 2048}) {
        reuse(bytes, false);
        EXPECT_DEATH(reuse(bytes, true), "after it had been freed|heap-use-after-free") << bytes;
    }
}

}  // namespace
}  // namespace quern::harness
