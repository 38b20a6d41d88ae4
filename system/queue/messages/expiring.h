// A map whose items are forgotten at a time that each has. An item past that time is not found, whether it was freed
// yet or not.
#pragma once

#include "system/base/shared_map.h"
#include "system/base/time.h"

namespace quern::queue {

template <typename Key, typename Value>
class Expiring {
public:
    struct Kept {
        ClusterTime until;
        Value value;
    };

    const Value* find(const Key& key, ClusterTime now) const {
        const Kept* kept = items_.find(key);
        return kept != nullptr && now < kept->until ? &kept->value : nullptr;
    }
    // `until` is above 0.
    void put(const Key& key, Value value, ClusterTime until) {
        Kept& kept = items_.edit(key);
        if (kept.until.ms != 0) by_time_.erase({kept.until, key});
        kept = {until, std::move(value)};
        by_time_.edit({until, key});
    }
    // Frees items that have expired, and returns how many.
    size_t free(ClusterTime now, size_t count_max) {
        size_t count = 0;
        for (; count < count_max && first_expiry() <= now; ++count) {
            items_.erase(by_time_.first()->key.second);
            by_time_.erase(by_time_.first()->key);
        }
        return count;
    }
    ClusterTime first_expiry() const { return by_time_.empty() ? ClusterTime::never() : by_time_.first()->key.first; }
    size_t size() const { return items_.size(); }
    const SharedMap<Key, Kept>& items() const { return items_; }

private:
    SharedMap<Key, Kept> items_;
    SharedSet<std::pair<ClusterTime, Key>> by_time_;
};

}  // namespace quern::queue
