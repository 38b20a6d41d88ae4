// Measures how much memory the whole simulated world holds. Small blocks are not included where quern-sim's own
// allocator provides them (harness/main/fast_malloc.cc). Whatever a client could make a node keep by the megabyte is
// included.
#pragma once

#include <cstdint>

namespace quern::harness {

// Returns the bytes in use; zero where the C library cannot tell. Takes some microseconds.
uint64_t heap_bytes();

}  // namespace quern::harness
