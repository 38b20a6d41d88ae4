#include "system/storage/bodies/body_index.h"

#include "system/base/assert.h"

namespace quern::storage {

BodyIndex::Chunks::iterator BodyIndex::chunk_for(const Key& key) {
    if (recent_ != chunks_.end() && key >= recent_->first && key <= key_of(recent_->second.back())) return recent_;
    const bool in_last = !chunks_.empty() && key >= chunks_.rbegin()->first;
    const auto after = in_last ? chunks_.end() : chunks_.upper_bound(key);
    recent_ = after == chunks_.begin() ? chunks_.end() : std::prev(after);
    return recent_;
}

size_t BodyIndex::place_in(const PackedSlots& slots, const Key& key) {
    for (const size_t guess : {recent_place_, recent_place_ + 1}) {
        if (guess < slots.size() && key_of(slots[guess]) == key) return recent_place_ = guess;
    }
    if (key > key_of(slots.back())) return slots.size();
    size_t low = 0;
    for (size_t high = slots.size(); low < high;) {
        const size_t middle = low + (high - low) / 2;
        if (key_of(slots[middle]) < key) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return recent_place_ = low;
}

bool BodyIndex::insert(const BodySlot& slot) {
    const Key key = key_of(slot);
    auto it = chunk_for(key);
    if (it == chunks_.end()) {
        chunks_[key].push_back(slot);
        ++size_;
        body_bytes_ += slot.size_bytes;
        return true;
    }
    PackedSlots& chunk = it->second;
    const size_t place = key > key_of(chunk.back()) ? chunk.size() : place_in(chunk, key);
    if (place < chunk.size() && key_of(chunk[place]) == key) return false;
    ++size_;
    body_bytes_ += slot.size_bytes;
    if (chunk.size() < chunk_slots_max_) {
        chunk.insert(place, slot);
        return true;
    }
    if (place == chunk.size()) {
        chunks_[key].push_back(slot);
    } else {
        PackedSlots upper = chunk.split_off(place);
        chunk.push_back(slot);
        const Key upper_key = key_of(upper[0]);
        chunks_.emplace(upper_key, std::move(upper));
    }
    chunk.shrink_to_fit();
    return true;
}

// On success, `recent_` and `recent_place_` say where the slot is.
std::optional<BodySlot> BodyIndex::find(const BodyRef& body) {
    const Key key = key_of(body);
    const auto it = chunk_for(key);
    if (it == chunks_.end()) return {};
    const size_t place = place_in(it->second, key);
    if (place == it->second.size()) return {};
    const BodySlot slot = it->second[place];
    return slot.body() == body ? std::optional(slot) : std::nullopt;
}

void BodyIndex::relocate(const BodySlot& slot) {
    const bool found = find(slot.body()).has_value();
    QUERN_ASSERT(found);
    recent_->second.set(recent_place_, slot);
}

std::optional<BodySlot> BodyIndex::erase(const BodyRef& body) {
    const std::optional<BodySlot> slot = find(body);
    if (!slot) return {};
    recent_->second.erase(recent_place_);
    --size_;
    body_bytes_ -= body.size_bytes;
    if (recent_->second.empty()) chunks_.erase(std::exchange(recent_, chunks_.end()));
    return slot;
}

size_t BodyIndex::memory_bytes() const {
    size_t bytes = 0;
    for (const auto& [key, chunk] : chunks_) bytes += sizeof(Chunks::value_type) + chunk.memory_bytes();
    return bytes;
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
        for (size_t place = 0; place < chunk->second.size() && bodies.size() < count_max; ++place) {
            if (const BodyRef body = chunk->second[place].body(); body > after) bodies.push_back(body);
        }
    }
    return bodies;
}

}  // namespace quern::storage
