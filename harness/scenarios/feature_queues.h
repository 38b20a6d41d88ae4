// Owns the queues that use every feature, and their clients: native ones, one of SQS, and a subscriber. The queues are theirs alone, so
// the history of the other clients stays complete.
#pragma once

#include <memory>
#include <vector>

#include "harness/testbed/administrator.h"
#include "harness/testbed/client_numbers.h"
#include "harness/workload/door_client.h"
#include "harness/workload/feature_client.h"
#include "harness/workload/subscriber.h"

namespace quern::harness {

class FeatureQueues {
public:
    static constexpr uint32_t first_client = client_numbers::first_of_features;
    static constexpr uint32_t clients = 2;

    // Both must outlive this object.
    FeatureQueues(TestBed& bed, Supervisor& supervisor);
    // Creates the queues. Returns false if that failed.
    bool prepare(Administrator& administrator);
    void start();
    void rest();
    // Once there is room again, all dead letters must move and all redrives end, though no client asks for it (L11). Then
    // the queues are drained for the ledger, and deleted.
    void settle(Administrator& administrator);
    // Deletes the queues as they are. Where memory is small, deduplication ids fill it for five minutes, and dead letters
    // wait until the other queues are drained.
    void abandon(Administrator& administrator);

private:
    bool await(Callback<bool()> reached);
    std::string come_to_rest(Administrator& administrator);
    std::string poison_many(Administrator& administrator);
    void partition_sqs_queue(Administrator& administrator);
    bool await_quiet();
    bool drain_once(Administrator& administrator, const char* queue);
    std::string drain(Administrator& administrator);

    TestBed& bed_;
    Supervisor& supervisor_;
    MessageLedger::Found found_;
    MessageLedger ledger_;
    std::vector<std::unique_ptr<FeatureClient>> clients_;
    std::optional<DoorClient> door_client_;
    std::optional<Subscriber> subscriber_;
};

}  // namespace quern::harness
