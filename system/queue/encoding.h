// Writes little-endian integers and varints into byte strings, for replicated bytes (snapshots, stored replies).
#pragma once

#include <cstdint>
#include <string>

#include "system/base/byte_reader.h"
#include "system/base/integer_writer.h"

namespace quern::queue {

class ByteWriter : public IntegerWriter<ByteWriter> {
public:
    explicit ByteWriter(std::string& out) : out_(out) {}
    void raw(ByteSpan bytes) {
        if (bytes.size() == 1) return out_.push_back(static_cast<char>(bytes[0]));  // inlined, unlike append()
        out_.append(as_text(bytes));
    }
    // Writes 7 bits a byte, low ones first, with the top bit set on all bytes but the last.
    void varint(uint64_t v) {
        for (; v >= 0x80; v >>= 7) u8(static_cast<uint8_t>(v | 0x80));
        u8(static_cast<uint8_t>(v));
    }
    void text(std::string_view v) {
        varint(v.size());
        out_.append(v);
    }

private:
    std::string& out_;
};

}  // namespace quern::queue
