// A client that keeps queues busy while a backup is taken, and tells the ledger what it was answered.
#pragma once

#include "harness/backups/cut_ledger.h"
#include "system/base/prng.h"
#include "system/client/client.h"

namespace quern::harness {

class BusyClient {
public:
    enum class Job : uint8_t {
        send,
        consume,  // deletes most of what it receives
        fail,     // deletes nothing, so that messages become dead letters; often says why
        forward,  // sends each message to `other`, and then deletes it
        move,     // moves the queue, and `other`, between `groups`
    };
    struct Order {
        Job job;
        std::string queue;
        std::string other{};
        uint32_t groups = 0;
    };
    // `client` and `ledger` outlive this object. It begins at once.
    BusyClient(client::Client& client, CutLedger& ledger, Order order, uint64_t seed);

private:
    void rest();
    void act();
    void ask(const std::string& queue, wire::Operation operation, Callback<void(const wire::Response*)> done);
    void send(const std::string& queue, const std::string& body, Callback<void(bool)> done);
    void finish(const wire::ReceivedMessage& message);
    void report(const std::vector<wire::ReceivedMessage>& messages);

    client::Client& client_;
    CutLedger& ledger_;
    const Order order_;
    Prng prng_;
    uint64_t sent_ = 0;
    OwnedTimer timer_;
    LifeGuard guard_;
};

}  // namespace quern::harness
