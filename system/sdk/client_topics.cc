// The calls that manage topics, subscribe queues to them, and publish.
#include "system/client/topics.h"
#include "system/metadata/validate.h"
#include "system/sdk/client_impl.h"
#include "system/wire/publication.h"

namespace quern::api {

namespace {

using Names = std::vector<std::string>;
using SubscriptionStep = metadata::ChangeSubscription::Step;

wire::Request about_topic(const std::string& topic, wire::Operation operation) {
    return client::request_about(client::marked_topic(topic), std::move(operation));
}

// Appends the page behind the last of `names`, and all further pages.
void list_topics_from(Engine& engine, const std::string& prefix, Names names, Completion<Names> done) {
    const std::string after = names.empty() ? "" : metadata::topic_mark + names.back();
    wire::Request request = client::request_about("", wire::ListQueuesRequest{metadata::topic_mark + prefix, after});
    request.is_topic = true;
    engine.ask(std::move(request), [&engine, prefix, names = std::move(names),
                                    done = std::move(done)](quern::Result<wire::Response> response) mutable {
        const auto* page = response ? std::get_if<wire::ListQueuesResponse>(&response->body) : nullptr;
        if (page == nullptr) return done(response ? other_operation() : to_api(response.error()));
        for (const std::string& name : page->names) names.push_back(client::shown_name(name));
        if (!page->more || page->names.empty()) return done(std::move(names));
        list_topics_from(engine, prefix, std::move(names), std::move(done));
    });
}

// Subscribes, or else changes the subscription that exists.
void subscribe_or_change(Engine& engine, const std::string& topic, const metadata::Subscription& wanted,
                         Completion<Done> done) {
    using Change = metadata::ChangeSubscription;
    constexpr uint32_t all =
        Change::raw_bit | Change::filter_bit | Change::filter_scope_bit | Change::dead_letter_queue_bit;
    engine.ask(about_topic(topic, client::subscription_change(SubscriptionStep::subscribe, wanted, all)),
               [&engine, topic, wanted, done = std::move(done)](const quern::Result<wire::Response>& response) mutable {
                   if (response || response.error().code != ErrorCode::already_exists)
                       return success_to(std::move(done))(response);
                   engine.ask(about_topic(topic, client::subscription_change(SubscriptionStep::set, wanted, all)),
                              success_to(std::move(done)));
               });
}

// Fails for a message that no topic would take.
quern::Result<client::OutgoingMessage> outgoing_publication(std::string_view body, const PublishOptions& options,
                                                            const TraceSource& trace) {
    const quern::Result<std::string> rest =
        wire::encode_publication({options.subject, {traced_attributes(options.attributes, trace), {}}});
    if (!rest) return fail(rest.error());
    client::OutgoingMessage message =
        client::OutgoingMessage::of(body, {options.group, options.deduplication_id, 0, options.sender}, *rest);
    if (const quern::Result<void> sound = Engine::check(message); !sound) return fail(sound.error());
    return message;
}

}  // namespace

void Client::create_topic(const std::string& topic, const TopicOptions& options, Callback<Done> callback) {
    wire::CreateQueueRequest create{metadata::default_topic_attributes(), {}};
    create.attributes.message_bytes_max = options.message_bytes_max;
    create.attributes.queue_messages_max = options.messages_max;
    create.attributes.queue_bytes_max = options.bytes_max;
    create.attributes.content_deduplication = options.content_deduplication ? 1 : 0;
    create.attributes.group_deduplication = options.deduplication_in_group ? 1 : 0;
    impl_->order(about_topic(topic, std::move(create)), std::move(callback));
}

Result<Done> Client::create_topic(const std::string& topic, const TopicOptions& options) {
    return impl_->wait<Done>([&](Callback<Done> callback) { create_topic(topic, options, std::move(callback)); });
}

void Client::delete_topic(const std::string& topic, Callback<Done> callback) {
    impl_->order(about_topic(topic, wire::DeleteQueueRequest{}), std::move(callback));
}

Result<Done> Client::delete_topic(const std::string& topic) {
    return impl_->wait<Done>([&](Callback<Done> callback) { delete_topic(topic, std::move(callback)); });
}

void Client::list_topics(const std::string& prefix, Callback<Names> callback) {
    impl_->start(std::move(callback), [prefix](Engine& engine, Completion<Names> done) {
        list_topics_from(engine, prefix, {}, std::move(done));
    });
}

Result<Names> Client::list_topics(const std::string& prefix) {
    return impl_->wait<Names>([&](Callback<Names> callback) { list_topics(prefix, std::move(callback)); });
}

void Client::subscribe_queue(const std::string& topic, const std::string& queue, const DeliveryOptions& options,
                             Callback<Done> callback) {
    metadata::Subscription wanted = client::subscription_of(queue);
    wanted.raw = options.raw;
    wanted.filter = options.filter;
    wanted.filter_scope =
        options.filter_scope == FilterScope::body ? metadata::FilterScope::body : metadata::FilterScope::attributes;
    wanted.dead_letter_queue = options.dead_letter_queue;
    impl_->start(std::move(callback), [topic, wanted = std::move(wanted)](Engine& engine, Completion<Done> done) {
        subscribe_or_change(engine, topic, wanted, std::move(done));
    });
}

Result<Done> Client::subscribe_queue(const std::string& topic, const std::string& queue,
                                     const DeliveryOptions& options) {
    return impl_->wait<Done>(
        [&](Callback<Done> callback) { subscribe_queue(topic, queue, options, std::move(callback)); });
}

void Client::unsubscribe_queue(const std::string& topic, const std::string& queue, Callback<Done> callback) {
    const auto change = client::subscription_change(SubscriptionStep::unsubscribe, client::subscription_of(queue));
    impl_->order(about_topic(topic, change), std::move(callback));
}

Result<Done> Client::unsubscribe_queue(const std::string& topic, const std::string& queue) {
    return impl_->wait<Done>([&](Callback<Done> callback) { unsubscribe_queue(topic, queue, std::move(callback)); });
}

void Client::publish(const std::string& topic, std::string_view body, const PublishOptions& options,
                     Callback<std::string> callback) {
    impl_->send(client::marked_topic(topic), outgoing_publication(body, options, impl_->trace_context),
                std::move(callback));
}

Result<std::string> Client::publish(const std::string& topic, std::string_view body, const PublishOptions& options) {
    return impl_->wait<std::string>(
        [&](Callback<std::string> callback) { publish(topic, body, options, std::move(callback)); });
}

std::vector<Result<std::string>> Client::publish_each(const std::string& topic,
                                                      const std::vector<Publication>& messages) {
    return impl_->send_all(client::marked_topic(topic), messages.size(), [&](size_t i) {
        return outgoing_publication(messages[i].body, messages[i].options, impl_->trace_context);
    });
}

}  // namespace quern::api
