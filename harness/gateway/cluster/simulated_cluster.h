// The cluster that a user's consumers are tested against: three nodes s1 to s3 in a simulated world, with Quern's own
// audits watching. It has no workload, real sockets or threads. Each node serves the native protocol and SQS.
//
// The owner may add machines to world() and run its scheduler directly; nothing depends on run_until().
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/faults/fault_plan.h"
#include "sim/world/world.h"
#include "system/client/options.h"
#include "system/wire/client_messages.h"

namespace quern::harness::gateway {

struct QueueState {
    std::string name{};
    QueueId id{};
    QueueAttributes attributes{};
    std::string dead_letter_queue{};  // empty: none
    uint64_t messages = 0;            // in any state, also those on their way to the dead-letter queue
    uint64_t in_flight = 0;
    bool receivable = false;  // a receive now would return a message or dead-letter one
};

// The messages that a topic has yet to deliver to one queue.
struct PendingDeliveries {
    std::string topic{};
    std::string queue{};
    uint64_t messages = 0;
    std::string obstacle{};  // why they do not move, such as "queue_full"; empty if they do
};

class SimulatedCluster {
public:
    // Returns a cluster that is ready for requests.
    static Result<std::unique_ptr<SimulatedCluster>> start(uint64_t seed);
    ~SimulatedCluster();
    SimulatedCluster(const SimulatedCluster&) = delete;
    SimulatedCluster& operator=(const SimulatedCluster&) = delete;

    sim::World& world();
    // A machine outside the cluster. Objects that use it must be destroyed before the cluster.
    Env& client_env();
    // The native endpoints and the administrator's key.
    client::Options client_options() const;
    // The SQS ports of the nodes that are running and not paused.
    std::vector<Endpoint> sqs_endpoints() const;
    ClusterId id() const;

    // Returns whether `done` held within that simulated time.
    bool run_until(Callback<bool()> done, Duration within);
    void run_for(Duration length);

    // These two run the world until the response arrives, so no event may call them. An error in the response is
    // returned as the error. See also queues/create_queues.h.
    Result<wire::Response> call(wire::Request request);
    // Messages of a FIFO queue get a unique deduplication ID, and a common group if `group` is empty.
    Result<queue::MessageId> send(const std::string& queue, const std::string& body, const std::string& group = {});
    // Likewise, to a topic.
    Result<void> publish(const std::string& topic, const std::string& body, const std::string& group = {});
    // Runs the world until the topics have delivered all that meets no obstacle, but not for longer than `within`.
    void await_deliveries(Duration within);

    // These three read the leader's memory and take no simulated time. They return nothing while there is no leader.
    std::optional<std::vector<QueueState>> queues();
    std::optional<std::vector<PendingDeliveries>> pending_deliveries();
    std::optional<bool> contains(queue::MessageId message);

    // Starts the fault at the next event, and ends it after `fault.lasts`. Roles such as @leader refer to group 1, which
    // has all queues and topics, unless the fault names another. `clients` are the machines of @clients besides client_env()'s.
    // Returns false after heal(), and for faults that damage data or move clocks: those test Quern, not a consumer.
    bool inject(sim::Fault fault, const std::vector<std::string>& clients = {});
    // Ends all faults at once. The nodes then need simulated time to recover.
    void heal();
    // Heals the cluster and runs until it has recovered. No event may call this.
    void recover();

    // Describes the first violation of Quern's own invariants so far; empty if there is none.
    std::string violation();

private:
    struct Parts;
    explicit SimulatedCluster(uint64_t seed);

    std::unique_ptr<Parts> parts_;
};

}  // namespace quern::harness::gateway
