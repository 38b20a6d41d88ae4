#include "system/client/consumer.h"

#include <algorithm>

#include "system/base/planted/planted_bug.h"

namespace quern::client {

Consumer::Consumer(Client& client, ConsumerOptions options, ConsumerHandler& handler)
    : client_(client),
      options_(std::move(options)),
      handler_(handler),
      leases_(client, options_.queue, options_.extend_leases,
              [this](queue::MessageId id, ErrorCode) { lease_lost(id); }),
      pause_timer_(client.env().timers),
      delete_timer_(client.env().timers) {
    QUERN_ASSERT(options_.messages_held_max > 0 && options_.receive_messages_max > 0);
    QUERN_ASSERT(options_.delete_batch_max > 0 && options_.delete_batch_max <= limits::batch_entries_max);
}

void Consumer::start() {
    running_ = true;
    poll_more();
}

void Consumer::set_room(size_t messages_held_max, uint32_t receive_messages_max) {
    options_.messages_held_max = messages_held_max;
    options_.receive_messages_max = receive_messages_max;
    poll_more();
}

void Consumer::stop() {
    running_ = false;
    pause_timer_.cancel();
    for (const auto& [poll, under_way] : polls_) client_.cancel(under_way.call);
    polls_.clear();
    asked_ = 0;
}

Consumer::~Consumer() { stop(); }

// --- receiving ----------------------------------------------------------------------------------------

void Consumer::poll_more() {
    while (running_ && !pause_timer_.pending() && polls_.size() < options_.polls_max &&
           leases_.size() + asked_ < options_.messages_held_max) {
        const size_t room = options_.messages_held_max - leases_.size() - asked_;
        wire::ReceiveRequest request;
        request.messages_max =
            static_cast<uint32_t>(std::min({room, size_t{options_.receive_messages_max}, limits::receive_entries_max}));
        request.wait_ms = options_.wait.to_milliseconds();
        request.visibility_ms = options_.visibility_ms;
        asked_ += request.messages_max;
        const uint64_t poll = next_poll_++;
        polls_[poll].asked = request.messages_max;
        polls_[poll].call = client_.receive(
            options_.queue, request,
            guard_.wrap([this, poll](Result<wire::ReceiveResponse> response) { received(poll, std::move(response)); }));
    }
}

void Consumer::received(uint64_t poll, Result<wire::ReceiveResponse> response) {
    const auto ended = polls_.find(poll);
    if (ended == polls_.end()) return;  // stopped since
    asked_ -= ended->second.asked;
    polls_.erase(ended);
    if (!response) {
        if (running_) {
            pause_timer_.start(client_.env().clock.now() + options_.pause_after_error, [this] { poll_more(); });
        }
        return handler_.on_error(*this, response.error());
    }
    deliver(std::move(response->messages));
}

void Consumer::deliver(std::vector<wire::ReceivedMessage> messages) {
    const size_t late =
        std::erase_if(messages, [this](const wire::ReceivedMessage& message) { return leases_.outdated(message); });
    if (PLANTED(consumer_polls_too_early)) poll_more();
    leases_.hold(messages);
    poll_more();
    const bool in_order = options_.keep_group_order && metadata::is_fifo_name(options_.queue);
    for (size_t i = 0; i < messages.size(); ++i) {
        followers_.erase(id_of(messages[i]));  // of an earlier delivery
        if (in_order && i > 0 && messages[i].label().group == messages[i - 1].label().group) {
            followers_.emplace(id_of(messages[i - 1]), messages[i]);
        } else {
            hand_over_soon(messages[i]);
        }
    }
    if (late == 0) return;
    Error error(ErrorCode::timed_out,
                "messages arrived after their leases had expired; if this happens often, use longer leases");
    error.advises = true;
    handler_.on_error(*this, error);
}

// The handler may destroy this object, so each message is handed over in a turn of its own.
void Consumer::hand_over_soon(wire::ReceivedMessage message) {
    client_.env().loop.post(guard_.wrap([this, message = std::move(message)] {
        if (leases_.holds(id_of(message))) handler_.on_message(*this, message);
    }));
}

void Consumer::lease_lost(queue::MessageId id) {
    if (!leases_.holds(id)) release_from(id, std::nullopt);
    poll_more();
    handler_.on_lease_lost(*this, id);  // may destroy this object
}

// --- finishing ----------------------------------------------------------------------------------------

void Consumer::done(queue::MessageId id) {
    const std::optional<wire::ReceiptBytes> receipt = leases_.release(id);
    if (!receipt) return;
    if (auto next = followers_.extract(id); next && leases_.holds(id_of(next.mapped()), next.mapped().receipt)) {
        hand_over_soon(std::move(next.mapped()));
    }
    to_delete_.emplace(id, *receipt);
    if (to_delete_.size() >= options_.delete_batch_max) {
        send_deletes();
    } else if (!delete_timer_.pending()) {
        delete_timer_.start(client_.env().clock.now() + options_.delete_linger, [this] { send_deletes(); });
    }
    poll_more();
}

// Each part gets a request of its own, so that one which does not answer holds up no other.
void Consumer::send_deletes() {
    delete_timer_.cancel();
    while (!to_delete_.empty()) {
        const QueueId part = to_delete_.begin()->first.queue;
        std::vector<queue::MessageId> ids;
        std::vector<wire::ReceiptBytes> receipts;
        for (auto at = to_delete_.begin(); at != to_delete_.end() && at->first.queue == part;
             at = to_delete_.erase(at)) {
            ids.push_back(at->first);
            receipts.push_back(at->second);
        }
        client_.delete_messages(options_.queue, std::move(receipts),
                                guard_.wrap([this, ids = std::move(ids)](Result<std::vector<ErrorCode>> results) {
                                    deleted(ids, std::move(results));
                                }));
    }
}

void Consumer::deleted(const std::vector<queue::MessageId>& ids, Result<std::vector<ErrorCode>> results) {
    for (size_t i = 0; i < ids.size(); ++i) {
        Result<void> one;
        if (!results) {
            one = fail(results.error());
        } else if ((*results)[i] != ErrorCode::ok) {
            one = fail((*results)[i]);
        }
        client_.env().loop.post(
            guard_.wrap([this, id = ids[i], one = std::move(one)] { handler_.on_deleted(*this, id, one); }));
    }
}

bool Consumer::let_go(queue::MessageId id, const wire::ReceiptBytes& receipt) {
    if (!leases_.holds(id, receipt)) return false;
    leases_.release(id);
    release_from(id, std::nullopt);
    poll_more();
    return true;
}

void Consumer::give_back(queue::MessageId id) {
    const std::optional<wire::ReceiptBytes> receipt = leases_.release(id);
    if (!receipt) return;
    release_from(id, receipt);
    poll_more();
}

// Gives back the messages that wait behind `id`, and with `receipt` that message itself.
void Consumer::release_from(queue::MessageId id, const std::optional<wire::ReceiptBytes>& receipt) {
    std::vector<wire::ChangeVisibilityRequest::Entry> entries;
    if (receipt) entries.push_back({*receipt, 0});
    while (const auto next = followers_.extract(id)) {
        id = id_of(next.mapped());
        if (!leases_.holds(id, next.mapped().receipt)) continue;
        leases_.release(id);
        entries.push_back({next.mapped().receipt, 0});
    }
    if (entries.empty()) return;
    // Nobody waits for the result. If this fails, the messages are ready when their leases end.
    client_.change_visibility(options_.queue, std::move(entries), [](Result<std::vector<ErrorCode>>) {});
}

}  // namespace quern::client
