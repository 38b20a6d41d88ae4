// Puts load on one queue for measurements: producers and consumers in one loop, each with a client of its own. The
// loops are closed: each client keeps a fixed number of requests under way.
#pragma once

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "system/base/telemetry/histogram.h"
#include "system/cli/job/load_check.h"
#include "system/client/client.h"

namespace quern::cli {

enum class LoadOperation : uint8_t {
    send,     // latency of a send request
    receive,  // receives what was sent before; latency of a receive request that returned messages
    cycle,    // sends, receives, deletes; latency from the send's call to the delete's OK
};

struct LoadOptions {
    LoadOperation operation = LoadOperation::cycle;
    std::string queue;
    size_t in_flight = 64;     // requests under way, of all producers (receive: consumers) together
    size_t size_bytes = 1024;  // of a body
    size_t producers = 4;
    size_t consumers = 4;
    double sends_per_second = 0;   // of all producers together, evenly; 0: as many as they can
    uint32_t batch = 1;            // messages in a send
    uint32_t receive_batch = 100;  // at most in a receive
    uint64_t groups = 0;           // the message groups that the sends take in turn; 0: none
    uint64_t backlog = 0;          // consumers leave so many messages waiting, as long as producers send
    // If so many more messages wait, producers pause until consumers catch up, so that a cycle's queue stays short.
    uint64_t lead_max = 10'000;
    client::Options client;
};

class Load {
public:
    Load(Env& env, LoadOptions options);
    ~Load();

    // These let producers send and, for receive and cycle, consumers receive.
    void start_sending();
    void start_receiving();
    // Begins no new sends. Those under way end by themselves.
    void stop_sending() { sending_ = false; }
    bool idle_senders() const { return sends_under_way_ == 0; }
    // Counts and latencies are measured between these two calls.
    void begin_measuring();
    void end_measuring();

    uint64_t measured() const { return measured_; }  // counts messages, as the operation defines it
    const Histogram& latency_ns() const { return latency_ns_; }
    // These return the longest time in which no message was counted, and that in which no send was acknowledged.
    Duration longest_silence() const { return silence_.longest; }
    Duration longest_send_silence() const { return send_silence_.longest; }
    uint64_t sent() const { return sent_; }
    uint64_t errors() const { return errors_; }
    const Error& last_error() const { return last_error_; }
    const LoadCheck& check() const { return check_; }
    // True if everything that was sent was received and, for cycle, deleted.
    bool drained() const;

private:
    class Producer;
    class Consumer;
    struct Silence {
        Instant since;
        Duration longest;
        void end(Instant now) { longest = std::max(longest, now - std::exchange(since, now)); }
    };

    void note(LoadOperation operation, uint64_t messages, Duration took);
    void failed(Error error);
    void keep_pace(Instant due, size_t turn);
    bool may_send() const;
    bool may_receive() const;

    Env& env_;
    LoadOptions options_;
    OwnedTimer pace_timer_;
    bool sending_ = false;
    bool receiving_ = false;
    bool measuring_ = false;
    size_t sends_under_way_ = 0;
    uint64_t sent_ = 0;
    uint64_t labels_ = 0;
    uint64_t deleted_ = 0;
    uint64_t measured_ = 0;
    uint64_t errors_ = 0;
    Error last_error_;
    Histogram latency_ns_;
    Silence silence_;
    Silence send_silence_;
    LoadCheck check_;
    std::vector<std::unique_ptr<Producer>> producers_;
    std::vector<std::unique_ptr<Consumer>> consumers_;
};

}  // namespace quern::cli
