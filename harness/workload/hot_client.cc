#include "harness/workload/hot_client.h"

#include "system/metadata/validate.h"

namespace quern::harness {

namespace {

constexpr size_t hot_senders = 2;
constexpr size_t hot_hands = 4;

uint64_t number_in(const wire::ReceivedMessage& message) { return std::stoull(std::string(message.content.text())); }

}  // namespace

HotClient::HotClient(Env& env, client::Options options, uint64_t seed, const Mood& mood, PartRules& rules)
    : client_(env, std::move(options)), random_(seed), mood_(mood), rules_(rules) {
    for (size_t hand = 0; hand < hot_hands; ++hand) hands_.emplace_back(env.timers);
}

void HotClient::start() {
    for (size_t hand = 0; hand < hot_hands; ++hand) pause(hand);
}

void HotClient::pause(size_t hand) {
    const bool works = hand < hot_senders ? mood_.sends : mood_.receives;
    const auto pause_ms = static_cast<int64_t>(1 + random_.below(works ? 120 : 2000));
    hands_[hand].start(client_.env().clock.now() + Duration::milliseconds(pause_ms), [this, hand] { act(hand); });
}

void HotClient::act(size_t hand) {
    if (hand >= hot_senders) return mood_.receives ? receive(hand) : pause(hand);
    if (!mood_.sends) return pause(hand);
    if (mood_.meddles && random_.chance(1, 200)) return meddle(hand);
    if (mood_.purges && random_.chance(1, 200)) {
        return ask(hand, wire::PurgeRequest{}, [this, began = rules_.purges()](const wire::Response& response) {
            rules_.purged(began, response.error);
        });
    }
    if (!random_.chance(1, 20)) return send(hand);
    ask(hand, wire::QueueStatusRequest{}, [this, began = rules_.moment()](const wire::Response& response) {
        const auto* status = std::get_if<wire::QueueStatusResponse>(&response.body);
        if (status != nullptr && mood_.trusts_counts) rules_.counted(status->counters.live(), began);
    });
}

// The hand pauses afterwards, unless `then` gives it further work.
void HotClient::ask(size_t hand, wire::Operation operation, Callback<void(const wire::Response&)> then) {
    hands_[hand].cancel();
    wire::Request request;
    request.queue_name = queue;
    request.operation = std::move(operation);
    client_.call(std::move(request), [this, hand, then = std::move(then)](Result<wire::Response> result) mutable {
        wire::Response response = result ? std::move(*result) : wire::Response{};
        if (!result) response.error = result.error();
        pause(hand);
        then(response);
    });
}

void HotClient::send(size_t hand) {
    const uint64_t number = rules_.sends();
    const std::string body = std::to_string(number);
    const queue::SendEntry entry{as_bytes(body), static_cast<uint32_t>(body.size())};
    ask(hand, wire::SendRequest{{entry}}, [this, number](const wire::Response& response) {
        const auto* sent = std::get_if<wire::SendResponse>(&response.body);
        if (sent != nullptr && sent->results.at(0).error == ErrorCode::ok) {
            rules_.acknowledged(number, {response.queue, sent->results[0].seq});
        } else if (sent != nullptr || response.error.outcome == Outcome::not_applied) {
            rules_.refused(number);
        }
    });
}

void HotClient::receive(size_t hand) {
    const wire::ReceiveRequest request{static_cast<uint32_t>(1 + random_.below(8)), random_.chance(1, 2) ? 0 : 1500,
                                       1000};
    ask(hand, request, [this, hand, began = rules_.moment()](const wire::Response& response) {
        const auto* got = std::get_if<wire::ReceiveResponse>(&response.body);
        if (got == nullptr || got->messages.empty()) return;
        for (const wire::ReceivedMessage& message : got->messages) {
            rules_.received(number_in(message), {queue::queue_of_receipt(message.receipt), message.seq},
                            message.receive_count, began);
        }
        if (!random_.chance(1, 5)) remove(hand, got->messages);
    });
}

void HotClient::remove(size_t hand, const std::vector<wire::ReceivedMessage>& messages) {
    wire::DeleteRequest request;
    for (const wire::ReceivedMessage& message : messages) {
        request.receipts.push_back(message.receipt);
        rules_.deletes(number_in(message));
    }
    ask(hand, std::move(request), [this, messages](const wire::Response& response) {
        const auto* done = std::get_if<wire::DeleteResponse>(&response.body);
        for (size_t i = 0; done != nullptr && i < messages.size(); ++i) {
            if (done->results.at(i) == ErrorCode::ok) rules_.deleted(number_in(messages[i]), messages[i].receive_count);
        }
    });
}

void HotClient::meddle(size_t hand) {
    wire::SetAttributesRequest change{{}, metadata::partitions_mask()};
    change.attributes.partitions = 1 + random_.below(partitions);
    const wire::MoveQueueRequest move{GroupId(static_cast<uint32_t>(1 + random_.below(3)))};
    ask(hand, random_.chance(1, 4) ? wire::Operation(move) : wire::Operation(change), [](const wire::Response&) {});
}

}  // namespace quern::harness
