// What one run of the load generator does. main.cc describes the command line.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace peers {

struct Options {
    std::string system;
    std::string workload;
    std::string queue;
    std::string data;                 // a folder on the disk whose flushes are counted
    std::vector<uint64_t> ports;      // of the nodes on 127.0.0.1 in the order of their numbers, or of just one
    std::vector<uint64_t> sqs_ports;  // in the same order
    std::vector<uint64_t> pids;       // of the servers, whose CPU time is counted
    uint64_t in_flight = 256;         // unacknowledged messages, over all senders
    uint64_t batch = 1;               // messages that are submitted together
    uint64_t receivers = 4;
    uint64_t prefetch = 256;  // messages that one receiver takes at a time
    uint64_t size = 1024;
    uint64_t count = 100'000;
    uint64_t rate = 0;     // messages per second; 0: unlimited
    uint64_t backlog = 0;  // messages that the receivers of a steady load leave waiting
    uint64_t warmup_ms = 500;
    uint64_t measure_ms = 2000;
    uint64_t subscribers = 0;  // if not 0, `queue` names a topic or an exchange that delivers to so many queues
    uint64_t spread = 0;       // if not 0, messages go to so many queues in turn
    bool keeps_queue = false;

    // Returns the queues that hold the messages.
    std::vector<std::string> queues() const {
        if (subscribers + spread == 0) return {queue};
        std::vector<std::string> names;
        names.reserve(subscribers + spread);
        for (uint64_t i = 0; i < subscribers + spread; ++i) names.push_back(queue + "s" + std::to_string(i));
        return names;
    }

    // Returns the queues or the topic that messages go to, in turn.
    std::vector<std::string> destinations() const { return spread == 0 ? std::vector{queue} : queues(); }

    // Returns the queues that the receiver with this number takes from.
    std::vector<std::string> queues_of(uint64_t receiver) const {
        const std::vector<std::string> all = queues();
        std::vector<std::string> own;
        for (size_t i = receiver % all.size(); i < all.size(); i += receivers) own.push_back(all[i]);
        return own;
    }

    uint64_t copies() const { return subscribers == 0 ? 1 : subscribers; }
};

}  // namespace peers
