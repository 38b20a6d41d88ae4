// Makes the copy of a published message that a subscribed queue gets: the bare message, or the JSON envelope of SNS.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "system/metadata/types.h"
#include "system/wire/client_messages.h"

namespace quern::topic {

// Envelopes are not signed, so nothing is at this address.
constexpr std::string_view default_signing_cert_url = "https://quern.invalid/unsigned.pem";

struct Sender {
    const metadata::QueueName& topic;
    QueueId topic_id;
    const metadata::Subscription& subscription;
    ClusterId cluster;
    int64_t time_lead_ms = 0;  // how far cluster time is ahead of the time of day
    std::string_view signing_cert_url = default_signing_cert_url;
};

struct Copy {
    std::string content{};  // body, attributes and label, as a queue stores them
    uint32_t body_bytes = 0;
    uint32_t label_bytes = 0;
};

// `message` is one that a Router has accepted for this recipient. If its label has an origin, as after a restore, that
// gives the envelope's id and time; the copy has none.
Copy copy_for(const Sender& sender, const wire::ReceivedMessage& message, bool raw, bool to_fifo_queue);

// Returns the topic's ARN, a colon and a UUID that stands for the subscription's serial.
std::string subscription_arn(const metadata::QueueName& topic, const metadata::Subscription& subscription);
// Returns the serial that the last part of such an ARN stands for; nothing if it is no such UUID.
std::optional<CatalogueVersion> serial_of(std::string_view uuid);

}  // namespace quern::topic
