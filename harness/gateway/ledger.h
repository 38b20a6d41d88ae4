// Maps the cluster's message IDs and receipts to the names and delivery numbers that rules use. Its records keep their
// addresses until the run ends.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "harness/consumer/rule.h"
#include "sim/world/sim_time.h"
#include "system/queue/types.h"

namespace quern::harness::gateway {

struct TrackedMessage {
    consumer::MessageName name{};
    queue::MessageId place{};  // its ID in the queue where it was last seen; a dead letter gets another one
    std::string queue{};       // the name of that queue
    uint32_t deliveries = 0;
    uint32_t deliveries_at_fault = 0;  // when the last fault ended, or it came to its queue
    uint32_t deleted_delivery = 0;     // the latest whose receipt was used for a delete
};

struct Lease {
    TrackedMessage* message = nullptr;
    uint32_t delivery = 0;
    sim::SimTime ends{};
    Duration length{};  // how long a worker could count on it; zero once it is released
    Instant handed_over{};
    Instant extended_at{};
    std::set<std::string> points{};                   // that its holder has passed with it
    std::map<std::string, uint32_t> relayed_calls{};  // how many its holder has made, by dependency and command
    std::optional<Instant> failed_at{};               // when the last of those calls failed, if it did
    uint32_t holds = 0;                               // faults that pause its holder
    uint32_t late_heartbeats = 0;                     // visibility changes that were refused after its delete
    bool abandoned = false;                           // its holder has been silent for the work limit
    bool overtaken = false;                           // and time was skipped since
};

class Ledger {
public:
    explicit Ledger(ClusterId cluster) : cluster_(cluster) {}

    // Keeps the name of an input message from those that are sent before it.
    void reserve(const consumer::MessageName& name);
    void add_input(const consumer::MessageName& name, queue::MessageId id);
    // Takes the queue's next number.
    consumer::MessageName next_name(const std::string& queue);
    // A deduplicated message keeps its first name.
    void add_sent(const consumer::MessageName& name, const std::string& message_id);
    // Counts a delivery unless the receipt is known. Returns null if the cluster did not write these texts.
    Lease* add_received(const std::string& queue, const std::string& message_id, const std::string& receipt);

    // These return null for an unknown text.
    Lease* find_lease(const std::string& receipt);
    TrackedMessage* find_message(const std::string& message_id);

    // The messages that were in a queue when the caller last looked. It erases the others.
    std::map<consumer::MessageName, TrackedMessage*>& unsettled() { return unsettled_; }
    const std::map<std::string, Lease>& leases() const { return leases_; }
    size_t message_count() const { return messages_.size(); }

private:
    TrackedMessage& add(const consumer::MessageName& name, queue::MessageId id);

    const ClusterId cluster_;
    std::map<std::string, uint32_t> last_numbers_;
    std::map<queue::MessageId, TrackedMessage> messages_;
    std::map<consumer::MessageName, TrackedMessage*> unsettled_;
    std::map<std::string, Lease> leases_;
};

}  // namespace quern::harness::gateway
