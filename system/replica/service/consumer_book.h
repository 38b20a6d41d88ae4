// Knows who receives from the queues that this node leads, and which leases each holds. A consumer is a key at an address.
// Only people read it: it is not replicated, so it fills again after a change of leader. When it is full, newcomers and
// further leases are not noted.
#pragma once

#include <functional>
#include <map>

#include "system/metadata/observation.h"
#include "system/queue/group_state.h"

namespace quern::replica {

class ConsumerBook {
public:
    static constexpr size_t consumers_max = 10'000;
    static constexpr size_t leases_max = 500'000;
    using Number = uint32_t;  // of a consumer; 0: it is not noted

    // Notes a request. No user gets more places than he leaves free for others.
    Number asked(GroupId group, QueueId queue, UserId user, std::string_view name, Instant now);
    // Notes that its receive may wait until then.
    void waits(Number consumer, Instant until);
    void leased(Number consumer, const std::vector<queue::Delivery>& deliveries, const queue::GroupState& state);
    void deleted(Number consumer, size_t count, Instant now);
    struct Led {
        const queue::GroupState* state = nullptr;  // null: the group is not led here
        bool has_parked_polls = false;             // of the queue
    };
    // Looks at a few consumers, and forgets those that have left.
    void sweep(Instant now, const std::function<Led(GroupId, QueueId)>& led);

    // Counts those that hold leases, or have asked within a minute.
    size_t count(QueueId queue, Instant now) const;
    // Returns those with the oldest leases first.
    std::vector<metadata::ConsumerReport> list(QueueId queue, const queue::GroupState& state, Instant now,
                                               ClusterTime time);
    size_t size() const { return consumers_.size(); }

private:
    using Key = std::pair<QueueId, std::string>;
    struct KeyOrder {
        using is_transparent = void;
        using View = std::pair<QueueId, std::string_view>;
        bool operator()(const View& a, const View& b) const { return a < b; }
    };
    using Index = std::map<Key, Number, KeyOrder>;
    struct Lease {
        MessageSeq seq;
        LeaseEpoch epoch;
    };
    struct Consumer {
        Index::iterator place;
        GroupId group;
        UserId user;
        Instant asked{};
        Instant waits_until{};
        std::vector<Lease> leases{};  // oldest first; some may have ended
        size_t standing = 0;          // how many there were when that was checked last
        Instant window_begun{};
        std::array<uint64_t, 2> deleted{};  // in the window before, and in this one
    };
    void drop_ended(Consumer& consumer, const queue::GroupState* state);
    static void turn_window(Consumer& consumer, Instant now);

    Index index_;
    std::map<Number, Consumer> consumers_;
    std::map<UserId, size_t> of_user_;
    size_t leases_ = 0;
    Number last_ = 0;
    Number swept_ = 0;
};

}  // namespace quern::replica
