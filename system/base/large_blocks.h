// Functions that are called when buffers take and free large blocks of memory. A server sets them to give freed memory
// back to the system (os/freed_memory.h). They are set once, before there are other threads, and are null by default.
#pragma once

#include <cstddef>

namespace quern {

struct LargeBlocks {
    static constexpr size_t bytes_min = 16 * 1024;
    // Allocators give back larger ones by themselves.
    static constexpr size_t bytes_max = 128 * 1024;

    void (*taken)(void* block) = nullptr;
    void (*ends)(void* block) = nullptr;  // called right before the block is freed
};

extern LargeBlocks large_blocks;

}  // namespace quern
