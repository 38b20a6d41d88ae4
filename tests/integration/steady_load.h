// Producers and consumers that work at an even pace while a test changes the cluster, and remember what they saw.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <map>
#include <string>
#include <thread>
#include <vector>

#include "system/sdk/client.h"

namespace quern::tests {

class SteadyLoad {
public:
    // Creates the queues and begins.
    SteadyLoad(std::vector<std::string> endpoints, std::string secret_file);
    ~SteadyLoad() { stop(); }

    // Expects that no call has failed, and that each message that was acknowledged came once. Prints the figures.
    void finish();
    quern::Client& client() { return client_; }

private:
    struct Queue {
        std::string name;
        std::vector<std::string> acknowledged;
        std::map<std::string, int> received;
        std::chrono::steady_clock::duration slowest_send{};
        std::atomic<bool> all_sent = false;
    };
    void produce(Queue& queue);
    void consume(Queue& queue);
    void stop();

    quern::Client client_;
    std::array<Queue, 4> queues_;  // as many as there are groups
    std::atomic<bool> stopping_ = false;
    std::vector<std::thread> threads_;
};

}  // namespace quern::tests
