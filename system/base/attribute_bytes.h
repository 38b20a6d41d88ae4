// The byte layout of the attributes that every format version has, shared by the snapshots of the catalogue and of the
// data groups. The layout is frozen: each format stores later attributes in an extension of its own.
#pragma once

#include "system/base/byte_reader.h"
#include "system/base/integer_writer.h"
#include "system/base/queue_attributes.h"

namespace quern {

template <typename Writer>
void write_basic_attributes(IntegerWriter<Writer>& out, const QueueAttributes& attributes) {
    out.u64(attributes.message_bytes_max);
    out.u64(attributes.queue_messages_max);
    out.u64(attributes.queue_bytes_max);
    out.u8(static_cast<uint8_t>(attributes.overflow));
    out.i64(attributes.visibility_ms);
    out.i64(attributes.delay_ms);
    out.i64(attributes.retention_ms);
    out.i64(attributes.receive_wait_ms);
    out.u64(attributes.leased_messages_max);
}

// The caller validates the values, including `overflow`.
inline QueueAttributes read_basic_attributes(ByteReader& in) {
    QueueAttributes attributes;
    attributes.message_bytes_max = in.u64();
    attributes.queue_messages_max = in.u64();
    attributes.queue_bytes_max = in.u64();
    attributes.overflow = static_cast<Overflow>(in.u8());
    attributes.visibility_ms = in.i64();
    attributes.delay_ms = in.i64();
    attributes.retention_ms = in.i64();
    attributes.receive_wait_ms = in.i64();
    attributes.leased_messages_max = in.u64();
    return attributes;
}

}  // namespace quern
