// Tells how much quern-sim's own allocator has given out. The C library does not know of these blocks.
#pragma once

#include <cstdint>

namespace quern::harness {

// Returns the bytes of the small blocks in use; zero where that allocator is not built. It visits every free block.
uint64_t small_block_bytes();

}  // namespace quern::harness
