#include "system/sdk/client.h"

#include <algorithm>
#include <iterator>

#include "system/os/awaited.h"
#include "system/os/background_loop.h"
#include "system/sdk/completion.h"
#include "system/sdk/engine.h"
#include "system/sdk/target.h"

namespace quern::api {

namespace {

using sdk::Completion;
using sdk::Engine;

// The event loop's thread owns the engine: its first task creates it, and its last one destroys it.
struct Background {
    std::unique_ptr<os::BackgroundLoop> loop;
    std::unique_ptr<Engine> engine;
};

Error to_api(const quern::Error& error) {
    constexpr Outcome outcomes[] = {Outcome::applied, Outcome::not_applied, Outcome::unknown};
    return {std::string(error_name(error.code)), error.to_string(), outcomes[static_cast<size_t>(error.outcome)],
            error_info(error.code).retryable};
}

quern::Result<std::shared_ptr<Background>> start_background(const Options& options) {
    quern::Result<sdk::Target> target =
        sdk::resolve_target({options.endpoints, options.key, options.secret_file, options.secret, options.authority,
                             options.certificate, options.certificate_key, options.only_endpoints},
                            options.client_file);
    if (!target) return fail(std::move(target.error()));
    os::OsOptions os_options;
    os_options.log_level = LogLevel::error;
    os_options.tls = target->tls;
    quern::Result<std::unique_ptr<os::BackgroundLoop>> loop = os::BackgroundLoop::start(os_options);
    if (!loop) return fail(std::move(loop.error()));

    Engine::Options engine;
    engine.client.endpoints = std::move(target->endpoints);
    engine.client.learn_endpoints = !target->only_endpoints;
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

// Returns a callback that passes the engine's result on, translated by `make`.
template <typename T, typename Make>
auto answer_to(Completion<T> done, Make make) {
    return [done = std::move(done), make = std::move(make)](auto result) mutable {
        if (!result) return done(to_api(result.error()));
        done(make(std::move(*result)));
    };
}

Error never_received() {
    return to_api(quern::Error(ErrorCode::receipt_invalid, "this message was not received by a client"));
}

auto success_to(Completion<Done> done) {
    return [done = std::move(done)](quern::Result<void> result) mutable {
        if (!result) return done(to_api(result.error()));
        done(Done{});
    };
}

}  // namespace

// --- the parts of a client ------------------------------------------------------------------------------

struct Client::Impl {
    explicit Impl(const Options& options) : renew_leases(options.renew_leases) {
        quern::Result<std::shared_ptr<Background>> started = start_background(options);
        if (started) {
            background = std::move(*started);
        } else {
            wrong = to_api(started.error());
        }
    }
    ~Impl() { end(); }
    Impl(const Impl&) = delete;
    Impl& operator=(const Impl&) = delete;

    void end() const {
        if (background) background->loop->end([last = background] { last->engine.reset(); });
    }

    // Runs `ask(engine, completion)` in the loop.
    template <typename T, typename Ask>
    void start(Callback<T> callback, Ask ask) const {
        Completion<T> done(std::move(callback));
        if (!background) return done(wrong);
        background->loop->post([to = background.get(), done = std::move(done), ask = std::move(ask)]() mutable {
            done.begin();
            ask(*to->engine, std::move(done));
        });
    }

    // Calls `begin(callback)` and waits for the result.
    template <typename T, typename Begin>
    Result<T> wait(Begin begin) const {
        if (background && background->loop->is_current_thread()) {
            return to_api(
                quern::Error(ErrorCode::invalid_argument,
                             "a callback must not wait for its own client; use the calls that take a callback"));
        }
        auto answer = std::make_shared<os::Awaited<Result<T>>>();
        begin([answer](Result<T> result) { answer->bring(std::move(result)); });
        return answer->wait();
    }

    std::shared_ptr<Background> background;  // null: an option is wrong
    Error wrong;                             // what is wrong with the options
    bool renew_leases;
};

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

void Client::create_queue(const std::string& queue, const QueueOptions& options, Callback<Done> callback) {
    QueueAttributes attributes;
    attributes.visibility_ms = options.visibility.count();
    attributes.delay_ms = options.delay.count();
    attributes.retention_ms = options.retention.count();
    attributes.queue_messages_max = options.messages_max;
    attributes.queue_bytes_max = options.bytes_max;
    attributes.content_deduplication = options.content_deduplication ? 1 : 0;
    attributes.priority_levels = options.priority_levels;
    attributes.receives_max = options.receives_max;
    const wire::CreateQueueRequest creation{attributes, {}, metadata::QueuePolicies{options.dead_letter_queue}};
    impl_->start(std::move(callback), [queue, creation](Engine& engine, Completion<Done> done) {
        engine.create_queue(queue, creation, success_to(std::move(done)));
    });
}

Result<Done> Client::create_queue(const std::string& queue, const QueueOptions& options) {
    return impl_->wait<Done>([&](Callback<Done> callback) { create_queue(queue, options, std::move(callback)); });
}

void Client::send(const std::string& queue, std::string_view body, const SendOptions& options,
                  Callback<std::string> callback) {
    client::OutgoingMessage message =
        client::OutgoingMessage::of(body, {options.group, options.deduplication_id, options.priority});
    message.delay_ms = std::max<int64_t>(options.delay.count(), -1);
    impl_->start(std::move(callback),
                 [queue, message = std::move(message)](Engine& engine, Completion<std::string> done) mutable {
                     engine.send(queue, std::move(message), answer_to(std::move(done), queue::message_id_to_text));
                 });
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

// Returns the end of the request that begins with this body: the index after its last one.
size_t request_end(const std::vector<std::string>& bodies, size_t begin) {
    size_t bytes = bodies[begin].size();
    size_t end = begin + 1;
    while (end < bodies.size() && end - begin < limits::batch_entries_max &&
           bytes + bodies[end].size() <= limits::batch_bytes_max && bodies[end].size() <= limits::message_bytes_max) {
        bytes += bodies[end++].size();
    }
    return end;
}

Sent to_api(const client::Client::BatchSent& batch) {
    Sent sent;
    for (const queue::SendResult& result : batch.results) {
        if (result.error == ErrorCode::ok) {
            sent.emplace_back(queue::message_id_to_text({batch.queue, result.seq}));
        } else {
            sent.emplace_back(
                to_api(quern::Error(result.error, "the message was refused", result.limit, result.actual)));
        }
    }
    return sent;
}

}  // namespace

Sent Client::send_all(const std::string& queue, const std::vector<std::string>& bodies) {
    Sent sent;
    sent.reserve(bodies.size());
    while (sent.size() < bodies.size()) {
        const size_t begin = sent.size();
        if (bodies[begin].size() > limits::message_bytes_max) {
            sent.push_back(send(queue, bodies[begin]));  // fails, since it is too large
            continue;
        }
        const size_t end = request_end(bodies, begin);
        std::vector<Buffer> contents;
        for (size_t i = begin; i < end; ++i) contents.push_back(Buffer::copy_of(bodies[i]));
        Result<Sent> answer = impl_->wait<Sent>([&](Callback<Sent> callback) {
            impl_->start(
                std::move(callback), [queue, contents = std::move(contents)](Engine& engine, Completion<Sent> done) {
                    engine.send_batch(queue, contents,
                                      answer_to(std::move(done), [](const auto& batch) { return to_api(batch); }));
                });
        });
        if (answer) {
            std::move(answer->begin(), answer->end(), std::back_inserter(sent));
            continue;
        }
        Error error = answer.error();
        sent.resize(end, error);
        error.outcome = Outcome::not_applied;  // the others were not sent
        sent.resize(bodies.size(), error);
    }
    return sent;
}

// --- receiving and finishing ------------------------------------------------------------------------------

namespace {

Message to_api(const std::string& queue, QueueId part, const wire::ReceivedMessage& one,
               const std::weak_ptr<Background>& renewing) {
    const queue::Label label = one.label();
    return {queue::message_id_to_text({part, one.seq}),
            std::string(one.body()),
            one.receive_count,
            std::chrono::milliseconds(one.sent.ms),
            std::make_shared<Message::Lease>(renewing.lock(), sdk::Delivery{queue, one.seq, one.receipt}),
            std::string(label.group),
            std::string(label.origin ? label.origin->queue : "")};
}

}  // namespace

void Client::receive(const std::string& queue, std::size_t messages_max, std::chrono::milliseconds wait,
                     Callback<std::vector<Message>> callback) {
    wire::ReceiveRequest request;
    request.messages_max = static_cast<uint32_t>(std::min<size_t>(messages_max, UINT32_MAX));
    request.wait_ms = wait.count();
    std::weak_ptr<Background> renewing;
    if (impl_->renew_leases) renewing = impl_->background;
    const auto to_messages = [queue, renewing](const Engine::Received& received) {
        std::vector<Message> messages;
        for (const wire::ReceivedMessage& one : received.messages)
            messages.push_back(to_api(queue, received.queue, one, renewing));
        return messages;
    };
    impl_->start(std::move(callback),
                 [queue, request, to_messages](Engine& engine, Completion<std::vector<Message>> done) {
                     engine.receive(queue, request, answer_to(std::move(done), to_messages));
                 });
}

Result<std::vector<Message>> Client::receive(const std::string& queue, std::size_t messages_max,
                                             std::chrono::milliseconds wait) {
    return impl_->wait<std::vector<Message>>(
        [&](Callback<std::vector<Message>> callback) { receive(queue, messages_max, wait, std::move(callback)); });
}

void Client::subscribe(const std::string& queue, const SubscribeOptions& options, Callback<Message> handler,
                       Callback<Done> callback) {
    auto translated = [queue, handler = std::move(handler),
                       held_by = std::weak_ptr(impl_->background)](const quern::Result<wire::ReceivedMessage>& one) {
        handler(one ? Result<Message>(to_api(queue, client::id_of(*one).queue, *one, held_by)) : to_api(one.error()));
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
    impl_->start(std::move(callback), [held = message.lease, lease](Engine& engine, Completion<Done> done) {
        if (held == nullptr) return done(never_received());
        held->over = true;
        engine.change_lease(held->delivery, lease.count(), success_to(std::move(done)));
    });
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

}  // namespace quern::api
