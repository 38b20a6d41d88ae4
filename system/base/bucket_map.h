// A hash table whose buckets are trees. A look-up usually costs two cache misses, where one tree costs a dozen. Keys
// that were chosen to collide cost what they would in one tree, so clients may choose them, unlike those of a
// SharedHashMap.
//
// It offers no order, so its layout cannot reach replicated state. A value keeps its address until it is erased.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "system/base/assert.h"

namespace quern {

// `Fold` makes 64 bits of a key.
template <typename Key, typename Value, typename Fold>
class BucketMap {
public:
    size_t size() const { return size_; }
    size_t buckets() const { return buckets_.size(); }

    // Returns null if the key is absent.
    const Value* find(const Key& key) const {
        const Bucket& bucket = buckets_[place_of(key)];
        const auto found = bucket.find(key);
        return found == bucket.end() ? nullptr : &found->second;
    }
    Value* find(const Key& key) { return const_cast<Value*>(std::as_const(*this).find(key)); }

    // The key must be absent.
    Value& add(const Key& key) {
        if (++size_ > 2 * buckets()) spread_over(2 * buckets());
        const auto [place, added] = buckets_[place_of(key)].try_emplace(key);
        QUERN_ASSERT(added);
        return place->second;
    }
    // The key must be present.
    void erase(const Key& key) {
        const size_t erased = buckets_[place_of(key)].erase(key);
        QUERN_ASSERT(erased == 1);
        if (--size_ < buckets() / 4) spread_over(buckets() / 2);
    }
    // Begins to load the key's bucket into the processor's cache.
    void prefetch(const Key& key) const { __builtin_prefetch(&buckets_[place_of(key)]); }

private:
    using Bucket = std::map<Key, Value>;

    size_t place_of(const Key& key) const { return (Fold()(key) * 0x9e3779b97f4a7c15 >> 32) * buckets() >> 32; }

    void spread_over(size_t count) {
        for (Bucket& old : std::exchange(buckets_, std::vector<Bucket>(count))) {
            while (!old.empty()) {
                auto node = old.extract(old.begin());
                buckets_[place_of(node.key())].insert(std::move(node));
            }
        }
    }

    std::vector<Bucket> buckets_ = std::vector<Bucket>(1);
    size_t size_ = 0;
};

}  // namespace quern
