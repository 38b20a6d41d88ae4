// Sends many messages to one queue. Single messages are gathered into batches, several batches are under way at once,
// and each message has its own callback. Everything is bounded: at a bound send() refuses, and the callback of
// on_room() runs when there is room again.
//
// If more than one batch is under way (batches_under_way_max), or the queue has parts, messages may be received in
// another order than they were sent. To a FIFO queue only one batch is under way at a time.
//
// A message that is wrong in itself fails alone. If a message to a FIFO queue fails for any other reason, the messages
// of its group that wait behind it fail too, unsent, so that sending them all again keeps their order.
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "system/client/client.h"

namespace quern::client {

struct ProducerOptions {
    std::string queue;  // or a topic (topics.h)
    // How much may be sent but not answered, gathered messages included.
    size_t messages_max = 10'000;
    size_t bytes_max = 32 * 1024 * 1024;
    // A batch leaves when it has so many entries or bytes, or when its first message has waited for `linger` (0: until
    // the end of this turn of the loop). It waits longer while batches_under_way_max are under way.
    size_t batch_entries_max = 500;
    size_t batch_bytes_max = 512 * 1024;
    Duration linger = Duration::zero();
    size_t batches_under_way_max = 8;
    Duration timeout = Duration::zero();  // of each batch; zero: the client's
};

class Producer {
public:
    // `client` outlives the producer.
    Producer(Client& client, ProducerOptions options);
    // Callbacks of messages that are not answered yet do not run.
    ~Producer() = default;
    Producer(const Producer&) = delete;
    Producer& operator=(const Producer&) = delete;

    using Done = Callback<void(Result<queue::MessageId>)>;
    // Sends a message. Returns false at a bound: then nothing was taken, and `done` will not run.
    bool send(OutgoingMessage message, Done done);
    // Sends at once what is gathered.
    void flush();
    // Sets a callback after send() has refused a message. It runs from the loop, once, when there is room for a message
    // of up to a batch's bytes.
    void on_room(Callback<void()> room) { room_ = std::move(room); }

    size_t messages_under_way() const { return messages_; }
    size_t bytes_under_way() const { return bytes_; }

private:
    struct Pending {
        OutgoingMessage message;
        Done done;
        bool apart = false;  // its batch was refused as a whole, so it now goes only with messages of its kind
    };
    using Batch = std::vector<Pending>;
    using Results = std::vector<Result<queue::MessageId>>;
    bool batch_full() const;
    void schedule();
    void send_ready(bool all);
    void send_batch();
    void on_answer(Batch batch, Result<Client::BatchSent> sent);
    bool send_apart(Batch& batch);
    void fail_followers(Batch& batch, Results& results);
    void tell_room();

    Client& client_;
    ProducerOptions options_;
    std::deque<Pending> gathered_;
    size_t gathered_bytes_ = 0;
    size_t messages_ = 0;
    size_t bytes_ = 0;
    size_t batches_under_way_ = 0;
    bool flushing_ = false;  // the gathered messages need not wait any longer
    bool scheduled_ = false;
    Callback<void()> room_;
    OwnedTimer timer_;
    LifeGuard guard_;
};

}  // namespace quern::client
