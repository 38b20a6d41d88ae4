// Writes the commands of a failed run as text, so that a shrunk plan reads as a short story.
#pragma once

#include "system/queue/command.h"

namespace quern::queue::contract {

constexpr ClusterTime trace_start{1'000'000};

// Returns the milliseconds since trace_start.
std::string trace_time(ClusterTime time);
std::string trace_reply(const Reply& reply);
std::string trace_command(const Command& command, const Reply& reply);

}  // namespace quern::queue::contract
