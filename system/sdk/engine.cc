#include "system/sdk/engine.h"

#include "system/client/topics.h"
#include "system/metadata/validate.h"
#include "system/wire/last_error_text.h"

namespace quern::sdk {

namespace {

Error too_many(const char* what, size_t limit, size_t actual) {
    return Error(ErrorCode::overloaded, what, static_cast<int64_t>(limit), static_cast<int64_t>(actual));
}

}  // namespace

Engine::Engine(Env env, Options options)
    : env_(env), renew_leases_(options.renew_leases), client_(env_, std::move(options.client)) {}

void Engine::ask(const std::string& queue, QueueId part, wire::Operation operation, Done<wire::Response> done) {
    wire::Request request;
    request.queue = part;
    request.queue_name = queue;
    request.operation = std::move(operation);
    ask(std::move(request), std::move(done));
}

void Engine::ask(wire::Request request, Done<wire::Response> done) {
    auto respond = [topic = request.is_topic ? request.queue_name : "",
                    done = std::move(done)](Result<wire::Response> response) mutable {
        if (response && response->error.code == ErrorCode::ok) return done(std::move(response));
        Error error = std::move(response ? response->error : response.error());
        done(fail(topic.empty() ? std::move(error) : client::topic_error(topic, std::move(error))));
    };
    client_.call(std::move(request), std::move(respond));
}

// --- sending ------------------------------------------------------------------------------------------

Result<void> Engine::check(const client::OutgoingMessage& message) {
    const std::optional<queue::Label> label = queue::decode_label(message.content.span(), message.label_bytes);
    if (!label || (!label->sender.empty() && !metadata::validate_account(label->sender))) {
        return fail(
            ErrorCode::invalid_argument,
            "ids must be 1 to 128 letters, digits and punctuation marks, priorities below 32, and a sender 12 digits");
    }
    const size_t bytes = message.content.size() - message.label_bytes;
    if (bytes <= limits::message_bytes_max) return {};
    return fail(Error(ErrorCode::message_too_large, "the message is longer than any queue allows",
                      static_cast<int64_t>(limits::message_bytes_max), static_cast<int64_t>(bytes)));
}

void Engine::send(const std::string& queue, client::OutgoingMessage message, Done<queue::MessageId> done) {
    client::ProducerOptions options;
    options.queue = queue;
    // When memory runs short, a small message to a FIFO queue must not overtake a large one that was refused.
    const size_t bytes =
        std::max(message.content.size(), metadata::is_fifo_name(queue) ? limits::message_bytes_max : 0);
    if (Result<void> sound = check(message); !sound) return done(fail(std::move(sound.error())));
    // Without a group, or with a wrong sender, a whole request would be refused, and would have to be sent again.
    const queue::Label label = *queue::decode_label(message.content.span(), message.label_bytes);
    if (metadata::is_fifo_name(queue) && label.group.empty()) {
        return done(fail(ErrorCode::invalid_argument,
                         std::string("a message to a FIFO ") + client::kind_of(queue) + " needs a group"));
    }
    const std::pair key(queue, std::string(label.sender));
    client::Producer& producer = producers_.try_emplace(key, client_, options).first->second;
    if (producer.messages_under_way() >= options.messages_max) {
        return done(fail(too_many("too many messages to one queue are in flight in this client", options.messages_max,
                                  producer.messages_under_way() + 1)));
    }
    if (producer.bytes_under_way() + bytes > options.bytes_max) {
        return done(fail(too_many("too many bytes to one queue are in flight in this client", options.bytes_max,
                                  producer.bytes_under_way() + bytes)));
    }
    producer.send(std::move(message), [this, key, done = std::move(done)](Result<queue::MessageId> sent) mutable {
        const auto found = producers_.find(key);
        const bool idle = found != producers_.end() && found->second.messages_under_way() == 0;
        if (idle) producers_.erase(found);
        done(std::move(sent));
    });
}

void Engine::send_batch(const std::string& queue, std::vector<client::OutgoingMessage> messages,
                        Done<client::Client::BatchSent> done) {
    client_.send_batch(queue, std::move(messages), std::move(done));
}

// --- receiving ----------------------------------------------------------------------------------------

void Engine::receive(const std::string& queue, wire::ReceiveRequest receive, Done<Received> done) {
    wire::Request request;
    request.queue_name = queue;
    request.operation = receive;
    client_.call(std::move(request), [this, queue, done = std::move(done)](Result<wire::Response> response) mutable {
        if (!response) return done(fail(std::move(response.error())));
        if (response->error.code != ErrorCode::ok) return done(fail(std::move(response->error)));
        auto* body = std::get_if<wire::ReceiveResponse>(&response->body);
        if (body == nullptr) {
            return done(fail(Error(ErrorCode::protocol_error, "the response is of an unexpected type")
                                 .with_outcome(Outcome::applied)));
        }
        if (renew_leases_ && !body->messages.empty()) hold(queue, body->messages);
        done(Received{response->queue, std::move(body->messages)});
    });
}

void Engine::hold(const std::string& queue, const std::vector<wire::ReceivedMessage>& messages) {
    // Nothing to report: client.h says what each call for the message returns once its lease has ended.
    const auto lost = [this, queue](queue::MessageId, ErrorCode) {
        const auto found = leases_.find(queue);
        if (found != leases_.end() && found->second.size() == 0) leases_.erase(found);
    };
    leases_.try_emplace(queue, client_, queue, true, lost).first->second.hold(messages);
}

client::Subscription* Engine::open_subscription(const std::string& queue) {
    for (auto [one, end] = subscriptions_.equal_range(queue); one != end; ++one) {
        if (!one->second.is_closed()) return &one->second;
    }
    return nullptr;
}

Result<void> Engine::subscribe(client::SubscriptionOptions options, client::Subscription::Handler handler) {
    if (Result<void> valid = client::Subscription::check(options); !valid) return valid;
    if (open_subscription(options.queue) != nullptr) {
        return fail(ErrorCode::already_exists, "this client is already subscribed to the queue; unsubscribe first");
    }
    options.extend_leases = renew_leases_;
    subscriptions_.emplace(std::piecewise_construct, std::tuple(options.queue),
                           std::forward_as_tuple(client_, options, std::move(handler)));
    return {};
}

void Engine::unsubscribe(const std::string& queue, Done<void> done) {
    client::Subscription* open = open_subscription(queue);
    if (open == nullptr) return done({});
    open->close(guard_.wrap([this, done = std::move(done)](Result<void> result) mutable {
        forget_closed_soon();
        done(std::move(result));
    }));
}

void Engine::forget_closed_soon() {
    env_.loop.post(guard_.wrap([this] {
        std::erase_if(subscriptions_,
                      [](const auto& one) { return one.second.is_closed() && one.second.in_work() == 0; });
    }));
}

void Engine::let_go(const Delivery& delivery, bool finished) {
    const queue::MessageId id{queue::queue_of_receipt(delivery.receipt), delivery.seq};
    for (auto [one, end] = subscriptions_.equal_range(delivery.queue); one != end; ++one) {
        one->second.release(id, delivery.receipt, finished);
        if (one->second.is_closed()) forget_closed_soon();
    }
    const auto found = leases_.find(delivery.queue);
    if (found == leases_.end()) return;
    found->second.release(id, delivery.receipt);
    if (found->second.size() == 0) leases_.erase(found);
}

// --- finishing ----------------------------------------------------------------------------------------

void Engine::finish(const Delivery& delivery, Done<void> done) {
    let_go(delivery, true);
    const Part part{delivery.queue, queue::queue_of_receipt(delivery.receipt)};
    Deletes& deletes = deletes_[part];
    deletes.receipts.push_back(delivery.receipt);
    deletes.done.push_back(std::move(done));
    if (deletes.receipts.size() == limits::batch_entries_max) return delete_gathered(part);
    if (deletes.receipts.size() > 1) return;
    env_.loop.post(guard_.wrap([this, part] { delete_gathered(part); }));
}

void Engine::delete_gathered(const Part& part) {
    auto gathered = deletes_.extract(part);
    if (gathered.empty()) return;  // they filled a request before the turn ended
    client_.delete_messages(part.first, std::move(gathered.mapped().receipts),
                            [done = std::move(gathered.mapped().done)](Result<std::vector<ErrorCode>> results) mutable {
                                for (size_t i = 0; i < done.size(); ++i) {
                                    if (!results) {
                                        done[i](fail(results.error()));
                                    } else if ((*results)[i] != ErrorCode::ok) {
                                        done[i](fail((*results)[i]));
                                    } else {
                                        done[i]({});
                                    }
                                }
                            });
}

void Engine::change_lease(const Delivery& delivery, int64_t lease_ms, const std::string& error, Done<void> done) {
    let_go(delivery);
    client_.change_visibility(delivery.queue, {{delivery.receipt, lease_ms, wire::as_last_error(error)}},
                              [done = std::move(done)](Result<std::vector<ErrorCode>> results) mutable {
                                  if (!results) return done(fail(std::move(results.error())));
                                  if (results->front() != ErrorCode::ok) return done(fail(results->front()));
                                  done({});
                              });
}

}  // namespace quern::sdk
