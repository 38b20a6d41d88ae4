// Everything that the gateway knows during one run. Four sets of functions work on it:
//
//   calls.h      a call's way from the caller to the cluster and back
//   faults.h     what rules do to calls and workers
//   pacing.h     which poll is served next, and when time is skipped
//   run_end.h    when the run is over, and why
//
// An Instant is real time, and a SimTime is simulated time.
#pragma once

#include <deque>
#include <map>
#include <set>

#include "harness/gateway/forwarder.h"
#include "harness/gateway/gateway.h"
#include "harness/gateway/http_server.h"
#include "harness/gateway/ledger.h"
#include "harness/gateway/relay.h"

namespace quern::harness::gateway {

// A call that `attempts=all` has hit, from a client that does not mark its retries.
struct UnmarkedCall {
    std::string digest{};
    std::string invocation{};  // made up by the gateway
    Instant failed{};
    int64_t attempts = 1;
};

// starting → running → (stopping | killed) → starting, and stopping or killed may also follow starting.
struct Worker {
    enum class State : uint8_t { starting, running, stopping, killed };
    // Nobody waits for a worker that exited because its queue was empty, or that keeps failing to start.
    enum class Start : uint8_t { awaited, after_idle_exit, after_failed_start };

    uint32_t number = 0;
    std::string access_key{};
    uint32_t starts = 0;
    State state = State::starting;
    Start start = Start::awaited;
    Instant started{};

    Instant active{};        // its last call other than a poll, or its last delivery
    bool owes_poll = false;  // it has not polled since then
    bool last_call_failed = false;
    bool polls_while_working = false;
    std::map<std::string, Instant> retries_due{};  // by invocation: the latest time at which its SDK will retry
    std::map<std::string, Instant> polled{};       // by queue
    std::vector<Lease*> leases{};                  // that it has not settled, oldest first
    std::optional<UnmarkedCall> unmarked_call{};
    std::map<std::string, std::string> variables{};  // that name its ports of the relay
    std::set<std::string> background_calls{};        // to dependencies, since its last one for a message
    Lease* last_lease = nullptr;
    uint64_t served_at = 0;  // the number of the last batch that it got
};

struct Hold {
    consumer::Match match{};
    Instant began{};
    Instant deadline{};
    sim::SimTime leases_end{};
    std::vector<Lease*> leases{};
    const TrackedMessage* message = nullptr;
    bool redelivered = false;
};

// (deferred →) matching → (held | hung | delayed →) (waiting ⇄) forwarded → matching → (held | delayed →) responded
struct Call {
    enum class Stage : uint8_t {
        matching,   // the rules are being applied to it
        deferred,   // it would extend the lease of a paused worker
        held,       // by expire or overlap
        hung,       // by hang
        delayed,    // so that SIGTERM arrives first
        waiting,    // a poll that is not being served
        forwarded,  // to the cluster
    };

    ConnectionId id = 0;
    Worker* worker = nullptr;             // null: a command
    std::optional<SqsRequest> request{};  // nothing: a point, or a call to a dependency
    Instant arrived{};
    Stage stage = Stage::matching;
    bool caller_gone = false;
    std::string relayed{};  // a call to a dependency, as "COMMIT to DATABASE_URL"

    std::optional<consumer::Event> event{};  // nothing unless it concerns messages
    std::vector<Lease*> leases{};            // beside the event's entries, if they have receipts; unknown ones are null
    std::optional<http::Response> response{};

    bool must_ask = false;  // a poll that may get messages although the queue has none ready
    std::optional<Hold> hold{};
    Instant delayed_until{};  // also the end of a hang
    size_t rule = 0;          // that delays it
    std::vector<std::string> failed_entries{};
    sqs::FaultKind entry_failure = sqs::FaultKind::service_unavailable;

    bool is_poll() const { return event && event->kind == consumer::EventKind::receive; }
};

// A signal that is aimed at the middle of a handler.
struct DueSignal {
    consumer::Match match{};
    Worker* worker = nullptr;
    Lease* lease = nullptr;
    Instant due{};
};

// What the attempts of one SDK call share, until one of them succeeds.
struct Invocation {
    std::vector<consumer::EventEntry> sent{};
    int64_t batch_size = 0;  // the cluster recognises a retry only if it is the same request
    std::optional<consumer::Action> fault{};
};

// What earlier runs of the same workers have shown.
struct Experience {
    std::set<std::string> polled_queues{};
    bool has_looked_for_queues = false;
    bool polls_only_when_idle = false;  // in the last run without rules
    uint32_t runs = 0;
};

// How the workers have used SQS in this run.
struct Habits {
    bool short_polls = false;
    bool long_polls = false;
    bool extends_leases = false;
    bool outlasts_leases = false;  // in real time
    std::set<consumer::MessageName> dead_letters{};
};

struct RunContext {
    Env& env;
    HttpServer& server;
    WorkerControl* control;  // null: `serve`
    const GatewayOptions& options;
    Experience& experience;
};

struct RunState : RunContext {
    enum class Phase : uint8_t { setup, produce, work, stopped };
    struct Advance {
        ConnectionId connection = 0;
        sim::SimTime until{};
    };

    RunState(const RunContext& context, consumer::Scenario its_scenario, std::unique_ptr<SimulatedCluster> its_cluster);

    Instant now() const { return env.clock.now(); }
    sim::SimTime simulated_now() const { return cluster->world().now(); }
    Duration settle_limit() const { return raised_settle_limit(options.settle_limit, scenario.work_limit); }
    // How long a queue may go without a poll.
    Duration silence_limit() const { return settle_limit() * (patience.allows_backoff ? 3 : 1); }
    // Null if there is no such queue, or no leader.
    const QueueState* find_queue(const std::string& name) const;
    bool must_drain(const std::string& queue) const;
    // Returns how many messages those queues had when they were last observed.
    uint64_t messages_to_drain() const;
    // For loops that may end calls.
    std::vector<ConnectionId> calls_in(Call::Stage stage) const;
    Call* find_call(ConnectionId id, Call::Stage stage);

    bool has_call(const Worker& worker, Call::Stage stage) const;
    bool has_poll(const Worker& worker, const Call* except = nullptr) const;
    // True if the worker may be about to call, so that time must not be skipped.
    bool is_busy(const Worker& worker) const;
    bool anybody_busy() const;
    // True if a worker that is not paused can be expected to take the queue's messages.
    bool has_taker(const std::string& queue) const;

    void record(const Worker* worker, consumer::EntryKind kind, std::string text,
                std::vector<consumer::MessageName> messages = {});
    void note_body(const consumer::MessageName& name, std::string_view body);
    // True while leases must pass in real time; see Patience.
    bool is_waiting() const { return wait_ends && now() < *wait_ends; }
    void restart_wait();
    // Notes that the time that was skipped lately has passed for this message.
    void end_skip(const TrackedMessage& message);
    // Call this when the worker sends a message or calls a dependency.
    void note_effect(const Worker& worker);
    // Restarts the limits after which a message counts as stuck.
    void restart_limits();
    // Also notes that the input so far may have lost work.
    void note_fault();
    // The first verdict stays, unless `overrides`.
    void conclude(consumer::Status status, std::string reason, bool overrides = false);

    const consumer::Scenario scenario;
    const std::unique_ptr<SimulatedCluster> cluster;
    Forwarder forwarder{*cluster};
    Ledger ledger{cluster->id()};
    consumer::Matcher matcher{scenario.rules};
    std::deque<Worker> workers{};
    std::map<ConnectionId, Call> calls{};
    std::map<std::string, Invocation> invocations{};
    std::vector<Advance> advances{};
    std::vector<DueSignal> signals{};
    std::unique_ptr<Relay> relay{};  // null without dependencies

    Phase phase = Phase::setup;
    std::optional<std::vector<QueueState>> queues{};  // nothing while there is no leader
    std::set<std::string> input_queues{};
    std::vector<PendingDeliveries> pending_deliveries{};
    uint64_t messages_left = 0;  // those, and the messages in the queues that must drain
    uint64_t batches = 0;
    const Lease* first_lease = nullptr;
    bool delivers_singly = false;  // see worker_reports.h
    bool anybody_polled = false;
    bool finished = false;

    Patience patience{};
    std::optional<Instant> wait_ends{};
    std::optional<Instant> drained_since{};
    Duration skipped{};  // since the last delivery or pause
    Observations observed{};
    Habits habits{};

    Instant followed = now();  // simulated time has followed real time up to here
    sim::SimTime work_began{};
    Instant workers_started = now();
    Instant last_fault = now();
    Instant last_progress = now();  // a fault, or a message that left its queue
    Instant last_activity = now();  // of any worker
    consumer::RunResult result{};
};

// Returns "orders/1, orders/2".
std::string list_messages(const std::vector<consumer::MessageName>& messages);
std::vector<consumer::MessageName> messages_of(const Call& call);

}  // namespace quern::harness::gateway
