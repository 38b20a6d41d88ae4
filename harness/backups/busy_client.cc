#include "harness/backups/busy_client.h"

#include <fmt/format.h>

namespace quern::harness {

BusyClient::BusyClient(client::Client& client, CutLedger& ledger, Order order, uint64_t seed)
    : client_(client), ledger_(ledger), order_(std::move(order)), prng_(seed), timer_(client.env().timers) {
    rest();
}

// Consumers are slower than senders, so that there is something to back up.
void BusyClient::rest() {
    const uint64_t most_ms = order_.job == Job::move ? 600 : order_.job == Job::send ? 40 : 60;
    const Duration pause = Duration::milliseconds(static_cast<int64_t>(prng_.below(most_ms)));
    timer_.start(client_.env().clock.now() + pause, [this] { act(); });
}

// `done` gets null after an error.
void BusyClient::ask(const std::string& queue, wire::Operation operation, Callback<void(const wire::Response*)> done) {
    wire::Request request;
    request.queue_name = queue;
    request.operation = std::move(operation);
    client_.call(std::move(request),
                 guard_.wrap([this, queue, done = std::move(done)](Result<wire::Response> response) mutable {
                     const bool good = response && response->error.code == ErrorCode::ok;
                     if (good && response->index) ledger_.seen(queue, response->time);
                     done(good ? &*response : nullptr);
                 }));
}

void BusyClient::send(const std::string& queue, const std::string& body, Callback<void(bool)> done) {
    const std::string id = std::to_string(sent_);
    const auto message =
        client::OutgoingMessage::of(body, queue.ends_with(".fifo") ? queue::Label{"one", id} : queue::Label{});
    ledger_.sending(queue, body);
    const int64_t delay_ms = queue == "plain" && prng_.chance(1, 10) ? 3000 : -1;
    ask(queue, wire::SendRequest{{{message.content.span(), message.body_bytes, delay_ms, message.label_bytes}}},
        [this, queue, body, done = std::move(done)](const wire::Response* response) mutable {
            const bool kept = response != nullptr &&
                              std::get<wire::SendResponse>(response->body).results.at(0).error == ErrorCode::ok;
            if (kept) ledger_.sent(queue, body, response->time);
            done(kept);
        });
}

// A delete says ok also when its lease had ended.
void BusyClient::finish(const wire::ReceivedMessage& message) {
    const std::string body(message.body());
    ledger_.deleting(order_.queue, body);
    ask(order_.queue, wire::DeleteRequest{{message.receipt}},
        [this, body, until = message.leased_until](const wire::Response* response) {
            if (response != nullptr && response->index && response->time < until &&
                std::get<wire::DeleteResponse>(response->body).results.at(0) == ErrorCode::ok) {
                ledger_.deleted(order_.queue, body, response->time);
            }
            rest();
        });
}

void BusyClient::report(const std::vector<wire::ReceivedMessage>& messages) {
    wire::ChangeVisibilityRequest change;
    for (const wire::ReceivedMessage& message : messages)
        change.entries.push_back(
            {message.receipt, prng_.chance(1, 4) ? queue::lease_as_it_is : 0, CutLedger::error_for(message.body())});
    ask(order_.queue, std::move(change), [this, messages](const wire::Response* response) {
        for (size_t i = 0; response != nullptr && i < messages.size(); ++i) {
            if (std::get<wire::ChangeVisibilityResponse>(response->body).results.at(i) == ErrorCode::ok)
                ledger_.reported.emplace(messages[i].body());
        }
        rest();
    });
}

void BusyClient::act() {
    if (order_.job == Job::send) {
        const std::string body =
            fmt::format("{}:{}", ++sent_, std::string(prng_.below(prng_.chance(1, 20) ? 8000 : 50), 'x'));
        return send(order_.queue, body, [this](bool) { rest(); });
    }
    if (order_.job == Job::move) {
        const GroupId to(static_cast<uint32_t>(1 + prng_.below(order_.groups)));
        return ask(prng_.chance(1, 2) ? order_.queue : order_.other, wire::MoveQueueRequest{to},
                   [this](const wire::Response*) { rest(); });
    }
    const bool fails = order_.job == Job::fail;
    ask(order_.queue, wire::ReceiveRequest{fails ? 3u : 1u, 0, fails && prng_.chance(1, 3) ? 0 : 1500},
        [this, fails](const wire::Response* response) {
            const auto* received = response == nullptr ? nullptr : &std::get<wire::ReceiveResponse>(response->body);
            if (received == nullptr || received->messages.empty() || prng_.chance(1, 30)) return rest();
            if (fails) return report(received->messages);
            const wire::ReceivedMessage message = received->messages.front();
            if (order_.job == Job::consume) return finish(message);
            send(order_.other, std::string(message.body()),
                 [this, message](bool kept) { kept ? finish(message) : rest(); });
        });
}

}  // namespace quern::harness
