// Pushes the messages of one queue to a handler, as far as it has credit (docs/adr/0015).
//
// A message takes one credit from its hand-over until it is released, or its lease is lost. Further messages are
// fetched ahead, and their leases are extended while they wait. A lease begins anew at the hand-over, so the wait costs
// the handler no time.
//
// A message that is fetched and given back has used up a receive, and comes nearer to the dead-letter queue. These rules
// keep that rare:
//  - The prefetch begins at none, and grows with each new message that is finished. It is halved by each that has been
//    received before, and begins anew when a lease is lost.
//  - There is none if leases may not be extended, if the queue allows only one receive, or while that is not known.
//  - In a FIFO queue only the first message of a group is fetched. The others would come back with it when it fails.
#pragma once

#include <deque>

#include "system/client/consumer.h"

namespace quern::client {

struct SubscriptionOptions {
    std::string queue;
    size_t credit = 1;           // 1 to limits::batch_entries_max
    size_t prefetch = 0;         // 0 to as many
    int64_t visibility_ms = -1;  // -1: the queue's; not 0
    bool extend_leases = true;   // after the hand-over, too
};

class Subscription final : private ConsumerHandler {
public:
    // Gets each message; the errors of receives, which are repeated after a pause; and receipt_stale for each lease that
    // was lost. It runs from the loop, and may call anything here, but must not destroy this object.
    using Handler = Callback<void(Result<wire::ReceivedMessage>)>;

    // Begins to receive. `client` outlives this object, and the options have passed check().
    Subscription(Client& client, SubscriptionOptions options, Handler handler);
    static Result<void> check(const SubscriptionOptions& options);

    // Returns a message's credit, and stops keeping its lease. The caller deletes the message if it is `finished`.
    // Does nothing unless the message is in work by this receipt.
    void release(queue::MessageId id, const wire::ReceiptBytes& receipt, bool finished);
    // True while the lease of this receipt is believed to last.
    bool holds(queue::MessageId id, const wire::ReceiptBytes& receipt) { return consumer_.leases().holds(id, receipt); }
    // Ends the hand-overs, and gives back the messages that wait. Those in work keep their leases until they are
    // released. `done` runs from the loop.
    void close(Callback<void(Result<void>)> done);
    bool is_closed() const { return closed_; }
    size_t in_work() const { return in_work_.size(); }

private:
    // How many receives the queue allows a message. A user who may not know that assumes several.
    enum class Receives : uint8_t { unknown, asking, one, several };
    struct Waiting {
        wire::ReceivedMessage message;
        Instant since;
    };
    struct InWork {
        wire::ReceiptBytes receipt{};
        bool is_new = false;
    };

    void on_message(Consumer&, const wire::ReceivedMessage& message) override;
    void on_lease_lost(Consumer&, queue::MessageId id) override;
    void on_error(Consumer&, const Error& error) override;

    void learn_receives();
    void hand_over_soon();
    void hand_over();
    void set_prefetch(size_t prefetch);
    void forget(queue::MessageId id);
    void give_back_waiting(Callback<void(Result<void>)> done);

    Client& client_;
    const SubscriptionOptions options_;
    Handler handler_;
    std::deque<Waiting> waiting_;
    std::map<queue::MessageId, InWork> in_work_;
    size_t prefetch_ = 0;
    Receives receives_ = Receives::unknown;
    bool closed_ = false;
    bool hand_over_posted_ = false;
    Consumer consumer_;
    LifeGuard guard_;
};

}  // namespace quern::client
