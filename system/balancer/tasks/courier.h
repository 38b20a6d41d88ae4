// Takes the dead letters of one queue to its dead-letter queue, and carries out its redrive
// (queue/transfer/transfers.cc). It goes by what the queue's leader shows it, and each step may be repeated. So any
// balancer may do any step, and none remembers anything that a crash could lose.
//
//   read the record → ask for work → find the target by its name → begin → admit at the target → end → the next work
//
// The courier of a first partition also hands the shares of a redrive to the other partitions, and reports how far they
// are. Their own couriers move the messages.
//
// It does not insist. After a failure it ends, and the leader calls another one in a while.
#pragma once

#include "system/balancer/routing/group_call.h"

namespace quern::balancer {

class CourierOwner {
public:
    virtual ~CourierOwner() = default;
    virtual bool may_rest() const = 0;
    // Reports that no dead letter is left that could move now.
    virtual void on_delivered(QueueId queue) = 0;
    // This destroys the Courier.
    virtual void on_end(QueueId queue) = 0;
};

class Courier {
public:
    Courier(const Context& context, CourierOwner& owner, QueueId queue);

    void start() { read_source(); }
    // Notes that there is new work, which what it has seen so far may not show.
    void hurry();

private:
    // A queue's record, and the version at which it was the newest.
    struct Known {
        metadata::QueueRecord record;
        CatalogueVersion as_of;
    };
    using Step = decltype(queue::Command::operation);
    using Found = Callback<void(const Known*)>;  // null: there is no such queue
    using Answered = void (Courier::*)(wire::TransferResponse&, ClusterTime);

    GroupCall::Options options_for(GroupId group) const;
    void find(wire::Query query, Found found);
    void tell(const Known& queue, const Step& step, Answered answered);
    void forward(const Known& queue, const wire::Forward& request, Answered answered);
    void refused(const Known& queue, const wire::Forward& request, Answered answered, ErrorCode code);
    void tell_source(const Step& step) { tell(source_, step, &Courier::on_work); }
    void ask_for_work() { tell_source(queue::Tick{}); }
    void end() { owner_.on_end(source_.record.id); }

    void read_source();
    void on_work(wire::TransferResponse& answer, ClusterTime now);
    void begin_dead_letters();
    void begin_redrive();
    void begin_if_allowed();
    void hand_over_share();
    void on_share(wire::TransferResponse& answer, ClusterTime now);
    void fail_redrive(ErrorCode why);
    void admit();
    void give_up_batch(ErrorCode why);
    void on_admitted(wire::TransferResponse& answer, ClusterTime);
    void note_obstacle(ErrorCode obstacle);  // of the dead letters
    void hold(bool of_redrive);
    bool is_held(bool of_redrive) const { return context_.env.clock.now() < held_until_[of_redrive ? 1 : 0]; }

    const Context& context_;
    CourierOwner& owner_;
    const uint64_t number_;
    GroupCall call_;
    OwnedTimer rest_;
    Known source_;
    Known target_;
    Known partition_;  // whose share it is
    queue::TransferWork work_;
    std::vector<wire::ReceivedMessage> batch_;
    std::vector<std::string> errors_;  // see wire::TransferResponse
    bool looked_again_ = false;        // for the contents of the present batch
    bool batch_is_too_old_ = false;
    bool hurried_ = false;
    bool share_goes_on_ = false;           // it has just been looked at
    ErrorCode given_up_ = ErrorCode::ok;   // why the present batch is offered without its messages
    std::array<Instant, 2> held_until_{};  // after an obstacle: the dead letters, and the redrive
    size_t corrections_ = 0;               // since the last batch
};

}  // namespace quern::balancer
