// What connections to the door may take, and who pays for it.
#include <deque>

#include "system/door/door.h"
#include "tests/unit/door/door_site.h"

namespace quern::sim {
namespace {

size_t open_count(const std::deque<SqsClient>& clients) {
    return static_cast<size_t>(std::ranges::count_if(clients, [](const SqsClient& one) { return !one.peer.closed; }));
}

TEST(DoorRoom, silent_strangers_keep_nobody_out) {
    ClusterShape shape{.balancers = 0};
    shape.tuning.greetings_max = 32;
    DoorSite site(shape);
    SqsClient known(site);
    ASSERT_EQ(known.create().status, 200);
    SqsClient slow(site, 1, {}, &site.world.add_machine({.name = "elsewhere"}));
    std::deque<SqsClient> strangers;
    for (int i = 0; i < 100; ++i) strangers.emplace_back(site);
    site.world.run_for(Duration::milliseconds(10));
    EXPECT_EQ(open_count(strangers), 31u);
    EXPECT_EQ(SqsClient(site).send("from their address").status, 200);
    EXPECT_EQ(slow.send("older than all of them").status, 200);
    EXPECT_EQ(known.send("has proved itself").status, 200);
}

TEST(DoorRoom, bodies_of_strangers_share_their_own_memory) {
    DoorSite site;
    std::deque<SqsClient> strangers;
    for (int i = 0; i < 20; ++i) {
        strangers.emplace_back(site).peer.write("POST / HTTP/1.1\r\nHost: h\r\nContent-Length: 6000000\r\n\r\n" +
                                                std::string(5'000'000, 'a'));
    }
    size_t refused = 0;
    for (SqsClient& stranger : strangers) refused += stranger.answer(Duration::milliseconds(50)).status == 503 ? 1 : 0;
    EXPECT_GE(refused, 20 - door::Door::Options().strangers_bytes_max / 5'000'000);
    EXPECT_LT(refused, 20u);
    EXPECT_LT(site.stats().memory_bytes, 1u << 20);
    SqsClient honest(site, 1, {}, &site.world.add_machine({.name = "elsewhere"}));
    ASSERT_EQ(honest.create().status, 200);
    std::string escaped;
    for (int i = 0; i < 1 << 20; ++i) escaped += "\\u003c";
    EXPECT_EQ(honest.send(escaped).status, 200);
    EXPECT_EQ(honest.send(std::string(sqs::request_body_bytes_max, 'a')).status, 413);
}

TEST(DoorRoom, of_many_long_first_requests_all_are_served_that_have_room) {
    DoorSite site;
    ASSERT_EQ(SqsClient(site).create().status, 200);
    std::deque<SqsClient> senders;
    const std::string request =
        SqsClient(site).signed_request("SendMessage", R"("MessageBody":")" + std::string(1 << 20, 'a') + '"');
    for (int i = 0; i < 60; ++i) senders.emplace_back(site);
    for (size_t at = 0; at < request.size(); at += 100'000) {
        for (SqsClient& sender : senders) sender.peer.write(request.substr(at, 100'000));
    }
    std::map<int, int> statuses;
    for (SqsClient& sender : senders) ++statuses[sender.answer().status];
    EXPECT_GE(statuses[200], 45);
    EXPECT_EQ(statuses[200] + statuses[503], 60);
}

TEST(DoorRoom, heads_that_claim_all_memory_of_the_lobby_keep_no_short_request_out) {
    DoorSite site;
    std::deque<SqsClient> liars;
    for (size_t bytes = 6'000'000; bytes > 40'000; bytes = liars.back().peer.received.empty() ? bytes : bytes / 2) {
        liars.emplace_back(site).peer.write(
            fmt::format("POST / HTTP/1.1\r\nHost: h\r\nContent-Length: {}\r\n\r\n", bytes));
        site.world.run_for(Duration::milliseconds(5));
    }
    std::deque<SqsClient> honest;
    for (int i = 0; i < 20; ++i) honest.emplace_back(site).peer.write("P");
    for (SqsClient& one : honest) {
        one.peer.write(one.signed_request("ListQueues").substr(1));
        EXPECT_EQ(one.answer().status, 200);
    }
}

// Returns how many of the requests, which all arrive together, have succeeded after two seconds.
int served_of_burst(DoorSite& site, const SqsKey& key, int count, const std::string& body) {
    std::deque<SqsClient> clients;
    const std::string request =
        SqsClient(site, 1, key).signed_request("SendMessage", R"("MessageBody":")" + body + '"');
    for (int i = 0; i < count; ++i) clients.emplace_back(site).peer.write(request.substr(0, request.size() - 1));
    site.world.run_for(Duration::milliseconds(500));
    for (SqsClient& client : clients) client.peer.write("}");
    site.world.run_for(Duration::seconds(2));
    int served = 0;
    for (SqsClient& client : clients) {
        const int status = client.answer(Duration::zero()).status;
        EXPECT_NE(status, 0);
        served += status == 200 ? 1 : 0;
    }
    return served;
}

TEST(DoorRoom, a_burst_beyond_a_users_share_is_served_as_far_as_that_goes) {
    ClusterShape shape{.balancers = 0, .client_memory_bytes = limits::client_memory_min};
    shape.tables.connections_max = 200;
    DoorSite site(shape);
    ASSERT_EQ(site.ask("q", wire::CreateQueueRequest{}).error.code, ErrorCode::ok);
    const SqsKey small = site.add_user("small", metadata::queue_actions);
    ASSERT_EQ(site.ask("", wire::SetShareRequest{"small", 10}).error.code, ErrorCode::ok);
    EXPECT_EQ(served_of_burst(site, small, 40, "x"), 20) << "its places";
    const int large = served_of_burst(site, small, 10, std::string(1 << 20, 'x'));
    EXPECT_GE(large, 1) << "its memory";
    EXPECT_LT(large, 10);
}

TEST(DoorRoom, an_answer_counts_until_it_is_read) {
    DoorSite site;
    SqsClient client(site);
    ASSERT_EQ(client.create().status, 200);
    for (int i = 0; i < 4; ++i) ASSERT_EQ(client.send(std::string(2'000'000, '\\')).status, 200);  // two stand for one
    const std::string request =
        client.signed_request("ReceiveMessage", R"("MaxNumberOfMessages":10,"VisibilityTimeout":0)");
    client.peer.write(request);
    EXPECT_GT(client.answer().body.size(), 8'000'000u);
    site.world.run_for(Duration::milliseconds(100));
    EXPECT_LT(site.stats().memory_bytes, 200'000u);
    RawPeer deaf(site.world, site.outside, {site.machine(1).name(), sqs_port}, false);
    deaf.write(request);
    site.world.run_for(Duration::seconds(1));
    EXPECT_GT(site.stats().memory_bytes, 8'000'000u);
}

TEST(DoorRoom, long_answers_are_written_in_their_users_turn) {
    DoorSite site;
    SqsClient client(site);
    ASSERT_EQ(client.create().status, 200);
    ASSERT_EQ(client.send(std::string(100'000, 'a')).status, 200);
    ASSERT_EQ(client
                  .call("ChangeMessageVisibility", R"("VisibilityTimeout":2,"ReceiptHandle":")" +
                                                       client.call("ReceiveMessage").field("ReceiptHandle") + '"')
                  .status,
              200);
    client.begin("ReceiveMessage", R"("WaitTimeSeconds":20)");
    site.world.run_for(Duration::seconds(1));
    const UserId user =
        std::get<wire::QueueStatusResponse>(site.ask("q", wire::QueueStatusRequest{}).body).record.owner;
    UserTurns& turns = site.cluster.node_on(site.machine(1))->balancer()->access().turns();
    turns.step(UserId(999));
    turns.spent(user, Duration::seconds(5));
    EXPECT_EQ(client.answer(Duration::seconds(4)).status, 0);
    EXPECT_EQ(client.answer().field("Body").size(), 100'000u);

    // A connection that ends while it waits gives up its turn.
    turns.step(UserId(999));
    turns.spent(user, Duration::seconds(1));
    client.begin("SendMessage", R"("MessageBody":"too late")");
    site.world.run_for(Duration::milliseconds(100));
    site.cluster.node_on(site.machine(1))->door()->drain(Duration::zero(), [] {});
    site.world.run_for(Duration::seconds(2));
    EXPECT_EQ(client.answer().status, 0);
    EXPECT_EQ(site.counters().sent, 1u);
}

TEST(DoorRoom, clients_that_nobody_uses_are_few) {
    DoorSite site;
    for (int n = 0; n < 80; ++n) {
        Machine& from = site.world.add_machine({.name = fmt::format("host{}", n)});
        ASSERT_EQ(SqsClient(site, 1, {}, &from).call("ListQueues").status, 200);
    }
    site.world.run_for(Duration::milliseconds(100));
    EXPECT_EQ(site.stats().sessions, 64u);
}

TEST(DoorRoom, connections_count_for_their_user_as_on_the_native_port) {
    ClusterShape shape{.balancers = 0};
    shape.tables.connections_max = 40;
    DoorSite site(shape);
    const SqsKey greedy = site.add_user("greedy", metadata::queue_actions);
    std::deque<SqsClient> many;
    SqsAnswer last;
    for (int i = 0; i < 50; ++i) last = many.emplace_back(site, 1, greedy).call("ListQueues");
    EXPECT_TRUE(last.says("RequestThrottled")) << last.body;
    EXPECT_LE(open_count(many), 40u);
    EXPECT_EQ(SqsClient(site).create().status, 200);
    EXPECT_EQ(site.ask("q", wire::QueueStatusRequest{}).error.code, ErrorCode::ok);
}

TEST(DoorRoom, a_request_counts_for_its_user_and_all_is_given_back) {
    DoorSite site;
    {
        SqsClient client(site);
        ASSERT_EQ(client.create().status, 200);
        const std::string request =
            client.signed_request("SendMessage", R"("MessageBody":")" + std::string(1 << 20, 'a') + '"');
        client.peer.write(request.substr(0, 900'000));
        site.world.run_for(Duration::seconds(1));
        EXPECT_GT(site.stats().memory_bytes, 900'000u);
        client.peer.write(request.substr(900'000));
        EXPECT_EQ(client.answer().status, 200);
        EXPECT_LT(site.stats().memory_bytes, 200'000u);
    }
    site.world.run_for(Duration::seconds(11));
    EXPECT_EQ(site.stats().memory_bytes, 0u);
    EXPECT_EQ(site.stats().sessions, 0u);
    EXPECT_EQ(site.cluster.node_on(site.machine(1))->door()->connections(), 0u);
}

TEST(DoorRoom, the_memory_of_a_usual_request_stays_counted_only_for_a_moment) {
    DoorSite site;
    SqsClient client(site);
    ASSERT_EQ(client.create().status, 200);
    site.world.run_for(Duration::seconds(11));  // until the pool no longer shares the client
    ASSERT_EQ(client.send("first").status, 200);
    site.world.run_for(Duration::milliseconds(100));
    const uint64_t idle = site.stats().memory_bytes;
    ASSERT_EQ(client.send(std::string(1000, 'x')).status, 200);
    EXPECT_EQ(site.stats().memory_bytes, idle + 8 * 1024);
    site.world.run_for(Duration::milliseconds(100));
    EXPECT_EQ(site.stats().memory_bytes, idle);
}

TEST(DoorRoom, one_address_may_have_more_polls_than_a_native_connection) {
    DoorSite site;
    ASSERT_EQ(SqsClient(site).create().status, 200);
    const size_t count = limits::requests_inflight_per_connection_max + 10;
    std::deque<SqsClient> consumers;
    while (consumers.size() < count) consumers.emplace_back(site).begin("ReceiveMessage", R"("WaitTimeSeconds":20)");
    site.world.run_for(Duration::seconds(1));
    EXPECT_EQ(site.stats().parked, count);
}

}  // namespace
}  // namespace quern::sim
