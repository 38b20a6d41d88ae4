#include "system/storage/bodies/body_index.h"

#include <algorithm>

namespace quern::storage {

std::vector<BodySlot>& BodyIndex::Chunk::trimmed() {
    slots.erase(slots.begin(), slots.begin() + static_cast<ptrdiff_t>(std::exchange(erased, 0)));
    return slots;
}

BodyIndex::Chunks::iterator BodyIndex::chunk_for(const Key& key) {
    if (recent_ != chunks_.end() && key >= recent_->first && key <= key_of(recent_->second.slots.back()))
        return recent_;
    const bool in_last = !chunks_.empty() && key >= chunks_.rbegin()->first;
    const auto after = in_last ? chunks_.end() : chunks_.upper_bound(key);
    recent_ = after == chunks_.begin() ? chunks_.end() : std::prev(after);
    return recent_;
}

size_t BodyIndex::place_in(std::span<const BodySlot> slots, const Key& key) {
    if (key > key_of(slots.back())) return slots.size();
    for (const size_t guess : {recent_place_, recent_place_ + 1}) {
        if (guess < slots.size() && key_of(slots[guess]) == key) return recent_place_ = guess;
    }
    const auto at = std::lower_bound(slots.begin(), slots.end(), key,
                                     [](const BodySlot& s, const Key& k) { return key_of(s) < k; });
    return recent_place_ = static_cast<size_t>(at - slots.begin());
}

bool BodyIndex::insert(const BodySlot& slot) {
    const Key key = key_of(slot);
    auto it = chunk_for(key);
    if (it == chunks_.end()) {
        chunks_[key].slots.push_back(slot);
        ++size_;
        body_bytes_ += slot.size_bytes;
        return true;
    }
    std::vector<BodySlot>& chunk = it->second.trimmed();
    const auto at = chunk.begin() + static_cast<ptrdiff_t>(place_in(chunk, key));
    if (at != chunk.end() && key_of(*at) == key) return false;
    ++size_;
    body_bytes_ += slot.size_bytes;
    if (chunk.size() < chunk_slots_max_) {
        chunk.insert(at, slot);
    } else if (at == chunk.end()) {
        chunks_[key].slots.push_back(slot);
    } else {
        Chunk upper{.slots = std::vector<BodySlot>(at, chunk.end())};
        chunk.erase(at, chunk.end());
        chunk.push_back(slot);
        const Key upper_key = key_of(upper.slots.front());
        chunks_.emplace(upper_key, std::move(upper));
    }
    return true;
}

BodySlot* BodyIndex::find(const BodyRef& body) {
    const Key key = key_of(body);
    const auto it = chunk_for(key);
    if (it == chunks_.end()) return nullptr;
    const std::span<BodySlot> slots = it->second.live();
    const size_t place = place_in(slots, key);
    return place < slots.size() && slots[place].body() == body ? &slots[place] : nullptr;
}

std::optional<BodySlot> BodyIndex::erase(const BodyRef& body) {
    BodySlot* const found = find(body);
    if (found == nullptr) return {};
    const BodySlot slot = *found;
    Chunk& chunk = recent_->second;
    const std::span<BodySlot> slots = chunk.live();
    if (found - slots.data() < std::ssize(slots) / 2) {
        std::copy_backward(slots.data(), found, found + 1);
        ++chunk.erased;
    } else {
        chunk.slots.erase(chunk.slots.begin() + (found - chunk.slots.data()));
    }
    --size_;
    body_bytes_ -= body.size_bytes;
    if (chunk.live().empty()) chunks_.erase(std::exchange(recent_, chunks_.end()));
    return slot;
}

void BodyIndex::clear() {
    chunks_.clear();
    recent_ = chunks_.end();
    size_ = 0;
    body_bytes_ = 0;
}

std::vector<BodyRef> BodyIndex::list(const BodyRef& after, size_t count_max) const {
    std::vector<BodyRef> bodies;
    auto chunk = chunks_.upper_bound(key_of(after));
    if (chunk != chunks_.begin()) --chunk;
    for (; chunk != chunks_.end() && bodies.size() < count_max; ++chunk) {
        for (const BodySlot& slot : chunk->second.live()) {
            if (slot.body() > after && bodies.size() < count_max) bodies.push_back(slot.body());
        }
    }
    return bodies;
}

}  // namespace quern::storage
