// Compares what the client library's producers and consumers tell their programs with the log of their queue. Pure.
//
//   C1  What a producer says of a message is true, and no message is stored twice.
//   C2  A consumer's program holds only messages that are leased to it, and hears in time that a lease has ended.
//   C3  A consumer deletes only what its program has finished, and what it calls deleted was asked of the queue.
#pragma once

#include <map>
#include <set>
#include <string>

#include "system/base/callback.h"
#include "system/base/result.h"
#include "system/queue/command.h"

namespace quern::harness {

class BeliefRules {
public:
    // A client knows the cluster's time from answers, which take a while.
    static constexpr int64_t slack_ms = 1'000;
    using Lease = std::pair<MessageSeq, LeaseEpoch>;
    using Found = Callback<void(const char* invariant, std::string text)>;
    explicit BeliefRules(Found found) : found_(std::move(found)) {}

    // Takes each command of the queue once, in the order of the log.
    void applied(ClusterTime time, const queue::Command& command, const queue::Reply& reply);

    // These take what the programs do and hear. Contents are unique, and known by their hash.
    void sent(uint64_t hash, const Result<queue::MessageId>& result);
    void received(const Lease& lease, uint64_t hash);
    // The program has not heard until `now` that the lease has ended.
    void held(const Lease& lease, ClusterTime now);
    void finished(const Lease& lease) { finished_.insert(lease); }
    void deleted(MessageSeq seq);

private:
    bool may_delete(const Lease& lease) const;
    void stored(MessageSeq seq, uint64_t hash);

    Found found_;
    std::map<uint64_t, MessageSeq> stored_;  // by hash
    std::set<uint64_t> refused_;
    std::map<Lease, ClusterTime> ends_;
    std::set<Lease> received_;  // by a program
    std::set<Lease> finished_;
    std::set<MessageSeq> deletes_;
};

}  // namespace quern::harness
