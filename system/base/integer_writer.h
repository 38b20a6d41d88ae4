// Writes fixed-width little-endian integers, as ByteReader reads them. `Writer` derives from this class and provides
// `void raw(ByteSpan)`. Strings are left to it, because each format has its own length prefix.
#pragma once

#include <cstdint>

#include "system/base/byte_reader.h"

namespace quern {

template <typename Writer>
class IntegerWriter {
public:
    void u8(uint8_t value) { fixed(value); }
    void u16(uint16_t value) { fixed(value); }
    void u32(uint32_t value) { fixed(value); }
    void u64(uint64_t value) { fixed(value); }
    void i64(int64_t value) { fixed(value); }

private:
    template <typename T>
    void fixed(T value) {
        static_cast<Writer*>(this)->raw(ByteSpan(reinterpret_cast<const uint8_t*>(&value), sizeof value));
    }
};

}  // namespace quern
