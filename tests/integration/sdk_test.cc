// Tests the client for programs without an event loop, with a real cluster and the program's own threads.
#include "system/sdk/client.h"

#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <map>
#include <mutex>
#include <set>
#include <thread>

#include "tests/integration/dev_cluster.h"

namespace quern::tests {
namespace {

quern::Options options_for(const DevCluster& cluster) {
    quern::Options options;
    options.endpoints = {"127.0.0.1:" + std::to_string(cluster.port())};
    options.secret_file = cluster.directory() + "/admin.secret";
    options.client_file = "";
    return options;
}

// A message stays leased while it is held, however short the queue's leases are.
void expect_leased_while_held(quern::Client& client) {
    ASSERT_TRUE(client.send("jobs", "long work"));
    auto held = client.receive("jobs");
    ASSERT_TRUE(held && held->size() == 1);
    const auto nothing = client.receive("jobs", 1, std::chrono::seconds(7));
    ASSERT_TRUE(nothing && nothing->empty());
    held->clear();
    const auto again = client.receive("jobs");
    ASSERT_TRUE(again && again->size() == 1);
    EXPECT_EQ(again->front().receive_count, 2u);
    EXPECT_TRUE(client.done(again->front()));
}

// The handler finishes one message, drops one, and keeps one.
void expect_pushed(quern::Client& client) {
    quern::QueueOptions queue;
    queue.visibility = std::chrono::seconds(3);
    ASSERT_TRUE(client.create_queue("pushed", queue));
    client.send_all("pushed", {"finished", "dropped", "kept", "fetched"});
    std::promise<quern::Message> kept;
    const auto handler = [&](quern::api::Result<quern::Message> message) {
        if (message->body == "finished") client.done(*message, [](auto) {});
        if (message->body == "kept") kept.set_value(*message);
    };
    EXPECT_EQ(client.subscribe("pushed", {0, 0}, handler).error().code, "invalid_argument");
    ASSERT_TRUE(client.subscribe("pushed", {1, 15}, handler));
    EXPECT_EQ(client.subscribe("pushed", {}, handler).error().code, "already_exists");
    const quern::Message message = kept.get_future().get();
    ASSERT_TRUE(client.unsubscribe("pushed"));
    // "fetched" may have been on its way just then, and comes back with the end of its lease.
    std::set<std::string> back;
    while (back.size() < 2) {
        const auto rest = client.receive("pushed");
        ASSERT_TRUE(rest && rest->size() == 1);
        back.insert(rest->front().body);
        EXPECT_TRUE(client.done(rest->front()));
    }
    EXPECT_EQ(back, (std::set<std::string>{"dropped", "fetched"}));
    EXPECT_TRUE(client.receive("pushed", 1, std::chrono::seconds(4))->empty()) << "the kept one is still leased";
    EXPECT_TRUE(client.done(message));
}

TEST(Sdk, threads_share_a_client_and_what_they_hold_stays_leased) {
    const TemporaryFolder folder;
    DevCluster cluster(folder / "data", 3);
    ASSERT_NO_FATAL_FAILURE(cluster.start());
    quern::Client client(options_for(cluster));
    quern::QueueOptions queue;
    queue.visibility = std::chrono::seconds(3);
    ASSERT_TRUE(client.create_queue("jobs", queue));
    expect_leased_while_held(client);
    expect_pushed(client);

    constexpr int producers = 4;
    constexpr int messages_each = 100;
    std::atomic<int> producing = producers;
    std::mutex mutex;
    std::map<std::string, int> received;
    std::vector<std::thread> threads;
    for (int producer = 0; producer < producers; ++producer) {
        threads.emplace_back([&client, &producing, producer] {
            for (int i = 0; i < messages_each; ++i) {
                const auto sent = client.send("jobs", std::to_string(producer) + "/" + std::to_string(i));
                EXPECT_TRUE(sent) << sent.error().text;
            }
            --producing;
        });
        threads.emplace_back([&] {
            for (bool some = true; some;) {
                const bool all_sent = producing == 0;
                const auto messages = client.receive("jobs", 7, std::chrono::seconds(4));
                ASSERT_TRUE(messages) << messages.error().text;
                some = !all_sent || !messages->empty();
                for (const quern::Message& message : *messages) {
                    EXPECT_TRUE(client.done(message));
                    const std::lock_guard lock(mutex);
                    ++received[message.body];
                }
            }
        });
    }
    for (std::thread& thread : threads) thread.join();
    EXPECT_EQ(received.size(), size_t{producers * messages_each});
    for (const auto& [body, count] : received) EXPECT_EQ(count, 1) << body;
    cluster.stop();
}

}  // namespace
}  // namespace quern::tests
