// A bounded map of versioned answers ("this record" or "no such record", as of a version) that never takes an answer
// older than what it has seen. Least recently used answers are dropped beyond the bounds in number and in bytes; their
// versions, and those of changes to keys that it does not hold, are remembered in a bounded table of tombstones. When
// that overflows, answers for keys that are not held are refused below the version of the oldest tombstone (a refused
// answer is asked for again). Order of use alone decides what is dropped.
//
// Every change of the catalogue leaves a tombstone in every balancer, so these hold only a hash of their key. If two
// keys share one, an answer may be refused needlessly, but no old one is taken.
#pragma once

#include <deque>
#include <list>
#include <map>
#include <optional>

#include "system/base/assert.h"
#include "system/base/ids.h"

namespace quern::metadata {

// Observer: added(const Key&, const Value&) and removed(const Key&, const Value&), for each value
// held; bytes(const Value&), what it counts for; hash(const Key&), 64 bits.
template <typename Key, typename Value, typename Observer>
class VersionedLru {
public:
    struct Bounds {
        size_t entries = 0;
        size_t bytes = 0;  // of values; one that is larger is held alone
        size_t tombstones = 0;
    };
    VersionedLru(const Bounds& bounds, Observer& observer)
        : entries_max_(bounds.entries),
          bytes_max_(bounds.bytes),
          tombstones_max_(bounds.tombstones),
          observer_(observer) {
        QUERN_ASSERT(entries_max_ > 0 && tombstones_max_ > 0);
    }

    // Returns the answer for `key`: nullptr if none is held, an empty optional if it is known to be absent. Counts as a
    // use.
    const std::optional<Value>* use(const Key& key) {
        const auto found = entries_.find(key);
        if (found == entries_.end()) return nullptr;
        order_.splice(order_.begin(), order_, found->second.position);
        return &found->second.value;
    }
    const std::optional<Value>* peek(const Key& key) const {
        const auto found = entries_.find(key);
        return found == entries_.end() ? nullptr : &found->second.value;
    }

    // Returns the newest version of `key` that was ever seen, or a bound above it. The floor does not count for a key
    // that is held: it may be ahead of the changes that are still to come, and the held answer must follow those.
    CatalogueVersion seen(const Key& key) const {
        if (const auto found = entries_.find(key); found != entries_.end()) return found->second.as_of;
        return last_change(Observer::hash(key));
    }

    // Takes an answer as of `version`. False: something newer was seen; nothing is changed.
    bool put(const Key& key, std::optional<Value> value, CatalogueVersion version) {
        if (version < seen(key)) return false;
        remove(key);
        const size_t bytes = value ? observer_.bytes(*value) : 0;
        while (!order_.empty() && (entries_.size() >= entries_max_ || bytes_ + bytes > bytes_max_)) {
            drop(order_.back());
        }
        bytes_ += bytes;
        order_.push_front(key);
        if (value) observer_.added(key, *value);
        entries_.emplace(key, Entry{std::move(value), version, order_.begin()});
        return true;
    }

    // Notes that `key` changed at `version`: an older answer that is held is dropped, and none is taken any more.
    void invalidate(const Key& key, CatalogueVersion version) {
        const uint64_t hash = Observer::hash(key);
        if (const auto held = entries_.find(key); held == entries_.end()) {
            if (version < last_change(hash)) return;
        } else {
            if (held->second.as_of >= version) return;
            remove(key);
        }
        remember(hash, version);
    }
    // Drops the answer that is held for `key`. Answers of the same version or a later one are still taken.
    void drop(Key key) {
        const auto found = entries_.find(key);
        if (found == entries_.end()) return;
        const CatalogueVersion as_of = found->second.as_of;
        remove(key);
        remember(Observer::hash(key), as_of);
    }
    // Takes no answer below `floor` any more, except for keys that are held.
    void raise_floor(CatalogueVersion floor) { floor_ = std::max(floor_, floor); }
    CatalogueVersion floor() const { return floor_; }
    // Drops everything held.
    void clear() {
        while (!order_.empty()) remove(Key(order_.back()));
        tombstones_.clear();
        tombstone_order_.clear();
    }

    size_t size() const { return entries_.size(); }

private:
    struct Entry {
        std::optional<Value> value;
        CatalogueVersion as_of;
        typename std::list<Key>::iterator position;
    };

    void remove(const Key& key) {
        const auto found = entries_.find(key);
        if (found == entries_.end()) return;
        if (found->second.value) {
            bytes_ -= observer_.bytes(*found->second.value);
            observer_.removed(key, *found->second.value);
        }
        const auto position = found->second.position;
        entries_.erase(found);
        order_.erase(position);
    }

    // Returns the newest version of a key that is not held, or a bound above it.
    CatalogueVersion last_change(uint64_t hash) const {
        const auto tombstone = tombstones_.find(hash);
        return tombstone == tombstones_.end() ? floor_ : std::max(tombstone->second, floor_);
    }

    void remember(uint64_t hash, CatalogueVersion version) {
        CatalogueVersion& known = tombstones_[hash];
        known = std::max(known, version);
        tombstone_order_.push_back(hash);
        while (tombstone_order_.size() > tombstones_max_) {
            const auto oldest = tombstones_.find(tombstone_order_.front());
            if (oldest != tombstones_.end()) {
                raise_floor(oldest->second);
                tombstones_.erase(oldest);
            }
            tombstone_order_.pop_front();
        }
    }

    size_t entries_max_;
    size_t bytes_max_;
    size_t tombstones_max_;
    Observer& observer_;
    size_t bytes_ = 0;
    CatalogueVersion floor_;
    std::map<Key, Entry> entries_;
    std::list<Key> order_;  // most recently used first
    std::map<uint64_t, CatalogueVersion> tombstones_;
    std::deque<uint64_t> tombstone_order_;  // oldest first; a key may stand here twice
};

}  // namespace quern::metadata
