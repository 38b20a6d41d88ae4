// Finds the recipients of published messages under one version of a topic's record.
#pragma once

#include <memory>
#include <span>
#include <vector>

#include "system/metadata/types.h"
#include "system/queue/routes.h"

namespace quern::topic {

class Router {
public:
    // Parses the filters. Closing subscriptions match nothing. `signing_cert_url` is that of Sender (delivery.h).
    Router(const metadata::QueueRecord& topic, std::string_view signing_cert_url);
    ~Router();

    // Returns a route for each entry. It has a refusal if the message is malformed or larger than the topic allows, or
    // if a recipient's copy could not be made or would exceed limits::message_bytes_max. A wrong size is
    // message_too_large, and all else invalid_argument. The latter has a limit in two cases: wire::message_attributes_max
    // for a raw recipient, and filter_steps_max (filter.h), which the entries share; one that lacks steps because of others gets overloaded. While an open subscription has a
    // filter that cannot be parsed, all messages are refused, since their recipients are unknown.
    std::vector<queue::Route> route(std::span<const queue::SendEntry> entries) const;
    const metadata::QueueRecord& topic() const;

private:
    struct Impl;
    std::unique_ptr<const Impl> impl_;
};

}  // namespace quern::topic
