#include "harness/workload/subscriber.h"

#include <fmt/format.h>

#include <algorithm>

namespace quern::harness {

// Each unused credit is a long poll, and the polls must leave room on the connection for a delete.
Subscriber::Subscriber(client::Client& client, uint64_t seed, size_t requests_max, Found found)
    : client_(client),
      random_(seed),
      found_(std::move(found)),
      credit_(std::clamp<size_t>(requests_max - 1, 1, 1 + random_.below(2))) {}

void Subscriber::start() {
    subscription_.emplace(client_, client::SubscriptionOptions{queue, credit_, 12, 3000, random_.chance(2, 3)},
                          [this](const Result<wire::ReceivedMessage>& message) {
                              if (message) return begin_work(*message);
                              if (message.error().code == ErrorCode::overloaded)
                                  throttled_at_ = client_.env().clock.now();
                          });
    send();
}

void Subscriber::stop() { subscription_.reset(); }

void Subscriber::later(uint64_t ms_max, Callback<void()> what) {
    const Duration delay = Duration::milliseconds(static_cast<int64_t>(random_.below(ms_max)));
    client_.env().timers.start(client_.env().clock.now() + delay, guard_.wrap([this, what = std::move(what)]() mutable {
        if (subscription_) what();
    }));
}

void Subscriber::identify(std::string_view body, std::string_view group, MessageSeq seq) {
    const auto sent = sent_.find(body);
    if (sent == sent_.end() || body.substr(0, body.find(' ')) != group) {
        return found_("Q12",
                      fmt::format("a subscription hands over '{}' in group '{}', which nobody sent", body, group));
    }
    if (!sent->second) sent->second = seq;
    if (sent->second == seq) return;
    found_("Q10", fmt::format("'{}' was sent once, and has the ids {} and {}", body, sent->second.value, seq.value));
}

void Subscriber::send() {
    if (finishing_) return;
    std::vector<client::OutgoingMessage> messages;
    std::vector<std::pair<std::string, std::string>> sent;
    for (uint64_t count = 1 + random_.below(5); count > 0; --count) {
        const std::string group = fmt::format("g{}", random_.below(3));
        const std::string body = fmt::format("{} {}", group, sent_.size());
        sent_.emplace(body, MessageSeq{});
        messages.push_back(client::OutgoingMessage::of(body, {group}));
        sent.emplace_back(group, body);
    }
    client_.send_batch(queue, std::move(messages), [this, sent](const Result<client::Client::BatchSent>& batch) {
        for (size_t i = 0; batch && i < sent.size(); ++i) {
            const queue::SendResult& result = batch->results.at(i);
            if (result.error != ErrorCode::ok) continue;
            identify(sent[i].second, sent[i].first, result.seq);
            if (!finished_.contains(result.seq)) unfinished_.emplace(sent[i].first, result.seq);
        }
        later(4000, [this] { send(); });
    });
}

void Subscriber::begin_work(const wire::ReceivedMessage& message) {
    identify(message.body(), message.label().group, message.seq);
    if (subscription_->in_work() > credit_) found_("C4", "a subscription hands over more than its credit");
    const std::string group(message.label().group);
    const auto first = unfinished_.lower_bound({group, {}});
    if (first != unfinished_.end() && first->first == group && first->second < message.seq) {
        found_("Q7", fmt::format("a subscription hands over message {} of group {}, though {} is not finished",
                                 message.seq.value, group, first->second.value));
    }
    later(finishing_ ? 5 : random_.chance(1, 15) ? 4000 : 300, [this, message] { end_work(message); });
}

void Subscriber::end_work(const wire::ReceivedMessage& message) {
    const bool finished = finishing_ || random_.chance(5, 6);
    subscription_->release(client::id_of(message), message.receipt, finished);
    if (!finished) return client_.change_visibility(queue, {{message.receipt, 0}}, [](auto) {});
    finished_.insert(message.seq);
    unfinished_.erase({std::string(message.label().group), message.seq});
    client_.delete_message(queue, message.receipt, [](Result<void>) {});
}

}  // namespace quern::harness
