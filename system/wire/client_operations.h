// The fixed properties of each client operation. The table is in client_operations.cc.
#pragma once

#include "system/wire/client_messages.h"

namespace quern::wire {

// The kind of request handler that a balancer creates for an operation.
enum class Handler : uint8_t { data, queue, user, cluster, move, upkeep };

namespace trait {
constexpr uint8_t none = 0;
constexpr uint8_t mutating = 1 << 0;     // use mutates(), which also looks at the request's contents
constexpr uint8_t partitioned = 1 << 1;  // the client picks one partition of the queue, or visits each
constexpr uint8_t per_message = 1 << 2;  // a step in a message's life cycle, so not audited as a change
constexpr uint8_t bodies_in = 1 << 3;    // adds a producer's message bodies to the balancer's memory
constexpr uint8_t bodies_out = 1 << 4;   // the response carries message bodies to a consumer
constexpr uint8_t unthrottled = 1 << 5;  // exempt from the per-user rate limit on catalogue requests
}  // namespace trait

struct OperationInfo {
    std::string_view name;
    metadata::Action action;
    Handler handler;
    uint8_t traits;

    bool has_any(uint8_t wanted) const { return (traits & wanted) != 0; }
};

const OperationInfo& operation_info(const Operation& operation);

}  // namespace quern::wire
