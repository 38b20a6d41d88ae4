#include "harness/workload/feature_client.h"

#include <fmt/format.h>

#include "system/metadata/validate.h"

namespace quern::harness {

namespace {

constexpr size_t feature_hands = 3;

}  // namespace

wire::CreateQueueRequest FeatureClient::creation(const Queue& queue) {
    wire::CreateQueueRequest creation;
    const bool fifo = metadata::is_fifo_name(queue.name);
    creation.attributes.content_deduplication = fifo ? 1 : 0;
    creation.attributes.priority_levels = fifo ? 1 : 3;
    if (queue.dead_letter_queue == nullptr) return creation;
    creation.attributes.receives_max = 2;
    creation.policies = metadata::QueuePolicies{queue.dead_letter_queue};
    return creation;
}

FeatureClient::FeatureClient(Env& env, client::Options options, uint64_t seed, bool careful, MessageLedger& ledger,
                             MessageLedger::Found& found)
    : client_(env, std::move(options)), random_(seed), careful_(careful), ledger_(ledger), found_(found) {
    for (size_t hand = 0; hand < feature_hands; ++hand) hands_.emplace_back(env.timers);
}

void FeatureClient::start() {
    working_ = true;
    for (size_t hand = 0; hand < feature_hands; ++hand) pause(hand);
}

void FeatureClient::stop() {
    working_ = false;
    for (OwnedTimer& hand : hands_) hand.cancel();
}

void FeatureClient::pause(size_t hand) {
    if (!working_) return;
    const Duration pause = Duration::milliseconds(static_cast<int64_t>(1 + random_.below(300)));
    hands_[hand].start(client_.env().clock.now() + pause, [this, hand] { act(hand); });
}

void FeatureClient::act(size_t hand) {
    const Queue& any = queues[random_.below(queues.size())];
    const Queue& source = queues[2 + random_.below(queues.size() - 2)];
    const uint64_t kind = random_.below(100);
    if (kind < 25) return send(hand, source);
    if (kind < 85) return receive(hand, kind < 75 ? source : any);
    wire::Operation operation = meddling(any);
    const bool deletes = std::holds_alternative<wire::DeleteQueueRequest>(operation);
    if (deletes || std::holds_alternative<wire::PurgeRequest>(operation)) ledger_.excuse_losses();
    if (deletes) ledger_.excuse_copies();
    ask(hand, any, std::move(operation));
}

// The hand pauses afterwards, unless `then` gives it further work.
void FeatureClient::ask(size_t hand, const Queue& queue, wire::Operation operation,
                        Callback<void(const wire::Response&)> then) {
    hands_[hand].cancel();
    wire::Request request;
    request.queue_name = queue.name;
    request.operation = std::move(operation);
    client_.call(std::move(request), [this, hand, then = std::move(then)](Result<wire::Response> result) mutable {
        pause(hand);
        if (result && then) then(*result);
    });
}

// A body names its queue and its group.
void FeatureClient::send(size_t hand, const Queue& queue) {
    const bool fifo = metadata::is_fifo_name(queue.name);
    std::vector<std::string> contents(1 + random_.below(4));
    std::vector<std::string> bodies;
    wire::SendRequest send;
    for (std::string& content : contents) {
        const std::string group = fifo || random_.chance(2, 3) ? fmt::format("g{}", random_.below(3)) : "";
        const std::string id = fifo && random_.chance(1, 2) ? std::to_string(random_.below(100)) : "";
        const bool followed = !fifo || (id.empty() && random_.chance(1, 2));
        content = followed ? fmt::format("{} {} {}{:x}", queue.name, group, MessageLedger::mark, random_.next())
                           : fmt::format("{} {} {}", queue.name, group, random_.below(200));
        ledger_.offer(bodies.emplace_back(content), true, true);
        const auto body_bytes = static_cast<uint32_t>(content.size());
        const auto priority = static_cast<uint8_t>(fifo ? 0 : random_.below(6) % 4 % 3);
        const uint32_t label_bytes = queue::append_label({group, id, priority}, content);
        send.entries.push_back({as_bytes(content), body_bytes, random_.chance(1, 20) ? 500 : -1, label_bytes});
    }
    ask(hand, queue, std::move(send), [this, bodies](const wire::Response& response) {
        const auto* sent = std::get_if<wire::SendResponse>(&response.body);
        for (size_t i = 0; sent != nullptr && i < sent->results.size(); ++i) {
            if (sent->results[i].error == ErrorCode::ok) ledger_.acknowledge(bodies.at(i));
        }
    });
}

void FeatureClient::receive(size_t hand, const Queue& queue) {
    wire::ReceiveRequest request{static_cast<uint32_t>(1 + random_.below(5)), random_.chance(1, 2) ? 0 : 1000,
                                 random_.chance(1, 3) ? 0 : 700};
    if (random_.chance(1, 3)) request.attempt = std::to_string(random_.below(3));
    ask(hand, queue, request, [this, hand, &queue](const wire::Response& response) {
        const auto* got = std::get_if<wire::ReceiveResponse>(&response.body);
        if (got == nullptr || got->messages.empty()) return;
        for (const wire::ReceivedMessage& message : got->messages) check(queue, message);
        if (working_ && random_.chance(1, 2)) finish(hand, queue, got->messages);
    });
}

void FeatureClient::check(const Queue& queue, const wire::ReceivedMessage& message) {
    const queue::Label label = message.label();
    const std::string_view home = label.origin ? label.origin->queue : queue.name;
    const auto is_of = [&](std::string_view first) {
        return message.body().starts_with(fmt::format("{} {} ", first, label.group));
    };
    // The dead letters of f-d pass through f-a.
    const bool may_be_dead = queue.dead_letter_queue == nullptr || home == "f-d";
    const bool fits =
        (is_of(home) || (home == "f-a" && is_of("f-d"))) && message.attributes().empty() &&
        (label.origin ? may_be_dead && label.origin->receive_count > 0 : queue.dead_letter_queue != nullptr);
    ledger_.received(message.body());
    if (fits) return;
    found_("Q12", fmt::format("queue {} hands out '{}' with group '{}', as a message of {}", queue.name, message.body(),
                              label.group, home));
}

void FeatureClient::finish(size_t hand, const Queue& queue, const std::vector<wire::ReceivedMessage>& messages) {
    const bool deletes = random_.chance(2, 3);
    wire::DeleteRequest deletion;
    wire::ChangeVisibilityRequest change;
    for (const wire::ReceivedMessage& message : messages) {
        if (!deletion.receipts.empty() && random_.chance(1, 3)) continue;
        deletion.receipts.push_back(message.receipt);
        if (deletes) ledger_.may_be_deleted(message.body());
        change.entries.push_back({message.receipt, random_.chance(1, 2) ? 0 : 1500});
    }
    ask(hand, queue, deletes ? wire::Operation(std::move(deletion)) : wire::Operation(std::move(change)));
}

wire::Operation FeatureClient::meddling(const Queue& queue) {
    const uint64_t kind = random_.below(20);
    if (kind == 0 && !careful_) return wire::PurgeRequest{};
    if (kind < 2) return wire::ExplainRequest{MessageSeq(random_.below(30))};
    if (kind < 4) return wire::MoveQueueRequest{GroupId(static_cast<uint32_t>(1 + random_.below(3)))};
    if (queue.dead_letter_queue == nullptr && kind < 15) {
        if (kind == 4 && !careful_) return wire::DeleteQueueRequest{};
        if (kind < 8) return creation(queue);
        if (kind < 10) return wire::CancelRedriveRequest{1 + random_.below(3)};
        const bool names_one = metadata::is_fifo_name(queue.name) && random_.chance(1, 2);
        return wire::StartRedriveRequest{{names_one ? queues.back().name : "", random_.chance(1, 2) ? 0u : 5u}};
    }
    wire::SetAttributesRequest set{creation(queue).attributes, 0, creation(queue).policies};
    set.attributes.paused = static_cast<uint8_t>(random_.chance(1, 5) ? 1 + random_.below(3) : 0);
    set.attributes.queue_messages_max = random_.chance(1, 4) ? 4 : 0;
    set.attributes.group_deduplication = set.attributes.content_deduplication != 0 && random_.chance(1, 2) ? 1 : 0;
    if (queue.dead_letter_queue != nullptr) set.attributes.receives_max = static_cast<uint16_t>(random_.below(4));
    if (set.attributes.receives_max == 0) set.policies = {};
    set.mask = metadata::attribute_mask_all() | metadata::dead_letter_queue_bit;
    return set;
}

}  // namespace quern::harness
