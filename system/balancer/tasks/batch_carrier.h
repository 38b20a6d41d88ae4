// The calls that take a batch from its source to its target (queue/transfer/transfers.cc). The couriers for dead letters
// and redrives (courier.h), and for topics (delivery_worker.h), decide which batches there are and what they contain.
#pragma once

#include "system/balancer/routing/group_call.h"

namespace quern::balancer {

class BatchCarrier {
public:
    virtual ~BatchCarrier() = default;
    BatchCarrier(const BatchCarrier&) = delete;
    BatchCarrier& operator=(const BatchCarrier&) = delete;

protected:
    // A queue's record, and the version at which it was the newest.
    struct Known {
        metadata::QueueRecord record;
        CatalogueVersion as_of;
    };
    using Step = decltype(queue::Command::operation);
    using Found = Callback<void(const Known*)>;  // null: there is no such queue
    using Answered = void (BatchCarrier::*)(wire::TransferResponse&, ClusterTime);

    // `number` tells the source's couriers apart.
    BatchCarrier(const Context& context, uint64_t number, QueueId source, SubscriptionId subscription);

    // This destroys the object.
    virtual void end() = 0;
    // Reads the source's record, and goes on from there. It runs again whenever a group knows a newer record.
    virtual void read_source() = 0;
    // Gets each response of the source.
    virtual void on_work(wire::TransferResponse& answer, ClusterTime now) = 0;
    // Offers `batch_` to `target_` with offer().
    virtual void offer_batch() = 0;
    virtual void on_obstacle(ErrorCode obstacle) = 0;
    // A call has failed, and asking again would not help.
    virtual void on_failure(const Known& /*queue*/) { end(); }

    GroupCall::Options options_for(GroupId group) const;
    // Reads the catalogue, not the cache.
    void find(wire::Query query, Found found);
    void tell(const Known& queue, const Step& step, Answered answered);
    void tell_source(const Step& step) { tell(source_, step, &BatchCarrier::on_work); }
    void ask_for_work() { tell_source(queue::Tick{}); }
    void end_batch(const queue::AdmitReply& reply = {});

    // Takes what the source has shown. Returns true if it has a batch in flight.
    bool take_work(wire::TransferResponse& answer, ClusterTime now);
    void admit();
    void give_up_batch(ErrorCode why);
    void offer(queue::AdmitTransfer admission);

    const Context& context_;
    const SubscriptionId subscription_id_;  // 0 unless the source is a topic's backlog
    GroupCall call_;
    Known source_;
    Known target_;
    queue::TransferWork work_;
    std::vector<wire::ReceivedMessage> batch_;
    bool looked_again_ = false;  // for the contents of the present batch
    bool hurried_ = false;       // there is new work, which what it has seen so far may not show
    size_t corrections_ = 0;     // since the last batch

private:
    void forward(const Known& queue, const wire::Forward& request, Answered answered);
    void refused(const Known& queue, const wire::Forward& request, Answered answered, ErrorCode code);
    void on_admitted(wire::TransferResponse& answer, ClusterTime now);

    const uint64_t number_;
    bool batch_is_too_old_ = false;
    ErrorCode given_up_ = ErrorCode::ok;  // why the present batch is offered without its messages
};

}  // namespace quern::balancer
