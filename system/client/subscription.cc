#include "system/client/subscription.h"

#include <fmt/format.h>

#include <algorithm>

#include "system/base/planted/planted_bug.h"
#include "system/metadata/validate.h"

namespace quern::client {

namespace {

// The room is spread over several receives, so that others wait at the leader while one is answered. Those of a FIFO
// queue take one message each, so it has more of them.
constexpr size_t standing_receives = 4;
constexpr size_t standing_fifo_receives = 16;
// A wait that is shorter than this is not worth a request.
constexpr Duration unnoticed_wait = Duration::milliseconds(10);

ConsumerOptions consumer_options(const SubscriptionOptions& given) {
    ConsumerOptions options;
    options.queue = given.queue;
    options.polls_max = metadata::is_fifo_name(given.queue) ? standing_fifo_receives : standing_receives;
    options.visibility_ms = given.visibility_ms;
    options.extend_leases = true;
    options.keep_group_order = false;  // it never fetches two messages of a group
    return options;
}

}  // namespace

Subscription::Subscription(Client& client, SubscriptionOptions options, Handler handler)
    : client_(client),
      options_(std::move(options)),
      handler_(std::move(handler)),
      consumer_(client, consumer_options(options_), *this) {
    QUERN_ASSERT(check(options_).has_value());
    set_prefetch(0);
    consumer_.start();
    learn_receives();
}

// If the question fails, the next message that is finished asks it again.
void Subscription::learn_receives() {
    if (options_.prefetch == 0 || receives_ != Receives::unknown) return;
    receives_ = Receives::asking;
    client_.queue_status(options_.queue, guard_.wrap([this](const Result<wire::QueueStatusResponse>& status) {
        if (status) {
            receives_ = status->record.attributes.receives_max == 1 ? Receives::one : Receives::several;
        } else {
            receives_ = status.error().code == ErrorCode::access_denied ? Receives::several : Receives::unknown;
        }
    }));
}

Result<void> Subscription::check(const SubscriptionOptions& options) {
    if (options.visibility_ms == 0)
        return fail(ErrorCode::invalid_argument, "a subscription's lease length must be above 0");
    if (options.credit > 0 && std::max(options.credit, options.prefetch) <= limits::batch_entries_max) return {};
    return fail(ErrorCode::invalid_argument,
                "a subscription's credit must be 1 to 1000, and its prefetch at most 1000");
}

void Subscription::set_prefetch(size_t prefetch) {
    prefetch_ =
        receives_ != Receives::several || consumer_.leases().is_denied() ? 0 : std::min(prefetch, options_.prefetch);
    const size_t room = options_.credit + prefetch_;
    const bool singly = metadata::is_fifo_name(options_.queue) && !PLANTED(followers_fetched_ahead);
    const size_t share = PLANTED(followers_fetched_ahead) ? room : room / standing_receives;
    consumer_.set_room(room, static_cast<uint32_t>(singly ? 1 : std::max<size_t>(1, share)));
}

void Subscription::on_message(Consumer&, const wire::ReceivedMessage& message) {
    if (message.receive_count > 1) {
        forget(id_of(message));
        set_prefetch(prefetch_ / 2);
    }
    waiting_.push_back({message, client_.env().clock.now()});
    // Nobody waits for the result. If this fails, the message is ready when its lease ends.
    closed_ ? give_back_waiting([](Result<void>) {}) : hand_over_soon();
}

void Subscription::on_lease_lost(Consumer& consumer, queue::MessageId id) {
    if (!consumer.leases().holds(id)) forget(id);
    set_prefetch(0);
    on_error(consumer, Error(ErrorCode::receipt_stale,
                             fmt::format("the lease of message {} expired before it was finished, so it will be "
                                         "redelivered; extending leases requires the change_visibility permission",
                                         queue::message_id_to_text(id)))
                           .with_advice());
}

void Subscription::on_error(Consumer&, const Error& error) {
    if (!closed_) handler_(fail(error));
}

void Subscription::hand_over_soon() {
    if (!std::exchange(hand_over_posted_, true)) client_.env().loop.post(guard_.wrap([this] { hand_over(); }));
}

// Hands over one message in each turn of the loop.
void Subscription::hand_over() {
    hand_over_posted_ = false;
    if (waiting_.empty() || in_work_.size() >= options_.credit + (PLANTED(one_credit_too_many) ? 1 : 0)) return;
    Waiting next = std::move(waiting_.front());
    waiting_.pop_front();
    hand_over_soon();
    const queue::MessageId id = id_of(next.message);
    if (!holds(id, next.message.receipt)) return;
    if (client_.env().clock.now() - next.since >= unnoticed_wait) {
        consumer_.leases().restart(id, options_.extend_leases);
    } else if (!options_.extend_leases) {
        consumer_.leases().stop_extending(id);
    }
    in_work_[id] = {next.message.receipt, next.message.receive_count == 1};
    handler_(std::move(next.message));
}

void Subscription::release(queue::MessageId id, const wire::ReceiptBytes& receipt, bool finished) {
    const auto found = in_work_.find(id);
    if (found == in_work_.end() || found->second.receipt != receipt) return;
    const bool grows = finished && found->second.is_new;
    in_work_.erase(found);
    consumer_.let_go(id, receipt);
    if (grows && !closed_) learn_receives();
    if (grows) set_prefetch(prefetch_ + 1);
    hand_over_soon();
}

// Forgets a message whose lease has ended, whether it waits or is in work.
void Subscription::forget(queue::MessageId id) {
    in_work_.erase(id);
    std::erase_if(waiting_, [id](const Waiting& one) { return id_of(one.message) == id; });
    hand_over_soon();
}

void Subscription::give_back_waiting(Callback<void(Result<void>)> done) {
    std::vector<wire::ChangeVisibilityRequest::Entry> entries;
    for (const Waiting& one : std::exchange(waiting_, {})) {
        // More than one request takes can wait only while credit is unused. Those come again when their leases end.
        if (consumer_.let_go(id_of(one.message), one.message.receipt) && entries.size() < limits::batch_entries_max) {
            entries.push_back({one.message.receipt, 0});
        }
    }
    if (entries.empty()) return client_.env().loop.post([done = std::move(done)]() mutable { done({}); });
    client_.change_visibility(options_.queue, std::move(entries),
                              [done = std::move(done)](Result<std::vector<ErrorCode>> results) mutable {
                                  done(results ? Result<void>() : fail(std::move(results.error())));
                              });
}

void Subscription::close(Callback<void(Result<void>)> done) {
    closed_ = true;
    consumer_.stop();
    give_back_waiting(std::move(done));
}

}  // namespace quern::client
