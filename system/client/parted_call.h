// A call by name on a queue with parts. It asks one part after the other, each with a Call of its own. So a token
// belongs to one part, and all its attempts go there. Only an SDK call has one token for all parts, since its attempts
// come through different clients. A retry of one first looks for the part that has applied it.
//
// A send passes over a partition whose group has no leader if no attempt can have been applied there. A receive always
// does: leases that it may have taken there just expire.
//
//   send                          one open part
//   delete, change visibility     the parts that the receipts name
//   purge, status, explain        all parts; the answers are added up
//   start a redrive               all parts for their shares, and then the first
//   peek                          the first part that has something to show
//   receive                       the parts in turn, until one has messages; it waits at the desk (parted_receive.cc)
#pragma once

#include "system/client/known_parts.h"

namespace quern::client {

class PartedCall {
public:
    PartedCall(PartCalls& calls, uint64_t id, std::shared_ptr<QueueParts> queue, Asked asked);
    virtual ~PartedCall() { calls_.cancel(part_call_); }
    PartedCall(const PartedCall&) = delete;
    PartedCall& operator=(const PartedCall&) = delete;

    // Asks the next part, or ends the call. The first time it never ends it.
    virtual void go_on() = 0;

protected:
    Instant now() const { return calls_.env().clock.now(); }
    // → took(), lost() or failed(); after the first two, go_on().
    // With an expiry (CallOptions::expires), the part only looks the call up, and lost() means that it found nothing.
    void ask(QueueId part, wire::Operation operation, ClusterTime expires = {});
    // Like ask(), for a request that another partition could take. → also leaderless(), and then go_on().
    void offer(QueueId part, wire::Operation operation, ClusterTime expires = {});
    // Notes that the partition was passed over, since its group has no leader.
    virtual void leaderless(QueueId) {}
    // Returns when partitions without a leader are tried again, or else the deadline.
    Instant next_try() const;
    // Ends the call, which has reached its deadline without a partition that could serve it.
    void give_up(const char* why = "no partition could serve the request in time: a group has no leader");
    // Takes the answer of a part. Returns false if this has ended the call.
    virtual bool took(QueueId part, wire::Response response) = 0;
    // Notes that the part has done nothing, since it is gone or closes, or leaves an SDK call to another part.
    virtual void lost(QueueId) {}
    // Notes that the partition has done nothing, and has to be asked again.
    virtual void unanswered(QueueId) {}
    virtual void failed(QueueId, Result<wire::Response> result) { finish(std::move(result)); }
    // Takes the time that has passed out of the request, which is about to begin anew.
    virtual void shorten(wire::Request&) const {}
    // Ends the call, and destroys this object. An error says "unknown" if some part has done its share.
    void finish(Result<wire::Response> result);
    // Ends the call because an answer is not of the kind that was asked for.
    bool misunderstood();

    PartCalls& calls_;
    const std::shared_ptr<QueueParts> queue_;
    Asked asked_;
    Duration timeout_;
    Instant deadline_;
    bool has_changed_something_ = false;

private:
    void start_part_call(QueueId part, wire::Operation operation, ClusterTime expires, Duration patience);
    void ask_for_list(QueueId missing);
    void pass_over(QueueId part);
    void answered(QueueId part, Result<wire::Response> result);
    Duration time_left() const { return std::clamp(deadline_ - now(), Duration::milliseconds(1), timeout_); }

    uint64_t id_;
    uint64_t part_call_ = 0;
    bool looks_up_ = false;  // that call
    bool is_offer_ = false;
    CatalogueVersion confirms_if_leaderless_;
    OwnedTimer list_timer_{calls_.env().timers};
    LifeGuard guard_;
};

std::unique_ptr<PartedCall> make_parted_call(PartCalls& calls, uint64_t id, std::shared_ptr<QueueParts> queue,
                                             Asked asked);
std::unique_ptr<PartedCall> make_parted_receive(PartCalls& calls, uint64_t id, std::shared_ptr<QueueParts> queue,
                                                Asked asked);
std::unique_ptr<PartedCall> make_whole_queue_call(PartCalls& calls, uint64_t id, std::shared_ptr<QueueParts> queue,
                                                  Asked asked);

}  // namespace quern::client
