// Reads from a Response's head what a balancer needs to know when it passes it on, without decoding the answer itself.
#pragma once

#include "system/wire/client_messages.h"

namespace quern::wire {

struct ResponseSummary {
    Error error;  // code ok: the request was applied, or read
    NodeId leader;
    bool hands_out = false;      // at least one message
    bool wants_courier = false;  // the request has made dead letters, or has started a redrive
};

// Verifies and reads `head`; protocol_error if it is no Response.
Result<ResponseSummary> summarise_response(const Buffer& head);

}  // namespace quern::wire
