// What 10,000 receivers cost that wait for a message. The heap is that of the whole simulated world, so it includes the
// balancer, the leader, and the little that the test's own clients keep.
#include "system/replica/group/group_replica.h"
#include "tests/heap.h"
#include "tests/unit/door/door_site.h"

namespace quern::sim {
namespace {

ClusterShape with_room() {
    ClusterShape shape{.balancers = 0};
    shape.tables.connections_max = 20'000;
    return shape;
}

struct Parked : testing::Test {
    static constexpr size_t receivers = 10'000;

    void SetUp() override {
        if (!tests::heap_is_known) GTEST_SKIP() << "a sanitizer has replaced the heap";
        group = site.ask("q", wire::CreateQueueRequest{}).group;
    }
    // Returns the bytes that `step` leaves in the heap for each receiver.
    size_t cost_of(const char* what, const std::function<void()>& step) {
        const size_t before = tests::heap_bytes();
        step();
        site.world.run_for(Duration::seconds(1));
        const size_t bytes = (std::max(tests::heap_bytes(), before) - before) / receivers;
        fmt::print("{}: {} bytes\n", what, bytes);
        return bytes;
    }
    LogIndex last_index() { return site.cluster.leader_of(group)->groups().at(group)->status().last; }

    DoorSite site{with_room()};
    GroupId group;
};

TEST_F(Parked, native_receivers_cost_no_log_entry_and_under_4_KiB_each) {
    std::deque<DirectClient> clients;
    for (int n = 0; n < 10; ++n) {
        ASSERT_TRUE(clients.emplace_back(site.world, fmt::format("r{}", n), Endpoint{"s1", client_port}).connect());
    }
    const LogIndex before = last_index();
    // A DirectClient keeps room for each answer.
    const size_t bytes = cost_of("a native receiver and its client's call", [&] {
        for (size_t n = 0; n < receivers; ++n) {
            clients[n % clients.size()].begin("q", wire::ReceiveRequest{1, 20'000}, Duration::seconds(20));
            if (n % 100 == 0) site.world.run_for(Duration::milliseconds(5));
        }
    });
    EXPECT_EQ(site.stats().parked, receivers);
    EXPECT_LT(bytes - sizeof(DirectClient::Call), 4096u);
    EXPECT_EQ(last_index(), before);
}

// The door adds its exchange and a call of the client library. The connection gives up its space for reading meanwhile.
TEST_F(Parked, receivers_of_sqs_cost_no_log_entry_and_under_4_KiB_more_than_idle_connections) {
    std::deque<SqsClient> clients;
    cost_of("a connection, with both simulated ends and 16 KiB of the test's", [&] {
        while (clients.size() < receivers) ASSERT_EQ(clients.emplace_back(site).call("Nothing").status, 400);
    });
    const LogIndex before = last_index();
    const std::string request = clients[0].signed_request("ReceiveMessage", R"("WaitTimeSeconds":20)");
    const size_t bytes = cost_of("a receiver of SQS", [&] {
        for (SqsClient& client : clients) client.peer.write(request);
    });
    EXPECT_EQ(site.stats().parked, receivers);
    EXPECT_LT(bytes, 4096u);
    EXPECT_EQ(last_index(), before);
}

}  // namespace
}  // namespace quern::sim
