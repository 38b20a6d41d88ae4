// Gives the memory of large buffers back to the system once they are freed.
//
// Allocators put blocks of similar size together, and keep such a group as long as one block in it is in use. So a
// client that begins requests of many sizes, and leaves one of each group unfinished, could make a node hold several
// times the memory that its clients may take. Here the pages of each freed block go back by themselves. Only the
// blocks that were freed last are kept, for the next buffers of their size.
#pragma once

#include <cstddef>

namespace quern::os {

// The most freed memory that the process keeps for itself.
constexpr size_t freed_bytes_kept_max = 16 << 20;

// Turns this on. A server calls it at its start.
void give_back_freed_memory();

}  // namespace quern::os
