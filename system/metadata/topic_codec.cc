#include "system/metadata/topic_codec.h"

#include "system/metadata/topics.h"

namespace quern::metadata {

namespace {

std::array<const std::string*, 8> subscription_texts(const Subscription& one) {
    return {&one.queue.account, &one.queue.name, &one.filter,   &one.dead_letter_queue,
            &one.subscriber,    &one.region,     &one.endpoint, &one.service_url};
}

void write_subscription(ByteWriter& writer, const Subscription& one) {
    for (const uint64_t number : {one.id.value, one.serial.value, one.closed_at.value}) writer.u64(number);
    writer.u8(static_cast<uint8_t>(one.filter_scope));
    for (const bool flag : {one.raw, one.may_send, one.may_send_dead_letters}) writer.u8(flag ? 1 : 0);
    for (const std::string* text : subscription_texts(one)) writer.text(*text);
}

Subscription read_subscription(RecordReader& reader) {
    Subscription one;
    for (uint64_t* number : {&one.id.value, &one.serial.value, &one.closed_at.value}) *number = reader.u64();
    one.filter_scope = static_cast<FilterScope>(reader.below(2));
    for (bool* flag : {&one.raw, &one.may_send, &one.may_send_dead_letters}) *flag = reader.below(2) == 1;
    one.queue.account = reader.short_text(account_bytes_max);
    one.queue.name = reader.short_text(limits::queue_name_bytes_max);
    one.filter = reader.short_text(limits::filter_bytes_max);
    one.dead_letter_queue = reader.short_text(limits::queue_name_bytes_max);
    one.subscriber = reader.short_text(subscription_text_bytes_max);
    one.region = reader.short_text(limits::region_bytes_max);
    one.endpoint = reader.short_text(subscription_text_bytes_max);
    one.service_url = reader.short_text(subscription_text_bytes_max);
    return one;
}

}  // namespace

void write_topic_fields(ByteWriter& writer, const QueuePolicies& policies) {
    write_text_map(writer, policies.topic_settings);
    writer.u64(policies.subscriptions.size());
    for (const Subscription& one : policies.subscriptions) write_subscription(writer, one);
}

void read_topic_fields(RecordReader& reader, QueueRecord& record) {
    QueuePolicies policies = *record.policies;
    policies.topic_settings =
        read_text_map(reader, topic_settings_max, topic_setting_key_bytes_max, topic_settings_bytes_max);
    policies.subscriptions.resize(reader.count(limits::subscriptions_max));
    for (Subscription& one : policies.subscriptions) one = read_subscription(reader);
    record.policies = std::move(policies);
}

size_t topic_fields_bytes(const QueuePolicies& policies) {
    constexpr size_t setting_fixed_bytes = 64;
    constexpr size_t subscription_fixed_bytes = 256;
    size_t bytes = policies.subscriptions.size() * subscription_fixed_bytes;
    for (const auto& [key, value] : policies.topic_settings) bytes += setting_fixed_bytes + key.size() + value.size();
    for (const Subscription& one : policies.subscriptions) {
        for (const std::string* text : subscription_texts(one)) bytes += text->size();
    }
    return bytes;
}

}  // namespace quern::metadata
