// Stands in for sdk::Engine in the client of quern::testing, and wraps a real one. It reports both phases of each send,
// receive, delete and lease change to Faults, and brings results to the client's thread.
//
// Its public functions are called in the client's thread. The user's callbacks stay in this object, so the simulator
// never runs or destroys any of the user's code, and a killed worker's callbacks are simply abandoned.
#pragma once

#include "harness/testing/simulated_loop.h"
#include "harness/testing/simulation.h"
#include "system/sdk/engine.h"

namespace quern::testing {

class SimulatedEngine {
public:
    template <typename T>
    using Done = sdk::Engine::Done<T>;
    using Options = sdk::Engine::Options;
    using Received = sdk::Engine::Received;
    using BatchSent = client::Client::BatchSent;

    SimulatedEngine(LoopState& loop, Options options);
    ~SimulatedEngine();
    SimulatedEngine(const SimulatedEngine&) = delete;
    SimulatedEngine& operator=(const SimulatedEngine&) = delete;

    // See sdk::Engine.
    void ask(const std::string& queue, QueueId part, wire::Operation operation, Done<wire::Response> done);
    void ask(wire::Request request, Done<wire::Response> done);
    static Result<void> check(const client::OutgoingMessage& message) { return sdk::Engine::check(message); }
    void send(const std::string& queue, client::OutgoingMessage message, Done<queue::MessageId> done);
    void send_batch(const std::string& queue, std::vector<client::OutgoingMessage> messages, Done<BatchSent> done);
    void receive(const std::string& queue, wire::ReceiveRequest request, Done<Received> done);
    Result<void> subscribe(client::SubscriptionOptions options, client::Subscription::Handler handler);
    void unsubscribe(const std::string& queue, Done<void> done);
    void let_go(const sdk::Delivery& delivery);
    void finish(const sdk::Delivery& delivery, Done<void> done);
    void change_lease(const sdk::Delivery& delivery, int64_t lease_ms, const std::string& error, Done<void> done);

private:
    // Keeps `done`, and returns a callback that passes a result to it in the client's thread.
    template <typename T>
    Done<T> relay(Done<T> done);
    // Has the controller run `step`, unless this object is destroyed first.
    template <typename Step>
    void step(Step step);
    template <typename Next>
    void at(const consumer::Event& event, Next next);
    // Makes a call that changes something. `issue` gets the fault before it, if any, and a callback for the result.
    template <typename T, typename Issue>
    void change(const consumer::Event& event, std::string verb, Done<T> done, Issue issue);
    consumer::EventEntry name_outgoing(const std::string& queue, const client::OutgoingMessage& message);
    void send_part(const std::string& queue, std::vector<client::OutgoingMessage> messages, const Injected& injected,
                   Done<BatchSent> done);
    // Calls `next` with the error that replaces the messages, if there is one.
    void deliver(const std::string& queue, const std::vector<wire::ReceivedMessage>& messages,
                 Callback<void(std::optional<Error>)> next);
    void push(const std::string& queue, uint64_t subscription, Result<wire::ReceivedMessage> pushed);

    struct Subscriber {
        uint64_t number = 0;
        std::shared_ptr<client::Subscription::Handler> handler;
    };
    Simulation& simulation_;
    LoopState& loop_;
    Life& life_;
    uint64_t last_number_ = 0;
    std::map<uint64_t, std::shared_ptr<void>> callbacks_;  // of calls in flight
    std::map<std::string, Subscriber> subscribers_;        // by queue
    // By FIFO queue and group: an injected error that the sender has not seen yet, and that its later messages share.
    std::map<std::pair<std::string, std::string>, Error> failed_groups_;
    std::unique_ptr<sdk::Engine> engine_;
    std::unique_ptr<LifeGuard> guard_ = std::make_unique<LifeGuard>();
};

}  // namespace quern::testing
