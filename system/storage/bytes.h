// Little-endian integers to and from bytes, for the layouts in docs/formats.
#pragma once

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <utility>

#include "system/base/byte_reader.h"
#include "system/base/integer_writer.h"

namespace quern::storage {

template <typename T>
void store_le(uint8_t* at, T value) {
    std::memcpy(at, &value, sizeof(T));
}

template <typename T>
T load_le(const uint8_t* at) {
    T value;
    std::memcpy(&value, at, sizeof(T));
    return value;
}

constexpr uint64_t round_up(uint64_t value, uint64_t unit) { return (value + unit - 1) / unit * unit; }

inline bool all_zero(ByteSpan bytes) {
    // The first is zero, and each equals the one before it.
    return bytes.empty() || (bytes[0] == 0 && std::memcmp(bytes.data(), bytes.data() + 1, bytes.size() - 1) == 0);
}

// Appends integers to a growing run of bytes.
class ByteWriter : public IntegerWriter<ByteWriter> {
public:
    void raw(ByteSpan bytes) {
        if (!bytes.empty()) std::memcpy(more(bytes.size()), bytes.data(), bytes.size());
    }
    void pad_to(size_t size) {
        QUERN_ASSERT(size >= size_);
        const size_t zeros = size - size_;
        if (zeros > 0) std::memset(more(zeros), 0, zeros);
    }
    void reserve(size_t size) {
        if (size <= block_.size()) return;
        MutableBuffer larger(size);
        if (size_ > 0) std::memcpy(larger.data(), block_.data(), size_);
        block_ = std::move(larger);
    }
    size_t size() const { return size_; }
    uint8_t* data() { return block_.data(); }
    ByteSpan span() { return {block_.data(), size_}; }
    // Returns what was written, and leaves nothing.
    Buffer take() {
        const size_t size = std::exchange(size_, 0);
        return size > 0 ? std::exchange(block_, {}).freeze(size) : Buffer();
    }

private:
    uint8_t* more(size_t bytes) {
        if (bytes > block_.size() - size_) reserve(std::max(size_ + bytes, 2 * block_.size()));
        size_ += bytes;
        return block_.data() + size_ - bytes;
    }
    MutableBuffer block_;
    size_t size_ = 0;
};

}  // namespace quern::storage
