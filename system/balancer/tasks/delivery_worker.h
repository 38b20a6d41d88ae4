// Delivers the backlog of one subscription of a topic (queue/transfer/deliveries.cc), until it is empty or meets an
// obstacle. Like a Courier it remembers nothing that a crash could lose, and after a failure the leader calls another.
//
//   choose the target → take a slot → begin → admit at the target → end → pause, if it has caught up → the next batch
//
// While all goes well it takes both records from the cache, and the groups' versions fence them. A verdict against the
// queue cannot be taken back, so it rests on a read of the catalogue, and covers only what was pending before that read.
#pragma once

#include "system/balancer/tasks/batch_carrier.h"
#include "system/io/timers.h"

namespace quern::balancer {

class DeliveryWorkers;

class DeliveryWorker final : public BatchCarrier {
public:
    DeliveryWorker(const Context& context, DeliveryWorkers& owner, uint64_t number, QueueId topic,
                   SubscriptionId subscription)
        : BatchCarrier(context, number, topic, subscription), owner_(owner), pause_(context.env.timers) {}

    void start();
    // Notes that there is new work, which what it has seen so far may not show.
    void hurry() { hurried_ = true; }
    void on_slot();

private:
    void end() override;
    void read_source() override;
    void on_work(wire::TransferResponse& answer, ClusterTime now) override;
    void offer_batch() override;
    void on_obstacle(ErrorCode obstacle) override;
    void on_failure(const Known& queue) override;

    void take_topic(const metadata::QueueRecord& topic, CatalogueVersion as_of);
    metadata::QueueName target_name(bool diverts) const;
    ErrorCode obstacle_of(const metadata::QueueRecord* target, bool diverts) const;
    void read_target(bool diverts, Found found);
    bool begin_from_cache();
    void begin(const Known& target, MessageSeq diverts_through);
    void take_slot(const queue::BeginTransfer& then);
    void resume_batch();
    void check_queue();
    void divert(MessageSeq through, ErrorCode cause);
    void log_failure(ErrorCode cause, std::string_view consequence);
    void note_obstacle(ErrorCode obstacle);
    Instant next_interval() const;
    void pause(Instant until);
    void on_empty();

    DeliveryWorkers& owner_;
    std::optional<metadata::Subscription> subscription_;  // nothing: the topic's record lacks it
    queue::BeginTransfer next_batch_;                     // while it waits for a slot
    OwnedTimer pause_;
    Duration retry_after_;  // while it is held; zero: it leaves the next attempt to another worker
    bool has_slot_ = false;
    bool is_held_ = false;      // it has met an obstacle, and pauses or ends once the topic has noted that
    bool is_in_doubt_ = false;  // only for a planted bug
};

}  // namespace quern::balancer
