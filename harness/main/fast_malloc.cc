// quern-sim's own malloc. A run allocates some twenty times per event, always on one thread. A sixth of its time
// would go into what general-purpose allocators do against fragmentation and contention.
//
// Blocks of up to 32 KiB lie in one reserved range of addresses, in spans of 64 KiB that each hold blocks of one
// size. A freed block goes to the head of its size's list. Spans are never given back. Larger blocks come from glibc.
// Once a second thread exists, all blocks come from glibc, and those of this allocator are no longer reused.
//
// QUERN_SIM_FRESH_MEMORY=BYTE (0 to 255) fills blocks that were never used before with that byte, as MALLOC_PERTURB_
// does for glibc, to reveal reads of uninitialised memory. This allocator is not built under sanitizers; for valgrind
// use --soname-synonyms=somalloc=NONE.
#include "harness/main/fast_malloc.h"

#include <cstddef>  // says which C library

#if defined(__has_feature)
#if __has_feature(memory_sanitizer) || __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define QUERN_SANITIZED
#endif
#endif
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define QUERN_SANITIZED
#endif

#if defined(__GLIBC__) && !defined(QUERN_SANITIZED)

#include <sys/mman.h>
#include <sys/single_threaded.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <new>
#include <span>

#include "harness/testbed/poisoned_memory.h"

extern "C" {
void* __libc_malloc(size_t size);                      // NOLINT: glibc's names
void* __libc_calloc(size_t count, size_t size);        // NOLINT
void* __libc_realloc(void* block, size_t size);        // NOLINT
void* __libc_memalign(size_t alignment, size_t size);  // NOLINT
void __libc_free(void* block);                         // NOLINT
int mallopt(int parameter, int value);
}

namespace {

// The parameters of mallopt(3).
constexpr int trim_threshold = -1;
constexpr int top_pad = -2;
constexpr int mmap_threshold = -3;

constexpr size_t small_max = 32 * 1024;
constexpr size_t fine_max = 512;  // a class every 16 bytes up to here, then four per doubling
constexpr size_t fine_classes = fine_max / 16;
constexpr size_t class_count = fine_classes + 4 * 6;
constexpr size_t span_bytes = 64 * 1024;
constexpr size_t range_bytes = size_t{16} << 30;
constexpr size_t span_count = range_bytes / span_bytes;

// Returns the class of a size from 1 to small_max.
constexpr size_t class_of(size_t size) {
    if (size <= fine_max) return (size - 1) / 16;
    const size_t shift = static_cast<size_t>(std::bit_width(size - 1)) - 3;
    return fine_classes + (shift - 7) * 4 + ((size - 1) >> shift) - 4;
}

constexpr size_t class_bytes(size_t index) {
    if (index < fine_classes) return (index + 1) * 16;
    const size_t coarse = index - fine_classes;
    return (5 + coarse % 4) << (7 + coarse / 4);
}

// True if every size has the smallest class that holds it. It suffices to check both ends of each class.
constexpr bool classes_fit() {
    for (size_t index = 0; index < class_count; ++index) {
        const size_t least = index == 0 ? 1 : class_bytes(index - 1) + 1;
        if (class_of(least) != index || class_of(class_bytes(index)) != index) return false;
    }
    return class_bytes(class_count - 1) == small_max;
}
static_assert(classes_fit());

struct Free {
    uintptr_t link;  // the address of the next one, and `poisoned` if the rest of this one is
};
constexpr uintptr_t poisoned = 1;
constexpr uint64_t poison_word = 0xdead'dead'dead'dead;  // no address begins so

struct Cache {
    std::array<Free*, class_count> free;
    std::array<char*, class_count> fresh;  // the unused rest of the newest span
    std::array<char*, class_count> fresh_end;
};

char* range;  // null: not reserved yet, or refused
bool range_asked;
int fresh_fill = -1;  // -1: left as the kernel gives it
size_t spans_used;
std::array<uint8_t, span_count> span_class;
Cache cache;

bool in_range(const void* block) {
    return static_cast<size_t>(static_cast<const char*>(block) - range) < range_bytes && range != nullptr;
}

size_t block_bytes(const void* block) {
    const auto offset = static_cast<size_t>(static_cast<const char*>(block) - range);
    return class_bytes(span_class[offset / span_bytes]);
}

bool reserve() {
    if (range_asked) return range != nullptr;
    range_asked = true;
    if (const char* fill = std::getenv("QUERN_SIM_FRESH_MEMORY")) fresh_fill = std::atoi(fill) & 0xff;
    // Large blocks come and go as well. Returning them would make the kernel clear new pages each time, which costs
    // more.
    mallopt(mmap_threshold, 1 << 28);
    mallopt(trim_threshold, 1 << 30);
    mallopt(top_pad, 1 << 22);
    void* got = mmap(nullptr, range_bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (got == MAP_FAILED) return false;
    range = static_cast<char*>(got);
    madvise(got, range_bytes, MADV_HUGEPAGE);  // a refusal costs speed alone
    return true;
}

void* refill(size_t index, size_t size) {
    if (!reserve()) return __libc_malloc(size);
    const size_t bytes = class_bytes(index);
    if (static_cast<size_t>(cache.fresh_end[index] - cache.fresh[index]) < bytes) {
        if (spans_used == span_count) return __libc_malloc(size);
        const size_t span = spans_used++;
        span_class[span] = static_cast<uint8_t>(index);
        cache.fresh[index] = range + span * span_bytes;
        cache.fresh_end[index] = cache.fresh[index] + span_bytes;
    }
    char* block = cache.fresh[index];
    cache.fresh[index] += bytes;
    if (fresh_fill >= 0) std::memset(block, fresh_fill, bytes);
    return block;
}

// Returns the words of a free block that are poisoned: the first one links the list.
std::span<uint64_t> poisoned_part(Free* block, size_t index) {
    return {reinterpret_cast<uint64_t*>(block) + 1, std::min<size_t>(class_bytes(index), 2048) / 8 - 1};
}

[[gnu::noinline]] void poison(Free* block, size_t index) {
    block->link |= poisoned;
    for (uint64_t& word : poisoned_part(block, index)) word = poison_word;
}

[[gnu::noinline]] void check_poison(Free* block, size_t index) {
    const std::span<uint64_t> words = poisoned_part(block, index);
    if (std::count(words.begin(), words.end(), poison_word) == std::ssize(words)) return;
    std::fputs("memory was written after it had been freed; replay the seed in a build with sanitizers\n", stderr);
    abort();
}

[[gnu::always_inline]] inline void* allocate(size_t size) {
    if (__libc_single_threaded == 0) return __libc_malloc(size);
    if (size - 1 >= small_max) {  // a size of 0 wraps
        if (size != 0) return __libc_malloc(size);
        size = 1;
    }
    const size_t index = class_of(size);
    Free* block = cache.free[index];
    if (block == nullptr) return refill(index, size);
    if ((block->link & poisoned) != 0) check_poison(block, index);
    auto* next = reinterpret_cast<Free*>(block->link & ~poisoned);
    cache.free[index] = next;
    // The next block may have been free for long. Without this its user would wait for memory.
    __builtin_prefetch(next, 1);
    return block;
}

}  // namespace

uint64_t quern::harness::small_block_bytes() {
    uint64_t bytes = 0;
    for (size_t span = 0; span < spans_used; ++span) bytes += span_bytes - span_bytes % class_bytes(span_class[span]);
    for (size_t index = 0; index < class_count; ++index) {
        size_t unused = static_cast<size_t>(cache.fresh_end[index] - cache.fresh[index]) / class_bytes(index);
        for (const Free* block = cache.free[index]; block != nullptr; ++unused) {
            block = reinterpret_cast<const Free*>(block->link & ~poisoned);
        }
        bytes -= unused * class_bytes(index);
    }
    return bytes;
}

extern "C" {

void* malloc(size_t size) { return allocate(size); }

void free(void* block) {
    if (!in_range(block)) return __libc_free(block);
    if (__libc_single_threaded == 0) return;
    const auto offset = static_cast<size_t>(static_cast<const char*>(block) - range);
    const size_t index = span_class[offset / span_bytes];
    auto* freed = static_cast<Free*>(block);
    freed->link = reinterpret_cast<uintptr_t>(cache.free[index]);
    if (quern::harness::poison_freed_memory) poison(freed, index);
    cache.free[index] = freed;
}

void* calloc(size_t count, size_t size) {
    size_t bytes = 0;
    if (__builtin_mul_overflow(count, size, &bytes) || bytes > small_max) {
        return __libc_calloc(count, size);
    }
    void* block = malloc(bytes);
    if (block != nullptr) std::memset(block, 0, bytes);
    return block;
}

void* realloc(void* block, size_t size) {
    if (block == nullptr) return malloc(size);
    if (!in_range(block)) return __libc_realloc(block, size);
    if (size == 0) {
        free(block);
        return nullptr;
    }
    const size_t old = block_bytes(block);
    if (size <= old && size > old / 2) return block;
    void* moved = malloc(size);
    if (moved == nullptr) return nullptr;
    std::memcpy(moved, block, size < old ? size : old);
    free(block);
    return moved;
}

void* memalign(size_t alignment, size_t size) { return __libc_memalign(alignment, size); }
void* aligned_alloc(size_t alignment, size_t size) { return __libc_memalign(alignment, size); }
int posix_memalign(void** block, size_t alignment, size_t size) {
    if (alignment % sizeof(void*) != 0 || !std::has_single_bit(alignment)) return EINVAL;
    *block = __libc_memalign(alignment, size);
    return *block == nullptr ? ENOMEM : 0;
}
size_t malloc_usable_size(void* block) {
    // glibc's own function cannot be called from here, and nobody in this program needs it.
    return block != nullptr && in_range(block) ? block_bytes(block) : 0;
}

}  // extern "C"

// Avoids the detour through libstdc++.
void* operator new(size_t size) {
    void* block = allocate(size);
    if (block == nullptr) abort();
    return block;
}
void operator delete(void* block) noexcept { free(block); }
void operator delete(void* block, size_t) noexcept { free(block); }

#else

uint64_t quern::harness::small_block_bytes() { return 0; }

#endif
