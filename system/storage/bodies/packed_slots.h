// A vector of body slots that stores the bytes which all of them share only once. Neighbouring bodies differ in little
// more than the low bytes of their offsets, so a slot usually takes 5 to 9 bytes instead of 24.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "system/base/body_ref.h"

namespace quern::storage {

struct BodySlot {
    uint64_t index = 0;
    uint32_t offset_bytes = 0;
    uint32_t size_bytes = 0;
    uint32_t segment = 0;
    uint32_t unit = 0;  // file offset / body_align_bytes
    BodyRef body() const { return {LogIndex(index), offset_bytes, size_bytes}; }
    bool operator==(const BodySlot&) const = default;
};

class PackedSlots {
public:
    size_t size() const { return size_; }
    bool empty() const { return size_ == 0; }
    BodySlot operator[](size_t place) const;
    BodySlot back() const { return (*this)[size_ - 1]; }

    void set(size_t place, const BodySlot& slot);
    void insert(size_t place, const BodySlot& slot);
    void push_back(const BodySlot& slot) { insert(size_, slot); }
    // Takes constant time at either end.
    void erase(size_t place);
    // Removes the slots from `place` on, and returns them.
    PackedSlots split_off(size_t place);
    void shrink_to_fit();
    size_t memory_bytes() const { return rows_.capacity(); }

private:
    using Bytes = std::array<uint8_t, sizeof(BodySlot)>;

    size_t row_start(size_t place) const { return (first_ + place) * width_; }
    std::vector<uint8_t>::iterator row(size_t place);
    // Adds a column for each byte in which the slot is the first to differ from the others.
    void widen_for(const Bytes& slot);
    void store(size_t place, const Bytes& slot);

    Bytes shared_{};             // valid for the bytes that have no column
    Bytes columns_{};            // the first `width_` say which byte of a slot each column holds
    Bytes column_mask_{};        // 0xff for the bytes that have a column
    size_t width_ = 0;           // of a row
    size_t first_ = 0;           // rows at the front that were erased, so that the others did not have to move
    size_t size_ = 0;            // rows behind those
    std::vector<uint8_t> rows_;  // one for each slot
};

}  // namespace quern::storage
