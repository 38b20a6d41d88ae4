// The encodings, digests and IDs of the SQS API.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "system/base/buffer.h"
#include "system/base/ids.h"
#include "system/queue/types.h"
#include "system/wire/message_attributes.h"

namespace quern::harness::aws {

std::string to_hex(ByteSpan bytes);
std::string to_base64(std::string_view bytes);
std::optional<std::string> from_base64(std::string_view text);
// Escapes all but the unreserved characters of RFC 3986.
std::string percent_encoded(std::string_view bytes);
std::optional<int64_t> to_integer(std::string_view text);

std::string sha256_hex(std::string_view bytes);
std::string md5_hex(std::string_view bytes);
// Returns the digest by which SDKs check message attributes, which must be sorted by name.
std::string md5_hex(const wire::AttributeList& attributes);

std::string to_text(Uuid uuid);
std::optional<Uuid> to_uuid(std::string_view text);
// Returns the native ID that an SQS message ID stands for; nothing unless the text is a UUID of version 4.
std::optional<queue::MessageId> to_message_id(std::string_view text, ClusterId cluster);

}  // namespace quern::harness::aws
