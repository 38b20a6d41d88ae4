// The steps after the heal that go through the workload's clients. Their calls go into the history.
#pragma once

#include <optional>
#include <string>

#include "harness/testbed/supervisor.h"
#include "harness/workload/client_crew.h"

namespace quern::harness {

class FeatureSettling {
public:
    // All must outlive this object.
    FeatureSettling(TestBed& bed, Supervisor& supervisor, ClientCrew& crew)
        : bed_(bed), supervisor_(supervisor), crew_(crew) {}

    // A send, a receive and a delete must succeed over each of the plan's SQS protocols at each of these gateways (L15).
    // They are indexes into the clients' endpoints.
    void probe_sqs(const std::vector<size_t>& gateways);
    // Each client must complete a call at each of these balancers (L15). That ends all disturbances, so the speed of
    // the short load that follows is checked.
    void pass_barrier(const std::vector<size_t>& balancers);
    // Makes room in all queues. Then all dead letters must move and all redrives end, though nobody receives (L11).
    void await_transfers();
    // Purges the FIFO queues, which are empty, since their deduplication ids would take memory for five minutes.
    void free_deduplication_ids();
    // Returns a queue of the workload that has more than one partition; empty if none has.
    std::string partitioned_queue();

private:
    // Makes one call. Returns nothing if the run ends first.
    std::optional<Operation> call(const PlannedOperation& planned, std::optional<size_t> gateway = std::nullopt);
    // These describe a failure, or return an empty text.
    std::string probe(PlannedOperation& planned, size_t gateway);
    std::string probe_gateway(Protocol protocol, size_t gateway);
    bool create_probe_queue();
    std::string unblock(uint64_t queue);

    TestBed& bed_;
    Supervisor& supervisor_;
    ClientCrew& crew_;
    size_t prober_ = 0;                // the client that makes calls on the probe queue
    uint32_t next_ordinal_ = 900'000;  // above those of the workload, and below those of native probes and drills
};

}  // namespace quern::harness
