// Functions with which buffers take and free large blocks of memory. A server sets them to give freed memory
// back to the system (os/freed_memory.h). They are set once, before there are other threads.
#pragma once

#include <cstddef>
#include <cstdlib>

namespace quern {

struct LargeBlocks {
    static constexpr size_t bytes_min = 16 * 1024;
    // Allocators give back larger ones by themselves.
    static constexpr size_t bytes_max = 128 * 1024;

    void* (*allocate)(size_t bytes) = [](size_t bytes) { return std::malloc(bytes); };
    void (*free)(void* block) = [](void* block) { std::free(block); };
};

extern LargeBlocks large_blocks;

}  // namespace quern
