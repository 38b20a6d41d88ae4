#include "tests/integration/steady_load.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>

namespace quern::tests {

namespace {

quern::Options load_options(std::vector<std::string> endpoints, std::string secret_file) {
    quern::Options options;
    options.endpoints = std::move(endpoints);
    options.secret_file = std::move(secret_file);
    options.client_file = "";
    return options;
}

}  // namespace

SteadyLoad::SteadyLoad(std::vector<std::string> endpoints, std::string secret_file)
    : client_(load_options(std::move(endpoints), std::move(secret_file))) {
    for (Queue& queue : queues_) {
        queue.name = "steady" + std::to_string(threads_.size() / 2);
        EXPECT_TRUE(client_.create_queue(queue.name));
        threads_.emplace_back([this, &queue] { produce(queue); });
        threads_.emplace_back([this, &queue] { consume(queue); });
    }
}

void SteadyLoad::produce(Queue& queue) {
    for (size_t number = 0; !stopping_; ++number) {
        // Every tenth body is large.
        std::string body = std::to_string(number) + std::string(number % 10 == 0 ? 20'000 : 20, '.');
        const auto began = std::chrono::steady_clock::now();
        const auto sent = client_.send(queue.name, body);
        queue.slowest_send = std::max(queue.slowest_send, std::chrono::steady_clock::now() - began);
        EXPECT_TRUE(sent) << sent.error().text;
        if (sent) queue.acknowledged.push_back(std::move(body));
        std::this_thread::sleep_until(began + std::chrono::milliseconds(10));
    }
    queue.all_sent = true;
}

void SteadyLoad::consume(Queue& queue) {
    for (;;) {
        const bool last = queue.all_sent;
        const auto messages = client_.receive(queue.name, 20, std::chrono::milliseconds(500));
        ASSERT_TRUE(messages) << messages.error().text;
        if (last && messages->empty()) return;
        for (const quern::Message& message : *messages) {
            ++queue.received[message.body];
            const auto done = client_.done(message);
            EXPECT_TRUE(done) << done.error().text;
        }
    }
}

void SteadyLoad::stop() {
    stopping_ = true;
    for (std::thread& thread : threads_) thread.join();
    threads_.clear();
}

void SteadyLoad::finish() {
    stop();
    size_t acknowledged = 0;
    size_t received = 0;
    size_t lost = 0;
    size_t duplicated = 0;
    std::chrono::steady_clock::duration slowest{};
    for (const Queue& queue : queues_) {
        EXPECT_FALSE(queue.acknowledged.empty());
        acknowledged += queue.acknowledged.size();
        received += queue.received.size();
        for (const std::string& body : queue.acknowledged) lost += queue.received.contains(body) ? 0u : 1u;
        for (const auto& body : queue.received) duplicated += body.second > 1 ? 1u : 0u;
        slowest = std::max(slowest, queue.slowest_send);
    }
    fmt::print("acknowledged {}, received {}, lost {}, duplicated {}, slowest send {} ms\n", acknowledged, received,
               lost, duplicated, std::chrono::duration_cast<std::chrono::milliseconds>(slowest).count());
    EXPECT_EQ(lost, 0u);
    EXPECT_EQ(duplicated, 0u);
    EXPECT_EQ(received, acknowledged);
}

}  // namespace quern::tests
