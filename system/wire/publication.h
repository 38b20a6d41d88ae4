// What a message in a topic has behind its body, where a message in a queue has its attributes: a subject, and any number
// of attributes. The bytes are described in docs/formats/message_attributes.md.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "system/wire/message_attributes.h"

namespace quern::wire {

struct Publication {
    std::string subject{};           // empty: none
    MessageAttributes attributes{};  // also of the type String.Array
    bool operator==(const Publication&) const = default;
};

// Checks the subject and the attributes by the rules of SNS, and sorts and encodes them. An empty Publication has no
// bytes. invalid_argument, with a detail for people.
Result<std::string> encode_publication(Publication publication);
// Returns nothing for bytes that encode_publication() cannot have made.
std::optional<Publication> decode_publication(std::string_view bytes);
// Returns what counts towards a topic's message_bytes_max beside the body: the user's names, types and values.
size_t counted_bytes(const Publication& publication);

}  // namespace quern::wire
