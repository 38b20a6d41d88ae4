// The attributes of a message, as they are kept behind its body. Both ports have the rules of SQS for them. Their bytes
// are described in docs/formats/message_attributes.md.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "system/base/result.h"

namespace quern::wire {

constexpr size_t message_attributes_max = 10;

struct MessageAttribute {
    std::string name;
    std::string type;   // String, Number or Binary, perhaps with a dot and a label
    std::string value;  // not in base64
    bool operator==(const MessageAttribute&) const = default;
    bool is_binary() const { return type.starts_with("Binary"); }
};
// Sorted by name.
using AttributeList = std::vector<MessageAttribute>;

struct MessageAttributes {
    AttributeList user;
    AttributeList system;  // AWSTraceHeader, or nothing
    bool operator==(const MessageAttributes&) const = default;
};

// Returns what is wrong with an attribute, with {0} for its name and {1} for its type; empty if nothing is.
std::string_view flaw_of(const MessageAttribute& attribute, bool of_system);
// Appends attributes that have no flaw. Each takes as many bytes as SQS counts for it.
void encode(const MessageAttributes& attributes, std::string& content);
// Returns nothing for bytes that encode() cannot have made. Native clients may store any.
std::optional<MessageAttributes> decode_message_attributes(std::string_view bytes,
                                                           size_t count_max = message_attributes_max);
// Checks, sorts and encodes what a native client was given.
Result<std::string> encode_user_attributes(AttributeList attributes);

}  // namespace quern::wire
