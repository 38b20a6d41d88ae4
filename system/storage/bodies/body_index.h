// Where the stored bodies of one group lie, sorted by (entry index, offset).
// Sorted chunks instead of a tree of single bodies: bodies come mostly in rising order and go in
// any. A backlog is added, read and removed in order, which takes constant time for each body.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "system/storage/bodies/packed_slots.h"

namespace quern::storage {

class BodyIndex {
public:
    explicit BodyIndex(size_t chunk_slots_max) : chunk_slots_max_(chunk_slots_max) {}
    BodyIndex(const BodyIndex&) = delete;
    BodyIndex& operator=(const BodyIndex&) = delete;

    // Adds a body. Returns false, and changes nothing, if it is there already.
    bool insert(const BodySlot& slot);
    // Returns where the body lies; nothing if it is not there.
    std::optional<BodySlot> find(const BodyRef& body);
    // Notes the new place of a body that is there.
    void relocate(const BodySlot& slot);
    // Removes a body, and returns where it lay; nothing if it is not there.
    std::optional<BodySlot> erase(const BodyRef& body);
    void clear();
    size_t size() const { return size_; }
    uint64_t body_bytes() const { return body_bytes_; }
    // Estimates the memory that the index takes.
    size_t memory_bytes() const;
    // Calls `visit` with each slot, in order.
    template <typename Visit>
    void for_each(Visit visit) const {
        for (const auto& [key, chunk] : chunks_) {
            for (size_t place = 0; place < chunk.size(); ++place) visit(chunk[place]);
        }
    }
    // Returns the next bodies after `after`, in order.
    std::vector<BodyRef> list(const BodyRef& after, size_t count_max) const;
    // Visits the slots after `after` up to `through` in order; the visitor returns false for slots
    // to erase.
    template <typename Visit>
    void filter(const BodyRef& after, const BodyRef& through, Visit visit) {
        recent_ = chunks_.end();
        auto it = chunks_.upper_bound(key_of(after));
        if (it != chunks_.begin()) --it;
        while (it != chunks_.end() && it->first <= key_of(through)) {
            PackedSlots& chunk = it->second;
            for (size_t place = 0; place < chunk.size();) {
                const BodySlot slot = chunk[place];
                if (slot.body() <= after || slot.body() > through || visit(slot)) {
                    ++place;
                    continue;
                }
                chunk.erase(place);
                --size_;
                body_bytes_ -= slot.size_bytes;
            }
            it = chunk.empty() ? chunks_.erase(it) : std::next(it);
        }
    }

private:
    using Key = std::pair<uint64_t, uint32_t>;
    using Chunks = std::map<Key, PackedSlots>;  // by a key not above the first slot's
    static Key key_of(const BodyRef& body) { return {body.index.value, body.offset_bytes}; }
    static Key key_of(const BodySlot& slot) { return {slot.index, slot.offset_bytes}; }
    Chunks::iterator chunk_for(const Key& key);
    // Returns the position of the first slot that is not below the key.
    size_t place_in(const PackedSlots& slots, const Key& key);

    size_t chunk_slots_max_;
    Chunks chunks_;                            // none is empty
    Chunks::iterator recent_ = chunks_.end();  // where the last search ended, and the next one looks first
    size_t recent_place_ = 0;
    size_t size_ = 0;
    uint64_t body_bytes_ = 0;
};

}  // namespace quern::storage
