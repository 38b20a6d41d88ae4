// Knows which open queues of a group need a courier, and when each has ids to free. All of it follows from the queues'
// extras.
#pragma once

#include <map>
#include <set>
#include <utility>
#include <vector>

#include "system/queue/messages/queue_extras.h"

namespace quern::queue {

class Chores {
public:
    // Call it after each change of a queue that has extras; with null if the queue is closed or gone.
    void note(QueueId queue, const QueueExtras* extras, bool has_deliveries = false) {
        if (extras == nullptr || !(has_deliveries || extras->needs_courier())) {
            need_courier_.erase(queue);
        } else if (need_courier_.insert(queue).second) {
            news_.push_back(queue);
        }
        const ClusterTime due = extras == nullptr ? ClusterTime::never() : extras->next_freeing();
        const auto known = freeing_of_.find(queue);
        if (known != freeing_of_.end()) {
            if (known->second == due) return;
            freeings_.erase({known->second, queue});
            freeing_of_.erase(known);
        }
        if (due == ClusterTime::never()) return;
        freeing_of_.emplace(queue, due);
        freeings_.emplace(due, queue);
    }

    const std::set<QueueId>& need_courier() const { return need_courier_; }
    // Returns the queues that have come to need a courier since the last call.
    std::vector<QueueId> take_news() { return std::exchange(news_, {}); }
    ClusterTime next_freeing() const { return freeings_.empty() ? ClusterTime::never() : freeings_.begin()->first; }
    QueueId next_to_free() const { return freeings_.begin()->second; }

private:
    std::set<QueueId> need_courier_;
    std::vector<QueueId> news_;
    std::map<QueueId, ClusterTime> freeing_of_;
    std::set<std::pair<ClusterTime, QueueId>> freeings_;
};

}  // namespace quern::queue
