// Plays the dead-letter and redrive workers of the contract property, one command at a time, as
// system/balancer/tasks/courier.cc and the leader's TransferService do. A command may be delayed or repeated, and a
// worker may crash and forget a response.
#pragma once

#include "tests/unit/queue/contract/cluster.h"

namespace quern::queue::contract {

class Workers {
public:
    explicit Workers(Cluster& cluster) : cluster_(cluster) {}

    // Takes the next step for this queue, if its group asks for a worker. Default choices mean that nothing fails.
    void step(const Record& source, Choices& choices);
    void deliver_late(Choices& choices);

private:
    struct Message {
        QueueId queue;
        Operation operation;
        CatalogueVersion chosen_at{};  // of a BeginTransfer: the version of the record that named its target
        bool is_too_old = false;       // of an AdmitTransfer: the batch may be ended if the target rejects it
    };

    std::optional<Message> begin_dead_letters(const Record& source, const TransferWork& work);
    Message begin_redrive(const Record& source, const TransferWork& work);
    Message admit(const Record& source, const TransferWork& work, bool disk_is_full);
    void deliver(const Message& message);

    Cluster& cluster_;
    std::vector<Message> sent_;
    std::map<QueueId, EndTransfer> endings_;  // by source: what a target has responded
    std::map<QueueId, bool> redrive_is_next_;
};

}  // namespace quern::queue::contract
