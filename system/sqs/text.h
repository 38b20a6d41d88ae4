// The ways in which SQS writes bytes as text.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "system/base/buffer.h"
#include "system/http/fields.h"
#include "system/wire/characters.h"

namespace quern::sqs {

using http::Fields;
using http::fields_max;
using http::parse_fields;
using wire::is_name;
using wire::is_text;

// Reads a whole decimal number that may be negative.
std::optional<int64_t> parse_integer(std::string_view text);

// Returns the bytes, with escapes if they are no text. Native clients may store characters that XML does not have.
std::string readable_text(const std::string& bytes);

std::string hex(ByteSpan bytes);
// Writes 128 bits as a UUID is written.
std::string uuid_text(uint64_t high, uint64_t low);

}  // namespace quern::sqs
