#include "system/os/freed_memory.h"

#include <malloc.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cstdint>
#include <cstdlib>
#include <map>
#include <mutex>

#include "system/base/large_blocks.h"

namespace quern::os {

namespace {

void free_with_pages(void* block, size_t bytes) {
    static const uintptr_t page = static_cast<uintptr_t>(sysconf(_SC_PAGESIZE));
    const auto begin = reinterpret_cast<uintptr_t>(block);
    const uintptr_t first = (begin + page - 1) / page * page;
    const uintptr_t last = (begin + bytes) / page * page;
    if (first < last) (void)madvise(reinterpret_cast<void*>(first), last - first, MADV_DONTNEED);
    std::free(block);
}

// Holds the blocks that were given back last. The allocator does not get them, since it would not say whether it uses
// their pages again.
class KeptBlocks {
public:
    void* take(size_t bytes) {
        const std::lock_guard lock(mutex_);
        const auto fitting = by_size_.lower_bound({bytes, 0});
        // Allocators round sizes up by as much as a quarter.
        if (fitting == by_size_.end() || fitting->first.bytes > bytes + bytes / 4) return std::malloc(bytes);
        return remove(fitting->first);
    }

    void give_back(void* block) {
        const std::lock_guard lock(mutex_);
        const Key key{malloc_usable_size(block), --newest_};
        by_size_.emplace(key, block);
        by_age_.emplace(key.age, key);
        bytes_ += key.bytes;
        while (bytes_ > freed_bytes_kept_max) {
            const Key oldest = by_age_.rbegin()->second;
            free_with_pages(remove(oldest), oldest.bytes);
        }
    }

private:
    struct Key {
        size_t bytes;
        uint64_t age;  // less for a newer block, which is more likely to be in the processor's cache
        auto operator<=>(const Key&) const = default;
    };
    void* remove(Key key) {
        by_age_.erase(key.age);
        bytes_ -= key.bytes;
        return by_size_.extract(key).mapped();
    }

    std::mutex mutex_;
    std::map<Key, void*> by_size_;
    std::map<uint64_t, Key> by_age_;
    uint64_t newest_ = UINT64_MAX;
    size_t bytes_ = 0;
};

}  // namespace

void give_back_freed_memory() {
#if !defined(__SANITIZE_ADDRESS__)              // it must see each block freed
    static KeptBlocks& kept = *new KeptBlocks;  // buffers may end after static objects
    large_blocks = {[](size_t bytes) { return kept.take(bytes); }, [](void* block) { kept.give_back(block); }};
#endif
}

}  // namespace quern::os
