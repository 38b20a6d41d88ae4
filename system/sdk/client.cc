#include "system/sdk/client.h"

#include <algorithm>
#include <map>

#include "system/client/topics.h"
#include "system/metadata/validate.h"
#include "system/sdk/client_impl.h"
#include "system/sdk/target.h"
#include "system/wire/message_attributes.h"

namespace quern::api {

namespace {

constexpr unsigned responses_before_following = 32;

quern::Result<std::shared_ptr<Background>> start_background(const Options& options) {
    quern::Result<sdk::Target> target =
        resolve_target({options.endpoints, options.key, options.secret_file, options.secret, options.authority,
                        options.certificate, options.certificate_key, options.only_endpoints},
                       options.client_file);
    if (!target) return fail(std::move(target.error()));
    os::OsOptions os_options;
    os_options.log_level = LogLevel::error;
    os_options.tls = target->tls;
    quern::Result<std::unique_ptr<BackgroundLoop>> loop = BackgroundLoop::start(os_options);
    if (!loop) return fail(std::move(loop.error()));

    Engine::Options engine;
    engine.client.endpoints = std::move(target->endpoints);
    engine.client.learn_endpoints = !target->only_endpoints;
    engine.client.follow_leader_after = target->only_endpoints ? 0 : responses_before_following;
    engine.client.key_id = std::move(target->key_id);
    engine.client.secret = std::move(target->secret);
    engine.client.request_timeout = Duration::milliseconds(options.timeout.count());
    engine.renew_leases = options.renew_leases;
    auto background = std::make_shared<Background>();
    background->loop = std::move(*loop);
    background->loop->post([to = background.get(), engine = std::move(engine)]() mutable {
        to->engine = std::make_unique<Engine>(to->loop->env(), std::move(engine));
    });
    return background;
}

void add_trace(const TraceSource& source, wire::AttributeList& list) {
    const auto has = [&list](const char* name) {
        return std::ranges::count(list, name, &wire::MessageAttribute::name) > 0;
    };
    if (!source || has("traceparent") || has("tracestate")) return;
    const TraceContext context = source();
    for (const auto& [name, value] :
         {std::pair("traceparent", context.traceparent), {"tracestate", context.tracestate}}) {
        const wire::MessageAttribute attribute{name, "String", value};
        if (list.size() >= wire::message_attributes_max || value.empty() || !wire::flaw_of(attribute, false).empty())
            return;
        list.push_back(attribute);
    }
}

// Fails for a message that no queue would take.
quern::Result<client::OutgoingMessage> outgoing(const std::string& queue, std::string_view body,
                                                const SendOptions& options, const TraceSource& trace) {
    if (const quern::Result<void> plain = client::check_not_topic(queue); !plain) return fail(plain.error());
    const quern::Result<std::string> attributes =
        wire::encode_user_attributes(traced_attributes(options.attributes, trace));
    if (!attributes) return fail(attributes.error());
    client::OutgoingMessage message = client::OutgoingMessage::of(
        body, {options.group, options.deduplication_id, options.priority, options.sender}, *attributes);
    message.delay_ms = std::max<int64_t>(options.delay.count(), -1);
    if (const quern::Result<void> sound = Engine::check(message); !sound) return fail(sound.error());
    return message;
}

Error never_received() {
    return to_api(quern::Error(ErrorCode::receipt_invalid, "this message was not received by a client"));
}

}  // namespace

wire::AttributeList traced_attributes(const std::vector<Attribute>& own, const TraceSource& source) {
    wire::AttributeList list;
    list.reserve(own.size());
    for (const Attribute& one : own) list.push_back({.name = one.name, .type = one.type, .value = one.value});
    add_trace(source, list);
    return list;
}

// --- the parts of a client ------------------------------------------------------------------------------

Client::Impl::Impl(const Options& options) : renew_leases(options.renew_leases), trace_context(options.trace_context) {
    quern::Result<std::shared_ptr<Background>> started = start_background(options);
    if (started) {
        background = std::move(*started);
    } else {
        wrong = to_api(started.error());
    }
}

// Shared by all copies of a message. When the last one is destroyed nobody works on the message, and its lease may
// end.
struct Message::Lease {
    Lease(const std::shared_ptr<Background>& held_by, sdk::Delivery its)
        : background(held_by), delivery(std::move(its)) {}
    ~Lease() {
        const std::shared_ptr<Background> held_by = over ? nullptr : background.lock();
        if (!held_by) return;
        held_by->loop->post([to = held_by.get(), its = std::move(delivery)] { to->engine->let_go(its); });
    }
    Lease(const Lease&) = delete;
    Lease& operator=(const Lease&) = delete;

    std::weak_ptr<Background> background;  // empty: the lease is not renewed
    sdk::Delivery delivery;
    mutable bool over = false;  // not renewed any more; the loop's, until the last copy is gone
};

Client::Client(const Options& options) : impl_(std::make_unique<Impl>(options)) {}
Client::~Client() {
    if (impl_ != nullptr) impl_->end();  // while callbacks may still use this object
}
Client::Client(Client&& other) noexcept = default;
Client& Client::operator=(Client&& other) noexcept = default;

// --- queues and sending -----------------------------------------------------------------------------------

namespace {

wire::CreateQueueRequest creation_of(const QueueOptions& options) {
    QueueAttributes attributes;
    attributes.visibility_ms = options.visibility.count();
    attributes.delay_ms = options.delay.count();
    attributes.retention_ms = options.retention.count();
    attributes.queue_messages_max = options.messages_max;
    attributes.queue_bytes_max = options.bytes_max;
    attributes.content_deduplication = options.content_deduplication ? 1 : 0;
    attributes.priority_levels = options.priority_levels;
    attributes.receives_max = options.receives_max;
    attributes.message_bytes_max = options.message_bytes_max;
    attributes.overflow = options.drop_oldest ? Overflow::drop_oldest : Overflow::reject;
    attributes.group_deduplication = options.deduplication_in_group ? 1 : 0;
    metadata::QueuePolicies policies{options.dead_letter_queue};
    if (options.allowed_sources) {
        policies.sources = options.allowed_sources->empty() ? metadata::Sources::none : metadata::Sources::listed;
        policies.listed_sources = *options.allowed_sources;
    }
    if (options.late_deletes == LateDeletes::accept) policies.late_deletes = metadata::LateDeletes::accept;
    if (options.late_deletes == LateDeletes::ignore) policies.late_deletes = metadata::LateDeletes::ignore;
    attributes.partitions = options.partitions.value_or(1);
    policies.min_partitions = options.min_partitions.value_or(1);
    return {attributes, {}, policies};
}

}  // namespace

void Client::create_queue(const std::string& queue, const QueueOptions& options, Callback<Done> callback) {
    impl_->order(queue, creation_of(options), std::move(callback));
}

void Client::change_queue(const std::string& queue, const QueueOptions& options, Callback<Done> callback) {
    const wire::CreateQueueRequest all = creation_of(options);
    uint32_t mask = metadata::dead_letter_queue_bit | metadata::sources_bit;
    for (const char* name :
         {"visibility_ms", "delay_ms", "retention_ms", "queue_messages_max", "queue_bytes_max", "content_deduplication",
          "priority_levels", "receives_max", "message_bytes_max", "overflow", "group_deduplication"}) {
        mask |= metadata::attribute_bit(name);
    }
    if (options.late_deletes) mask |= metadata::late_deletes_bit;
    if (options.partitions) mask |= metadata::partitions_mask();
    if (options.min_partitions) mask |= metadata::min_partitions_bit;
    impl_->order(queue, wire::SetAttributesRequest{all.attributes, mask, all.policies}, std::move(callback));
}

Result<Done> Client::change_queue(const std::string& queue, const QueueOptions& options) {
    return impl_->wait<Done>([&](Callback<Done> callback) { change_queue(queue, options, std::move(callback)); });
}

Result<Done> Client::create_queue(const std::string& queue, const QueueOptions& options) {
    return impl_->wait<Done>([&](Callback<Done> callback) { create_queue(queue, options, std::move(callback)); });
}

void Client::Impl::send(const std::string& queue, quern::Result<client::OutgoingMessage> message,
                        Callback<std::string> callback) const {
    start(std::move(callback),
          [queue, message = std::move(message)](Engine& engine, Completion<std::string> done) mutable {
              if (!message) return done(to_api(message.error()));
              engine.send(queue, std::move(*message), answer_to(std::move(done), queue::message_id_to_text));
          });
}

void Client::send(const std::string& queue, std::string_view body, const SendOptions& options,
                  Callback<std::string> callback) {
    impl_->send(queue, outgoing(queue, body, options, impl_->trace_context), std::move(callback));
}

void Client::send(const std::string& queue, std::string_view body, Callback<std::string> callback) {
    send(queue, body, {}, std::move(callback));
}

Result<std::string> Client::send(const std::string& queue, std::string_view body, const SendOptions& options) {
    return impl_->wait<std::string>(
        [&](Callback<std::string> callback) { send(queue, body, options, std::move(callback)); });
}

Result<std::string> Client::send(const std::string& queue, std::string_view body) {
    return send(queue, body, SendOptions{});
}

namespace {

using Sent = std::vector<Result<std::string>>;

// The state of one call of send_all().
struct SendingAll {
    Sent sent;
    size_t next = 0;                             // the first message that was not looked at yet
    std::map<std::string, Error> failed_groups;  // FIFO: the error for the remaining messages of each
    std::vector<size_t> places;                  // of the messages in the current request
    std::vector<std::string> groups;             // likewise

    // Returns the messages of the next request. It ends before one that no queue would take.
    std::vector<client::OutgoingMessage> next_request(const MessageAt& message_at) {
        std::vector<client::OutgoingMessage> messages;
        places.clear();
        groups.clear();
        for (size_t bytes = 0; next < sent.size() && messages.size() < limits::batch_entries_max; ++next) {
            quern::Result<client::OutgoingMessage> message = message_at(next);
            if (!message && !messages.empty()) break;
            std::string group(message ? queue::decode_label(message->content.span(), message->label_bytes)->group : "");
            const auto failed = failed_groups.find(group);
            if (!message || failed != failed_groups.end()) {
                sent[next] = message ? failed->second : to_api(message.error());
                continue;
            }
            bytes += message->content.size();
            if (bytes > limits::batch_bytes_max) break;
            places.push_back(next);
            groups.push_back(std::move(group));
            messages.push_back(std::move(*message));
        }
        return messages;
    }

    void fail_group(const std::string& group, Error error) {
        error.text = error.code + ": not sent, because an earlier message of its group failed";
        failed_groups.emplace(group, std::move(error));
    }
};

Sent results_of(const std::string& queue, const client::Client::BatchSent& batch) {
    Sent sent;
    for (const queue::SendResult& result : batch.results) {
        if (result.error == ErrorCode::ok) {
            sent.emplace_back(queue::message_id_to_text({batch.queue, result.seq}));
        } else {
            sent.emplace_back(to_api(client::entry_error(queue, result, batch.slowest_queue)));
        }
    }
    return sent;
}

}  // namespace

Sent Client::send_all(const std::string& queue, const std::vector<std::string>& bodies, const SendOptions& options) {
    if (bodies.size() > 1 && !options.deduplication_id.empty()) {
        const char* why =
            "only the first message with a deduplication id would be stored; use send_each() to give each its own id";
        return Sent(bodies.size(), to_api(quern::Error(ErrorCode::invalid_argument, why)));
    }
    return impl_->send_all(queue, bodies.size(),
                           [&](size_t i) { return outgoing(queue, bodies[i], options, impl_->trace_context); });
}

Sent Client::send_each(const std::string& queue, const std::vector<Outgoing>& messages) {
    return impl_->send_all(queue, messages.size(), [&](size_t i) {
        return outgoing(queue, messages[i].body, messages[i].options, impl_->trace_context);
    });
}

Sent Client::Impl::send_all(const std::string& queue, size_t count, const MessageAt& message_at) const {
    SendingAll all;
    all.sent.resize(count, std::string());
    for (;;) {
        std::vector<client::OutgoingMessage> messages = all.next_request(message_at);
        if (messages.empty()) return std::move(all.sent);
        Result<Sent> answer = wait<Sent>([&](Callback<Sent> callback) {
            start(std::move(callback), [queue, messages = std::move(messages)](Engine& engine, Completion<Sent> done) {
                engine.send_batch(queue, messages, answer_to(std::move(done), std::bind_front(results_of, queue)));
            });
        });
        for (size_t i = 0; i < all.places.size(); ++i) {
            Result<std::string>& result = all.sent[all.places[i]];
            result = answer ? std::move((*answer)[i]) : Result<std::string>(answer.error());
            if (!result && result.error().retryable && metadata::is_fifo_name(queue))
                all.fail_group(all.groups[i], result.error());
        }
        if (answer) continue;
        Error error = answer.error();
        error.outcome = Outcome::not_applied;  // the others were not sent
        for (; all.next < count; ++all.next) all.sent[all.next] = error;
        return std::move(all.sent);
    }
}

// --- receiving and finishing ------------------------------------------------------------------------------

namespace {

std::vector<Attribute> attributes_of(const wire::ReceivedMessage& message) {
    wire::MessageAttributes stored =
        wire::decode_message_attributes(message.attributes()).value_or(wire::MessageAttributes{});
    std::vector<Attribute> all;
    for (wire::MessageAttribute& one : stored.user) {
        all.push_back({.name = std::move(one.name), .value = std::move(one.value), .type = std::move(one.type)});
    }
    return all;
}

Message message_of(const std::string& queue, QueueId part, const wire::ReceivedMessage& one,
                   const std::weak_ptr<Background>& renewing) {
    const queue::Label label = one.label();
    Message message{queue::message_id_to_text({part, one.seq}),
                    std::string(one.body()),
                    one.receive_count,
                    std::chrono::milliseconds(one.sent.ms),
                    std::make_shared<Message::Lease>(renewing.lock(), sdk::Delivery{queue, one.seq, one.receipt}),
                    std::string(label.group),
                    std::string(label.origin ? label.origin->queue : ""),
                    attributes_of(one)};
    if (label.origin) message.last_error = label.origin->error;
    for (const Attribute& attribute : message.attributes) {
        if (attribute.name == "traceparent") message.trace.traceparent = attribute.value;
        if (attribute.name == "tracestate") message.trace.tracestate = attribute.value;
    }
    return message;
}

}  // namespace

void Client::receive(const std::string& queue, std::size_t messages_max, std::chrono::milliseconds wait,
                     Callback<std::vector<Message>> callback) {
    receive(queue, ReceiveOptions{messages_max, wait}, std::move(callback));
}

void Client::receive(const std::string& queue, const ReceiveOptions& options, Callback<std::vector<Message>> callback) {
    wire::ReceiveRequest request;
    request.messages_max = static_cast<uint32_t>(std::min<size_t>(options.messages_max, UINT32_MAX));
    request.wait_ms = options.wait.count();
    request.attempt = options.attempt_id;
    std::weak_ptr<Background> renewing;
    if (impl_->renew_leases) renewing = impl_->background;
    const auto to_messages = [queue, renewing](const Engine::Received& received) {
        std::vector<Message> messages;
        messages.reserve(received.messages.size());
        for (const wire::ReceivedMessage& one : received.messages)
            messages.push_back(message_of(queue, received.queue, one, renewing));
        return messages;
    };
    impl_->start(std::move(callback),
                 [queue, request, to_messages](Engine& engine, Completion<std::vector<Message>> done) {
                     engine.receive(queue, request, answer_to(std::move(done), to_messages));
                 });
}

Result<std::vector<Message>> Client::receive(const std::string& queue, std::size_t messages_max,
                                             std::chrono::milliseconds wait) {
    return receive(queue, ReceiveOptions{messages_max, wait});
}

Result<std::vector<Message>> Client::receive(const std::string& queue, const ReceiveOptions& options) {
    return impl_->wait<std::vector<Message>>(
        [&](Callback<std::vector<Message>> callback) { receive(queue, options, std::move(callback)); });
}

void Client::subscribe(const std::string& queue, const SubscribeOptions& options, Callback<Message> handler,
                       Callback<Done> callback) {
    auto translated = [queue, handler = std::move(handler),
                       held_by = std::weak_ptr(impl_->background)](const quern::Result<wire::ReceivedMessage>& one) {
        handler(one ? Result<Message>(message_of(queue, client::id_of(*one).queue, *one, held_by))
                    : to_api(one.error()));
    };
    impl_->start(std::move(callback), [queue, options, translated = std::move(translated)](
                                          Engine& engine, Completion<Done> done) mutable {
        success_to(std::move(done))(engine.subscribe({queue, options.credit, options.prefetch}, std::move(translated)));
    });
}

Result<Done> Client::subscribe(const std::string& queue, const SubscribeOptions& options, Callback<Message> handler) {
    return impl_->wait<Done>(
        [&](Callback<Done> callback) { subscribe(queue, options, std::move(handler), std::move(callback)); });
}

void Client::unsubscribe(const std::string& queue, Callback<Done> callback) {
    impl_->start(std::move(callback), [queue](Engine& engine, Completion<Done> done) {
        engine.unsubscribe(queue, success_to(std::move(done)));
    });
}

Result<Done> Client::unsubscribe(const std::string& queue) {
    return impl_->wait<Done>([&](Callback<Done> callback) { unsubscribe(queue, std::move(callback)); });
}

void Client::done(const Message& message, Callback<Done> callback) {
    impl_->start(std::move(callback), [lease = message.lease](Engine& engine, Completion<Done> done) {
        if (lease == nullptr) return done(never_received());
        lease->over = true;
        engine.finish(lease->delivery, success_to(std::move(done)));
    });
}

Result<Done> Client::done(const Message& message) {
    return impl_->wait<Done>([&](Callback<Done> callback) { done(message, std::move(callback)); });
}

void Client::extend(const Message& message, std::chrono::milliseconds lease, Callback<Done> callback) {
    give_back(message, lease, "", std::move(callback));
}

Result<Done> Client::extend(const Message& message, std::chrono::milliseconds lease) {
    return impl_->wait<Done>([&](Callback<Done> callback) { extend(message, lease, std::move(callback)); });
}

void Client::give_back(const Message& message, std::chrono::milliseconds after, Callback<Done> callback) {
    extend(message, after, std::move(callback));
}

Result<Done> Client::give_back(const Message& message, std::chrono::milliseconds after) {
    return extend(message, after);
}

void Client::give_back(const Message& message, std::chrono::milliseconds after, const std::string& error,
                       Callback<Done> callback) {
    impl_->start(std::move(callback), [held = message.lease, after, error](Engine& engine, Completion<Done> done) {
        if (held == nullptr) return done(never_received());
        held->over = true;
        engine.change_lease(held->delivery, after.count(), error, success_to(std::move(done)));
    });
}

Result<Done> Client::give_back(const Message& message, std::chrono::milliseconds after, const std::string& error) {
    return impl_->wait<Done>([&](Callback<Done> callback) { give_back(message, after, error, std::move(callback)); });
}

}  // namespace quern::api
