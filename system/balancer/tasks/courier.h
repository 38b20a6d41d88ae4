// Takes the dead letters of one queue to its dead-letter queue, and carries out its redrive
// (queue/transfer/transfers.cc). It goes by what the queue's leader shows it, and each step may be repeated. So any
// balancer may do any step, and none remembers anything that a crash could lose.
//
//   read the record → ask for work → find the target by its name → begin → admit at the target → end → the next work
//
// The courier of a first partition also hands the shares of a redrive to the other partitions, and reports how far they
// are. Their own couriers move the messages.
//
// The courier of a topic only finds the backlogs that have no courier of their own.
//
// It does not insist. After a failure it ends, and the leader calls another one in a while.
#pragma once

#include "system/balancer/tasks/batch_carrier.h"

namespace quern::balancer {

class CourierOwner {
public:
    virtual ~CourierOwner() = default;
    virtual bool may_rest() const = 0;
    // Reports that no dead letter is left that could move now.
    virtual void on_delivered(QueueId queue) = 0;
    virtual void on_backlog(QueueId topic, SubscriptionId subscription) = 0;
    // This destroys the Courier.
    virtual void on_end(QueueId queue) = 0;
};

class Courier final : public BatchCarrier {
public:
    Courier(const Context& context, CourierOwner& owner, QueueId queue);

    void start() { read_source(); }
    // Notes that there is new work, which what it has seen so far may not show.
    void hurry();

private:
    void end() override { owner_.on_end(source_.record.id); }
    void read_source() override;
    void on_work(wire::TransferResponse& answer, ClusterTime now) override;
    void offer_batch() override;
    void on_obstacle(ErrorCode) override { hold(work_.of_redrive); }
    void on_failure(const Known& queue) override;

    void begin_dead_letters();
    void begin_redrive();
    void begin_if_allowed();
    void hand_over_share();
    void on_share(wire::TransferResponse& answer, ClusterTime now);
    void fail_redrive(ErrorCode why);
    void note_obstacle(ErrorCode obstacle);  // of the dead letters
    void hold(bool of_redrive);
    bool is_held(bool of_redrive) const { return context_.env.clock.now() < held_until_[of_redrive ? 1 : 0]; }

    CourierOwner& owner_;
    OwnedTimer rest_;
    Known partition_;                      // whose share it is
    std::vector<std::string> errors_;      // see wire::TransferResponse
    bool share_goes_on_ = false;           // it has just been looked at
    std::array<Instant, 2> held_until_{};  // after an obstacle: the dead letters, and the redrive
};

}  // namespace quern::balancer
