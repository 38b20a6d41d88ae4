// Lets quern-sim's allocator (harness/main/fast_malloc.cc) show the use of freed memory, which a campaign would
// otherwise see only under a sanitizer. Freed blocks are overwritten, so that reading them gives nonsense. The program
// aborts if a block has changed when it is given out again.
#pragma once

namespace quern::harness {

// Says whether blocks are overwritten when they are freed. Other allocators do not look at it.
inline bool poison_freed_memory = false;

}  // namespace quern::harness
