// The trace header that may end a message's attributes (docs/formats/message_attributes.md). Load balancers add one
// without the sender's knowledge, so it does not count toward a queue's maximum message size.
#pragma once

#include "system/queue/command.h"

namespace quern::queue {

// Returns how many bytes of the entry's content are a trace header with a value of at most 256 bytes.
uint64_t trace_header_bytes(const SendEntry& entry);

}  // namespace quern::queue
