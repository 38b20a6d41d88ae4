// Owns the subscriber (workload/subscriber.h) and its queue. A subscription hides its receives and lease extensions, so
// the queue is not in the history.
#pragma once

#include "harness/testbed/workload.h"
#include "harness/workload/subscriber.h"

namespace quern::harness {

class SubscriptionRun final : public Workload {
public:
    explicit SubscriptionRun(const Script& script);
    bool prepare() override;
    void start(Duration /*length*/) override { subscriber_.start(); }
    // Ends the sends. The subscription goes on.
    void stop() override { subscriber_.finish(); }
    // The subscription must now hand over every acknowledged message (C4). Then the queue is deleted.
    void check(Stage stage) override;

private:
    bool has_expired_messages();

    client::Client client_;
    Subscriber subscriber_;
};

}  // namespace quern::harness
