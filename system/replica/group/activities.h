// Notes what a replica is doing, and reports to the observer when an activity begins or ends.
#pragma once

#include "system/base/open_work.h"
#include "system/replica/observer.h"

namespace quern::replica {

class Activities {
public:
    // `observer` may be null.
    Activities(ReplicaObserver* observer, NodeId node, GroupId group)
        : observer_(observer), node_(node), group_(group) {}

    void set(Activity activity, bool on) {
        const uint16_t bit = bit_of(activity);
        if (((under_way_ & bit) != 0) == on) return;
        under_way_ ^= bit;
        if (observer_ != nullptr) observer_->activity(node_, group_, activity, on);
    }
    void end_all() {
        for (unsigned activity = 0; under_way_ != 0; ++activity) set(static_cast<Activity>(activity), false);
    }
    // Notes that a write cuts the log. `write` is its number; later writes have higher ones.
    void truncates(uint64_t write) {
        truncation_ = write;
        set(Activity::truncating, true);
    }
    // Notes that all writes up to this number are durable.
    void written(uint64_t write) {
        if (write >= truncation_) set(Activity::truncating, false);
    }

    // A learner waits for all other newcomers of its group, and perhaps for an operator who adds a node. So it is not
    // the replica that has to end this state; L29 judges whether it ends.
    void list_work(OpenWork& work) const {
        work.add("activities of a replica", under_way_ & ~bit_of(Activity::catching_up));
    }

private:
    static uint16_t bit_of(Activity activity) { return static_cast<uint16_t>(1u << static_cast<unsigned>(activity)); }

    ReplicaObserver* observer_;
    NodeId node_;
    GroupId group_;
    uint16_t under_way_ = 0;   // one bit for each Activity
    uint64_t truncation_ = 0;  // the number of the latest write that cut the log
};

}  // namespace quern::replica
