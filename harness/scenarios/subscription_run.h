// Owns the subscriber (workload/subscriber.h) and its queue. A subscription hides its receives and lease extensions, so
// the queue is not in the history.
#pragma once

#include "harness/testbed/administrator.h"
#include "harness/workload/subscriber.h"

namespace quern::harness {

class SubscriptionRun {
public:
    // Both must outlive this object.
    SubscriptionRun(TestBed& bed, Supervisor& supervisor);
    // Creates the queue. Returns false if that failed.
    bool prepare(Administrator& administrator);
    void start() { subscriber_.start(); }
    // Ends the sends. The subscription goes on.
    void rest() { subscriber_.finish(); }
    // The subscription must now hand over every acknowledged message (C4). Then the queue is deleted.
    void settle(Administrator& administrator);

private:
    bool has_expired_messages(Administrator& administrator);

    TestBed& bed_;
    Supervisor& supervisor_;
    client::Client client_;
    Subscriber subscriber_;
};

}  // namespace quern::harness
