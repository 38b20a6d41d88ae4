// The part of a program's client that runs in its loop. It makes requests, gathers single sends and deletes into
// requests, and renews the leases of messages that the program works on.
//
// Callbacks are called from the loop, or at once if the cluster need not be asked. If the engine is destroyed, the
// callbacks of calls under way are destroyed without being called.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "system/client/leases.h"
#include "system/client/producer.h"
#include "system/client/subscription.h"

namespace quern::sdk {

// One delivery of one message.
struct Delivery {
    std::string queue;
    MessageSeq seq;
    wire::ReceiptBytes receipt{};
};

class Engine {
public:
    template <typename T>
    using Done = Callback<void(Result<T>)>;

    struct Options {
        client::Options client;
        bool renew_leases = true;
    };
    Engine(Env env, Options options);

    // Makes any request, to the queue or to one of its parts. The cluster's error comes as the result's.
    void ask(const std::string& queue, QueueId part, wire::Operation operation, Done<wire::Response> done);
    // Does the same for a request that may be about a topic.
    void ask(wire::Request request, Done<wire::Response> done);
    // Refuses a message that no queue would take.
    static Result<void> check(const client::OutgoingMessage& message);
    // Sends the message together with others that are sent to the queue in the same turn of the loop. With the name of
    // a topic (client/topics.h), this and send_batch() publish.
    void send(const std::string& queue, client::OutgoingMessage message, Done<queue::MessageId> done);
    // Sends messages in one request, in this order. They must fit into limits::batch_entries_max and batch_bytes_max.
    void send_batch(const std::string& queue, std::vector<client::OutgoingMessage> messages,
                    Done<client::Client::BatchSent> done);

    struct Received {
        QueueId queue;
        std::vector<wire::ReceivedMessage> messages;
    };
    // Receives messages and renews their leases until let_go() or one of the calls below.
    void receive(const std::string& queue, wire::ReceiveRequest request, Done<Received> done);
    // Pushes messages to the handler. Each has to come to let_go() or one of the calls below.
    Result<void> subscribe(client::SubscriptionOptions options, client::Subscription::Handler handler);
    // Closes the queue's subscription, if it has one.
    void unsubscribe(const std::string& queue, Done<void> done);
    void let_go(const Delivery& delivery, bool finished = false);
    // Deletes the message together with others of the queue that are finished in the same turn of the loop.
    void finish(const Delivery& delivery, Done<void> done);
    // Lets the lease end `lease_ms` from now.
    void change_lease(const Delivery& delivery, int64_t lease_ms, const std::string& error, Done<void> done);

private:
    using Part = std::pair<std::string, QueueId>;
    struct Deletes {
        std::vector<wire::ReceiptBytes> receipts;
        std::vector<Done<void>> done;
    };
    void hold(const std::string& queue, const std::vector<wire::ReceivedMessage>& messages);
    void delete_gathered(const Part& part);
    client::Subscription* open_subscription(const std::string& queue);
    void forget_closed_soon();

    Env env_;
    bool renew_leases_;
    client::Client client_;
    // By queue. Entries exist only while there is something in them.
    std::map<std::pair<std::string, std::string>, client::Producer> producers_;  // and by sender
    std::map<std::string, client::Leases> leases_;
    std::multimap<std::string, client::Subscription> subscriptions_;  // closed ones stay while messages are in work
    std::map<Part, Deletes> deletes_;  // so a part that does not answer holds up no other
    LifeGuard guard_;
};

}  // namespace quern::sdk
