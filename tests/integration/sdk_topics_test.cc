// Tests that the client for programs manages topics and publishes to them.
#include <gtest/gtest.h>

#include <future>

#include "system/sdk/client.h"
#include "tests/integration/dev_cluster.h"

namespace quern::tests {
namespace {

using Bodies = std::vector<std::string>;

// Takes messages until it has so many, or none comes for a while.
std::vector<quern::Message> take_delivered(quern::Client& client, const std::string& queue, size_t count) {
    std::vector<quern::Message> all;
    while (all.size() < count) {
        const auto messages = client.receive(queue, 1000, std::chrono::seconds(20));
        if (!messages || messages->empty()) break;
        for (const quern::Message& message : *messages) {
            all.push_back(message);
            client.done(message, [](const auto&) {});
        }
    }
    return all;
}

Bodies delivered_bodies(quern::Client& client, const std::string& queue, size_t count) {
    Bodies bodies;
    for (const quern::Message& message : take_delivered(client, queue, count)) bodies.push_back(message.body);
    return bodies;
}

void expect_filtered_fan_out(quern::Client& client) {
    ASSERT_TRUE(client.create_topic("orders"));
    for (const char* queue : {"orders", "paid"}) ASSERT_TRUE(client.create_queue(queue));
    ASSERT_TRUE(client.subscribe_queue("orders", "orders"));
    ASSERT_TRUE(client.subscribe_queue("orders", "paid", {.filter = R"({"event": ["paid"]})"}));
    const quern::PublishOptions paid{.attributes = {{"event", "paid"}}, .subject = "an order"};
    ASSERT_TRUE(client.publish("orders", "1"));
    std::promise<bool> published;
    client.publish("orders", "2", paid, [&](const auto& id) { published.set_value(id.ok()); });
    ASSERT_TRUE(published.get_future().get());
    const std::vector<quern::Message> matching = take_delivered(client, "paid", 1);
    ASSERT_EQ(matching.size(), 1u);
    EXPECT_EQ(matching[0].body, "2");
    EXPECT_EQ(matching[0].attributes, paid.attributes);

    const auto changed = client.subscribe_queue("orders", "paid", {R"({"n": [3]})", quern::FilterScope::body, false});
    ASSERT_TRUE(changed) << changed.error().text;
    ASSERT_TRUE(client.publish("orders", R"({"n": 3})", paid));
    EXPECT_NE(delivered_bodies(client, "paid", 1).at(0).find(R"("Subject":"an order")"), std::string::npos);

    const auto ended = client.unsubscribe_queue("orders", "orders");
    ASSERT_TRUE(ended) << ended.error().text;
    ASSERT_TRUE(client.publish("orders", "missed"));
    ASSERT_TRUE(client.subscribe_queue("orders", "orders"));
    ASSERT_TRUE(client.publish("orders", "4"));
    EXPECT_EQ(delivered_bodies(client, "orders", 4), (Bodies{"1", "2", R"({"n": 3})", "4"}));
}

void expect_fifo_publications(quern::Client& client) {
    ASSERT_TRUE(client.create_topic("steps.fifo", {.content_deduplication = true}));
    ASSERT_TRUE(client.create_queue("steps.fifo"));
    ASSERT_TRUE(client.subscribe_queue("steps.fifo", "steps.fifo"));
    const quern::PublishOptions group{.group = "g"};
    const auto ids = client.publish_each(
        "steps.fifo", {{"a", group}, {"b", {.attributes = {{"", "x"}}, .group = "g"}}, {"a", group}, {"c", group}});
    ASSERT_TRUE(ids.at(0) && ids.at(2) && ids.at(3));
    EXPECT_EQ(ids[1].error().code, "invalid_argument");
    EXPECT_EQ(*ids[0], *ids[2]);
    EXPECT_EQ(delivered_bodies(client, "steps.fifo", 2), (Bodies{"a", "c"}));
    EXPECT_NE(client.publish("steps.fifo", "d").error().text.find("FIFO topic needs a group"), std::string::npos);
}

void expect_errors_of_topics(quern::Client& client) {
    ASSERT_TRUE(client.create_topic("small", {.messages_max = 1}));
    ASSERT_TRUE(client.create_queue("stuck"));
    ASSERT_TRUE(client.set_paused("stuck", {}));
    ASSERT_TRUE(client.subscribe_queue("small", "stuck"));
    ASSERT_TRUE(client.publish("small", "fits"));
    for (const auto& full : {client.publish("small", "x"), client.publish_each("small", {{"x"}}).at(0)}) {
        EXPECT_EQ(full.error().code, "queue_full");
        EXPECT_NE(full.error().text.find("that of queue stuck"), std::string::npos) << full.error().text;
    }
    EXPECT_EQ(client.subscribe_queue("small", "stuck", {.filter = "{"}).error().code, "invalid_argument");
    EXPECT_EQ(client.send("~small", "x").error().code, "invalid_name");
    EXPECT_FALSE(client.delete_queue("~small"));
    EXPECT_EQ(*client.list_topics(), (Bodies{"orders", "small", "steps.fifo"}));
    ASSERT_TRUE(client.delete_topic("small"));
    EXPECT_EQ(*client.list_topics("s"), Bodies{"steps.fifo"});
    for (const auto& gone : {client.publish("small", "x").error(), client.subscribe_queue("small", "stuck").error()}) {
        EXPECT_EQ(gone.code, "queue_does_not_exist");
        EXPECT_EQ(gone.text.find('~'), std::string::npos) << gone.text;
    }
    // The client has learnt the id of the deleted topic.
    ASSERT_TRUE(client.create_topic("small"));
    EXPECT_TRUE(client.publish("small", "x"));
}

TEST(Sdk, publishes_to_topics) {
    const TemporaryFolder folder;
    DevCluster cluster(folder / "data", 1);
    ASSERT_NO_FATAL_FAILURE(cluster.start());
    quern::Options options;
    options.endpoints = {"127.0.0.1:" + std::to_string(cluster.port())};
    options.secret_file = cluster.directory() + "/admin.secret";
    quern::Client client(options);
    expect_filtered_fan_out(client);
    expect_fifo_publications(client);
    expect_errors_of_topics(client);
    cluster.stop();
}

}  // namespace
}  // namespace quern::tests
