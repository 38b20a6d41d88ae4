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
    std::vector<uint64_t> ports;      // of the nodes on 127.0.0.1, in the order of their numbers
    std::vector<uint64_t> sqs_ports;  // in the same order
    std::vector<uint64_t> pids;       // of the servers, whose CPU time is counted
    uint64_t in_flight = 256;         // unacknowledged messages, over all senders
    uint64_t batch = 1;               // messages that are submitted together
    uint64_t receivers = 4;
    uint64_t prefetch = 256;  // messages that one receiver takes at a time
    uint64_t size = 1024;
    uint64_t count = 100'000;
    uint64_t rate = 0;  // messages per second; 0: unlimited
    uint64_t warmup_ms = 500;
    uint64_t measure_ms = 2000;
    uint64_t subscribers = 0;  // if not 0, `queue` names a topic or an exchange that delivers to so many queues

    // Returns the queues that hold the messages.
    std::vector<std::string> queues() const {
        if (subscribers == 0) return {queue};
        std::vector<std::string> names;
        names.reserve(subscribers);
        for (uint64_t i = 0; i < subscribers; ++i) names.push_back(queue + "s" + std::to_string(i));
        return names;
    }
};

}  // namespace peers
