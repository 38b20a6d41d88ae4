// Owns the queues that use every feature, and their clients (workload/feature_client.h). The queues are theirs alone, so
// the history of the other clients stays complete.
#pragma once

#include <memory>
#include <vector>

#include "harness/run/administrator.h"
#include "harness/run/client_numbers.h"
#include "harness/workload/feature_client.h"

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
    // Once there is room again, all dead letters must move and all redrives end, though no client asks for it (L11). The
    // queues are deleted in the end.
    void settle(Administrator& administrator);

private:
    bool await(Callback<bool()> reached);
    std::string come_to_rest(Administrator& administrator);
    std::string poison_many(Administrator& administrator);

    TestBed& bed_;
    Supervisor& supervisor_;
    Callback<void(std::string)> found_;
    std::vector<std::unique_ptr<FeatureClient>> clients_;
};

}  // namespace quern::harness
