#include "system/queue/messages/trace_header.h"

#include "system/base/byte_reader.h"

namespace quern::queue {

uint64_t trace_header_bytes(const SendEntry& entry) {
    constexpr uint8_t system_kind = 4;
    constexpr uint64_t longest_value = 256;
    const uint64_t other_bytes = uint64_t{entry.body_bytes} + entry.label_bytes;
    if (other_bytes > entry.content.size()) return 0;
    ByteReader in(entry.content.subspan(entry.body_bytes, entry.content.size() - other_bytes));
    // Up to ten attributes of the sender come first.
    for (int count = 0; count <= 10 && in.ok() && in.left() > 0; ++count) {
        const uint64_t bytes_left = in.left();
        const uint8_t kind = in.u8();
        const uint64_t name_bytes = uint64_t{in.u8()} + 1;
        const uint32_t sizes = in.u32();  // of the type's suffix in one byte, then of the value
        const std::string_view name = in.text(name_bytes + (sizes & 0xff));
        const std::string_view value = in.text(sizes >> 8);
        if (in.at_end() && kind == system_kind && name == "AWSTraceHeader" && value.size() <= longest_value) {
            return bytes_left;
        }
    }
    return 0;
}

}  // namespace quern::queue
