#include "system/topic/delivery.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "system/base/base64.h"
#include "system/metadata/authorise.h"
#include "system/sqs/message_id.h"
#include "system/topic/envelope.h"
#include "system/topic/json_tree.h"

namespace quern::topic {

namespace {

constexpr std::string_view unsigned_in_base64 = "dW5zaWduZWQ=";
// For subscriptions that were not made through the SNS API.
constexpr std::string_view no_service_url = "https://quern.invalid";

std::string hyphenated(const Uuid& id) {
    return fmt::format("{:08x}-{:04x}-{:04x}-{:04x}-{:012x}", id.high >> 32, id.high >> 16 & 0xffff, id.high & 0xffff,
                       id.low >> 48, id.low << 16 >> 16);
}

// The second half holds the serial. The first half repeats it scrambled, so that a mistyped ARN names nothing.
std::string uuid_of_serial(CatalogueVersion serial) {
    return hyphenated(sqs::uuid_of({QueueId{serial.value * 0x9e3779b97f4a7c15}, MessageSeq{serial.value}}, {}));
}

std::string timestamp_text(int64_t time_of_day_ms) {
    constexpr int64_t end_of_year_9999_ms = 253'402'300'799'999;
    const int64_t ms = std::clamp<int64_t>(time_of_day_ms, 0, end_of_year_9999_ms);
    const std::tm time = fmt::gmtime(static_cast<std::time_t>(ms / 1000));
    return fmt::format("{}-{:02}-{:02}T{:02}:{:02}:{:02}.{:03}Z", time.tm_year + 1900, time.tm_mon + 1, time.tm_mday,
                       time.tm_hour, time.tm_min, time.tm_sec, ms % 1000);
}

std::string unsubscribe_url(const Sender& sender) {
    std::string_view service = sender.subscription.service_url;
    if (service.ends_with('/')) service.remove_suffix(1);
    return fmt::format("{}/?Action=Unsubscribe&SubscriptionArn={}", service.empty() ? no_service_url : service,
                       subscription_arn(sender.topic, sender.subscription));
}

void append_key(std::string_view key, std::string& json) {
    if (!json.ends_with('{')) json += ',';
    append_quoted(key, json);
    json += ':';
}

void append_member(std::string_view key, std::string_view value, std::string& json) {
    append_key(key, json);
    append_quoted(value, json);
}

void append_attributes(const wire::AttributeList& attributes, std::string& json) {
    append_key("MessageAttributes", json);
    json += '{';
    for (const wire::MessageAttribute& one : attributes) {
        append_key(one.name, json);
        json += '{';
        append_member("Type", one.type, json);
        append_member("Value", one.is_binary() ? to_base64(one.value) : one.value, json);
        json += '}';
    }
    json += '}';
}

}  // namespace

std::string envelope_of(const Sender& sender, const Stamp& stamp, std::string_view body,
                        const wire::Publication& publication) {
    constexpr size_t usual_bytes_beside_body = 768;
    const bool fifo = metadata::is_fifo_name(sender.topic.name);
    std::string json = "{";
    json.reserve(body.size() + usual_bytes_beside_body);
    append_member("Type", "Notification", json);
    append_member("MessageId", hyphenated(sqs::uuid_of(stamp.id, sender.cluster)), json);
    if (fifo) append_member("SequenceNumber", fmt::format("1{:019}", stamp.seq.value), json);
    append_member("TopicArn", metadata::topic_arn(sender.topic, sender.subscription.region), json);
    if (!publication.subject.empty()) append_member("Subject", publication.subject, json);
    append_member("Message", body, json);
    append_member("Timestamp", timestamp_text(stamp.published.ms - sender.time_lead_ms), json);
    if (!fifo) {
        append_member("SignatureVersion", "1", json);
        append_member("Signature", unsigned_in_base64, json);
        append_member("SigningCertURL", sender.signing_cert_url, json);
    }
    append_member("UnsubscribeURL", unsubscribe_url(sender), json);
    if (!publication.attributes.user.empty()) append_attributes(publication.attributes.user, json);
    json += '}';
    return json;
}

Copy copy_for(const Sender& sender, const wire::ReceivedMessage& message, bool raw, bool to_fifo_queue) {
    const queue::Label published = message.label();
    wire::Publication publication = wire::decode_publication(message.attributes()).value_or(wire::Publication{});
    Copy copy;
    if (raw) {
        copy.content.reserve(message.content.size());
        copy.content = message.body();
    } else {
        Stamp stamp{{sender.topic_id, message.seq}, message.seq, message.sent};
        if (published.origin) stamp = {published.origin->id, message.seq, published.origin->sent};
        copy.content = envelope_of(sender, stamp, message.body(), publication);
        publication.attributes.user.clear();
    }
    copy.body_bytes = static_cast<uint32_t>(copy.content.size());
    wire::encode(publication.attributes, copy.content);

    queue::Label label;
    std::string id_of_content;
    if (to_fifo_queue || !metadata::is_fifo_name(sender.topic.name)) label.group = published.group;
    if (to_fifo_queue) {
        // Without an id in the label, receivers would be shown the hash of the envelope.
        if (published.deduplication.empty()) id_of_content = queue::id_of_body(as_bytes(message.body()));
        label.deduplication = published.deduplication.empty() ? id_of_content : published.deduplication;
    }
    copy.label_bytes = queue::append_label(label, copy.content);
    return copy;
}

std::string subscription_arn(const metadata::QueueName& topic, const metadata::Subscription& subscription) {
    return metadata::topic_arn(topic, subscription.region) + ':' + uuid_of_serial(subscription.serial);
}

std::optional<CatalogueVersion> serial_of(std::string_view uuid) {
    constexpr size_t uuid_bytes = 36;
    if (uuid.size() != uuid_bytes) return std::nullopt;
    const std::string digits = std::string(uuid.substr(19, 4)).append(uuid.substr(24));
    uint64_t low = 0;
    std::from_chars(digits.data(), digits.data() + digits.size(), low, 16);
    const CatalogueVersion serial{low << 2 >> 2};
    if (serial.value == 0 || uuid_of_serial(serial) != uuid) return std::nullopt;
    return serial;
}

}  // namespace quern::topic
