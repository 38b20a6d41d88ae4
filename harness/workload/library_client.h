// A program as users write it: a client::Producer that sends in bursts, and a client::Consumer whose handler works on
// each message for a while. Their options are drawn, and small. It reports all that it hears to the BeliefRules, and
// judges by itself that the library keeps its bounds and calls back (C4).
#pragma once

#include <map>

#include "harness/invariants/belief_rules.h"
#include "system/base/prng.h"
#include "system/client/consumer.h"
#include "system/client/producer.h"

namespace quern::harness {

class LibraryClient final : private client::ConsumerHandler {
public:
    static constexpr const char* queue = "library";

    struct Judges {
        BeliefRules rules;
        BeliefRules::Found found;
        Callback<ClusterTime()> true_time;  // gives 0 if the cluster's time may be wrong
        Callback<bool()> calm;              // true while nothing is in the way of calls, and they are quick
    };
    // `env` and `judges` must outlive this object. No two clients may have the same seed.
    LibraryClient(Env& env, client::Options options, uint64_t seed, Judges& judges);

    void start();
    // Stops sending. From now on the program finishes each message at once.
    void finish() { finishing_ = true; }
    void stop() { consumer_.stop(); }
    // Says which callbacks the library still owes; empty if none.
    std::string owed() const;
    size_t sends_open() const { return sends_open_; }
    size_t polls_max() const { return std::min(consuming_.polls_max, consuming_.messages_held_max); }

private:
    void later(uint64_t ms_max, Callback<void()> what);
    void send_burst();
    void end_work(const BeliefRules::Lease& lease);
    void let_go(MessageSeq seq);
    void on_message(client::Consumer&, const wire::ReceivedMessage& message) override;
    void on_lease_lost(client::Consumer&, queue::MessageId id) override;
    void on_deleted(client::Consumer&, queue::MessageId id, const Result<void>& result) override;
    void on_error(client::Consumer&, const Error& error) override;

    Judges& judges_;
    Prng random_;
    client::Client client_;
    const client::ProducerOptions producing_;
    const client::ConsumerOptions consuming_;
    client::Producer producer_;
    client::Consumer consumer_;
    std::map<MessageSeq, LeaseEpoch> held_;
    size_t sends_open_ = 0;
    size_t deletes_open_ = 0;
    // The first delete since none was open, and how many have come since then.
    QueueId queue_id_;
    MessageSeq first_delete_;
    Instant first_deleted_;
    size_t deletes_since_ = 0;
    bool awaits_room_ = false;
    bool finishing_ = false;
    LifeGuard guard_;
};

}  // namespace quern::harness
