// The subscriptions of topics, and the command that changes one.
#include "system/wire/records_internal.h"

namespace quern::wire {

Offset<fb::Subscription> make_subscription(FlatBufferBuilder& builder, const metadata::Subscription& subscription) {
    const auto account = make_text_if_any(builder, subscription.queue.account);
    const auto queue = make_text_if_any(builder, subscription.queue.name);
    const auto filter = make_text_if_any(builder, subscription.filter);
    const auto dead_letter_queue = make_text_if_any(builder, subscription.dead_letter_queue);
    const auto subscriber = make_text_if_any(builder, subscription.subscriber);
    const auto region = make_text_if_any(builder, subscription.region);
    const auto endpoint = make_text_if_any(builder, subscription.endpoint);
    const auto service_url = make_text_if_any(builder, subscription.service_url);
    return fb::CreateSubscription(
        builder, subscription.id.value, subscription.serial.value, subscription.closed_at.value, account, queue,
        subscription.raw, filter, static_cast<uint8_t>(subscription.filter_scope), dead_letter_queue, subscriber,
        subscription.may_send, subscription.may_send_dead_letters, region, endpoint, service_url);
}

metadata::Subscription read_subscription(Reader& reader, const fb::Subscription* from) {
    reader.require(from != nullptr, "a subscription is missing");
    if (!reader.ok()) return {};
    return {SubscriptionId(from->id()),
            CatalogueVersion(from->serial()),
            CatalogueVersion(from->closed_at()),
            {reader.text(from->account()), reader.text(from->queue())},
            from->raw(),
            reader.text(from->filter()),
            reader.in_range(from->filter_scope(), metadata::FilterScope::body, "a filter's scope is unknown"),
            reader.text(from->dead_letter_queue()),
            reader.text(from->subscriber()),
            from->may_send(),
            from->may_send_dead_letters(),
            reader.text(from->region()),
            reader.text(from->endpoint()),
            reader.text(from->service_url())};
}

Offset<void> make_subscription_change(FlatBufferBuilder& builder, const metadata::ChangeSubscription& change) {
    const auto subscription = make_subscription(builder, change.subscription);
    const auto account = make_text_if_any(builder, change.name.account);
    const auto name = make_text_if_any(builder, change.name.name);
    return fb::CreateChangeSubscription(builder, static_cast<uint8_t>(change.step), subscription, change.mask, account,
                                        name, change.topic.value)
        .Union();
}

metadata::ChangeSubscription read_subscription_change(Reader& reader, const fb::ChangeSubscription& from) {
    return {
        reader.in_range(from.step(), metadata::ChangeSubscription::Step::remove, "a subscription's step is unknown"),
        read_subscription(reader, from.subscription()),
        from.mask(),
        {reader.text(from.account()), reader.text(from.name())},
        QueueId(from.topic())};
}

}  // namespace quern::wire
