// How much of the heap a test has in use.
#pragma once

#include <malloc.h>

#include <cstddef>

namespace quern::tests {

// Sanitizers replace the heap, so its size cannot be measured.
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
constexpr bool heap_is_known = false;
#else
constexpr bool heap_is_known = true;
#endif

inline size_t heap_bytes() {
    const struct mallinfo2 info = mallinfo2();
    return info.uordblks + info.hblkhd;
}

}  // namespace quern::tests
