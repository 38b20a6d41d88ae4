// Empties every queue after the faults: receives and deletes messages until a status shows none, and waits for leases
// and delays to end. It turns off what keeps messages back or moves them: pauses, dead-lettering, redrives and
// partitions. If messages have moved between queues, it goes over all of them until nothing arrives any more.
#pragma once

#include <optional>
#include <vector>

#include "harness/workload/work_client.h"

namespace quern::harness {

class Drain {
public:
    // Both must outlive this object. Drains the first `queues` standard queues, and those of the plan's features.
    Drain(WorkloadHost& host, WorkClient& client, int64_t queues);
    ~Drain();
    void start() { receive(); }
    bool done() const { return done_; }
    // Grows with every message removed and every queue found empty.
    uint64_t progress() const { return progress_; }
    // Says which queue is not empty yet, for a verdict.
    const std::string& state() const { return state_; }

private:
    void next_queue();
    void receive();
    void received(const Operation& op);
    void remove();
    void status();
    void on_status(const Operation& op);
    bool remove_obstacle(const Operation& op);
    void again_later();
    std::string name() const { return queue_name(queues_[place_]); }

    WorkloadHost& host_;
    WorkClient& client_;
    std::vector<uint64_t> queues_;
    size_t place_ = 0;
    bool transfers_seen_ = false;
    // The sum of the queues' counters of sent messages in this pass, and in the one before.
    uint64_t arrivals_ = 0;
    std::optional<uint64_t> arrivals_before_;
    uint64_t progress_ = 0;
    bool done_ = false;
    std::string state_ = "not begun";
    int64_t wait_ms_ = 0;  // of the next receive
    uint64_t timer_ = 0;
};

}  // namespace quern::harness
