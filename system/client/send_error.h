// Explains why a queue refused one message of a send.
#pragma once

#include <string_view>

#include "system/queue/command.h"

namespace quern::client {

// `result.error` must not be ok. The text begins with `what`.
Error send_error(const queue::SendResult& result, std::string_view what = "the message was refused");

}  // namespace quern::client
