// The attributes of a message: how they are read from a request, kept behind the body, and handed out again. Their
// bytes are described in docs/formats/message_attributes.md.
#pragma once

#include "system/sqs/input.h"
#include "system/sqs/output.h"

namespace quern::sqs {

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

MessageAttributes read_message_attributes(const Input& input);
// Appends attributes that were read without a fault. Each takes as many bytes as SQS counts for it.
void encode(const MessageAttributes& attributes, std::string& content);
// Returns nothing for bytes that encode() cannot have made. Native clients may store any.
std::optional<MessageAttributes> decode_message_attributes(std::string_view bytes);

// Returns the digest by which SDKs check attributes.
std::string md5_of(const AttributeList& attributes);
// Writes the attributes of a received message with their digest, or nothing if there are none.
void write(const AttributeList& attributes, Output& output);

}  // namespace quern::sqs
