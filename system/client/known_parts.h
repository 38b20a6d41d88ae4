// What a client knows of the parts of queues. It learns them from balancers, which refuse its requests while it knows
// others than the catalogue has.
#pragma once

#include <map>
#include <memory>

#include "system/client/receive_desk.h"

namespace quern::client {

class QueueParts {
public:
    QueueParts(PartCalls& calls, std::string name, const wire::PartsResponse& told);

    QueueId id() const { return id_; }  // of the first part, which is never lost
    const metadata::Parts& parts() const { return known_.parts; }
    int64_t receive_wait_ms() const { return known_.receive_wait_ms; }
    ReceiveDesk& desk() { return desk_; }

    void learn(const wire::PartsResponse& told);
    // Notes that the group of the first part has answered a request with this version of the parts, or that no balancer
    // can still use a list that lacks one of them.
    void confirm(CatalogueVersion version) { confirmed_ = std::max(confirmed_, version); }

    // Notes that a partition's group has no leader.
    void avoid(QueueId part, Instant until) { avoided_[part] = until; }

    // Returns the open partition with the fewest sends in flight, so that one which stops responding holds up only its
    // share of them. Equal ones take turns. Among more than four, one is kept until it has a quarter of the sends, so that
    // these travel together. Returns 0 if all are avoided; otherwise end_send() must follow.
    // Only the first one is used until its group knows of the others. From then on that group refuses all who do not,
    // so no purge, count or empty answer can miss a message that was sent to them.
    QueueId begin_send(Instant now);
    void end_send(QueueId part);
    bool is_confirmed() const { return confirmed_ >= known_.parts.version; }
    // Returns the open part that every client chooses for this session. Few sessions change it when the parts change.
    // Returns 0 if all are in `except`.
    QueueId part_for(SessionId session, const std::set<QueueId>& except = {}) const;
    // Returns all parts, beginning with each in turn. Every other time those that close come first. If they always did,
    // a message that keeps coming back to one would starve the others. Those that are avoided come last.
    std::vector<QueueId> in_turn(Instant now);

private:
    bool is_avoided(QueueId part, Instant now) const;

    QueueId id_;
    std::string name_;
    wire::PartsResponse known_;
    CatalogueVersion confirmed_;
    std::map<QueueId, Instant> avoided_;         // until then
    std::map<QueueId, size_t> sends_in_flight_;  // none is 0
    size_t last_sent_to_ = 0;                    // a place in the list
    size_t turns_ = 0;
    ReceiveDesk desk_;
};

// Bounded: beyond `count_max`, a queue on which no call is under way is forgotten.
class KnownParts {
public:
    explicit KnownParts(size_t count_max) : count_max_(count_max) {}

    bool empty() const { return queues_.empty(); }
    // Returns null if the queue is not known.
    std::shared_ptr<QueueParts> find(QueueId queue) const;
    std::shared_ptr<QueueParts> add(PartCalls& calls, const std::string& name, const wire::PartsResponse& told);
    void clear() { queues_.clear(); }

private:
    size_t count_max_;
    std::map<QueueId, std::shared_ptr<QueueParts>> queues_;
};

}  // namespace quern::client
