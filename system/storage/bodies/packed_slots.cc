#include "system/storage/bodies/packed_slots.h"

#include <algorithm>
#include <bit>
#include <type_traits>

#include "system/base/assert.h"

namespace quern::storage {

static_assert(std::has_unique_object_representations_v<BodySlot>, "padding would be packed as well");

BodySlot PackedSlots::operator[](size_t place) const {
    QUERN_ASSERT(place < size_);
    Bytes slot = shared_;
    const size_t start = row_start(place);
    for (size_t column = 0; column < width_; ++column) slot[columns_[column]] = rows_[start + column];
    return std::bit_cast<BodySlot>(slot);
}

std::vector<uint8_t>::iterator PackedSlots::row(size_t place) {
    return rows_.begin() + static_cast<ptrdiff_t>(row_start(place));
}

void PackedSlots::store(size_t place, const Bytes& slot) {
    const size_t start = row_start(place);
    for (size_t column = 0; column < width_; ++column) rows_[start + column] = slot[columns_[column]];
}

void PackedSlots::widen_for(const Bytes& slot) {
    using Words = std::array<uint64_t, sizeof(Bytes) / sizeof(uint64_t)>;
    const auto given = std::bit_cast<Words>(slot);
    const auto shared = std::bit_cast<Words>(shared_);
    const auto mask = std::bit_cast<Words>(column_mask_);
    uint64_t differences = 0;
    for (size_t i = 0; i < given.size(); ++i) differences |= (given[i] ^ shared[i]) & ~mask[i];
    if (differences == 0) return;

    const PackedSlots narrow = *this;
    for (size_t byte = 0; byte < slot.size(); ++byte) {
        if (slot[byte] == shared_[byte] || column_mask_[byte] != 0) continue;
        column_mask_[byte] = 0xff;
        columns_[width_++] = static_cast<uint8_t>(byte);
    }
    first_ = 0;
    rows_ = std::vector<uint8_t>(size_ * width_);
    for (size_t place = 0; place < size_; ++place) store(place, std::bit_cast<Bytes>(narrow[place]));
}

void PackedSlots::set(size_t place, const BodySlot& slot) {
    QUERN_ASSERT(place < size_);
    const auto bytes = std::bit_cast<Bytes>(slot);
    widen_for(bytes);
    store(place, bytes);
}

void PackedSlots::insert(size_t place, const BodySlot& slot) {
    QUERN_ASSERT(place <= size_);
    const auto bytes = std::bit_cast<Bytes>(slot);
    if (empty()) shared_ = bytes;
    widen_for(bytes);
    if (first_ > size_) {  // otherwise a window that slides would grow for ever
        rows_.erase(rows_.begin(), row(0));
        first_ = 0;
    }
    rows_.insert(row(place), width_, 0);
    ++size_;
    store(place, bytes);
}

void PackedSlots::erase(size_t place) {
    QUERN_ASSERT(place < size_);
    if (place < size_ / 2) {
        std::copy_backward(row(0), row(place), row(place + 1));
        ++first_;
    } else {
        rows_.erase(row(place), row(place + 1));
    }
    --size_;
}

PackedSlots PackedSlots::split_off(size_t place) {
    QUERN_ASSERT(place <= size_);
    PackedSlots upper;
    for (size_t from = place; from < size_; ++from) upper.push_back((*this)[from]);
    rows_.erase(row(place), rows_.end());
    size_ = place;
    return upper;
}

void PackedSlots::shrink_to_fit() {
    rows_ = std::vector<uint8_t>(row(0), rows_.end());
    first_ = 0;
}

}  // namespace quern::storage
