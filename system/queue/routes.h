// The recipients of each message of a publish. The balancer finds them by the topic's filters, and they are committed
// with the messages. So a data group needs neither the subscriptions nor a JSON parser (docs/formats/command_batch.md).
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "system/queue/command.h"

namespace quern::queue {

struct Recipient {
    SubscriptionId subscription;
    bool raw = false;  // it gets the message without an envelope
    auto operator<=>(const Recipient&) const = default;
};

struct Route {
    std::vector<Recipient> recipients{};  // by id
    // If this has an error, the message is refused with it. The group does that, after it has looked up the token: an
    // earlier attempt may have been accepted under other subscriptions.
    SendResult refusal{};
};

// The routes name at most limits::subscriptions_max recipients together.
std::string encode_routes(std::span<const Route> routes);
// Returns nothing unless the bytes are exactly `count` routes.
std::optional<std::vector<Route>> decode_routes(std::string_view bytes, size_t count);

}  // namespace quern::queue
