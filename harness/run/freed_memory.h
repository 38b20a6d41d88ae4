// Lets quern-sim's allocator (harness/main/fast_malloc.cc) show the use of freed memory, which a campaign would
// otherwise see only under a sanitizer. Freed blocks are overwritten, so that reading them gives nonsense. The program
// aborts if a block has changed when it is given out again.
#pragma once

#include <cstdint>

#include "system/base/prng.h"

namespace quern::harness {

// The word that freed blocks are filled with; 0 leaves them as they are. Other allocators do not look at it.
inline uint64_t freed_memory_mark = 0;

// Says whether blocks are overwritten from now on. Each call takes another mark, so older blocks are not checked.
inline void poison_freed_memory(bool on) {
    static uint64_t calls = 0;
    freed_memory_mark = on ? mix64(++calls) | uint64_t{0xde} << 56 : 0;  // no address begins so
}

}  // namespace quern::harness
