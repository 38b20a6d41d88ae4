// Quern for programs without an event loop: calls that wait, from any thread. Installed as <quern/client.h>.
//
//     quern::Client client;                          // finds its cluster as the command `quern` does
//     const auto sent = client.send("jobs", "hello");
//     if (!sent) std::cerr << sent.error().text << '\n';
//
// A call that succeeded is kept by a majority of the cluster's disks. One that failed says whether it took effect.
// Every call but send_all(), send_each() and publish_each() has a second form, which returns at once and gives the
// result to a callback. Callbacks run in the client's own thread, one after another, exactly once. They may call the
// forms with callbacks; a form that waits fails there. They must not let exceptions out.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace quern {
namespace api {

enum class Outcome {
    applied,      // it was done, and lasts
    not_applied,  // it was not done, and never will be
    unknown,      // it was done, or not, or may yet be
};

struct Error {
    std::string code;  // stable, for programs: "queue_full"
    std::string text;  // code, what was wrong, the limit and the actual value, what to do next
    Outcome outcome = Outcome::not_applied;
    bool retryable = false;  // the cause may pass, so the same call may succeed later
};

// A value or an Error. Asking for the one that it does not hold throws std::bad_variant_access.
template <typename T>
class [[nodiscard]] Result {
public:
    Result(T value) : state_(std::in_place_index<0>, std::move(value)) {}
    Result(Error error) : state_(std::in_place_index<1>, std::move(error)) {}

    bool ok() const { return state_.index() == 0; }
    explicit operator bool() const { return ok(); }
    T& operator*() { return std::get<0>(state_); }
    const T& operator*() const { return std::get<0>(state_); }
    T* operator->() { return &**this; }
    const T* operator->() const { return &**this; }
    const Error& error() const { return std::get<1>(state_); }

private:
    std::variant<T, Error> state_;
};

// The result of calls that return nothing but success.
struct Done {};

// The two headers of W3C Trace Context. They travel as the attributes `traceparent` and `tracestate`.
struct TraceContext {
    std::string traceparent{};  // empty: there is no trace
    std::string tracestate{};
};

// The same options as those of the command `quern`. Missing ones come from the environment variables named here, then
// from `client_file`, then from defaults: 127.0.0.1:7400, the key "admin", no TLS.
struct Options {
    std::vector<std::string> endpoints;                  // "host:port"; QUERN_ENDPOINTS, with commas between them
    std::string key;                                     // id of an access key; QUERN_KEY
    std::string secret_file;                             // a file with the key's secret; QUERN_SECRET_FILE
    std::string secret;                                  // or the secret itself
    std::string authority;                               // PEM file, or "system"; turns TLS on; QUERN_AUTHORITY
    std::string certificate;                             // PEM file, if the cluster asks for one; QUERN_CERTIFICATE
    std::string certificate_key;                         // QUERN_CERTIFICATE_KEY
    std::string client_file = "quern-data/client.toml";  // written by `quern dev`

    // How long a failed call is repeated, if that is safe.
    std::chrono::milliseconds timeout = std::chrono::seconds(30);
    // Keeps messages leased while a copy of their Message exists, for up to 12 hours, however short the queue's
    // leases are. Needs the permission change_visibility.
    bool renew_leases = true;
    // While all endpoints fail, the client goes on with other balancers that the cluster has named. And a busy client
    // moves to the endpoint whose node leads its queues. This turns both off, for a client behind NAT or a proxy; so does
    // QUERN_ONLY_ENDPOINTS=1.
    bool only_endpoints = false;
    // Is asked for each message, in the thread that sends it. A message keeps a `traceparent` of its own, and gets none if
    // that would make more than 10 attributes.
    std::function<TraceContext()> trace_context{};
};

// What a standard queue does with done() for a message that has been received again since.
enum class LateDeletes {
    cluster_default,  // as `quern cluster set late_deletes=...` says; at first, ignore
    ignore,           // the message stays, and the queue counts the delete
    accept,           // the message is deleted
};

struct QueueOptions {
    std::chrono::milliseconds visibility = std::chrono::seconds(30);  // length of a lease
    std::chrono::milliseconds delay = std::chrono::seconds(0);        // before a message can be received
    std::chrono::milliseconds retention = std::chrono::hours(96);     // how long a message is kept
    std::uint64_t messages_max = 0;                                   // in the queue; 0: any number
    std::uint64_t bytes_max = 0;                                      // in the queue; 0: any number

    bool content_deduplication = false;  // FIFO: a message without a deduplication id has its body's hash as one
    std::uint8_t priority_levels = 1;
    std::string dead_letter_queue{};  // gets each message that was received `receives_max` times
    std::uint16_t receives_max = 0;

    std::uint64_t message_bytes_max = 1024 * 1024;
    bool drop_oldest = false;             // a full queue makes room that way, and does not refuse sends
    bool deduplication_in_group = false;  // FIFO: a deduplication id counts within its group only
    // Up to 10 queues whose dead-letter queue this one may be. Without a list, any may use it.
    std::optional<std::vector<std::string>> allowed_sources{};
    // Without a value, a new queue follows the cluster's default, and an existing one keeps what it has.
    std::optional<LateDeletes> late_deletes{};
    // The most partitions that a standard queue gets under load, and how many it has even when idle; 1 to 64. Without a
    // value, a new queue has 1, and an existing one keeps what it has.
    std::optional<std::uint8_t> partitions{};
    std::optional<std::uint8_t> min_partitions{};
};

// Goes along with a message, as in SQS, whose clients see it too. It counts for the message's size.
struct Attribute {
    std::string name;             // letters, digits and -_.
    std::string value;            // not empty
    std::string type = "String";  // or "Number" or "Binary", perhaps with a label: "Binary.png"
    bool operator==(const Attribute& o) const { return name == o.name && value == o.value && type == o.type; }
};

// A queue whose name ends in .fifo needs a group for each message, and an id unless it deduplicates by content.
struct SendOptions {
    std::string group{};             // FIFO: order holds within it. Otherwise it is a tenant, and tenants take turns
    std::string deduplication_id{};  // FIFO: for five minutes a second message with this id is not stored
    std::uint8_t priority = 0;       // higher ones go first
    std::chrono::milliseconds delay{-1};  // before it can be received; -1: the queue's
    std::string sender{};                 // your account, if the queue is another account's: "ACCOUNT:NAME"
    std::vector<Attribute> attributes{};  // up to 10
};

struct Outgoing {
    std::string body;
    SendOptions options{};
};

struct ReceiveOptions {
    std::size_t messages_max = 1;  // up to 1,000
    std::chrono::milliseconds wait = std::chrono::seconds(20);
    // FIFO: for five minutes a receive with the same id gets the same messages, while their leases are unchanged.
    std::string attempt_id{};
};

struct SubscribeOptions {
    std::size_t credit = 1;    // so many messages may be in work at once; 1 to 1,000
    std::size_t prefetch = 0;  // up to so many more are fetched ahead, and count as received; 0 to 1,000
};

// Leases go on during a pause, and messages can be finished.
struct Paused {
    bool sends = true;     // they fail with the code "queue_paused"
    bool receives = true;  // they get nothing
};

// One answer to why a queue or a message does not move.
struct Finding {
    std::string reason;  // stable, for programs: "leased"
    std::string text;
};

struct RedriveOptions {
    std::string destination{};     // empty: each dead letter goes back to where it came from
    std::uint32_t per_second = 0;  // 0: as fast as it can
};

struct Redrive {
    std::uint64_t id = 0;
    std::string state;  // "running", "cancelling", "completed", "cancelled" or "failed"
    std::string destination;
    std::uint64_t moved = 0;
    std::uint64_t to_move = 0;
    std::string obstacle;  // the code of the error for which it waits, or has failed; empty: none
};

// A topic whose name ends in .fifo keeps the order of each group, and deduplicates.
struct TopicOptions {
    std::uint64_t message_bytes_max = 256 * 1024;
    // Limit the messages that some subscribed queue has yet to get. Beyond that, publishes fail with "queue_full".
    std::uint64_t messages_max = 100000;           // 0: any number
    std::uint64_t bytes_max = 1024 * 1024 * 1024;  // 0: any number
    bool content_deduplication = false;            // as for a queue
    bool deduplication_in_group = false;           // as for a queue
};

enum class FilterScope { attributes, body };

// Says which messages of a topic a subscribed queue gets, and in what form.
struct DeliveryOptions {
    std::string filter{};  // an SNS filter policy, such as {"event": ["paid"]}; empty: all messages
    FilterScope filter_scope = FilterScope::attributes;
    bool raw = true;                  // false: each message is wrapped in the JSON envelope of SNS
    std::string dead_letter_queue{};  // gets the messages if the queue is missing or forbids them
};

struct PublishOptions {
    std::vector<Attribute> attributes{};  // also of the type "String.Array"; up to 10 for a raw subscription
    std::string subject{};                // only an envelope carries it
    std::string group{};                  // these three are as in SendOptions
    std::string deduplication_id{};
    std::string sender{};
};

struct Publication {
    std::string body;
    PublishOptions options{};
};

// A message that was received, and the right to finish it. If it is dropped unfinished (by an exception, or because the
// program ends), it comes again when its lease ends. So give queues a short `visibility`; long work renews its lease.
struct Message {
    std::string id;
    std::string body;
    std::uint32_t receive_count = 1;   // this time included
    std::chrono::milliseconds sent{};  // since 1970

    struct Lease;
    std::shared_ptr<const Lease> lease;

    std::string group{};
    std::string dead_letter_of{};         // the queue from which it came, if it is one
    std::vector<Attribute> attributes{};  // sorted by name
    TraceContext trace{};                 // that of its sender
    std::string last_error{};             // of a dead letter: what a consumer said last in give_back()
};

class Client {
public:
    template <typename T>
    using Callback = std::function<void(Result<T>)>;

    // Does not wait for the cluster. If an option is wrong, every call returns that error.
    explicit Client(const Options& options = {});
    // Ends calls under way with the code "cancelled".
    ~Client();
    Client(Client&& other) noexcept;
    Client& operator=(Client&& other) noexcept;

    // Creates a queue. Also succeeds, changing nothing, if the queue exists and agrees with each option that is not
    // left at its default.
    Result<Done> create_queue(const std::string& queue, const QueueOptions& options = {});
    void create_queue(const std::string& queue, const QueueOptions& options, Callback<Done> callback);
    // Gives a queue all of these options, also those that are left at their defaults, except `late_deletes`,
    // `partitions` and `min_partitions`.
    Result<Done> change_queue(const std::string& queue, const QueueOptions& options);
    void change_queue(const std::string& queue, const QueueOptions& options, Callback<Done> callback);
    // Deletes all messages of a queue, also those that are leased.
    Result<Done> purge(const std::string& queue);
    void purge(const std::string& queue, Callback<Done> callback);
    // Deletes a queue with its messages.
    Result<Done> delete_queue(const std::string& queue);
    void delete_queue(const std::string& queue, Callback<Done> callback);

    // Sends a message and returns its id. Messages that several threads or callbacks send at the same time share
    // requests. Up to 10,000 messages and 32 MiB to one queue may be under way; beyond that a call fails with the
    // code "overloaded". A wrong message fails alone. If a message to a FIFO queue fails for another reason, so do the
    // messages of its group that wait behind it in this client.
    Result<std::string> send(const std::string& queue, std::string_view body);
    void send(const std::string& queue, std::string_view body, Callback<std::string> callback);
    Result<std::string> send(const std::string& queue, std::string_view body, const SendOptions& options);
    void send(const std::string& queue, std::string_view body, const SendOptions& options,
              Callback<std::string> callback);
    // Sends any number of messages in this order, and returns a result for each. If the cluster cannot be reached,
    // the rest is not tried. In a queue with parts, order holds only within each part. In a FIFO queue, the rest of a
    // group is not sent after a retryable error.
    std::vector<Result<std::string>> send_all(const std::string& queue, const std::vector<std::string>& bodies,
                                              const SendOptions& options = {});
    // Does the same for messages that have options of their own. If one of them lacks the group or id that a FIFO
    // queue needs, its whole request of up to 1,000 fails, and the rest is not tried.
    std::vector<Result<std::string>> send_each(const std::string& queue, const std::vector<Outgoing>& messages);

    // Returns one or more messages (up to 1,000), or none if none came in time.
    Result<std::vector<Message>> receive(const std::string& queue, std::size_t messages_max = 1,
                                         std::chrono::milliseconds wait = std::chrono::seconds(20));
    void receive(const std::string& queue, std::size_t messages_max, std::chrono::milliseconds wait,
                 Callback<std::vector<Message>> callback);
    Result<std::vector<Message>> receive(const std::string& queue, const ReceiveOptions& options);
    void receive(const std::string& queue, const ReceiveOptions& options, Callback<std::vector<Message>> callback);

    // Pushes the queue's messages to the handler, which runs as callbacks do, and so must hand long work to another
    // thread. A message takes one credit until done(), extend() or give_back(), until its last copy is gone, or until
    // its lease is lost. If it has waited here, its lease is renewed when the handler gets it. The messages of a FIFO
    // group come one after another. The handler also gets errors, such as "receipt_stale" for a lost lease; the
    // subscription goes on after them. A client has one subscription to a queue at most. It needs the permission
    // change_visibility.
    Result<Done> subscribe(const std::string& queue, const SubscribeOptions& options, Callback<Message> handler);
    void subscribe(const std::string& queue, const SubscribeOptions& options, Callback<Message> handler,
                   Callback<Done> callback);
    // Ends the calls of the handler, and gives back what was fetched ahead. Messages in work may still be finished.
    // One that is on its way at this moment comes again when its lease ends.
    Result<Done> unsubscribe(const std::string& queue);
    void unsubscribe(const std::string& queue, Callback<Done> callback);

    // Deletes a message whose work is finished. Also succeeds if its lease had ended; then the message may come
    // again (see LateDeletes). In a FIFO queue it then fails with the code "receipt_stale".
    Result<Done> done(const Message& message);
    void done(const Message& message, Callback<Done> callback);
    // Lets the lease end after this time from now. It is not renewed any more.
    Result<Done> extend(const Message& message, std::chrono::milliseconds lease);
    void extend(const Message& message, std::chrono::milliseconds lease, Callback<Done> callback);
    // Ends the lease, so that the message can be received again, at once or after a while.
    Result<Done> give_back(const Message& message, std::chrono::milliseconds after = std::chrono::seconds(0));
    void give_back(const Message& message, std::chrono::milliseconds after, Callback<Done> callback);
    // Also says why, in one line of up to 256 bytes. If the message becomes a dead letter, it keeps the last such error.
    Result<Done> give_back(const Message& message, std::chrono::milliseconds after, const std::string& error);
    void give_back(const Message& message, std::chrono::milliseconds after, const std::string& error,
                   Callback<Done> callback);

    // Pauses what is named, and resumes the other.
    Result<Done> set_paused(const std::string& queue, Paused paused);
    void set_paused(const std::string& queue, Paused paused, Callback<Done> callback);
    // Says why a queue does not move, or one of its messages if an id is given.
    Result<std::vector<Finding>> explain(const std::string& queue, const std::string& message_id = "");
    void explain(const std::string& queue, const std::string& message_id, Callback<std::vector<Finding>> callback);
    // Begins to move the messages that the queue has now, and returns the redrive's id. A queue has one at a time.
    Result<std::uint64_t> start_redrive(const std::string& queue, const RedriveOptions& options = {});
    void start_redrive(const std::string& queue, const RedriveOptions& options, Callback<std::uint64_t> callback);
    // Ends a redrive that runs. What has moved stays moved.
    Result<Done> cancel_redrive(const std::string& queue, std::uint64_t id);
    void cancel_redrive(const std::string& queue, std::uint64_t id, Callback<Done> callback);
    // Returns the queue's last ten redrives, the oldest first.
    Result<std::vector<Redrive>> redrives(const std::string& queue);
    void redrives(const std::string& queue, Callback<std::vector<Redrive>> callback);

    // Creates a topic, as create_queue() does a queue. The two may have the same name. Errors about topics have the
    // codes of queues, such as "queue_does_not_exist".
    Result<Done> create_topic(const std::string& topic, const TopicOptions& options = {});
    void create_topic(const std::string& topic, const TopicOptions& options, Callback<Done> callback);
    // Deletes a topic with its subscriptions and the messages that it has not delivered. The queues stay.
    Result<Done> delete_topic(const std::string& topic);
    void delete_topic(const std::string& topic, Callback<Done> callback);
    // Returns the names of the account's topics that begin with the prefix, sorted.
    Result<std::vector<std::string>> list_topics(const std::string& prefix = "");
    void list_topics(const std::string& prefix, Callback<std::vector<std::string>> callback);
    // Makes the queue get the messages that are published from now on. If it is subscribed already, it gets all of
    // these options. The queue is in the topic's account and region, unless its name says otherwise: "ACCOUNT:NAME".
    Result<Done> subscribe_queue(const std::string& topic, const std::string& queue,
                                 const DeliveryOptions& options = {});
    void subscribe_queue(const std::string& topic, const std::string& queue, const DeliveryOptions& options,
                         Callback<Done> callback);
    // Ends that. The queue still gets what was published before. Also succeeds if it is not subscribed.
    Result<Done> unsubscribe_queue(const std::string& topic, const std::string& queue);
    void unsubscribe_queue(const std::string& topic, const std::string& queue, Callback<Done> callback);
    // Publishes a message and returns its id. Each subscribed queue whose filter matches then gets it once. Requests
    // are shared and limited as for send(). The error of a full topic names the slowest subscription.
    Result<std::string> publish(const std::string& topic, std::string_view body, const PublishOptions& options = {});
    void publish(const std::string& topic, std::string_view body, const PublishOptions& options,
                 Callback<std::string> callback);
    // Publishes any number of messages, as send_each() sends them.
    std::vector<Result<std::string>> publish_each(const std::string& topic, const std::vector<Publication>& messages);

private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace api

// In Quern's own sources some of these names have other meanings.
#ifndef QUERN_OWN_SOURCES
using namespace api;
#endif

}  // namespace quern
