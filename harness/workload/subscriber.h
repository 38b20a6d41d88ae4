// The only producer and consumer of a FIFO queue. It takes its messages through a client::Subscription, and judges that
// this keeps to its credit (C4) and to the order of each group (Q7).
#pragma once

#include <set>

#include "harness/invariants/message_ledger.h"
#include "system/base/prng.h"
#include "system/client/subscription.h"

namespace quern::harness {

class Subscriber {
public:
    static constexpr const char* queue = "f-push.fifo";

    // `client`, `ledger` and `found` must outlive this object.
    Subscriber(client::Client& client, uint64_t seed, MessageLedger& ledger, MessageLedger::Found& found);
    void start();
    void stop();
    size_t finished() const { return finished_.size(); }

private:
    void later(uint64_t ms_max, Callback<void()> what);
    void send();
    void begin_work(const wire::ReceivedMessage& message);
    void end_work(const wire::ReceivedMessage& message);

    client::Client& client_;
    Prng random_;
    MessageLedger& ledger_;
    MessageLedger::Found& found_;
    const size_t credit_;
    uint64_t last_body_ = 0;
    std::set<std::pair<std::string, MessageSeq>> unfinished_;  // acknowledged ones, by group
    std::set<MessageSeq> finished_;
    std::optional<client::Subscription> subscription_;
    LifeGuard guard_;
};

}  // namespace quern::harness
