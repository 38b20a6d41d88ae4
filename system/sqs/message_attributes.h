// How the attributes of a message are read from a request, and handed out again.
#pragma once

#include "system/sqs/input.h"
#include "system/sqs/output.h"
#include "system/wire/message_attributes.h"

namespace quern::sqs {

using wire::AttributeList;
using wire::MessageAttribute;
using wire::MessageAttributes;

MessageAttributes read_message_attributes(const Input& input);
// Returns the system attribute for the header X-Amzn-Trace-Id; nothing if that is empty, long or no text.
AttributeList trace_attributes(const std::string& header);

// Returns the digest by which SDKs check attributes.
std::string md5_of(const AttributeList& attributes);
// Writes the attributes of a received message with their digest, or nothing if there are none.
void write(const AttributeList& attributes, Output& output);

}  // namespace quern::sqs
