// The deduplication ids that a FIFO queue has seen in the last five minutes. An id that is seen at T counts until just
// before T + 5 min; duplicates do not prolong that. An id past its time is not found, whether it was freed yet or not.
#pragma once

#include "system/base/shared_hash_map.h"
#include "system/base/shared_map.h"
#include "system/queue/command.h"

namespace quern::queue {

constexpr int64_t deduplication_window_ms = 5 * 60 * 1000;

class SeenIds {
public:
    // The send that has used an id first.
    struct Use {
        IdHash id;
        uint64_t group = 0;
        ClusterTime until;
    };

    // Returns the message of which the entry is a duplicate; 0 if it is none.
    MessageSeq first_send_of(const SendEntry& entry, const Attributes& attributes, ClusterTime now) const;
    // Notes an entry that is no duplicate.
    void remember(const SendEntry& entry, MessageSeq seq, ClusterTime now);
    void prefetch(const SendEntry& entry) const { messages_.prefetch(entry.deduplication); }
    // Frees the oldest ids while they have expired, and returns how many.
    size_t free(ClusterTime now, size_t count_max);
    ClusterTime first_expiry() const { return uses_.empty() ? ClusterTime::never() : uses_.first()->value.until; }
    size_t size() const { return uses_.size(); }

    // A snapshot holds these.
    const SharedMap<MessageSeq, Use>& uses() const { return uses_; }
    // Returns false if the message or the id has a use already.
    bool restore(MessageSeq seq, const Use& use);

private:
    struct Fold {
        uint64_t operator()(const IdHash& id) const { return id.high ^ id.low; }
    };
    MessageSeq find(const IdHash& id, ClusterTime now) const;

    SharedMap<MessageSeq, Use> uses_;
    SharedHashMap<IdHash, MessageSeq, Fold> messages_;
};

}  // namespace quern::queue
