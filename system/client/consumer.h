// Receives messages of one queue for a handler. It uses long polls, holds a bounded number of messages, deletes them in
// batches, and extends their leases on request.
//
// Each message is held until one of three things happens. done() deletes it. give_back() makes it ready again at once.
// Or its lease ends, and it is forgotten here: another receive may have it, and done() then changes nothing.
// The handler does not get a message whose answer was so late that its lease is long over.
//
// In a FIFO queue the handler gets a message only after done() for the one before it in its group. If that one ends
// in any other way, the rest of the group is given back unseen.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "system/client/leases.h"

namespace quern::client {

struct ConsumerOptions {
    std::string queue;
    size_t messages_held_max = 100;  // no receive asks for more than there is room for
    uint32_t receive_messages_max = 100;
    size_t polls_max = 1;  // receives under way at once
    Duration wait = Duration::seconds(20);
    int64_t visibility_ms = -1;  // -1: the queue's
    // Leases of held messages are extended when half of them has passed.
    bool extend_leases = false;
    // How long a delete waits for others, unless the batch is full before.
    Duration delete_linger = Duration::milliseconds(5);
    size_t delete_batch_max = 100;
    // How long no receive begins after one that failed.
    Duration pause_after_error = Duration::seconds(1);
    // If false, the handler gets a whole FIFO batch at once, and must keep each group in order itself.
    bool keep_group_order = true;
};

class Consumer;

class ConsumerHandler {
public:
    virtual ~ConsumerHandler() = default;
    // Handles a message. It may call anything on the consumer, and may destroy it.
    virtual void on_message(Consumer& consumer, const wire::ReceivedMessage& message) = 0;
    // Reports that a message's lease ended before done() or give_back().
    virtual void on_lease_lost(Consumer&, queue::MessageId) {}
    // Reports that a message was deleted (ok), or that its delete failed. Then the message may come again.
    virtual void on_deleted(Consumer&, queue::MessageId, const Result<void>&) {}
    // Reports that a receive failed. It is repeated after a pause. Also reports messages that came too late.
    virtual void on_error(Consumer&, const Error&) {}
};

class Consumer {
public:
    // `client` and `handler` outlive the consumer.
    Consumer(Client& client, ConsumerOptions options, ConsumerHandler& handler);
    ~Consumer();  // messages that are held become ready when their leases end
    Consumer(const Consumer&) = delete;
    Consumer& operator=(const Consumer&) = delete;

    void start();
    // Ends receiving, also polls under way. A message that is handed out just then is ready again when its lease ends.
    // Messages that are held may still be finished.
    void stop();
    // Messages that are not held (already done, or lease lost) are ignored by both. id_of() names a message.
    void done(queue::MessageId id);
    void give_back(queue::MessageId id);
    size_t held() const { return leases_.size(); }
    // Stops holding a message without asking anything. Returns false if it is not held by this receipt.
    bool let_go(queue::MessageId id, const wire::ReceiptBytes& receipt);
    Leases& leases() { return leases_; }
    // Changes two of the options. Receives under way keep what they have asked for.
    void set_room(size_t messages_held_max, uint32_t receive_messages_max);

private:
    void poll_more();
    void received(uint64_t poll, Result<wire::ReceiveResponse> response);
    void deliver(std::vector<wire::ReceivedMessage> messages);
    void hand_over_soon(wire::ReceivedMessage message);
    void release_from(queue::MessageId id, const std::optional<wire::ReceiptBytes>& receipt);
    void send_deletes();
    void deleted(const std::vector<queue::MessageId>& ids, Result<std::vector<ErrorCode>> results);
    void lease_lost(queue::MessageId id);

    Client& client_;
    ConsumerOptions options_;
    ConsumerHandler& handler_;
    bool running_ = false;
    struct Poll {
        Client::CallId call = 0;
        uint32_t asked = 0;
    };
    uint64_t next_poll_ = 1;
    std::map<uint64_t, Poll> polls_;                                 // under way
    size_t asked_ = 0;                                               // how many messages the polls may bring
    Leases leases_;                                                  // of the messages that are held
    std::multimap<queue::MessageId, wire::ReceiptBytes> to_delete_;  // a message may have come again meanwhile
    std::map<queue::MessageId, wire::ReceivedMessage> followers_;    // FIFO: by the message that each waits for
    OwnedTimer pause_timer_;
    OwnedTimer delete_timer_;
    LifeGuard guard_;
};

}  // namespace quern::client
