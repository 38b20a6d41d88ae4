#include "system/os/freed_memory.h"

#include <malloc.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cstdint>

#include "system/base/large_blocks.h"

namespace quern::os {

namespace {

// Bytes that were freed lately and probably not taken again yet. Only a hint: if two threads change it at the same
// moment, one change may get lost.
std::atomic<size_t> kept_bytes = 0;

void taken(void* block) {
    const size_t bytes = malloc_usable_size(block);  // as in ends(), or the count would only grow
    const size_t kept = kept_bytes.load(std::memory_order_relaxed);
    kept_bytes.store(kept - std::min(kept, bytes), std::memory_order_relaxed);
}

void ends(void* block) {
    const size_t bytes = malloc_usable_size(block);
    const size_t kept = kept_bytes.load(std::memory_order_relaxed);
    if (kept + bytes <= freed_bytes_kept_max) return kept_bytes.store(kept + bytes, std::memory_order_relaxed);
    static const uintptr_t page = static_cast<uintptr_t>(sysconf(_SC_PAGESIZE));
    const auto begin = reinterpret_cast<uintptr_t>(block);
    const uintptr_t first = (begin + page - 1) / page * page;
    const uintptr_t last = (begin + bytes) / page * page;
    if (first < last) (void)madvise(reinterpret_cast<void*>(first), last - first, MADV_DONTNEED);
}

}  // namespace

void give_back_freed_memory() { large_blocks = {taken, ends}; }

}  // namespace quern::os
