// The part of a queue record that only topics have, as bytes (docs/formats/catalogue.md).
#pragma once

#include "system/base/limits.h"
#include "system/metadata/byte_codec.h"
#include "system/metadata/types.h"

namespace quern::metadata {

constexpr size_t account_bytes_max = limits::region_bytes_max + 1 + 12;  // "REGION:ACCOUNT"

// These are about the settings and the subscriptions.
void write_topic_fields(ByteWriter& writer, const QueuePolicies& policies);
void read_topic_fields(RecordReader& reader, QueueRecord& record);
// Returns their part of record_bytes().
size_t topic_fields_bytes(const QueuePolicies& policies);

}  // namespace quern::metadata
