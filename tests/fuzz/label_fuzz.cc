// Fuzzes the label and the trace header at the end of a message. A label that is accepted can be written again, and
// then reads the same.
#include <cstdlib>

#include "system/queue/label.h"
#include "system/queue/messages/trace_header.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
    using namespace quern;
    if (queue::trace_header_bytes({{data, size}}) > size) std::abort();
    const std::optional<queue::Label> label = queue::decode_label({data, size}, static_cast<uint32_t>(size));
    if (!label) return 0;
    std::string again;
    const uint32_t bytes = queue::append_label(*label, again);
    if (bytes > limits::label_bytes_max || queue::decode_label(as_bytes(again), bytes) != label) std::abort();
    return 0;
}
