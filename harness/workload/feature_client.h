// A client of queues that use every feature: FIFO, tenants, priorities, pauses, dead letters and redrives. The groups'
// judges check what the logs do. This client checks that each message comes with its own label, and from a queue in which
// it can be. The ledger follows most messages from queue to queue.
#pragma once

#include <deque>

#include "harness/invariants/message_ledger.h"
#include "system/base/prng.h"
#include "system/client/client.h"

namespace quern::harness {

class FeatureClient {
public:
    struct Queue {
        const char* name;
        const char* dead_letter_queue;  // null: it is one
    };
    // Dead-letter queues come first.
    static constexpr std::array<Queue, 6> queues{{{"f-dead", nullptr},
                                                  {"f-dead.fifo", nullptr},
                                                  {"f-a", "f-dead"},
                                                  {"f-b", "f-dead"},
                                                  {"f-d", "f-a"},
                                                  {"f-c.fifo", "f-dead.fifo"}}};
    static wire::CreateQueueRequest creation(const Queue& queue);

    // A `careful` one neither purges nor deletes queues. `ledger` and `found` must outlive this object.
    FeatureClient(Env& env, client::Options options, uint64_t seed, bool careful, MessageLedger& ledger,
                  MessageLedger::Found& found);
    client::Client& library() { return client_; }
    void start();
    void stop();
    size_t calls_under_way() const { return client_.calls_under_way(); }

private:
    // Each hand has one call under way.
    void pause(size_t hand);
    void act(size_t hand);
    void ask(size_t hand, const Queue& queue, wire::Operation operation,
             Callback<void(const wire::Response&)> then = {});
    void send(size_t hand, const Queue& queue);
    void receive(size_t hand, const Queue& queue);
    void check(const Queue& queue, const wire::ReceivedMessage& message);
    void finish(size_t hand, const Queue& queue, const std::vector<wire::ReceivedMessage>& messages);
    wire::Operation meddling(const Queue& queue);

    client::Client client_;
    Prng random_;
    const bool careful_;
    MessageLedger& ledger_;
    MessageLedger::Found& found_;
    std::deque<OwnedTimer> hands_;
    bool working_ = false;
};

}  // namespace quern::harness
